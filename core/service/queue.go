package service

import (
	"iter"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
	"github.com/ticketing-io/ticketing/core/wire"
)

// state is the state of an undecided acquire.
type state uint8

const (
	// arriving: the key had room or has its claim, so the grant goes into the next entry. Such acquires
	// precede all parked ones.
	arriving state = iota
	// parked: it waits in the key's queue until it is granted or times out.
	parked
	// proposed: its grant is in the entry in flight. It can't time out any more, because the
	// outcome of the entry decides.
	proposed
)

// waiter is an undecided acquire.
type waiter struct {
	due.Slot   // in Service.waits while it can time out
	session    *Session
	queue      *queue
	owner      uint64
	lease      time.Duration
	parsedAt   time.Duration
	waitStart  time.Duration // parsedAt, or later if the node did not serve yet
	waitEnd    time.Duration // equals waitStart for an immediate attempt
	proposedAt time.Duration // when its grant was last put into an entry, or 0
	id         uint64        // unique in this process
	position   int           // number of acquires ahead of it when it joined the queue
	terms
	state     state
	reclaims  bool // its claim has the key, so it goes first
	inFlight  bool // it counts as an acquire in flight
	cancelled bool // by its client; it may still be granted if it is proposed

	inQueue, inSession, inArrivals link[waiter]
}

// queue holds the undecided acquires of a key. It exists only while it has any. The first acquire
// waits for exactly one of three events: the end of the key's grant (the queue is in
// Service.blocked), the next entry (Service.ready), or the outcome of the entry in flight
// (proposed).
type queue struct {
	due.Slot // in Service.blocked; due when the key's grant ends
	key      string
	waiters  list[waiter] // first come, first served; without the proposed ones
	parked   int          // waiters that count towards the limits
	proposed list[waiter] // their grants are in the entry in flight
	reserved int          // those of them that add a holder to others
	leaving  int          // releases in the entry that is being sealed; only counted if shared
	space    *space
	shared   bool // it has had a holder or a waiter that is not exclusive
	periods  bool // it has had a waiter with a period
	held     bool // the key has a grant, according to the outcomes so far
	lastEnd  End  // how the last grant ended, for the observer; reset by the next grant
	inReady  link[queue]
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

// addQueue adds a queue for a key that has none.
func (s *Service) addQueue(key string, p *space, held bool) *queue {
	q := &queue{key: key, space: p, held: true}
	s.queues[key] = q
	s.setHeld(q, held)
	return q
}

// setHeld records whether the key has a grant, for the count of active keys.
func (s *Service) setHeld(q *queue, held bool) {
	if q.held == held {
		return
	}
	q.held = held
	if held {
		s.unheld--
		q.space.locks--
	} else {
		s.unheld++
		q.space.locks++
	}
}

// dropIfEmpty removes a queue that has no acquires left.
func (s *Service) dropIfEmpty(q *queue) {
	if !q.empty() {
		return
	}
	delete(s.queues, q.key)
	s.blocked.Remove(q)
	s.ready.remove(&q.inReady)
	s.setHeld(q, true)
}

// block makes the first waiter wait for the end of the key's current grant. Queues are ordered like
// the leases in core/lock: by deadline, then by token.
func (s *Service) block(q *queue, token uint64, deadline time.Duration) {
	s.blocked.Add(q, deadline, token)
}

// markReady puts a grant for the first waiter into the next entry. The key is free, or the commands
// or the time of that entry will free it.
func (s *Service) markReady(q *queue) {
	if !q.inReady.listed() && q.proposed.len == 0 && q.waiters.len > 0 {
		s.blocked.Remove(q)
		s.ready.pushBack(&q.inReady, q)
	}
}

// arrive puts an acquire of a free key into the next entry.
func (s *Service) arrive(q *queue, w *waiter) {
	w.queue, w.state, w.inFlight = q, arriving, true
	s.assignID(w)
	s.mark(q.key)
	s.acquiring++
	q.space.acquiring++
	s.enqueue(w)
	s.markReady(q)
}

// park adds an acquire to the queue of its key.
func (s *Service) park(q *queue, w *waiter) {
	w.queue, w.position = q, q.len()
	s.assignID(w)
	s.addToSession(w)
	s.setParked(w)
	s.enqueue(w)
}

// enqueue puts an acquire in the place of its stamp. That is the end, unless it has waited before.
func (s *Service) enqueue(w *waiter) {
	waiters := &w.queue.waiters
	place := waiters.tail
	if place != nil && w.precedes(place.element) {
		w.position, place = 0, nil
		for next := waiters.head; !w.precedes(next.element); next = next.after {
			w.position, place = w.position+1, next
		}
	}
	waiters.insert(&w.inQueue, w, place)
	if w.state == parked || !w.queue.shared {
		s.parkArriving(w.inQueue.next())
	}
}

// parkArriving makes the arriving acquires from w on wait after all, or answers those that can't.
func (s *Service) parkArriving(w *waiter) {
	for w != nil && w.state == arriving {
		next := w.inQueue.next()
		switch why := s.lateRefusal(w); {
		case w.waitEnd <= s.now:
			s.refuse(w, TimedOut, 0)
		case why != 0:
			s.refuse(w, Busy, why)
		default:
			s.waits.Remove(w)
			s.freeAcquireSlot(w)
			w.reclaims = false
			s.setParked(w)
		}
		w = next
	}
}

func (w *waiter) precedes(other *waiter) bool {
	return w.reclaims || !other.reclaims && before(w.stamp, other.stamp)
}

func (s *Service) assignID(w *waiter) {
	s.lastID++
	w.id = s.lastID
}

func (s *Service) setParked(w *waiter) {
	w.state = parked
	s.mark(w.queue.key)
	s.lengths.change(w.queue.parked, w.queue.parked+1)
	w.queue.parked++
	s.parked++
	s.addArrival(w)
	s.waits.Add(w, w.waitEnd, uint64(w.waitStart))
	if w.claimed() {
		a := Answer{Outcome: Queued, Key: w.queue.key, Owner: w.owner, Ext: &wire.Fields{Stamp: w.stamp}}
		s.addJobInfo(&a, &w.terms)
		s.deliver(w.session, a)
	}
}

// unpark removes an acquire from the counts of parked waiters and stops its timeout.
func (s *Service) unpark(w *waiter) {
	s.mark(w.queue.key)
	if w.state == parked {
		s.lengths.change(w.queue.parked, w.queue.parked-1)
		w.queue.parked--
		s.parked--
	}
	s.waits.Remove(w)
}

// removeFromQueue removes an acquire that is not proposed from its queue. The caller removes it
// from its session.
func (s *Service) removeFromQueue(w *waiter) {
	q := w.queue
	s.unpark(w)
	s.freeAcquireSlot(w)
	head := w.inQueue.prev() == nil
	q.waiters.remove(&w.inQueue)
	if s.dropIfEmpty(q); head && q.Queued() {
		s.rescheduleShared(q)
	}
}

func (s *Service) freeAcquireSlot(w *waiter) {
	if w.inFlight {
		w.inFlight = false
		s.acquiring--
		w.queue.space.acquiring--
	}
}

// refuse removes an acquire that is not proposed, and answers it.
func (s *Service) refuse(w *waiter, outcome Outcome, why Refusal) {
	s.removeFromSession(w)
	s.removeFromQueue(w)
	s.answerAcquire(w, Answer{Outcome: outcome, Key: w.queue.key, Owner: w.owner}, why)
}
