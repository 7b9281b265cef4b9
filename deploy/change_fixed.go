package deploy

import (
	"fmt"
	"slices"
)

// stepsForNodes returns the steps that bring the nodes from one bundle to the next. The usual step isn't enough for the
// changes that a running node refuses from "ticketing apply", or that it reads only when its process starts.
func stepsForNodes(before, after *Bundle, usual string) []string {
	was, s := before.renderedSpec(), after.renderedSpec()
	if s.inPods() { // the usual step replaces them
		return []string{usual}
	}

	var steps []string
	needsReinstall := before.changesCollector(after)
	moved := s.movedNodes(was) // newAddressesSteps starts these with their data and their new files
	for i, n := range s.Nodes {
		old := was.index(n.ID)
		if old < 0 || slices.Contains(moved, n.ID) {
			continue
		}
		if s.fixedSettings(i) != was.fixedSettings(old) {
			needsReinstall = true
		}
		switch from := was.Nodes[old].DataDir; {
		case from == n.DataDir:
		case s.has(TargetCompose): // only the mount point changes
			needsReinstall = true
		default:
			steps = append(steps, s.moveDataStep(n.ID, from, n.DataDir))
		}
	}

	if needsReinstall {
		steps = append(steps, s.reinstallStep())
	}
	if !needsReinstall || after.canApply(s) { // apply also checks the nodes, and updates the members' addresses
		steps = append(steps, usual)
	}
	return steps
}

// fixedSettings returns a text that differs if node i gets a change that it refuses while it runs, apart from
// another data directory. Package nodeconfig has the node's own list.
func (s *Spec) fixedSettings(i int) string {
	generated, chosen := s.generated(i), s.chosen(&s.Nodes[i])
	return fmt.Sprintln(s.ClientTLS.Mode == TLSOff, s.scheme(), s.networkText(&s.Nodes[i]),
		generated["listen"], generated["admin.listen"], generated["cluster.listen"], chosen["admin.audit_file"])
}

// moveDataStep returns the step that gives a node another data directory.
func (s *Spec) moveDataStep(id, from, to string) string {
	stop, start := "", "Start it with its new files."
	if s.services() {
		stop = ` with "systemctl disable --now ticketing"`
		start = "Install it again: ticketing generate installer DIR " + id + " | ssh root@HOST sh"
	}
	return fmt.Sprintf("Move the data of node %s. While any other nodes are healthy, stop it%s.", id, stop) + nextLine +
		fmt.Sprintf("Move all files, including the hidden ones, from %s to %s, which must be empty.", from, to) + nextLine + start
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
