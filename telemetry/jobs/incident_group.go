package jobs

import (
	"cmp"
	"fmt"
	"slices"
)

// SilentMachineHint says what to check if nothing arrives from a machine.
const SilentMachineHint = "Check that the host is up, that cron is running on it, and that it can reach the Ticketing server."

// IncidentGroup is a group with its jobs: what a pager has as one incident.
type IncidentGroup struct {
	Group
	Jobs     []*Status // by key; each has an open incident
	Machines []string  // of these jobs, by name
	// Of is the number of machines that watch the line, or for SilentMachines, that have a watched job in the namespace.
	// It counts only within the list that IncidentGroups got.
	Of int
}

// IncidentGroups returns the groups of the open incidents in a list of jobs, the latest page first.
func IncidentGroups(list []*Status) []*IncidentGroup {
	byID := map[string]*IncidentGroup{}
	var all []*IncidentGroup
	for _, s := range list {
		if s.Incident == nil {
			continue
		}
		t := byID[s.Incident.Group.ID]
		if t == nil {
			t = &IncidentGroup{Group: s.Incident.Group}
			byID[t.ID], all = t, append(all, t)
		}
		t.Jobs = append(t.Jobs, s)
		if s.Machine != "" {
			t.Machines = append(t.Machines, s.Machine)
		}
	}

	for _, t := range all {
		slices.SortFunc(t.Jobs, func(a, b *Status) int { return cmp.Compare(a.Key, b.Key) })
		slices.Sort(t.Machines)
		t.Machines = slices.Compact(t.Machines)
		t.narrow()
	}
	countMachines(all, list)
	slices.SortFunc(all, func(a, b *IncidentGroup) int { return cmp.Or(cmp.Compare(b.Paged, a.Paged), cmp.Compare(a.ID, b.ID)) })
	return all
}

// narrow describes a group of silent machines more exactly if it has only one machine, or only one crontab entry.
// In the second case the machines may be alive, and have had no other job to report.
func (t *IncidentGroup) narrow() {
	isOtherLine := func(s *Status) bool { return s.Line != t.Jobs[0].Line }
	switch {
	case t.Kind != SilentMachines:
	case len(t.Machines) == 1:
		t.Kind, t.Name = SilentMachine, t.Machines[0]
	case !slices.ContainsFunc(t.Jobs, isOtherLine):
		t.Kind, t.Name = LateLine, t.Jobs[0].Line
	}
}

// countMachines sets the field Of in each group that spans machines.
func countMachines(groups []*IncidentGroup, list []*Status) {
	if !slices.ContainsFunc(groups, func(t *IncidentGroup) bool { return t.Kind.spansMachines() }) {
		return
	}
	type line struct{ prefix, name string } // without a name, it stands for all lines
	counts, isCounted := map[line]int{}, map[machineID]bool{}
	for _, s := range list {
		if s.Machine == "" || s.Retired {
			continue
		}
		counts[line{s.Prefix, s.Line}]++
		if !isCounted[s.machineID()] {
			counts[line{s.Prefix, ""}]++
		}
		isCounted[s.machineID()] = true
	}
	for _, t := range groups {
		t.Of = max(len(t.Machines), counts[line{t.Prefix, t.Name}])
	}
}

// StillSilent returns one job of each machine from which nothing has arrived since it fell silent. The machine that has
// joined last is first. list has all jobs.
func (t *IncidentGroup) StillSilent(list []*Status) (silent []*Status) {
	heard, seen := heardTimesOf(list), map[string]bool{}
	for _, s := range t.Jobs {
		if heard.isStillSilent(s, s.Incident) && !seen[s.Machine] {
			silent, seen[s.Machine] = append(silent, s), true
		}
	}
	slices.SortFunc(silent, func(a, b *Status) int {
		return cmp.Or(cmp.Compare(b.Incident.Joined, a.Incident.Joined), cmp.Compare(a.Machine, b.Machine))
	})
	return silent
}

// Headline names the cause in one line, which begins with a lowercase word or a name. list has all jobs.
func (t *IncidentGroup) Headline(list []*Status) string {
	switch t.Kind {
	case FailingLine:
		return fmt.Sprintf("%s %s on %d of %d hosts", t.Jobs[0].LineTitle(), t.verb(), len(t.Machines), t.Of)
	case LateLine:
		return fmt.Sprintf("%s is late on %d of %d hosts", t.Jobs[0].LineTitle(), len(t.Machines), t.Of)
	case ClonedMachine:
		return fmt.Sprintf("host %s has a clone: %s uses the same job keys", t.Name, t.clone())
	case SilentMachine:
		if len(t.StillSilent(list)) == 0 {
			return fmt.Sprintf("host %s has %s", t.Name, counted(len(t.Jobs), "late job", "late jobs"))
		}
		return fmt.Sprintf("host %s is silent: %s late", t.Name, counted(len(t.Jobs), "job is", "jobs are"))
	case SilentMachines:
		silent := len(t.StillSilent(list))
		if silent == 0 {
			return fmt.Sprintf("%d of %d hosts have %d late jobs", len(t.Machines), t.Of, len(t.Jobs))
		}
		return fmt.Sprintf("%d of %d hosts are silent: %s late", silent, t.Of, counted(len(t.Jobs), "job is", "jobs are"))
	}
	return fmt.Sprintf("job %s is %s", Title(t.Jobs[0].Job), t.Jobs[0].Incident.State.Words())
}

// Hint says what to do about a group. isSilent is whether any of its machines still is.
func (t *IncidentGroup) Hint(isSilent bool) string {
	switch {
	case t.Kind == ClonedMachine:
		return cloneFix
	case t.Kind == FailingLine:
		return "Look for a common cause, such as a recent change or a service that these hosts depend on."
	case t.Kind == LateLine:
		return `If the crontab entry was changed or removed, pass the new crontab to "ticketing crontab check --declare" on each host. ` +
			"Otherwise, check cron on one of these hosts."
	case !isSilent:
		return "Other reports have arrived since these jobs were due, so look for a reboot, an overload or a changed crontab. " +
			"The incident ends when each late job has succeeded, or is paused or forgotten."
	case t.Kind == SilentMachines:
		return "Look for a common cause, such as a power failure or a network problem between these hosts and the Ticketing server."
	}
	return SilentMachineHint
}

// verb says what a FailingLine does.
func (t *IncidentGroup) verb() string {
	isOther := func(s *Status) bool { return s.Incident.State != Slow }
	if slices.ContainsFunc(t.Jobs, isOther) {
		return "fails"
	}
	return "is slow"
}

func counted(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
