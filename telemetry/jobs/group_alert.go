package jobs

import "time"

// earlyAlertWait is how long a group must need an early alert before it raises one. The machines of one crontab entry fail
// and recover a few seconds apart, and each step would otherwise alert.
const earlyAlertWait = time.Minute

// machineTally describes the machines that a group's last alert has announced, or else those that have joined since.
type machineTally struct {
	machines  map[string]bool
	anySilent bool
}

// alertAgain renews the alert of each group that has unannounced machines, once that is due. It takes and returns the
// urgentSince of the Grouper.
func (g *grouping) alertAgain(groups []*openGroup, earlier map[string]time.Duration) (urgentSince map[string]time.Duration) {
	urgentSince = map[string]time.Duration{}
	for _, group := range groups {
		announced, joined := g.tally(group)
		if len(joined.machines) == 0 {
			continue
		}

		now := g.now.Read() // a job without an incident can end a silence, so each look must repeat this
		due := group.Paged + alertInterval
		if isUrgent(announced, joined) {
			since, wasUrgent := earlier[group.ID]
			if !wasUrgent || since > now {
				since = now
			}
			urgentSince[group.ID], due = since, min(due, since+earlyAlertWait)
		}
		if now >= due {
			g.newAlert(group)
		}
	}
	return urgentSince
}

func (g *grouping) tally(group *openGroup) (announced, joined machineTally) {
	announced.machines, joined.machines = map[string]bool{}, map[string]bool{}
	for _, m := range group.members {
		t := &joined
		if !group.Kind.spansMachines() || m.Joined <= group.Paged {
			t = &announced
		}
		t.machines[m.job.Machine] = true
		t.anySilent = t.anySilent || g.heard.isStillSilent(m.job, &m.Incident)
	}
	return announced, joined
}

// isUrgent reports whether the last alert of a group has become misleading: its machines have recovered, or it named only
// a few of what are now many.
func isUrgent(announced, joined machineTally) bool {
	known := len(announced.machines)
	haveRecovered := known == 0 || joined.anySilent && !announced.anySilent
	hasSpread := known < manyMachines && known+len(joined.machines) >= manyMachines
	return haveRecovered || hasSpread
}
