package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// maxCommands bounds the commands of one entry. With the longest keys and holder names, such an
// entry has a few hundred KiB.
const maxCommands = 1024

// Tick is the longest time between two entries of a cluster while a key has a grant. Entries replicate
// the elapsed time. A change of leader extends each lease by the time that was not committed
// (docs/PROTOCOL.md, section 3), so a leader commits at least this often.
const Tick = time.Second

// proposal says how to answer one command of the entry in flight. The command is an acquire if
// waiter is set, an order if done is set, and otherwise a release or renewal.
type proposal struct {
	waiter *waiter
	done   func(lock.Result, error)
	tokenRequest
}

// proposeNext proposes the next entry if it has work and no entry is in flight.
func (s *Service) proposeNext() {
	if s.busy || !s.hasWork() {
		return
	}
	s.seal()
	s.busy, s.inFlight = true, true
	if out, done := s.proposer.Propose(&s.entry); done {
		s.settle(out)
		s.busy = false
	}
}

// hasWork reports whether the node serves and an entry should be proposed now.
func (s *Service) hasWork() bool {
	if s.servingState != serving {
		return false
	}
	if s.needsEntryNow() {
		return true
	}
	at, ok := s.nextEntry()
	return ok && at <= s.now
}

// needsEntryNow reports whether the next entry should not wait for its time: a command is queued,
// or the entry will resolve a lost outcome (see recheckQueues).
func (s *Service) needsEntryNow() bool {
	return len(s.tokenRequests) > 0 || s.ready.len > 0 || len(s.orders) > 0 || len(s.awaited) > 0 || s.outcomeLost
}

// nextEntry returns when an entry is due even without commands: when the next lease, cooldown, grace
// period, Regroup or observer's wait ends, and in a cluster at most one Tick after the last entry. It returns false if
// none of them runs, and no job has a schedule.
func (s *Service) nextEntry() (at time.Duration, ok bool) {
	at, ok = s.proposer.NextDeadline()
	if s.clustered && !s.summary.OnlyCooling { // cooldowns have their wall-clock end instead
		at = min(at, s.sealedAt+Tick)
	}
	if s.summary.Cooling > 0 {
		at = min(at, s.overdueAt(s.summary.WallEnd))
	}
	if s.summary.Planned && (!ok || s.sealedAt+lock.Beat < at) {
		at, ok = s.sealedAt+lock.Beat, true
	}
	if end, watched := s.watchEnds.Next(); watched && (!ok || end < at) {
		at, ok = end, true
	}
	if s.regroupDue && (!ok || s.regroupEnd < at) {
		return s.regroupEnd, true
	}
	return at, ok
}

// seal builds the next entry from the queued commands. It chooses the waiters to grant only now,
// when the outcomes of all earlier entries are known. So the grants of a key come after all its
// releases, and an exclusive key has at most one.
func (s *Service) seal() {
	s.sealedAt = s.now
	s.entries++
	s.entry.Elapsed = s.now
	s.entry.Commands = s.entry.Commands[:0]
	s.proposals = s.proposals[:0]
	s.sealOverdue()
	s.sealOrders()
	s.sealAwaited()
	s.sealTokenRequests()
	s.readyExpired()
	s.sealGrants()
}

// sealUnanswered adds a command whose result nobody needs.
func (s *Service) sealUnanswered(cmd *lock.Command) {
	s.entry.Commands = append(s.entry.Commands, *cmd)
	s.proposals = append(s.proposals, proposal{done: func(lock.Result, error) {}})
}

// readyExpired makes queues ready whose lease expires by the time of the entry, earliest first.
func (s *Service) readyExpired() {
	for range s.maxGrants {
		q, ok := s.blocked.First()
		if !ok || q.DueAt() > s.now {
			s.regroupDue = s.regroupDue && s.now < s.regroupEnd
			return
		}
		s.markReady(q)
	}
}

// sealGrants adds grants for the first waiters of ready queues, as many as fit.
func (s *Service) sealGrants() {
	for range min(s.ready.len, s.maxGrants) {
		q := s.ready.first()
		if len(s.entry.Commands) >= maxCommands {
			return
		}
		s.ready.remove(&q.inReady)
		if w := q.waiters.first(); s.regrouping(w) {
			s.block(q, 0, s.regroupEnd)
			s.regroupDue = true
		} else if q.shared {
			s.sealShared(q)
		} else {
			s.proposeGrant(w)
		}
	}
}

// proposeGrant adds a grant for a waiter to the entry.
func (s *Service) proposeGrant(w *waiter) {
	q := w.queue
	s.unpark(w)
	q.waiters.remove(&w.inQueue)
	w.state, w.proposedAt = proposed, s.sealedAt
	q.proposed.pushBack(&w.inQueue, w)
	w.session.pending++
	s.entry.Commands = append(s.entry.Commands, lock.Command{
		Kind: lock.KindGrant, Key: q.key, Owner: w.owner, Lease: w.lease, Holder: w.session.holder,
	})
	s.addTerms(&s.entry.Commands[len(s.entry.Commands)-1], &w.terms)
	s.proposals = append(s.proposals, proposal{waiter: w})
}

// drop removes the first n elements. It keeps the memory of the slice.
func drop[T any](list []T, n int) []T {
	rest := copy(list, list[n:])
	clear(list[rest:])
	return list[:rest]
}
