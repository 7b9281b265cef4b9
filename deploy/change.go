package deploy

import (
	"fmt"
	"slices"
	"strings"
)

// Change is a changed bundle and what the operator must do to roll it out.
type Change struct {
	Bundle *Bundle
	// Steps are instructions for the operator, in order.
	Steps []string
}

// rerender renders a bundle again from its own Spec.
func rerender(b *Bundle, o Options, change change) (*Bundle, error) {
	s, err := b.Spec()
	if err != nil {
		return nil, err
	}
	o.Keep, o.change = b, change
	return Render(s, o)
}

// installStep returns the step that brings the new files to the nodes. With keys, they contain new
// private keys.
func installStep(b *Bundle, keys bool) (string, error) {
	s, err := b.Spec()
	step := s.installStep(keys)
	for _, other := range s.otherTargets() {
		step += "\n     Or: " + other.installStep(keys)
	}
	return step, err
}

func (s *Spec) installStep(keys bool) string {
	options := "--start"
	if keys {
		options = "--replace-keys --start"
	}
	switch s.Target {
	case TargetSystemd, TargetDeb:
		return "Install each node's directory again, one node at a time, with install.sh " + options + ". " + guideFile + " has the commands under \"Install\"."
	case TargetAppliance:
		return "Send each node its new " + volumeFile + " with ticketing appliance configure. " + guideFile + " has the commands."
	case TargetCompose:
		var ids []string
		for _, n := range s.Nodes {
			ids = append(ids, n.ID)
		}
		return "Reload the files in the containers: for id in " + strings.Join(ids, " ") + `; do docker compose -f DIR/compose.yaml exec "$id" ticketing reload; done`
	case TargetKubernetes:
		return "Restart the nodes in Kubernetes, one after the other: kubectl apply -k DIR/ && DIR/restart.sh"
	}
	return "Send SIGHUP to each node, one at a time. If it runs on another machine, copy its directory there first."
}

// withInstallStep returns a Change whose first step brings the files to the nodes.
func withInstallStep(b *Bundle, err error, keys bool, steps ...string) (Change, error) {
	if err != nil {
		return Change{}, err
	}
	first, err := installStep(b, keys)
	return Change{b, append([]string{first}, steps...)}, err
}

// Update renders a bundle again with a changed Spec.
func Update(b *Bundle, s Spec, o Options) (Change, error) {
	o.Keep = b
	out, err := Render(s, o)
	if s.has(TargetKubernetes) { // the first step restarts the nodes
		return withInstallStep(out, err, false)
	}
	return withInstallStep(out, err, false, "If you have changed settings other than namespaces and the webhook, then restart the nodes, one at a time, as described under \"Restart a node\".")
}

// AddNode adds a node to a bundle. The steps add it to the running cluster. By default, its ports
// and data directory are those of the first node.
func AddNode(b *Bundle, n Node, o Options) (Change, error) {
	s, err := b.Spec()
	if err != nil {
		return Change{}, err
	}
	if len(s.Nodes) > 0 {
		n.inherit(&s.Nodes[0])
	}
	return withNodes(b, s, append(slices.Clone(s.Nodes), n), o,
		fmt.Sprintf("Start node %s and add it to the cluster. DIR/%s has the commands under \"Add a node\".", n.ID, guideFile))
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
		return Change{}, fmt.Errorf("only the last node can be removed, because Kubernetes numbers the pods in this order: to replace node %s, use add-node with --replace", id)
	}
	o.change.remove = id
	return withNodes(b, s, slices.Delete(slices.Clone(s.Nodes), i, i+1), o, s.removeSteps(i)...)
}

// ReplaceNode puts a node with a new ID in the place of another one. The old node provides the defaults:
// its ports, data directory and settings, and its addresses if n has no hosts.
func ReplaceNode(b *Bundle, id string, n Node, o Options) (Change, error) {
	s, i, err := b.specWith(id)
	if err != nil {
		return Change{}, err
	}
	old, steps := s.Nodes[i], s.removeSteps(i)
	n.inherit(&old)
	if n.Settings == nil {
		n.Settings = old.Settings
	}
	if len(n.Hosts) == 0 {
		n.Hosts, n.SANs, n.Address, n.Gateway, n.DNS = old.Hosts, old.SANs, old.Address, old.Gateway, old.DNS
		fill(&n.Listen, old.Listen)
	}
	s.Nodes[i], o.change.remove, o.change.heir = n, id, n.ID
	s = s.withDefaults()
	if !s.has(TargetKubernetes) {
		steps = append(steps, fmt.Sprintf("Start node %s with an empty data directory. DIR/%s has the commands under \"Install\".", n.ID, guideFile))
	}
	raft, client, admin := s.addresses(i)
	return withNodes(b, s, s.Nodes, o, append(steps,
		fmt.Sprintf("When node %[1]s runs, add it: cluster members add %[1]s --raft %s --client %s --admin %s", n.ID, shellQuoted(raft), shellQuoted(client), shellQuoted(admin)),
		fmt.Sprintf("When \"cluster status\" says that it has no vote yet: cluster members promote %s", n.ID))...)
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
	steps := []string{fmt.Sprintf("Remove node %[1]s from the cluster for good: cluster members remove %[1]s. Continue only after that has succeeded, or says that %[1]s is not a member, as after \"ticketing recover\". DIR/%[2]s defines \"cluster\" under \"Check the cluster\".", id, guideFile)}
	if s.has(TargetKubernetes) {
		return append(steps, s.podSteps(i)...)
	}
	return append(steps, fmt.Sprintf("Stop node %s if it still runs, and never start it again.", id))
}

// withNodes renders a bundle again with other nodes.
func withNodes(b *Bundle, s Spec, nodes []Node, o Options, steps ...string) (Change, error) {
	s.Nodes, o.Keep = nodes, b
	out, err := Render(s, o)
	if err != nil {
		return Change{}, err
	}
	steps = append(steps,
		"Give the clients their directories again: they contain the addresses of all nodes.",
		fmt.Sprintf("If you keep a copy of %[1]s elsewhere, replace it with DIR/%[1]s.", SpecFile))
	if s.has(TargetKubernetes) {
		return Change{out, append(steps, "Give the other nodes the new list of members when it suits you: DIR/restart.sh")}, nil
	}
	return Change{out, append(steps,
		"Copy DIR/monitoring/ to Prometheus again, and reload it with SIGHUP.",
		"Install the directories of the other nodes again when it suits you. They run on without it, but their lists of members are out of date.",
	)}, nil
}

// Renew replaces the certificates and keys of nodes, clients and operators, but not the CAs.
func Renew(b *Bundle, o Options) (Change, error) {
	out, err := rerender(b, o, change{renew: true})
	return withInstallStep(out, err, true, "Give the operators their directories again, and the clients that have a certificate.")
}

// RotateToken adds a second token for a client to the nodes. The client uses its old token until
// FinishToken, because a node rejects the new one until it has reloaded its files.
func RotateToken(b *Bundle, client string, o Options) (Change, error) {
	out, err := rerender(b, o, change{token: client})
	return withInstallStep(out, err, false,
		fmt.Sprintf("When all nodes have the new file, give the client its new token: ticketing generate rotate-token DIR %s --finish", client))
}

// FinishToken gives a client the token that RotateToken added, and removes the old one from the
// nodes.
func FinishToken(b *Bundle, client string, o Options) (Change, error) {
	out, err := rerender(b, o, change{finish: client})
	if err != nil {
		return Change{}, err
	}
	last, err := installStep(out, false)
	previous, next := client, client+newSuffix
	if tokens, _ := b.tokens(); tokens[next] == "" { // see oldSuffix
		previous, next = client+oldSuffix, client
	}
	return Change{out, []string{
		fmt.Sprintf("Give the client its new token, DIR/clients/%s/token. It needs no restart. A client that uses this file has it already.", client),
		fmt.Sprintf("Wait until the console shows no more connections of %s, but only of %s. The next step invalidates the old token.", previous, next),
		last,
	}}, err
}

// RotateCA performs one step of replacing ClusterCA or ServiceCA. Each step must be rolled out
// everywhere before the next one.
func RotateCA(b *Bundle, name string, step CAStep, o Options) (Change, error) {
	if name != ClusterCA && name != ServiceCA {
		return Change{}, fmt.Errorf("invalid CA %q: use %s or %s", name, ClusterCA, ServiceCA)
	}
	out, err := rerender(b, o, change{ca: name, step: step})
	users := "Give all clients, console users and Prometheus their directories again. %s."
	if name == ClusterCA {
		users = "Give the operators their directories again. %s."
	}
	next := func(step CAStep) string {
		return fmt.Sprintf("When all of them have the new files, continue: ticketing generate rotate-ca DIR %s --step %s", name, step)
	}
	switch step {
	case CABegin:
		return withInstallStep(out, err, false, fmt.Sprintf(users, "They then trust both CAs"), next(CASwitch))
	case CASwitch:
		return withInstallStep(out, err, true, fmt.Sprintf(users, "The new CA has signed all certificates"), next(CAFinish))
	}
	return withInstallStep(out, err, false, fmt.Sprintf(users, "They then trust only the new CA"),
		fmt.Sprintf("Move the key of the new CA offline, DIR/%s, and delete the key of the old one there.", caFile(name, "-key")))
}
