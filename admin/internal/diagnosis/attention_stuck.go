package diagnosis

import (
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

// addStuckLocks adds the stuck locks that no deadlock or hung job explains. They replace the findings of their queues.
func (s *survey) addStuckLocks() {
	var locks, reserved []stuck.Lock
	for _, l := range s.Stuck {
		switch {
		case !s.isOpen(l.Grant.Key):
			continue
		case l.Grant.Reserved:
			reserved = append(reserved, l)
		default:
			locks = append(locks, l)
		}
		s.explained[l.Grant.Key] = true
		if s.hasWhole(l.Cycle) {
			for _, step := range l.Cycle {
				s.explained[step.Holds] = true
			}
		}
	}
	all := apitypes.PageLink{Text: "Show the timeouts", Page: "history?kind=timeout"}
	addSome(s, locks, maxConcerns, s.stuckFinding, finding.StuckLock, "stuck locks", all)
	addSome(s, reserved, maxConcerns, s.stuckFinding, finding.Reserved, "reserved locks", showQueues)
}

// hasWhole reports whether there is a cycle, and all its keys are in the scope.
func (s *survey) hasWhole(cycle service.Deadlock) bool {
	isOutside := func(step service.Step) bool { return !s.within.Contains(step.Holds) }
	return cycle != nil && !slices.ContainsFunc(cycle, isOutside)
}

func (s *survey) stuckFinding(l stuck.Lock) finding.Finding {
	if s.hasWhole(l.Cycle) {
		f := s.deadlockFinding(l.Cycle)
		f.Kind, f.Since, f.HarmSince = finding.Cycle, l.First, l.First
		f.Effects = finding.List{{Kind: finding.Unproven}, {Kind: finding.MayBeStandby}}
		return f
	}
	k := l.Grant
	f := finding.Finding{Kind: finding.StuckLock, Since: l.First, HarmSince: l.First, Facts: holdFacts(k)}
	f.Keys, f.Client = []string{k.Key}, grouping.Client(k.Holder)
	f.Programs = problems.Union(l.Programs, grouping.ProgramOf(k.Holder))
	f.Facts["victims"], f.Links = l.Victims(), linkTo("Show the lock", keyPage("key", k.Key))
	s.blame(&f, k)
	switch {
	case l.Cycle != nil:
		f.Kind, f.Case = finding.Cycle, finding.BeyondScope
	case k.Reserved:
		f.Kind, f.Facts["left"] = finding.Reserved, finding.Age(k.Left)
	case l.MayBeMeant:
		f.Kind, f.Effects = finding.Blocked, append(f.Effects, finding.Finding{Kind: finding.MayBeStandby})
	case l.Alerts():
		f.Kind = finding.AlertingLock
	}
	return f
}

func holdFacts(k service.Key) finding.Facts {
	return finding.Facts{"holder": finding.Name(nameOf(k.Holder)), "key": k.Key, "held": finding.Age(k.HeldFor)}
}
