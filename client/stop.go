package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// watchAfter is how long work runs before HoldOptions.Watch sends its first request.
	watchAfter = 500 * time.Millisecond
	// watchWait is how long the server may keep such a request. It is short, because only a missing answer
	// reveals a frozen leader behind a load balancer.
	watchWait = time.Second
)

// StopError is an admin's request to stop the work under a lock. It matches ErrStopped. Use errors.As to get it from
// the error of Hold, or from context.Cause in the work.
type StopError struct {
	Key    string
	By     string // the admin; escape it before you display it, like Reason
	Reason string
}

func (e StopError) Error() string {
	return fmt.Sprintf("%s: %q asked the holder of %q to stop: %q", ErrStopped, e.By, e.Key, e.Reason)
}

// Unwrap returns ErrStopped.
func (e StopError) Unwrap() error { return ErrStopped }

// noteStop passes the first stop request for t on to its work. t stays held. Callers hold b.mu.
func (b *Broker) noteStop(t *Ticket, request wire.Intervention) {
	if t == nil || t.stop != nil || !request.Stop {
		return
	}
	t.stop = StopError{Key: t.key, By: request.By, Reason: request.Reason}
	b.deliverStop(t)
}

// cancelWhenStopped makes a stop request for t call cancel, also one that has already arrived.
func (t *Ticket) cancelWhenStopped(cancel context.CancelCauseFunc) {
	t.b.mu.Lock()
	defer t.b.unlock()
	t.onStop = cancel
	t.b.deliverStop(t)
}

// deliverStop cancels the work of t if it has been asked to stop. Callers hold b.mu.
func (b *Broker) deliverStop(t *Ticket) {
	if cancel, cause := t.onStop, t.stop; cancel != nil && cause != nil {
		b.cancelFuncs = append(b.cancelFuncs, func() { cancel(cause) })
	}
}

// stopRequest returns the StopError of t, or nil.
func (t *Ticket) stopRequest() error {
	t.b.mu.Lock()
	defer t.b.unlock()
	return t.stop
}

// logIgnoredStop explains why work that has returned nil will run again.
func (h *holder) logIgnoredStop(e ending) {
	stop, stopped := errors.AsType[StopError](e.stop)
	if !stopped || e.err != nil || !h.options.dependsOnSuccess() {
		return
	}
	h.logger.LogAttrs(context.Background(), slog.LevelWarn, "job may run again: its work returned nil after a stop",
		slog.String("key", stop.Key),
		slog.String("advice", "return the context's cause, or set FinishesOnCancel if the work always completes"))
}

// watchAll watches the locks until end is called, if HoldOptions.Watch is set.
func (h *holder) watchAll(locks []*Ticket) (end func()) {
	if !h.options.Watch {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var watchers sync.WaitGroup
	for _, t := range locks {
		if t.stoppable {
			watchers.Go(func() { h.b.watch(ctx, t) })
		}
	}
	return func() {
		cancel()
		watchers.Wait()
	}
}

// watch asks the server about the grant of t until t or ctx ends. If the server refuses, the renewals remain.
func (b *Broker) watch(ctx context.Context, t *Ticket) {
	sleep(ctx, watchAfter)
	pause := holdRetryFirst
	for t.currentState() == ticketHeld {
		answer, err := b.observeOnce(ctx, t.key, observeRequest{token: t.token, wait: watchWait})
		mayRecover := worthRetrying(err) || errors.Is(err, ErrAuthFailed) || errors.Is(err, ErrConfig)
		switch {
		case err == nil:
			b.applyWatch(t, answer)
			pause = holdRetryFirst
			if answer.Stop { // the server no longer waits, but a forced release may follow
				sleep(ctx, watchAfter)
			}
		case mayRecover:
			pause = b.pause(ctx, pause, never, nil, err)
		default:
			return
		}
	}
}

// applyWatch handles the server's answer about the grant of t.
func (b *Broker) applyWatch(t *Ticket, answer *wire.Fields) {
	b.mu.Lock()
	defer b.unlock()
	switch {
	case t.currentState() != ticketHeld: // its own release may have ended the grant
	case answer.Count == 0:
		b.markLost(t, cmp.Or(faultsByCode[answer.Code], replyFaults[wire.OpNotCurrent]))
	default:
		b.noteStop(t, answer.Intervention)
	}
}

// sleep returns after d, or when ctx ends.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
