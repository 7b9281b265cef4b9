package service

import "github.com/ticketing-io/ticketing/core/lock"

// On a server in memory, most requests acquire a free key, or release a key without waiters. They need
// no queue, so each gets an entry of its own here. All other requests, and those that find something
// else due, go through the queue and seal, as in a cluster. DESIGN.md says what this saves.

// canApplyAtOnce reports whether a command can have an entry of its own: the Proposer applies it during the call,
// and nothing else must come first.
func (s *Service) canApplyAtOnce() bool {
	if !s.immediate || !s.flight.idle() {
		return false
	}
	beforeAnyDeadline := s.clock.now < s.timer.wakeAt // quicker than hasWork, and nearly always true
	return beforeAnyDeadline || !s.hasWork()
}

// applyAtOnce applies an entry with one command. No lease expires with it, because nothing was due.
func (s *Service) applyAtOnce() *lock.Outcome {
	out, _ := s.table.proposer.Propose(&s.flight.entry)
	s.countChanges(out)
	s.watches.answer(out, &s.flight)
	return out
}

// grantAtOnce grants a free key. If the table refuses, nothing has changed, and the acquire is still undecided.
func (s *Service) grantAtOnce(w *waiter) verdict {
	s.table.writeGrant(s.flight.beginSingle(s.clock.now), w)
	r := &s.applyAtOnce().Results[0]
	if r.Status != lock.Granted {
		return undecided
	}
	s.marks.add(w.key)
	return granted(r)
}

// canReleaseAtOnce reports whether a release concerns no waiter and no eviction, and can have an entry of its own.
func (s *Service) canReleaseAtOnce(r *tokenRequest) bool {
	return s.immediate && s.queues.find(r.key) == nil && s.evictions.find(r.key, r.token) == nil && s.canApplyAtOnce()
}

func (s *Service) releaseAtOnce(r *tokenRequest) {
	s.table.writeTokenRequest(s.flight.beginSingle(s.clock.now), r)
	out := s.applyAtOnce()
	for i := range out.Runs {
		s.reportRun(out, &out.Runs[i], &proposal{request: *r})
	}
	result := &out.Results[0]
	s.settleRelease(r, result)
	if result.Left > 0 { // the key cools down
		s.summarize()
	}
}
