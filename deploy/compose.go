package deploy

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

// This file has the target Compose: which ports it publishes, and under which names the nodes are known.

const (
	composeFile = "compose.yaml"
	// composeOverride is the operator's own file, which Compose merges into composeFile.
	composeOverride = "compose.override.yaml"

	// publishedOn is the value of Node.Listen that publishes the ports of a container for its machine only.
	publishedOn = "127.0.0.1"
	// portStep is the distance between the ports of two nodes on one machine.
	portStep = 10
)

// composeCommand returns how each command for the project in dir starts. With -f, Compose would ignore composeOverride.
func composeCommand(dir string) string { return "docker compose --project-directory " + dir }

// onLoopback reports whether Compose publishes the ports on the machine's loopback address. Clients and browsers then
// know the nodes as localhost.
func (s *Spec) onLoopback() bool {
	return s.has(TargetCompose) && slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.Listen == publishedOn })
}

// publicHost returns the host at which clients and browsers reach a node that is not in a pod.
func (s *Spec) publicHost(n *Node) string {
	if s.onLoopback() {
		return "localhost"
	}
	return n.host()
}

// portsToPublish returns the ports of a node that are for the machine. The one for other nodes is among them only on
// loopback, where "ticketing apply" uses it.
func (s *Spec) portsToPublish(n *Node) []nodePort {
	list := []nodePort{{"client_port", n.ClientPort}, {"admin_port", n.AdminPort}}
	if s.HTTP {
		list = append(list, nodePort{"http_port", s.httpPort(n)})
	}
	if s.onLoopback() {
		list = append(list, nodePort{"raft_port", n.RaftPort})
	}
	return list
}

// portCollisions returns a fault for each port that can't be published, because an earlier node has it.
func (s *Spec) portCollisions() (faults Faults) {
	owners := map[int]int{}
	for i := range s.Nodes {
		for _, p := range s.portsToPublish(&s.Nodes[i]) {
			owner, isTaken := owners[p.port]
			if !isTaken {
				owners[p.port] = i
			} else if owner != i {
				text := fmt.Sprintf("node[%d] already publishes port %d on this machine: choose another", owner, p.port)
				faults = append(faults, Fault{fmt.Sprintf("node[%d].%s", i, p.field), text})
			}
		}
	}
	return faults
}

// publishes reports whether Compose publishes the nodes' ports. It publishes all of them or none.
func (s *Spec) publishes() bool { return s.has(TargetCompose) && s.portCollisions() == nil }

// publishedPorts returns the entries of a node's "ports" in compose.yaml.
func (s *Spec) publishedPorts(n *Node) (list []string) {
	if !s.publishes() {
		return nil
	}
	for _, p := range s.portsToPublish(n) {
		entry := fmt.Sprintf("%[1]d:%[1]d", p.port)
		if s.onLoopback() {
			entry = publishedOn + ":" + entry
		}
		list = append(list, entry)
	}
	return list
}

// loopbackPorts checks that all nodes can be published on loopback, if one is.
func (c *checker) loopbackPorts() {
	if !c.s.onLoopback() {
		return
	}
	for i, n := range c.s.Nodes {
		if n.Listen != publishedOn {
			c.fault(fmt.Sprintf("node[%d].listen", i), "another node is published on %s: set that on all nodes, or on none", publishedOn)
		}
	}
	c.faults = append(c.faults, c.s.portCollisions()...)
}

// withFreePorts returns a node that can be published beside the others. It keeps the ports that the node already has.
func (s *Spec) withFreePorts(n Node) Node {
	if !s.publishes() || len(s.Nodes) == 0 {
		return n
	}
	if s.onLoopback() {
		fill(&n.Listen, publishedOn)
	}

	taken := map[int]bool{}
	for i := range s.Nodes {
		for _, p := range s.portsOf(&s.Nodes[i]) {
			taken[p.port] = true
		}
	}
	first := &s.Nodes[0]
	isTaken := func(step int) bool {
		return slices.ContainsFunc(s.portsOf(first), func(p nodePort) bool { return taken[p.port+step] })
	}
	step := portStep
	for isTaken(step) {
		step += portStep
	}

	fill(&n.ClientPort, first.ClientPort+step)
	fill(&n.RaftPort, first.RaftPort+step)
	fill(&n.AdminPort, first.AdminPort+step)
	if first.HTTPPort != 0 {
		fill(&n.HTTPPort, first.HTTPPort+step)
	}
	return n
}

// republishSteps returns the step that follows if the ports move to or from loopback. It comes before apply, which may need them.
func (s *Spec) republishSteps(was *Spec) []string {
	inBoth := s.has(TargetCompose) && was.has(TargetCompose)
	if !inBoth || s.onLoopback() == was.onLoopback() {
		return nil
	}
	return []string{"Publish the ports. This restarts all nodes at once: " + composeCommand("DIR") + " up -d"}
}

// aliases returns the node's hosts that are names in the containers' network.
func (n *Node) aliases() (list []string) {
	for _, host := range n.Hosts {
		_, err := netip.ParseAddr(host)
		if err != nil && !loopback.Is(host) {
			list = append(list, host)
		}
	}
	return list
}

// inNetwork returns the Spec as containers in the nodes' network see it: they know the nodes by their hosts.
func (s *Spec) inNetwork() *Spec {
	inside := *s
	inside.Target = ""
	return &inside
}

// joinPort returns the address of a host and a port.
func joinPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

// composeFile adds compose.yaml, if that is the target.
func (m *maker) composeFile() error {
	if !m.s.has(TargetCompose) {
		return nil
	}

	text, err := expand(composeFile, m.view())
	m.putEditable(composeFile, text)
	m.checkOverride()
	return err
}

// noteUnpublished adds a note when Compose begins to publish no port.
func (m *maker) noteUnpublished() {
	before := m.before.Cluster.withDefaults()
	wasUnpublished := before.has(TargetCompose) && !before.publishes()
	isUnpublished := m.s.has(TargetCompose) && !m.s.publishes()
	if isUnpublished && !wasUnpublished {
		text := "publishes no port, because the nodes have the same ones: " + guideFile + " says how to open the console"
		m.out.Notes = append(m.out.Notes, Note{composeFile, text})
	}
}
