// Package handshakes limits how many TLS handshakes of clients compute at once, so that a crowd of new connections
// can't starve Raft or the connections that are already open. core/server/DESIGN.md explains the rules.
package handshakes

import (
	"container/list"
	"context"
	"runtime"
	"sync"
	"time"
)

const (
	// longTurn is far more than a handshake computes, so it shows that the process had to wait for the CPU.
	longTurn = 20 * time.Millisecond
	// maxRest is half of the time that the libraries allow for their first handshake.
	maxRest = 250 * time.Millisecond
)

// Limit hands out turns to compute. Both ports for clients share one.
//
// Invariant: waiting is empty while a turn is free. It has at most one entry for each open connection, so the ports'
// connection limits bound it.
type Limit struct {
	mu   sync.Mutex
	free int
	// waiting has a channel for each handshake, which is closed when it gets its turn. Handshakes that the server has
	// already answered come first, because its work on them would otherwise be wasted.
	waiting struct{ answered, fresh list.List }
}

// New returns a Limit that leaves one of Go's processors to other work, if there are several.
func New() *Limit { return WithTurns(max(1, runtime.GOMAXPROCS(0)-1)) }

// WithTurns returns a Limit that lets this many handshakes compute at once.
func WithTurns(turns int) *Limit { return &Limit{free: turns} }

// take waits for a turn. It returns the cause of ctx if that ends first. Otherwise, the caller must call end.
func (l *Limit) take(ctx context.Context, isAnswered bool) error {
	l.mu.Lock()
	if l.free > 0 {
		l.free--
		l.mu.Unlock()
		return nil
	}
	queue := &l.waiting.fresh
	if isAnswered {
		queue = &l.waiting.answered
	}
	turn := make(chan struct{})
	place := queue.PushBack(turn)
	l.mu.Unlock()

	select {
	case <-turn:
		return nil
	case <-ctx.Done():
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	select {
	case <-turn:
		l.passOn()
	default:
		queue.Remove(place)
	}
	return context.Cause(ctx)
}

// end ends a turn that has lasted this long. A long turn stays unused for as long again. Under a CPU limit, even a
// single turn would otherwise use up the quota of every period, and the process would mostly stand still.
func (l *Limit) end(lasted time.Duration) {
	if lasted < longTurn {
		l.give()
		return
	}
	time.AfterFunc(min(lasted, maxRest), l.give)
}

func (l *Limit) give() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.passOn()
}

// passOn gives a turn to the next handshake. The caller holds mu.
//
// Among fresh handshakes, the newest goes first. In the order of arrival, an overloaded server would reach each client
// just as that gives up.
func (l *Limit) passOn() {
	answered, fresh := &l.waiting.answered, &l.waiting.fresh
	switch {
	case answered.Len() > 0:
		close(answered.Remove(answered.Front()).(chan struct{}))
	case fresh.Len() > 0:
		close(fresh.Remove(fresh.Back()).(chan struct{}))
	default:
		l.free++
	}
}
