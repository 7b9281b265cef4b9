package deploy

import (
	"fmt"
	"slices"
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
