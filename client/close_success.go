package client

import (
	"context"
	"log/slog"
	"maps"
	"reflect"
	"time"
)

// Go has no exit hook, so Close waits for the successes that no server has confirmed. A program that handles signals
// would ignore them during that wait, so the wait also ends with the context of the job's caller (DESIGN.md).

// awaitedSuccess is the success of a job on which no server has decided yet.
type awaitedSuccess struct {
	caller  context.Context
	decided chan struct{} // closed when there is nothing left to wait for
}

// awaitAtClose makes Close wait for the release of t. Callers hold b.mu, as for the next two functions.
func (b *Broker) awaitAtClose(caller context.Context, t *Ticket) {
	b.awaited[t] = awaitedSuccess{caller: caller, decided: make(chan struct{})}
}

// stopAwaiting undoes awaitAtClose, if that was called.
func (b *Broker) stopAwaiting(t *Ticket) {
	if success, isAwaited := b.awaited[t]; isAwaited {
		close(success.decided)
		delete(b.awaited, t)
	}
}

// disregardTidiedContexts keeps Close waiting although a context has ended since its Hold returned. A deferred cancel
// does that at every normal exit, so only a signal counts.
func (b *Broker) disregardTidiedContexts() {
	for t, success := range b.awaited {
		cause := context.Cause(success.caller)
		if cause != nil && !isSignal(cause) {
			success.caller = context.WithoutCancel(success.caller)
			b.awaited[t] = success
		}
	}
}

// isSignal reports whether a signal has ended a context from signal.NotifyContext. That cause has no exported type.
func isSignal(cause error) bool { return reflect.TypeOf(cause).PkgPath() == "os/signal" }

// stopAwaitingIfEnded is called when Hold returns. A caller whose context has ended by then wants no further wait.
func (b *Broker) stopAwaitingIfEnded(caller context.Context, t *Ticket) {
	if caller.Err() == nil {
		return
	}
	b.mu.Lock()
	defer b.unlock()
	b.stopAwaiting(t)
}

// awaitSuccesses returns when each awaited success is decided, or its lease or its caller's context has ended.
func (b *Broker) awaitSuccesses() {
	b.mu.Lock()
	awaited := maps.Clone(b.awaited)
	b.unlock()
	for t, success := range awaited {
		left := t.left(b.clock.now())
		if left <= 0 || success.caller.Err() != nil {
			continue
		}
		b.loudLogger().LogAttrs(success.caller, slog.LevelWarn, "waiting for a server to confirm a job's success",
			slog.String("key", t.key), slog.Duration("limit", left.Round(time.Second)))
		select {
		case <-success.decided:
		case <-success.caller.Done():
		case <-time.After(left):
		}
	}
}
