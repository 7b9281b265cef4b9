package service

import "github.com/ticketing-io/ticketing/core/lock"

// The table decides each grant. The code here predicts that for a key that can have several holders, so that all
// who fit enter with one entry, and nobody else is proposed.

// holdersOf returns how many places of a key its current grants or its cooldown take.
func holdersOf(g *lock.Grant, held bool) int {
	if !held {
		return 0
	}
	return max(1, g.Holders)
}

// fits reports whether the key has room for an acquire.
func (t *terms) fits(g *lock.Grant, held bool) bool {
	return lock.Fits(holdersOf(g, held), g.Slots, t.slots())
}

// sealShared proposes grants for a ready queue whose key can have several holders.
//
// The rule: waiters enter in the order of the queue, as long as each fits beside the holders and those before it.
// Later waiters stay behind one that must wait. Each further holder needs room in the quota and in the limit of keys.
func (s *Service) sealShared(q *queue) {
	g, held := s.table.current(q.key, s.clock.now)
	f := newForecast(&g, held, q.leaving, s.flight.lost)
	q.leaving = 0
	for more := true; more; {
		more = s.sealFirst(q, &f)
	}
	s.rescheduleShared(q)
}

// sealFirst applies the rule to the first waiter of a queue. It returns false if that has to stay.
func (s *Service) sealFirst(q *queue, f *forecast) (more bool) {
	w := q.waiters.first()
	if w == nil || s.flight.full() || s.queues.regrouping(w, s.clock.now) || s.mayBecomeBarred(w) {
		return false
	}
	if w.reclaims {
		s.sealReclaim(w)
		return true
	}
	noRoom := s.usage.holderRefusal(q)
	switch f.decide(w.slots(), noRoom == 0) {
	case enterFirst:
		f.add(w.slots())
		s.propose(w)
	case enterBeside:
		f.add(w.slots())
		s.propose(w)
		s.usage.reserve(q, 1)
	case reject:
		s.finish(w, busy(noRoom))
	case waitForHolders:
		s.parkArriving(w)
		return false
	case waitForOutcome:
		return false
	}
	return true
}

// sealReclaim proposes an acquire whose claim has the key, which needs no further place. If that grant has ended
// meanwhile, the acquire goes from the head of its queue to the place of its stamp.
func (s *Service) sealReclaim(w *waiter) {
	if s.table.attemptOf(w.key, w.claim) != 0 {
		s.propose(w)
		return
	}
	w.reclaims = false
	if w.queue.parked > 0 {
		s.requeue(w)
		return
	}
	w.queue.remove(w)
	s.enqueue(w)
}

// decision is what the rule says about the first waiter of a queue.
type decision uint8

const (
	enterFirst     decision = iota // it becomes the key's only holder, which the ledger has counted already
	enterBeside                    // it becomes a further holder
	reject                         // it fits, but the quota or the limit of keys has no room for it
	waitForHolders                 // it doesn't fit, and this entry won't change that
	waitForOutcome                 // the outcome of this entry will tell
)

// forecast is a key as the table will have it after the commands of the entry so far, if all of them succeed.
type forecast struct {
	holders   int
	limit     uint32 // the smallest Slots among them
	entered   int    // the grants in this entry
	lastSlots uint32 // of the last of those

	hasSharers bool // the table has holders that are not exclusive now
	releasing  bool // this entry has releases of the key, which may fail
	lost       bool // a lost entry may still add holders
}

// newForecast starts with the key's current grant, and the number of its releases in the entry.
func newForecast(g *lock.Grant, held bool, releases int, lost bool) forecast {
	f := forecast{
		holders: max(0, holdersOf(g, held)-releases), limit: g.Slots, lastSlots: lock.Unlimited,
		hasSharers: g.Holders > 0, releasing: releases > 0, lost: lost,
	}
	if f.holders == 0 {
		f.limit = lock.Unlimited
	}
	return f
}

// add records a grant in the entry.
func (f *forecast) add(slots uint32) {
	f.holders++
	f.limit = min(f.limit, slots)
	f.entered++
	f.lastSlots = slots
}

// decide applies the rule to a waiter with these slots. room says whether the key may get a further holder.
func (f *forecast) decide(slots uint32, room bool) decision {
	fits := lock.Fits(f.holders, f.limit, slots)
	entryChangesKey := f.entered > 0 || f.releasing
	switch {
	case !fits && !entryChangesKey:
		return waitForHolders
	case !fits:
		return waitForOutcome
	case slots > f.lastSlots:
		// If the forecast is wrong, the grant before this one fails. With more slots, this one could still
		// succeed and overtake it. So slots never rise within an entry.
		return waitForOutcome
	case f.wouldBeAlone(slots):
		return enterFirst
	case f.lost: // the ledger may miss holders
		return waitForOutcome
	case room:
		return enterBeside
	case f.releasing: // the releases may make room
		return waitForOutcome
	}
	return reject
}

// wouldBeAlone reports whether a grant can only succeed as the key's single holder. It then takes the place that the
// ledger counts for the key anyway: that of the queue of a free key, or that of the grant that ends before it.
func (f *forecast) wouldBeAlone(slots uint32) bool {
	if f.entered > 0 {
		return false
	}
	return slots == 1 || !f.hasSharers && !f.lost
}
