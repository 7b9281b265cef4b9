package service

// Gate is one of the three admission limits that reject early (docs/PROTOCOL.md, section 4).
type Gate uint8

const (
	// GateAcquires limits acquires in flight. While it is closed, every acquire is rejected.
	GateAcquires Gate = iota
	// GateKeys limits active keys. While it is closed, acquires of inactive keys are rejected.
	GateKeys
	// GateWaiters limits waiters in total. While it is closed, acquires that would have to wait are
	// rejected.
	GateWaiters

	gateCount
)

// String returns the gate's name in metrics and logs.
func (g Gate) String() string {
	switch g {
	case GateAcquires:
		return "acquires"
	case GateKeys:
		return "keys"
	case GateWaiters:
		return "waiters"
	}
	return "unknown"
}

// A gate closes when its use reaches RejectPercent of its limit, and opens again below AcceptPercent
// (docs/PROTOCOL.md, section 4). The gap prevents a change with every request.
const (
	RejectPercent = 90
	AcceptPercent = 75
)

type gate struct {
	limit  int
	use    int
	closed bool
}

// set updates the use and reports whether that closed or opened the gate.
func (g *gate) set(use int) (changed bool) {
	g.use = use
	was := g.closed
	switch {
	case 100*use >= RejectPercent*g.limit:
		g.closed = true
	case 100*use < AcceptPercent*g.limit:
		g.closed = false
	}
	return g.closed != was
}

// GateState is the current state of a gate.
type GateState struct {
	Limit, Use int
	Closed     bool
}

// updateGates runs at the end of each call, so that a hand-over within one call can't switch a
// gate.
func (s *Service) updateGates() {
	use := [gateCount]int{
		GateAcquires: s.acquiring,
		GateKeys:     s.activeKeys(),
		GateWaiters:  s.parked,
	}
	for i := range s.gates {
		if s.gates[i].set(use[i]) && s.observer != nil {
			s.observer.GateChanged(Gate(i), s.gates[i].closed)
		}
	}
}

// activeKeys counts a key once for each holder.
func (s *Service) activeKeys() int { return s.proposer.Len() + s.unheld + s.reserved }

// admitted is the result of admit for an acquire that is to be proposed or parked.
const admitted Outcome = 255

// admit checks an acquire against the limits. It returns admitted, or the answer and the reason.
// taken means that it would have to wait, and own that its claim has the key.
func (s *Service) admit(a *arrival, q *queue, held, taken, own bool) (Outcome, Refusal) {
	switch {
	case a.session.closed:
		return gone, 0
	case s.draining:
		return Busy, RefusedDraining
	case a.hasPeriod() && a.options.run.invalid != nil: // also for a resend, which could be granted anew without a tick
		return Busy, RefusedSchedule
	case own && a.attempt == 1:
		return Failed, 0
	case own:
		return admitted, 0
	case a.hasPeriod():
		if outcome, why := s.admitPeriod(a, taken); outcome != admitted {
			return outcome, why
		}
	}
	switch {
	case !held && q == nil && a.space.locksFull() && !a.session.exempt: // sealShared checks further holders
		return Busy, RefusedLockQuota
	case s.gates[GateAcquires].closed, s.spaces.overShare(a.space.acquiring, s.acquiring, s.limits.Acquires):
		return Busy, RefusedAcquires
	case taken && s.summary.Grace: // the grant may have ended in the lost data, and TimedOut would skip a job
		return Busy, RefusedGracePeriod
	case taken && a.Wait == 0:
		return TimedOut, 0
	case taken && a.Crowded && a.claimed() && a.session.waiters.len == 0:
		return Busy, RefusedCrowded
	case taken && s.waiterRefusal(a.space, q) != 0:
		return Busy, s.waiterRefusal(a.space, q)
	case !taken && s.gates[GateKeys].closed:
		return Busy, RefusedKeys
	}
	return admitted, 0
}

// waiterRefusal returns why no further acquire may wait, or 0. q may be nil.
func (s *Service) waiterRefusal(p *space, q *queue) Refusal {
	switch {
	case p.waitersFull():
		return RefusedWaiterQuota
	case s.gates[GateWaiters].closed || s.parked >= s.limits.Waiters:
		return RefusedWaiters
	case q != nil && q.parked >= s.limits.WaitersPerKey:
		return RefusedKeyWaiters
	}
	return 0
}

// lateRefusal is waiterRefusal for an acquire that was admitted without waiting, and must wait after all.
// An exclusive key has one of those at most, so only a quota rejects it.
func (s *Service) lateRefusal(w *waiter) Refusal {
	switch q := w.queue; {
	case !q.space.mayLock(w.session):
		return RefusedDenied
	case !w.inArrivals.listed() && (q.shared || q.space.waitersFull()):
		return s.waiterRefusal(q.space, q)
	}
	return 0
}
