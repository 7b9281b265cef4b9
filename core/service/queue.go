package service

import (
	"iter"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

// queue holds the undecided acquires of a key.
type queue struct {
	due.Slot // in queues.blocked; due when the key's grant ends
	inReady  link[queue]

	key      string
	proposed list[waiter] // their grants are in the entry in flight
	waiters  list[waiter] // the others, in the order of waiter.precedes
	leaving  int          // releases in the entry that is being sealed; only counted if shared
	shared   bool         // it has had a holder or a waiter that is not exclusive
	periods  bool         // it has had a waiter with a period
	lastEnd  End          // how the last grant ended, for the observer; reset by the next grant

	queueUse
}

func (q *queue) empty() bool { return q.len() == 0 }

// len returns the number of undecided acquires.
func (q *queue) len() int { return q.proposed.len + q.waiters.len }

// all iterates over the undecided acquires in their order.
func (q *queue) all() iter.Seq[*waiter] {
	return func(yield func(*waiter) bool) {
		for _, part := range [...]*list[waiter]{&q.proposed, &q.waiters} {
			for w := range part.all() {
				if !yield(w) {
					return
				}
			}
		}
	}
}

func (q *queue) blocked() bool { return q.Queued() }

// canBecomeReady reports whether the first waiter waits for neither the next entry nor the one in flight.
func (q *queue) canBecomeReady() bool {
	return q.waiters.len > 0 && q.proposed.len == 0 && !q.inReady.listed()
}

// insert puts an acquire in the place of its stamp. That is the end, unless it has waited before.
func (q *queue) insert(w *waiter) {
	place := q.waiters.tail
	if place != nil && w.precedes(place.element) {
		w.position, place = 0, nil
		for next := q.waiters.head; !w.precedes(next.element); next = next.after {
			w.position, place = w.position+1, next
		}
	}
	q.waiters.insert(&w.inQueue, w, place)
}

func (q *queue) remove(w *waiter) {
	if w.state == proposed {
		q.proposed.remove(&w.inQueue)
	} else {
		q.waiters.remove(&w.inQueue)
	}
}

// queues has the queue of each key, and knows what each waits for.
//
// Invariant: a key has a queue exactly while it has an undecided acquire. Each queue waits for exactly one of three
// events: the end of the key's grant or pause (it is in blocked), the next entry (it is in ready), or the outcome of the
// entry in flight (it has proposed acquires). A queue in none of these would hang, and one in two would be granted twice.
// timeouts has exactly the acquires that can time out.
type queues struct {
	byKey    map[string]*queue
	blocked  due.Queue[*queue]
	ready    list[queue]
	timeouts due.Queue[*waiter]

	regroupEnd time.Duration // see Regroup
	regroupDue bool          // a queue is blocked until regroupEnd

	lastID uint64 // of a waiter
	recent *queue // the last result of find, or nil
	spares spares[queue]
	usage  *usage
}

func newQueues(u *usage) queues { return queues{byKey: make(map[string]*queue), usage: u} }

// find returns the queue of a key, or nil. A hand-over needs the same queue several times.
func (all *queues) find(key string) *queue {
	if all.recent == nil || all.recent.key != key {
		all.recent = all.byKey[key]
	}
	return all.recent
}

func (all *queues) newID() uint64 {
	all.lastID++
	return all.lastID
}

// add adds a queue for a key that has none.
func (all *queues) add(key string, p *space, held bool) *queue {
	q := all.spares.take()
	q.key = key
	all.byKey[key] = q
	all.usage.addQueue(q, p, held)
	return q
}

// drop removes a queue that has no acquires left. Until the next acquire reuses it, it is zero, and so still empty.
func (all *queues) drop(q *queue) {
	delete(all.byKey, q.key)
	all.unblock(q)
	all.ready.remove(&q.inReady)
	all.usage.removeQueue(q)
	all.recent = nil
	all.spares.recycle(q)
}

// block makes the first waiter wait for the end of the key's current grant. Queues are ordered like
// the leases in core/lock: by deadline, then by token.
func (all *queues) block(q *queue, token uint64, deadline time.Duration) {
	all.unblock(q)
	all.blocked.Add(q, deadline, token)
}

func (all *queues) unblock(q *queue) {
	if q.blocked() {
		all.blocked.Remove(q)
	}
}

// markReady puts a grant for the first waiter into the next entry. The key is free, or the commands
// or the time of that entry will free it.
func (all *queues) markReady(q *queue) {
	if q.canBecomeReady() {
		all.unblock(q)
		all.ready.pushBack(&q.inReady, q)
	}
}

// readyExpired makes up to limit queues ready whose lease has expired by now, earliest first.
func (all *queues) readyExpired(now time.Duration, limit int) {
	for range limit {
		q, ok := all.blocked.First()
		if !ok || q.DueAt() > now {
			all.regroupDue = all.regroupDue && now < all.regroupEnd
			return
		}
		all.markReady(q)
	}
}

// takeReady removes the first ready queue from that list. The caller must propose a grant for it, or reschedule it.
func (all *queues) takeReady() *queue {
	q := all.ready.first()
	all.ready.remove(&q.inReady)
	return q
}

// regrouping reports whether the grant for a waiter must wait for the end of Regroup.
func (all *queues) regrouping(w *waiter, now time.Duration) bool {
	return now < all.regroupEnd && w.claimed() && !w.reclaims && w.wait > 0
}

func (all *queues) blockForRegroup(q *queue) {
	all.block(q, 0, all.regroupEnd)
	all.regroupDue = true
}

// blockForPause makes the first waiter wait for the entry that ends the pause of its key.
func (all *queues) blockForPause(q *queue) { all.block(q, 0, never) }

// updateTimeout starts or stops the timeout of an acquire whose state has changed.
func (all *queues) updateTimeout(w *waiter) {
	if w.Queued() {
		all.timeouts.Remove(w)
	}
	if w.canTimeOut() {
		all.timeouts.Add(w, w.waitEnd, uint64(w.waitStart))
	}
}

// anyUnproposed returns an acquire that is not proposed, or nil. It misses those that have no timeout and are
// behind a proposed one. The outcome of the entry in flight reaches these.
func (all *queues) anyUnproposed() *waiter {
	if w, ok := all.timeouts.First(); ok {
		return w
	}
	if q := all.ready.first(); q != nil { // an acquire of a free key may have no timeout
		return q.waiters.first()
	}
	if q, ok := all.blocked.First(); ok { // the same during Regroup
		return q.waiters.first()
	}
	return nil
}

// reschedule looks up the key's current grant to find out what the first waiter waits for: the end
// of that grant or of a pause, or the next entry. It is needed when the outcome of an entry doesn't say.
func (s *Service) reschedule(q *queue) {
	if q.empty() { // finish has dropped it
		return
	}
	g, held := s.table.current(q.key, s.flight.entry.Elapsed)
	s.usage.setHeld(q, held)
	if !q.canBecomeReady() {
		return
	}
	w := q.waiters.first()
	sealDecides := q.shared && w.state == arriving // sealShared proposes it or parks it
	switch {
	case w.state == parked && s.table.pause(q.key) != nil:
		s.queues.blockForPause(q)
	case sealDecides || w.fits(&g, held):
		s.queues.markReady(q)
	default:
		s.queues.block(q, g.Token, g.Deadline)
	}
}

// rescheduleShared lets the first waiter of a shared queue in if it fits now.
func (s *Service) rescheduleShared(q *queue) {
	if q.shared && q.proposed.len == 0 && s.role.serves() {
		s.reschedule(q)
	}
}
