package deploy

import (
	"errors"
	"fmt"
	"slices"
	"strings"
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

// errSecondCluster means that a removal leaves only nodes that may never have joined the cluster.
var errSecondCluster = errors.New("the remaining nodes could start a second cluster, which would grant the same locks")

// trackNewcomers updates the list of nodes that were added after the first render, and may not have joined.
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
		case m.before.Cluster.index(n.ID) < 0:
			added = append(added, n.ID)
		case slices.Contains(m.before.Newcomers, n.ID):
			earlier = append(earlier, n.ID)
		}
	}

	onlyNewcomers := len(earlier)+len(added) == len(m.s.Nodes)
	switch {
	case !onlyNewcomers:
		m.newcomers = slices.Concat(earlier, added)
	case !confirmed && earlier == nil:
		return fmt.Errorf("%w. Add the new node without --replace, follow the steps, and then remove %[2]s. "+
			"If %[2]s is lost for good, repeat this with --confirm-members, and restore a backup into the new cluster",
			errSecondCluster, m.change.remove)
	case !confirmed:
		return fmt.Errorf(`%w. When "ticketing status" lists %s as voting, repeat this with --confirm-members`,
			errSecondCluster, strings.Join(earlier, " and "))
	case earlier != nil:
		m.newcomers = added
	}
	return nil
}

// noteMove adds a note if all nodes get other hosts at once. The generator can't tell new names from new machines.
func (m *maker) noteMove() {
	moved := 0
	for _, n := range m.before.Cluster.Nodes {
		i := m.s.index(n.ID)
		if i >= 0 && len(n.Hosts) > 0 && !slices.Contains(m.s.Nodes[i].Hosts, n.Hosts[0]) {
			moved++
		}
	}
	if moved > 0 && moved == len(m.before.Cluster.Nodes) {
		m.out.Notes = append(m.out.Notes, Note{"hosts", "all nodes have other hosts. If these are other machines, stop the nodes and move their data. " +
			"Nodes without data start a second cluster, which grants the same locks. To move without a pause, use ticketing generate add-node"})
	}
}
