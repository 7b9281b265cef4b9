package service

// The functions here decide whether an acquire may go on. They return a verdict, and the caller passes that to finish.

// checkRules rejects an acquire whatever the state of its key is.
func (s *Service) checkRules(w *waiter) verdict {
	switch {
	case !w.space.mayLock(w.session):
		return busy(RefusedDenied)
	case !s.role.draining && s.table.summary.Level < w.level(): // a draining follower's summary is outdated
		return busy(RefusedLevel)
	case !w.claimed():
		return undecided
	case w.attempt <= s.claims.lastAttempt(w.claim), s.claims.spent.refuses(w, s.clock.now):
		return superseded
	}
	return undecided
}

// admit decides whether an acquire may be proposed or parked. A run that finds its key taken is noted for the
// job's record, even if a limit rejects it afterwards.
func (s *Service) admit(w *waiter, p *prospect) verdict {
	switch {
	case s.role.draining:
		return busy(RefusedDraining)
	case w.hasPeriod() && w.options.run.invalid != nil: // also for a resend, which could be granted anew without a tick
		return busy(RefusedSchedule)
	case p.own && w.attempt == 1:
		return superseded
	case w.claimed() && s.evictions.byClaim[w.claim] != nil: // a resend would renew the lease
		return busy(RefusedDropped)
	case p.own: // it takes no further room
		return undecided
	case w.claimed() && s.claims.dropped.get(w.claim):
		return busy(RefusedDropped)
	}
	if w.hasPeriod() {
		v := s.admitRun(w, p.taken)
		if v.ends() {
			return v
		}
	}
	if p.paused && w.skipsPause() && !s.table.summary.Grace { // it takes no room, so no limit applies
		return timedOut
	}
	return s.checkLimits(w, p)
}

// checkLimits checks an acquire against the limits of the server and the quotas of its namespace.
func (s *Service) checkLimits(w *waiter, p *prospect) verdict {
	switch {
	case p.free() && w.space.locksFull() && !w.session.exempt: // sealShared checks further holders
		return busy(RefusedLockQuota)
	case s.usage.acquiresFull(w.space):
		return busy(RefusedAcquires)
	case !p.taken && s.usage.gates[GateKeys].closed:
		return busy(RefusedKeys)
	case !p.taken:
		return undecided
	case s.table.summary.Grace: // the grant may have ended in the lost data, and TimedOut would skip a job
		return busy(RefusedGracePeriod)
	case w.wait == 0:
		return timedOut
	case w.crowded && w.claimed() && w.session.waiters.len == 0:
		return busy(RefusedCrowded)
	}
	return s.usage.roomToWait(w.space, p.queue)
}

// mayStillWait decides about an acquire that was about to get its key, and must wait after all.
func (s *Service) mayStillWait(w *waiter) verdict {
	q := w.queue
	switch {
	case w.waitEnd <= s.clock.now: // always true for an immediate attempt
		return timedOut
	case w.skipsPause() && s.table.pause(w.key) != nil:
		return timedOut
	case !q.space.mayLock(w.session):
		return busy(RefusedDenied)
	case w.inArrivals.listed(): // it was admitted as a waiter before
		return undecided
	case q.shared || q.space.waitersFull():
		return s.usage.roomToWait(q.space, q)
	}
	return undecided // an exclusive key has one such acquire at most, so only a quota rejects it
}
