package deploy

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

// checkNodes compares the nodes of a Spec with those that the bundle has and had. Only the node with the
// ID removing may be missing: an outdated cluster.toml would delete the keys of a node that was added since.
func (m *manifest) checkNodes(s *Spec, removing string) (faults Faults) {
	for _, n := range m.Cluster.Nodes {
		if s.index(n.ID) < 0 && n.ID != removing {
			faults = append(faults, Fault{"node", fmt.Sprintf("node %s of the bundle is missing, and its keys would be deleted. If this file is outdated, add the node as the bundle's %s or %s has it. "+
				"Otherwise, keep it in the file and run ticketing generate remove-node, or add-node with --replace", n.ID, SpecFile, manifestFile)})
		}
	}
	for i, n := range s.Nodes {
		at := fmt.Sprintf("node[%d].id", i)
		if slices.Contains(m.Removed, n.ID) || n.ID == removing {
			faults = append(faults, Fault{at, fmt.Sprintf("node %s was removed, and the cluster never accepts this ID again. If this file is outdated, delete the node from it. Otherwise, choose a new ID", n.ID)})
		}
		if was := m.Cluster.index(n.ID); was >= 0 && was != i && s.inPods() && m.Cluster.inPods() {
			faults = append(faults, Fault{at, fmt.Sprintf("node %s has its data in pod %s: keep the order of the nodes", n.ID, s.podName(was))})
		}
	}
	return faults
}

// errSecondCluster means that a change leaves only nodes that may never have joined the cluster.
var errSecondCluster = errors.New("the nodes of the changed bundle could start a second cluster, which would grant the same locks")

// trackNewcomers updates the list of nodes that may not have joined: those that were added after the first render,
// or got other hosts. The generator can't tell a new name from a new machine.
//
// Nodes without data start a new cluster if all their listed members are without data. So each bundle must list a
// node that is known to have joined. Only the operator can know that of a newcomer.
func (m *maker) trackNewcomers(confirmed bool) error {
	if len(m.before.Cluster.Nodes) == 0 {
		return nil
	}

	var earlier, added []string
	anyMoved := false
	for i, n := range m.s.Nodes {
		moved := m.moved(i)
		anyMoved = anyMoved || moved
		switch {
		case m.before.Cluster.index(n.ID) < 0, moved:
			added = append(added, n.ID)
		case slices.Contains(m.before.Newcomers, n.ID):
			earlier = append(earlier, n.ID)
		}
	}

	onlyNewcomers := len(earlier)+len(added) == len(m.s.Nodes)
	switch {
	case !onlyNewcomers:
		m.newcomers = slices.Concat(earlier, added)
	case !confirmed && anyMoved:
		return fmt.Errorf("%w. Each node is new or has another address. If the machines are the same, if they get the data of the stopped nodes, "+
			"or if the cluster has never run, use ticketing generate render with --confirm-members. "+
			"To move without a pause, undo your edit and use ticketing generate add-node", errSecondCluster)
	case !confirmed && earlier == nil:
		return fmt.Errorf("%w. Add the new node without --replace, follow the steps, and then remove %[2]s. "+
			"If %[2]s is lost for good, repeat this with --confirm-members, and restore a backup into the new cluster",
			errSecondCluster, m.change.remove)
	case !confirmed:
		return fmt.Errorf(`%w. When "ticketing status" lists %s as voting, at the hosts that this bundle has, repeat this with --confirm-members`,
			errSecondCluster, strings.Join(earlier, " and "))
	case earlier != nil:
		m.newcomers = added
	}
	return nil
}

// moved reports whether the others call node i at another host than in the earlier bundle. A loopback address
// doesn't count: it is the default of a new file, which operators then edit.
func (m *maker) moved(i int) bool {
	was := m.before.Cluster.index(m.s.Nodes[i].ID)
	if was < 0 || m.before.old { // a manifest in the first layout has no hosts
		return false
	}
	before := m.before.Cluster.raftHost(was)
	return !loopback.Is(before) && before != m.s.raftHost(i)
}

// raftHost returns the host at which the other nodes call node i, in the form for comparisons.
func (s *Spec) raftHost(i int) string {
	raft, _, _ := s.addresses(i)
	host, _, _ := net.SplitHostPort(raft) // addresses has joined it
	return canonical(host)
}

// movedNodes returns the IDs of the nodes that the others must call at another address than in an earlier Spec.
func (s *Spec) movedNodes(was *Spec) []string {
	var moved []string
	for i, n := range s.Nodes {
		earlier := was.index(n.ID)
		if earlier < 0 || len(was.Nodes[earlier].Hosts) == 0 {
			continue
		}
		from, _, _ := was.addresses(earlier)
		to, _, _ := s.addresses(i)
		if from != to {
			moved = append(moved, n.ID)
		}
	}
	return moved
}

// newAddressesSteps returns the step for the nodes that have moved since an earlier Spec.
// apply needs a leader, so it can move only one node that has lost its old address.
func (s *Spec) newAddressesSteps(was *Spec, canApply bool) []string {
	moved := s.movedNodes(was)
	if moved == nil || s.inPods() {
		return nil
	}

	step := "stop all nodes, change the addresses, and only then start each node with its data and its new files."
	if len(moved) == 1 && canApply {
		step = "stop node " + moved[0] + ", change its address, and start it with its data and its new files."
	}
	if s.Target == TargetSystemd || s.Target == TargetDeb {
		step += nextLine + "This starts a node: ticketing generate installer DIR ID | ssh root@HOST sh"
	}
	return []string{newAddressesStart + step}
}
