package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// NoMaximum as a maximum renews the locks until they are released, however long that takes.
const NoMaximum time.Duration = math.MaxInt64

var errMaximum = errors.New("the lock wasn't released within its maximum")

// maximum limits how long a call of Hold or a handle keeps its locks.
type maximum struct {
	b          *Broker
	locks      []*Ticket
	ctx        context.Context   // of the work
	interrupt  func(cause error) // tells the work of a loss
	acquiredAt time.Duration     // on the broker's clock, like began

	mu        sync.Mutex // decides whether the maximum, an extension or the end of the work comes first
	began     time.Duration
	length    time.Duration
	timer     *time.Timer // nil until there is a limit
	reached   error       // the loss at the maximum, or nil
	isStopped bool
}

// start begins to count the maximum of work with the context ctx.
func (m *maximum) start(ctx context.Context, locks []*Ticket, length time.Duration, interrupt func(cause error)) {
	m.b, m.locks, m.ctx, m.interrupt = locks[0].b, locks, ctx, interrupt
	for _, t := range locks {
		t.maximum = m
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.restart(length)
	m.acquiredAt = m.began
}

// restart lets the maximum end after length from now. Callers hold m.mu, as for check.
func (m *maximum) restart(length time.Duration) {
	m.began, m.length = m.b.clock.mono(), length
	switch {
	case m.timer != nil:
		m.timer.Reset(length)
	case length != NoMaximum:
		m.timer = time.AfterFunc(length, func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.check()
		})
	}
}

// check ends the locks if they have reached the maximum. After a freeze, the timer may not have fired yet.
func (m *maximum) check() {
	isCounting := m.timer != nil && !m.isStopped && m.reached == nil
	if !isCounting || m.b.clock.mono()-m.began < m.length {
		return
	}
	m.reached = m.giveUp()
	if m.reached != nil {
		m.b.letLapse(m.locks, m.reached)
		m.interrupt(m.reached)
	}
}

// giveUp notes that the locks are lost, and returns that loss, or an earlier one. It returns nil if the work has
// released all of them itself.
func (m *maximum) giveUp() error {
	now := m.b.clock.now()
	m.b.mu.Lock()
	defer m.b.unlock()
	m.b.noteRunning(now) // a standstill that has outlasted the lease is the better reason
	var earlier, atMaximum error
	for _, t := range m.locks {
		if t.gaveUp && earlier == nil {
			earlier = &lostError{key: t.key, cause: t.lossCause()}
		}
		if t.currentState() != ticketHeld {
			continue
		}
		t.giveUpFor(loss{wire.LossMaximum, m.began - m.acquiredAt + m.length})
		if atMaximum == nil {
			atMaximum = &lostError{key: t.key, cause: fmt.Errorf("%w of %s", errMaximum, m.length)}
		}
	}
	return cmp.Or(earlier, atMaximum)
}

// stop ends the count, because the work has ended. It returns the loss if the maximum came first.
func (m *maximum) stop() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.check()
	m.isStopped = true
	if m.timer != nil {
		m.timer.Stop()
	}
	return m.reached
}

// Extend restarts the maximum of the Hold or handle that has this lock, for all of its locks. The maximum then ends
// this long from now, or never with NoMaximum. Call it whenever your work makes progress, and the locks become free if
// the work hangs. It sends no request, because the lease is renewed anyway.
//
// Extend can't bring a lock back. It returns ErrLost after a loss, ErrNotCurrent after the end of the work, and
// ErrClosed if the broker is closed. A ticket from Acquire has no maximum, so use [Ticket.Renew] for that.
func (t *Ticket) Extend(maximum time.Duration) error {
	switch {
	case t.maximum == nil:
		return &callError{op: "extend", key: t.key, fault: *invalidOptions("Acquire has no maximum; use Renew")}
	case maximum <= 0:
		return &callError{op: "extend", key: t.key, fault: *invalidOptions("the maximum must be positive")}
	}
	return t.maximum.extend(t.key, maximum)
}

func (m *maximum) extend(key string, length time.Duration) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isStopped {
		return &callError{op: "extend", key: key, fault: fault{kind: ErrNotCurrent, detail: "the lock was released"}}
	}
	m.check()
	lost := cmp.Or(findLost(m.ctx, m.locks), m.reached)
	if lost != nil {
		m.interrupt(lost)
		return lost
	}
	if cause := context.Cause(m.ctx); errors.Is(cause, ErrClosed) {
		return cause
	}
	m.restart(length)
	return nil
}

// letLapse ends tickets without releasing their locks, because the work may still be running.
func (b *Broker) letLapse(locks []*Ticket, cause error) {
	b.mu.Lock()
	defer b.unlock()
	for _, t := range locks {
		if t.currentState() != ticketHeld {
			continue
		}
		t.state.Store(uint32(ticketLapsing))
		b.endContext(t, fmt.Errorf("%w: %w", ErrNotCurrent, cause))
		b.endTicket(t)
	}
}
