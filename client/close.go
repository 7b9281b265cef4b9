package client

import (
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// closeTimeout limits the time for the releases of Close.
const closeTimeout = releaseTimeout

// Close releases all held locks and closes all connections. It tries to release the locks for at most 5 seconds, and
// returns when all of the broker's goroutines have ended.
//
// Pending acquires return ErrClosed, or ErrIndeterminate if the server doesn't answer. Work that runs under Hold sees
// its context end, and its locks are released when it returns. Likewise, Close ends the context of each open [Handle],
// and waits for its Release. If some locks couldn't be released, the error says how many, and they
// stay held until their leases expire.
//
// If no server has confirmed the success of a job yet, Close waits longer, until that job's lease ends. A signal ends
// this wait by killing the process, or by ending the context that was passed to Hold or Job. If Close gives up on a
// success, its error matches ErrNotRecorded.
func (b *Broker) Close() error {
	b.mu.Lock()
	first := !b.closing
	b.closing = true
	b.unlock()
	if first {
		b.close()
		close(b.closeDone)
	}
	<-b.closeDone
	return b.closeErr
}

func (b *Broker) close() {
	b.mu.Lock()
	b.signal()
	b.disregardTidiedContexts()
	b.closeAcquires()
	b.endAllTickets()
	b.drain()
	b.unlock()

	timer := time.NewTimer(closeTimeout)
	select {
	case <-b.drained:
	case <-timer.C:
	}
	timer.Stop()
	b.awaitSuccesses()

	b.mu.Lock()
	b.closed = true
	b.failRemaining()
	if left := b.unreleased + b.heldCount; left > 0 {
		b.closeErr = fmt.Errorf("close: locks not released: %d; they stay locked until their leases expire", left)
	}
	if b.unreported > 0 {
		b.closeErr = errors.Join(b.closeErr, fmt.Errorf("close: %w; runs: %d", ErrNotRecorded, b.unreported))
	}
	b.unlock()

	b.stop()
	b.wg.Wait()

	b.mu.Lock()
	b.notesClosed = true
	b.mu.Unlock()
	close(b.notes)
	b.reporting.Wait()
}

// closeAcquires ends all acquires and observers. Acquires that may have been sent are cancelled on the server.
// Callers hold b.mu.
func (b *Broker) closeAcquires() {
	now := b.clock.mono()
	closed := &fault{kind: ErrClosed}
	b.finishAll(closed, now, &b.acquires.waiting, &b.acquires.parked, &b.observers.waiting, &b.observers.parked)
	b.releases.waiting.each(b.hurry)
	b.releases.parked.each(b.hurry)
	for s := range b.sessions {
		s.acquires.each(func(c *call) { b.finish(c, closed, now) })
		s.sentAcquires.each(func(c *call) {
			switch {
			case c.purpose == forAbandoned:
			case c.isQuery():
				b.abandon(c, closed, now)
			default:
				b.cancelOnServer(c, closed, now)
			}
		})
		s.releases.each(b.hurry)
		s.sentReleases.each(b.hurry)
	}
}

// hurry shortens the deadline of c if Close has little reason to wait for it. Callers hold b.mu.
func (b *Broker) hurry(c *call) {
	switch {
	case c.isLate:
		c.deadline = min(c.deadline, b.clock.mono()+cancelTimeout)
	case c.op == wire.OpCancel && c.claim.minimum == 0:
		c.deadline = min(c.deadline, b.clock.mono()+closeCancelTimeout)
	}
	b.sweepBy(c.deadline)
}

// errClosing is the cause with which the context of work under Hold ends in Close.
var errClosing = fmt.Errorf("%w: the broker was closed", ErrClosed)

// endAllTickets ends all held tickets for their holders. drain then releases their locks. Locks
// of Hold remain held until work has returned, but its context ends now. Callers hold b.mu.
func (b *Broker) endAllTickets() {
	for t := range b.withContext {
		b.endContext(t, b.endCause(t))
	}
	for i := range b.held {
		for t := b.held[i].head; t != nil; t = t.next {
			if t.renewal == nil {
				t.state.CompareAndSwap(uint32(ticketHeld), uint32(ticketEnded))
			}
		}
	}
}

// beginHold counts a call of Hold or a handle, because Close waits for it. It fails if the broker is closing.
func (b *Broker) beginHold() error {
	b.mu.Lock()
	defer b.unlock()
	if b.closing {
		return fmt.Errorf("hold: %w", ErrClosed)
	}
	b.holds++
	return nil
}

func (b *Broker) endHold() {
	b.mu.Lock()
	defer b.unlock()
	b.holds--
	if b.closing {
		b.drain()
	}
}

// drain releases held tickets, as many as the limiter permits. finish calls it again when a
// release has ended. Callers hold b.mu, as for failRemaining.
func (b *Broker) drain() {
	if b.closed {
		return
	}
	now := b.clock.mono()
	for i := range b.held {
		for t := b.held[i].head; t != nil; {
			next := t.next
			_, isAwaited := b.awaited[t]
			switch {
			case t.renewal != nil:
			case isAwaited:
				b.releaseInBackground(t)
			case b.releases.used >= b.releases.limit:
				return
			default:
				b.endTicket(t)
				c := b.calls.Get().(*call)
				c.op, c.key, c.token, c.purpose = wire.OpRelease, t.key, t.token, forClose
				c.began, c.deadline = now, now+closeTimeout
				c.setRelease(t, t.releaseOptions(), t.trace)
				b.admit(c, now)
			}
			t = next
		}
	}
	busy := b.holds + (b.acquires.used - b.acquires.abandoned) + (b.releases.used - b.releases.abandoned)
	if busy == 0 && !b.isDrained {
		b.isDrained = true
		close(b.drained)
	}
}

// failRemaining ends all calls and sessions that are left when the time of Close is up.
func (b *Broker) failRemaining() {
	now := b.clock.mono()
	for _, l := range b.limiters() {
		for _, list := range []*callList{&l.waiting, &l.parked} {
			for c := list.head; c != nil; c = list.head {
				b.finish(c, b.unansweredFault(c, errBrokerClosed), now)
			}
		}
	}
	for s := range b.sessions {
		for _, list := range []*callList{&s.releases, &s.sentReleases} {
			for c := list.head; c != nil; c = list.head {
				b.finish(c, b.unansweredFault(c, errBrokerClosed), now)
			}
		}
		b.end(s, errBrokerClosed, now)
	}
}
