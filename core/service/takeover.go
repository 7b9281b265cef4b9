package service

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// After a run with a lock.Leftover, no other run may start in its period. The table would grant one, so the leader
// must not propose it.
//
// Invariant: a run with a period is proposed only if the record doesn't bar it, and no command before its grant can
// change that. admitRun checks those that arrive, endFutileWaits those that wait, and mayBecomeBarred covers the rest.

// isBarred reports whether the record of a waiter's job allows no takeover in the waiter's period.
func (t *table) isBarred(w *waiter) bool {
	if !w.hasPeriod() {
		return false
	}
	_, barred := t.job(w.key).BarredBy(&w.options.Schedule)
	return barred
}

// mayBecomeBarred reports whether the grant for a waiter must wait for the outcome of the entry that is being sealed.
// That outcome wakes the queue: see grantEnded and recheckQueues.
func (s *Service) mayBecomeBarred(w *waiter) bool {
	if !w.hasPeriod() || w.options.Again {
		return false
	}
	if s.flight.lost { // that entry may have had the release
		return true
	}
	g, held := s.table.proposer.Current(w.key, s.clock.now)
	endsWithLeftover := func(p proposal) bool {
		r := &p.request
		return r.token == g.Token && r.key == w.key && r.ext != nil && r.ext.report.Leftover() != 0
	}
	return held && !g.Cooling && slices.ContainsFunc(s.flight.proposals, endsWithLeftover)
}

// noTakeover explains RefusedTakeover.
func (t *table) noTakeover(w *waiter) *wire.Fields {
	run, _ := t.job(w.key).BarredBy(&w.options.Schedule)
	if run.Leftover() == lock.StoppedChildren {
		what := "had to be stopped"
		if run.HasFailedChild() {
			what = "didn't all succeed"
		}
		return failure(wire.CodeNoTakeover, "the command has already run on %q, but its child processes %s: "+
			"check their work, and add --again to repeat the run", run.Holder, what)
	}
	return failure(wire.CodeNoTakeover, "the run on %q was stopped, but its work may still be running: "+
		"check that it has ended, and add --again to repeat the run", run.Holder)
}
