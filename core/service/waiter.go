package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/internal/due"
	"github.com/ticketing-io/ticketing/core/wire"
)

// state is where an acquire is on its way from Acquire to finish. DESIGN.md has the diagram.
type state uint8

const (
	// checking: Acquire has not put it into a queue. Only that call knows the record.
	checking state = iota
	// arriving: the key had room or has its claim, so the grant goes into the next entry. Such acquires
	// precede all parked ones.
	arriving
	// parked: it waits in the key's queue until it is granted or times out.
	parked
	// proposed: its grant is in the entry in flight, and may be in the table already. Only the outcome of
	// that entry can end it. A timeout, a cancel, a drain or the end of its session can't.
	proposed
	// ended: finish has detached it, and is about to report and answer it.
	ended
)

// waiter is the one record of an acquire, from its arrival to its answer.
//
// Invariant: an acquire that is arriving, parked or proposed is in the queue of its key, and usage counts it
// according to its state. Its session lists it, unless the session has left. Only setState changes the
// state, and only finish ends the acquire.
type waiter struct {
	due.Slot // in queues.timeouts while it can time out

	// The request.
	session *Session
	key     string
	owner   uint64
	lease   time.Duration
	wait    time.Duration // of this attempt; 0 for an immediate one
	waited  time.Duration // by earlier attempts, if this one may wait
	terms

	// Its way through the service.
	state      state
	reclaims   bool          // its claim has the key, so it goes first
	inFlight   bool          // it counts as an acquire in flight; written by usage
	cancelled  bool          // by its client; it may still be granted if it is proposed
	space      *space        // nil until the node serves it; see namespace
	queue      *queue        // nil while it is checking
	parsedAt   time.Duration // of its first attempt
	waitStart  time.Duration // parsedAt, or later if the node did not serve yet
	waitEnd    time.Duration // equals waitStart for an immediate attempt
	proposedAt time.Duration // when its grant was last put into an entry, or 0
	id         uint64        // unique in this process, and the same for the attempts of one wait
	position   int           // number of acquires ahead of it when it joined the queue

	// These fields describe the call's earlier attempts, for its event.
	resumes       bool // they have not been reported
	firstPosition int

	inQueue, inSession, inArrivals link[waiter]

	// These are written by the profiler.
	profiled contention.Place
	mark     contention.Mark
}

// namespace returns the rules for its key, or nil. The rules can change while it is in a queue.
func (w *waiter) namespace() *Namespace {
	switch {
	case w.queue != nil:
		return w.queue.space.rules
	case w.space != nil:
		return w.space.rules
	}
	return nil
}

// precedes is the order of a queue: an acquire whose claim has the key goes first, and the others go by their stamps.
func (w *waiter) precedes(other *waiter) bool {
	return w.reclaims || !other.reclaims && before(w.stamp, other.stamp)
}

// canTimeOut reports whether the end of its wait ends the acquire in its current state.
func (w *waiter) canTimeOut() bool {
	if w.state == arriving {
		// An extended wait can be shorter than a commit. Its timeout would say that another client has the key.
		return w.wait > 0 && !w.extended
	}
	return w.state == parked
}

// setState changes the state of an acquire that has a queue, and with it the counts and the timeout. The caller
// moves it between the lists of its queue.
func (s *Service) setState(w *waiter, to state) {
	s.usage.move(w, to)
	if w.state == proposed {
		w.session.pending--
	}
	if to == proposed {
		w.session.pending++
	}
	w.state = to
	s.queues.updateTimeout(w)
	s.marks.add(w.key)
}

// join makes an acquire a member of a queue, and lets cancels, resends and Leave find it. The caller then gives it
// a state and a place.
func (s *Service) join(w *waiter, q *queue) {
	w.queue = q
	if w.id == 0 {
		w.id = s.queues.newID()
	}
	w.stamp = s.claims.stampOf(w.stamp)
	s.cancels.add(w)
	s.claims.add(w)
}

// unlist hides an acquire from cancels, resends and Leave. Doing it twice is harmless.
func (s *Service) unlist(w *waiter) {
	s.cancels.remove(w)
	s.claims.remove(w)
}

// park makes an acquire wait, and tells a claim its stamp.
func (s *Service) park(w *waiter) {
	w.reclaims = false
	s.setState(w, parked)
	s.profile.parked(w)
	if w.claimed() {
		a := Answer{Outcome: Queued, Key: w.key, Owner: w.owner, Ext: &wire.Fields{Stamp: w.stamp}}
		s.table.addJobInfo(&a, w)
		s.out.deliver(w.session, &a)
	}
}

// enqueue puts an arriving or parked acquire in its place. Arriving acquires behind it must wait after all,
// unless they may enter a shared key together with it.
func (s *Service) enqueue(w *waiter) {
	w.queue.insert(w)
	if w.state == parked || !w.queue.shared {
		s.parkArriving(w.inQueue.next())
	}
}

// parkArriving makes the arriving acquires from w on wait after all, or ends those that can't.
func (s *Service) parkArriving(w *waiter) {
	for w != nil && w.state == arriving {
		next := w.inQueue.next()
		v := s.mayStillWait(w)
		if v.ends() {
			s.finish(w, v)
		} else {
			s.park(w)
		}
		w = next
	}
}

// requeue parks an acquire in the place of its stamp, because the key has another grant after all. It ends the
// acquire instead if that can't wait any longer.
func (s *Service) requeue(w *waiter) {
	var v verdict
	switch {
	case w.session.closed:
		v = gone
	case w.cancelled:
		v = cancelled
	case s.role.draining:
		v = busy(RefusedDraining)
	default:
		v = s.mayStillWait(w)
	}
	if v.ends() {
		s.finish(w, v)
		return
	}
	w.queue.remove(w)
	s.park(w)
	s.enqueue(w)
}

// propose adds the grant for a waiter to the entry that is being sealed.
func (s *Service) propose(w *waiter) {
	w.queue.remove(w)
	s.setState(w, proposed)
	w.queue.proposed.pushBack(&w.inQueue, w)
	w.proposedAt = s.clock.now
	s.table.writeGrant(s.flight.addAcquire(w), w)
}
