package client

import (
	"math"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// never is later than every other time.
const never = time.Duration(math.MaxInt64)

// Intervals of the sweeper.
const (
	// minSweepInterval is the minimum time between two sweeps.
	minSweepInterval = time.Millisecond
	// leaseCheckInterval is how often tickets are checked against the clock that counts
	// while the machine sleeps.
	leaseCheckInterval = time.Second
)

// runSweeper is the goroutine that handles all deadlines. Calls have no timers of their own,
// because almost all are answered long before their deadline. The sweeper sleeps until the
// earliest deadline and then checks everything. So a deadline costs a call one comparison.
func (b *Broker) runSweeper() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-b.wakeSweeper:
		case <-b.ctx.Done():
			return
		}
		now := b.clock.now()
		b.mu.Lock()
		b.noteRunning(now)
		awaitsRenewal := b.renewals.used > 0 // before the sweep, whose own renewals are usually answered at once
		if now.mono >= b.nextSweep {
			b.sweep(now)
		}
		b.expireTickets(now)
		next := b.nextSweep
		if awaitsRenewal {
			next = min(next, now.mono+pulseInterval)
		}
		b.pulse.wakesIn = max(next-b.pulse.ranAt.mono, 0)
		b.unlock()
		timer.Reset(max(next-b.clock.mono(), minSweepInterval))
	}
}

// sweepBy makes the next sweep run at t or earlier. Callers hold b.mu, as for all functions
// below.
func (b *Broker) sweepBy(t time.Duration) {
	if t >= b.nextSweep {
		return
	}
	b.nextSweep = t
	if b.sweeping {
		return
	}
	select {
	case b.wakeSweeper <- struct{}{}:
	default:
	}
}

// sweep does all work that is due, and schedules the next sweep.
func (b *Broker) sweep(now instant) {
	b.sweeping, b.nextSweep = true, never
	if now.mono >= b.nextReview() {
		b.review(now.mono)
	}
	b.sweepBy(b.nextReview())
	for _, l := range b.limiters() {
		b.sweepLimiter(l, now.mono)
	}
	for s := range b.sessions {
		b.sweepSession(s, now.mono)
	}
	b.searchLeader(now.mono)
	b.renewDue(now.mono)
	b.sweeping = false
}

func (b *Broker) sweepLimiter(l *limiter, now time.Duration) {
	l.waiting.each(func(c *call) { b.expireUnsent(c, now) })
	l.parked.each(func(c *call) {
		if !b.expireUnsent(c, now) && b.sessionFor(c) != nil && now >= c.notBefore {
			l.parked.remove(c)
			b.serving.enqueue(c, now)
		}
	})
}

// expireUnsent ends the unsent call c if its deadline has passed. It returns whether it did.
func (b *Broker) expireUnsent(c *call, now time.Duration) bool {
	if now < c.deadline {
		b.sweepBy(c.due(now))
		return false
	}
	f := b.unsentFault(c)
	if c.op != wire.OpAcquire {
		f = b.unansweredFault(c, nil)
	}
	b.finish(c, f, now)
	return true
}

// sweepSession handles the deadlines of s and its calls.
func (b *Broker) sweepSession(s *session, now time.Duration) {
	owed := min(b.sweepSent(s, now), b.askAgain(s, now))
	if b.closeIfUnresponsive(s, owed, now) {
		return
	}
	if s.state == sessionRetiring && (now >= s.retireAt || s.empty()) {
		b.end(s, s.retireErr, now)
		return
	}
	s.acquires.each(func(c *call) { b.expireUnsent(c, now) })
	s.releases.each(func(c *call) { b.expireUnsent(c, now) })
	if s.state == sessionRetiring {
		b.sweepBy(s.retireAt)
	}
}

// closeIfUnresponsive ends s if its server has accepted or sent no data for too long. It
// returns whether it did. owed is when the oldest missing answer was due. If this process was
// paused, the data may already be there. So s first gets suspectTime to read it.
func (b *Broker) closeIfUnresponsive(s *session, owed, now time.Duration) bool {
	var why error
	if s.writingSince > 0 {
		if at := s.writingSince + peerTimeout; now < at {
			b.sweepBy(at)
		} else {
			why = errStalled
		}
	}
	if s.silentSince = max(owed, s.lastRead); owed < never {
		if at := s.silentSince + silenceTimeout; now < at {
			b.sweepBy(at)
		} else if why == nil {
			why = errSilent
		}
	}
	switch {
	case why == nil:
		s.suspectedAt = 0
	case s.suspectedAt == 0:
		s.suspectedAt = now
		b.sweepBy(now + suspectTime)
	case now < s.suspectedAt+suspectTime:
		b.sweepBy(s.suspectedAt + suspectTime)
	default:
		b.end(s, why, now)
		return true
	}
	return false
}

// sweepSent ends calls that have waited too long for their answer. It returns when the oldest
// missing answer was due, or never if none is missing.
func (b *Broker) sweepSent(s *session, now time.Duration) (owed time.Duration) {
	owed = never
	var oldest *call // the oldest one in the server's queue
	shortest := uint8(wire.MaxLease)
	s.sentAcquires.each(func(c *call) {
		if c.blocking() && c.cancelled == nil {
			if oldest == nil {
				oldest = c
			}
			shortest = min(shortest, c.lease)
		}
		b.expireAcquire(c, now)
		if c.answerDueAt <= now {
			owed = min(owed, c.answerDueAt)
		}
		isIgnored := c.hasClaim() && !c.inQueue && c.sentAt.mono >= s.lastRead // a claim gets at least a Q at once
		if isIgnored {
			owed = min(owed, c.sentAt.mono)
		}
	})
	s.sentReleases.each(func(c *call) {
		owed = min(owed, c.answerDueAt)
		if c.purpose == forHold {
			b.replaceSilent(s, c, now)
		}
		if c.isAwaited() && now >= c.deadline {
			b.abandon(c, b.unansweredFault(c, nil), now)
		} else if c.isAwaited() {
			b.sweepBy(c.deadline)
		}
	})
	if s.state == sessionServing || s.state == sessionRetiring { // acquires can wait for minutes on a retiring session
		b.sweepBy(s.scheduleProbe(oldest, shortest, now))
	}
	if s.probe.sent {
		owed = min(owed, s.probe.at.mono)
	}
	if b.serving != nil {
		s.namedLeaderAt = 0
	} else if s.namedLeaderAt > 0 {
		owed = min(owed, s.namedLeaderAt)
	}
	return owed
}

// expireAcquire cancels an acquire on the server when its wait is over. If the server does not
// answer that in time, it returns the call to its caller.
func (b *Broker) expireAcquire(c *call, now time.Duration) {
	switch {
	case c.purpose == forAbandoned:
	case c.isQuery() && now < c.deadline:
		b.sweepBy(c.deadline)
	case c.isQuery():
		b.abandon(c, &fault{kind: ErrTimeout, cause: errSilent}, now)
	case c.cancelled == nil && (now >= c.cancelAt || b.mustYieldPermit(c, now)):
		if !c.blocking() {
			b.patience.noteSilence(now - c.sentAt.mono)
		}
		b.cancelOnServer(c, replyFaults[wire.OpTimeout], now)
	case c.cancelled == nil:
		b.sweepBy(c.cancelAt)
	case now >= c.giveUpAt:
		b.abandon(c, &fault{kind: ErrIndeterminate, cause: c.cancelled.cause, detail: "no answer in time"}, now)
	default:
		b.sweepBy(c.giveUpAt)
	}
}

// mustYieldPermit reports whether c has had its turn. Otherwise, claims that wait without end could
// keep all permits from the acquires of free keys.
func (b *Broker) mustYieldPermit(c *call, now time.Duration) bool {
	return c.hasClaim() && b.acquires.waiting.n > 0 && now-c.sentAt.mono >= maxPlainWait
}

// expireTickets ends the tickets whose leases have expired. The timers of tickets can be late,
// and don't count while the machine sleeps. So this runs every second and reads the clocks.
func (b *Broker) expireTickets(now instant) {
	if b.heldCount == 0 && len(b.withContext) == 0 {
		return
	}
	b.sweepBy(now.mono + leaseCheckInterval)
	if now.mono < b.nextLeaseCheck {
		return
	}
	b.nextLeaseCheck = now.mono + leaseCheckInterval
	for t := range b.withContext {
		// At the exact end, leave it to the ticket's own timer.
		if t.left(now) < t.margin() {
			b.expire(t, now)
		}
	}
	for i := range b.held {
		for t := b.held[i].head; t != nil && t.left(now) <= 0; t = b.held[i].head {
			b.expire(t, now)
		}
	}
}
