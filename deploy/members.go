package deploy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/loopback"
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
	for _, n := range m.s.Nodes {
		switch {
		case m.before.Cluster.index(n.ID) < 0, m.moved(n):
			added = append(added, n.ID)
		case slices.Contains(m.before.Newcomers, n.ID):
			earlier = append(earlier, n.ID)
		}
	}

	onlyNewcomers := len(earlier)+len(added) == len(m.s.Nodes)
	switch {
	case !onlyNewcomers:
		m.newcomers = slices.Concat(earlier, added)
	case !confirmed:
		return fmt.Errorf("%w. %s", errSecondCluster, m.howToConfirm(earlier))
	case earlier != nil:
		m.newcomers = added
	}
	return nil
}

// moved reports whether a node of the earlier bundle no longer has the host under which it was reached.
// A loopback address doesn't count: it is the default of a new file, which operators then edit.
func (m *maker) moved(n Node) bool {
	i := m.before.Cluster.index(n.ID)
	if i < 0 {
		return false
	}
	hosts := m.before.Cluster.Nodes[i].Hosts
	wasReachable := len(hosts) > 0 && !loopback.Is(hosts[0])
	return wasReachable && !slices.Contains(n.Hosts, hosts[0])
}

// howToConfirm says what to do about errSecondCluster. earlier has the newcomers of previous changes.
func (m *maker) howToConfirm(earlier []string) string {
	switch {
	case m.change.remove == "":
		return "Each node is new or has another host. If the machines are the same, if they get the data of the stopped nodes, or if the cluster " +
			"has never run, use ticketing generate render with --confirm-members. To move without a pause, use ticketing generate add-node"
	case earlier == nil:
		return fmt.Sprintf("Add the new node without --replace, follow the steps, and then remove %[1]s. "+
			"If %[1]s is lost for good, repeat this with --confirm-members, and restore a backup into the new cluster", m.change.remove)
	}
	return fmt.Sprintf(`When "ticketing status" lists %s as voting, repeat this with --confirm-members`, strings.Join(earlier, " and "))
}
