package deploy

import "slices"

// changesListeners reports whether TLS for clients is turned on or off, or a node gets another port for clients or the
// console. A running node refuses these changes from "ticketing apply".
func (s *Spec) changesListeners(was *Spec) bool {
	togglesTLS := (s.ClientTLS.Mode == TLSOff) != (was.ClientTLS.Mode == TLSOff)
	moved := s.movedNodes(was) // newAddressesSteps starts these with their new files
	for _, n := range s.Nodes {
		i := slices.IndexFunc(was.Nodes, func(old Node) bool { return old.ID == n.ID })
		if i < 0 || slices.Contains(moved, n.ID) {
			continue
		}
		hasOtherPort := n.ClientPort != was.Nodes[i].ClientPort || n.AdminPort != was.Nodes[i].AdminPort
		if togglesTLS || hasOtherPort {
			return true
		}
	}
	return false
}

// reinstallStep returns the step that starts each node's process anew with the bundle's files.
func (s *Spec) reinstallStep() string {
	switch s.Target {
	case TargetSystemd, TargetDeb:
		return s.installStep(false)
	case TargetAppliance:
		return "Attach each node's new " + volumeFile + " to its machine, and restart the machines one at a time."
	case TargetCompose:
		return "Recreate the containers one at a time: " + composeCommand("DIR") + " up -d --force-recreate --no-deps ID"
	}
	return "Stop and start the nodes one at a time. If a node runs on another machine, copy its directory there first."
}
