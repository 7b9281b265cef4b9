package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Tick is the longest time between two entries of a cluster while a key has a grant. Entries replicate
// the elapsed time. A change of leader extends each lease by the time that was not committed
// (docs/internals/PROTOCOL.md, section 3), so a leader commits at least this often.
const Tick = time.Second

// shareDivisor gives the part of an entry that renewals must leave to releases, and likewise to grants.
const shareDivisor = 8

// proposeNext proposes the next entry if it has work and no entry is in flight.
func (s *Service) proposeNext() {
	if !s.flight.idle() || !s.hasWork() {
		return
	}
	s.seal()
	s.flight.phase = inFlight
	out, done := s.table.proposer.Propose(&s.flight.entry)
	if done {
		s.settle(out)
		s.flight.phase = idle
	}
}

// hasWork reports whether an entry should be proposed now.
func (s *Service) hasWork() bool { return s.nextEntry() <= s.clock.now }

// nextEntry returns when the next entry may be due: 0 for at once, or never.
func (s *Service) nextEntry() time.Duration {
	if !s.role.serves() {
		return never
	}
	if s.clock.now < s.role.firstEntryAt {
		return s.role.firstEntryAt
	}
	// Only a later entry reveals what has become of a lost one.
	if !s.backlog.empty() || s.queues.ready.len > 0 || s.flight.lost {
		return 0
	}
	next := min(s.watches.nextEnd(), s.signs.next())
	deadline, running := s.table.proposer.NextDeadline() // of a lease, a cooldown, a pause or the grace period
	if running {
		next = min(next, deadline, s.table.nextOverdue())
	}
	if running && s.clustered && !s.table.summary.OnlyCooling { // the others have a wall-clock end
		next = min(next, s.flight.sealedAt+s.tickBefore(deadline))
	}
	if s.table.summary.Planned {
		next = min(next, s.flight.sealedAt+lock.Beat)
	}
	if s.queues.regroupDue {
		next = min(next, s.queues.regroupEnd)
	}
	return next
}

// tickBefore returns the longest time between two entries, given the table's next deadline. If that is further away
// than any lease, only reservations are held, and they aren't worth a commit every second for days.
func (s *Service) tickBefore(deadline time.Duration) time.Duration {
	isFar := deadline-s.flight.sealedAt > wire.MaxLease*time.Second+lock.Beat
	if isFar && !s.table.summary.Grace {
		return lock.Beat
	}
	return Tick
}

// seal builds the next entry from the backlog and the ready queues. It chooses the waiters to grant only now,
// when the outcomes of all earlier entries are known. So the grants of a key come after all its
// releases, and an exclusive key has at most one.
func (s *Service) seal() {
	s.flight.sealedAt = s.clock.now
	sealed := s.sealEvictions()
	if sealed {
		return
	}
	s.flight.begin(s.clock.now)
	if s.table.nextOverdue() <= s.clock.now {
		s.flight.addOrder(s.table.overdueCommand(), nil)
	}
	s.sealOrders()
	s.backlog.moveJobCommands(&s.flight)
	s.sealSilentRuns() // after the reports, so that a result that has arrived counts
	s.sealClientRequests()
	s.voidRenewals()
}

// sealClientRequests divides the rest of the entry among renewals, releases and grants, so that none of them can
// starve another. What one kind doesn't need goes to the others, but releases never get the share of the grants.
func (s *Service) sealClientRequests() {
	room := s.flight.room()
	share := room / shareDivisor
	renewals := min(s.usage.renewing, room-2*share) // no entry is in flight, so all of them are in the backlog
	releases := room - renewals - share
	s.backlog.takeTokenRequests(renewals, releases, s.sealTokenRequest)
	s.sealGrants()
	// All commands of an entry take effect at the same time, so it doesn't matter that these renewals follow the grants.
	s.backlog.takeTokenRequests(s.flight.room(), 0, s.sealTokenRequest)
}

// sealTokenRequest adds a release or renewal to the entry.
func (s *Service) sealTokenRequest(r *tokenRequest) {
	s.applyEviction(r)
	if r.revoke && r.wasHeld {
		r.revoke = !s.releasedMeanwhile(r)
	}
	cmd := s.flight.addTokenRequest(r)
	s.table.writeTokenRequest(cmd, r)
	s.flight.noteLateBar(cmd)
	if r.kind() == lock.KindRelease && !r.void {
		s.prepareHandOver(r)
	}
}

// prepareHandOver makes the next waiter ready if a release will free its key. So a hand-over takes a single entry.
func (s *Service) prepareHandOver(r *tokenRequest) {
	q := s.queues.find(r.key)
	if q == nil {
		return
	}
	g, held := s.table.proposer.Current(r.key, s.clock.now)
	mayBeCurrent := g.Token == r.token || g.Slots > 1
	if !held || !mayBeCurrent {
		return
	}
	s.queues.markReady(q)
	if q.shared {
		q.leaving++
	}
}

// sealGrants adds grants for the first waiters of ready queues, as many as fit.
func (s *Service) sealGrants() {
	limit := maxCommands
	if !s.clustered {
		limit = maxRound // the entry is applied under the lock
	}
	s.queues.readyExpired(s.clock.now, limit)
	for range min(s.queues.ready.len, limit) {
		if s.flight.full() {
			return
		}
		q := s.queues.takeReady()
		w := q.waiters.first()
		switch {
		case s.queues.regrouping(w, s.clock.now):
			s.queues.blockForRegroup(q)
		case s.flight.mayBarLate(q.key):
			q.leaving = 0
			s.queues.markReady(q)
		case s.mayBecomeBarred(w):
			q.leaving = 0
			s.queues.block(q, 0, never)
		case q.shared:
			s.sealShared(q)
		default:
			s.propose(w)
		}
	}
}
