package deploy

import (
	"fmt"
	"slices"
)

// AddNode adds a node to a bundle. The steps add it to the running cluster. By default, its ports
// and data directory are those of the first node. If Compose publishes the ports, it gets free ones.
func AddNode(b *Bundle, n Node, o Options) (Change, error) {
	s, err := b.Spec()
	if err != nil {
		return Change{}, err
	}
	n = s.withFreePorts(n)
	n.inheritNetwork(s.Nodes)
	if len(s.Nodes) > 0 {
		n.inherit(&s.Nodes[0])
	}
	if s.has(TargetCompose, TargetKubernetes) && len(n.Hosts) == 0 {
		n.Hosts = []string{n.ID} // a container gets its address from its platform
	}
	s.Nodes = append(s.Nodes, n)
	s = s.withDefaults()

	i := len(s.Nodes) - 1
	start := s.startStep(i)
	first := []string{start}
	if i == 1 {
		first = append(first, s.growSteps()...)
	}
	return withNodes(b, s, o, nodeSteps{before: first, byHand: first, join: s.joinSteps(i)})
}

// growSteps returns what the only node needs before others join. If it lost its data while its installed files
// list only itself, it would start a second cluster.
func (s *Spec) growSteps() []string {
	n := &s.Nodes[0]
	switch s.Target {
	case TargetSystemd, TargetDeb:
		const step = "Install node %[1]s again, so that it knows the others: ticketing generate installer DIR %[1]s --no-program | ssh root@%s sh"
		return []string{fmt.Sprintf(step, n.ID, n.host())}
	case "":
		return []string{fmt.Sprintf("If node %s runs from a copy of DIR/%s, copy that directory again.", n.ID, nodeDir(n.ID))}
	}
	return nil
}

// inherit fills in the ports and the data directory of another node.
func (n *Node) inherit(from *Node) {
	fill(&n.ClientPort, from.ClientPort)
	fill(&n.RaftPort, from.RaftPort)
	fill(&n.AdminPort, from.AdminPort)
	fill(&n.HTTPPort, from.HTTPPort)
	fill(&n.DataDir, from.DataDir)
}

// RemoveNode removes a node from a bundle. The steps remove it from the running cluster. The bundle
// never accepts its ID again.
func RemoveNode(b *Bundle, id string, o Options) (Change, error) {
	s, i, err := b.specWith(id)
	if err != nil {
		return Change{}, err
	}
	if s.inPods() && i < len(s.Nodes)-1 {
		return Change{}, fmt.Errorf("only the last node can be removed, because Kubernetes numbers the pods in this order: "+
			"to replace node %s, use add-node with --replace", id)
	}
	o.change.remove = id
	if len(s.Nodes) == 1 {
		return Change{}, fmt.Errorf("node %s is the only one: add another first", id)
	}
	byHand := s.removeSteps(i)
	s.Nodes = slices.Delete(s.Nodes, i, i+1)
	return withNodes(b, s, o, nodeSteps{after: []string{s.stopStep(id)}, byHand: byHand})
}

// ReplaceNode puts a node with a new ID in the place of another one. The old node provides the defaults:
// its ports, data directory and settings, and its addresses if n has no hosts.
func ReplaceNode(b *Bundle, id string, n Node, o Options) (Change, error) {
	s, i, err := b.specWith(id)
	if err != nil {
		return Change{}, err
	}
	old, byHand := s.Nodes[i], s.removeSteps(i)
	if len(n.Hosts) > 0 {
		n = s.withFreePorts(n) // it starts while the old one may still run
	}
	n.inherit(&old)
	n.inheritNetwork(s.Nodes)
	if n.Settings == nil {
		n.Settings = old.Settings
	}
	if len(n.Hosts) == 0 {
		n.Hosts, n.SANs, n.Address, n.DNS = old.Hosts, old.SANs, old.Address, old.DNS
		fill(&n.Gateway, old.Gateway)
		fill(&n.Listen, old.Listen)
	}
	s.Nodes[i], o.change.remove, o.change.heir = n, id, n.ID
	s = s.withDefaults()

	before, after := []string{s.startStep(i)}, []string{s.stopStep(id)}
	if s.Nodes[i].raftAddr() == old.raftAddr() {
		retire := s.stopStep(id)
		if !s.has(TargetCompose) {
			retire += " If its machine is used again, delete its configuration and data there."
		}
		before, after = []string{retire, s.startStep(i)}, nil
	}
	if !s.has(TargetKubernetes) {
		byHand = append(byHand, s.startStep(i))
	}
	if !s.clientsHaveCA() && after != nil {
		const step = "If node %s runs and leads, move the leadership, because clients without a CA can't follow it after the next step. " +
			"On a node: ticketing members transfer-leader"
		before = append(before, fmt.Sprintf(step, id))
	}
	return withNodes(b, s, o, nodeSteps{before: before, after: after, byHand: byHand, join: s.joinSteps(i)})
}

// startStep returns the step that starts the new node i.
func (s *Spec) startStep(i int) string {
	n := &s.Nodes[i]
	switch s.Target {
	case TargetSystemd, TargetDeb:
		return fmt.Sprintf("Install node %[1]s: ticketing generate installer DIR %[1]s | ssh root@%s sh", n.ID, n.host())
	case TargetAppliance:
		return fmt.Sprintf("Start a new appliance with DIR/%s/%s.", nodeDir(n.ID), volumeFile)
	case TargetCompose:
		return fmt.Sprintf("Start node %[1]s: mkdir -p DIR/data/%[1]s && %s up -d --no-deps %[1]s", n.ID, composeCommand("DIR"))
	case TargetKubernetes:
		return fmt.Sprintf("Start node %s. This restarts no other node: kubectl apply -k DIR/", n.ID)
	}
	return fmt.Sprintf("Start node %s on its machine: ticketing serve --config DIR/%s/ticketing.toml", n.ID, nodeDir(n.ID))
}

// joinSteps returns the steps that make node i a voter without "ticketing apply".
func (s *Spec) joinSteps(i int) []string {
	id := s.Nodes[i].ID
	raft, client, admin := s.addresses(i)
	add := fmt.Sprintf("members add %s --raft %s --client %s --admin %s",
		id, shellQuoted(raft), shellQuoted(client), shellQuoted(admin))
	return []string{
		fmt.Sprintf("When node %s runs, add it: %s", id, s.operatorCommand("DIR", add)),
		fmt.Sprintf("When \"status\" says that it has no vote yet: %s", s.operatorCommand("DIR", "members promote "+id)),
	}
}

func (s *Spec) stopStep(id string) string {
	if s.has(TargetCompose) {
		// compose.yaml no longer has the service. A container that is only stopped would start after a reboot.
		const step = "Stop node %s if it still runs, and never start it again: docker stop %s && docker rm %[2]s"
		return fmt.Sprintf(step, id, s.Name+"-"+id+"-1")
	}
	return fmt.Sprintf("Stop node %s if it still runs, and never start it again.", id)
}

// specWith returns the bundle's Spec and the position of a node in it.
func (b *Bundle) specWith(id string) (Spec, int, error) {
	s, err := b.Spec()
	i := s.index(id)
	if err == nil && i < 0 {
		err = fmt.Errorf("no node %q in the bundle", id)
	}
	return s, i, err
}

// removeSteps returns the steps that remove node i from the running cluster.
func (s *Spec) removeSteps(i int) []string {
	id := s.Nodes[i].ID
	steps := []string{fmt.Sprintf("Remove node %[1]s from the cluster for good: %[2]s"+nextLine+
		"Continue only after that has succeeded, or says that %[1]s is not a member, as after \"ticketing recover\".",
		id, s.operatorCommand("DIR", "members remove "+id))}
	if s.has(TargetKubernetes) {
		return append(steps, s.podSteps(i)...)
	}
	return append(steps, s.stopStep(id))
}

// nodeSteps are the steps of a change of nodes. They depend on whether "ticketing apply" can change the members.
type nodeSteps struct {
	before, after []string // that command
	byHand, join  []string // without it; join is nil unless a node is new
}

// withNodes renders a bundle again with other nodes.
//
// Clients learn of a node before it joins, because it may lead or be the last one left. They forget a node only after it has left.
func withNodes(b *Bundle, s Spec, o Options, n nodeSteps) (Change, error) {
	o.Keep = b
	out, err := Render(s, o)
	if err != nil {
		return Change{}, err
	}

	var check, early, late []string
	clients := s.clientsSteps(clientsChange{differs: true, newAddress: n.join != nil})
	switch {
	case slices.Equal(b.renderedSpec().clientAddresses(), s.clientAddresses()) && !b.compareClientFiles(out).differs:
	case n.join != nil:
		early = clients
	default:
		check, late = []string{checkAddressesStep}, clients
	}

	steps := slices.Concat(check, n.before, early, []string{s.applyStep()}, n.after, late)
	if !out.canApply(&s) {
		install := s.installStep(false)
		if s.has(TargetKubernetes) {
			install = restartPodsStep
		}
		members := "When it suits you, give the other nodes the new list of members. " + install
		steps = slices.Concat(check, n.byHand, early, n.join, []string{members}, late)
	}
	if s.metrics() && !s.has(TargetKubernetes) {
		steps = append(steps, "If Prometheus scrapes the nodes, copy DIR/monitoring/ to it again, update its targets from add-to-prometheus.yml, and reload it.")
	}
	return Change{Bundle: out, Steps: steps}, nil
}
