package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// attempt is a call that runs in its own goroutine.
type attempt struct {
	l      *lab
	cancel context.CancelFunc
	done   chan struct{}
	ticket *Ticket
	err    error
	took   time.Duration
}

func (l *lab) begin(f func(ctx context.Context, a *attempt)) *attempt {
	ctx, cancel := context.WithCancel(context.Background())
	a := &attempt{l: l, cancel: cancel, done: make(chan struct{})}
	l.cleanup(cancel)
	began := time.Now()
	go func() {
		f(ctx, a)
		a.took = time.Since(began)
		close(a.done)
	}()
	synctest.Wait()
	return a
}

// acquire starts an acquire with the default lease and without minWork.
func (l *lab) acquire(b *Broker, key string, wait time.Duration) *attempt {
	return l.acquireFor(b, key, wait, DefaultLease, 0)
}

func (l *lab) acquireFor(b *Broker, key string, wait, lease, minWork time.Duration) *attempt {
	return l.begin(func(ctx context.Context, a *attempt) {
		a.ticket, a.err = b.Acquire(ctx, key, wait, lease, minWork)
	})
}

func (l *lab) release(b *Broker, key string, token uint64) *attempt {
	return l.begin(func(ctx context.Context, a *attempt) { a.err = b.Release(ctx, key, token) })
}

// join waits until the call returns.
func (a *attempt) join() *attempt {
	a.l.Helper()
	<-a.done
	return a
}

// wantPending checks that the call has not returned.
func (a *attempt) wantPending() {
	a.l.Helper()
	synctest.Wait()
	select {
	case <-a.done:
		a.l.Fatalf("the call returned after %s: %v, %v", a.took, a.ticket, a.err)
	default:
	}
}

// wantTicket waits for the call and checks that it returned a ticket.
func (a *attempt) wantTicket() *Ticket {
	a.l.Helper()
	a.join()
	if a.err != nil {
		a.l.Fatalf("no ticket: %v", a.err)
	}
	return a.ticket
}

// kinds contains all errors that callers can test for.
var kinds = map[string]error{
	"timeout": ErrTimeout, "busy": ErrBusy, "client capacity": ErrClientCapacity, "cancelled": ErrCancelled,
	"indeterminate": ErrIndeterminate, "unsupported duration": ErrUnsupportedDuration,
	"insufficient lease": ErrInsufficientLease, "invalid key": ErrInvalidKey, "authentication refused": ErrAuthFailed,
	"not connected": ErrNotConnected, "closed": ErrClosed, "not current": ErrNotCurrent,
	"lost": ErrLost, "protocol violation": ErrProtocol,
	"context canceled": context.Canceled, "context deadline": context.DeadlineExceeded,
	"bad configuration": ErrConfig,
	"data lost":         ErrDataLost, "held": ErrHeld, "nested": ErrNested, "unsupported": ErrUnsupported,
	"no cooldown": ErrNoCooldown, "grace period": ErrGracePeriod,
	"done": ErrDone, "period over": ErrPeriodOver, "not recorded": ErrNotRecorded, "zone": ErrZone,
	"clock": ErrClock, "jobs full": ErrJobsFull, "no takeover": ErrNoTakeover,
	"dropped":  ErrDropped,
	"schedule": ErrSchedule, "interrupted": ErrInterrupted, "stopped": ErrStopped, "paused": ErrPaused,
	"denied": ErrDenied, "over quota": ErrOverQuota, "cut off": ErrCutOff, "invalid options": ErrInvalidOptions,
}

// wantKinds checks that err matches exactly the named errors.
func wantKinds(t testing.TB, err error, want ...string) {
	t.Helper()
	if got := kindsOf(err); fmt.Sprint(got) != fmt.Sprint(sortedStrings(want)) {
		t.Fatalf("error %q matches %v, want %v", fmt.Sprint(err), got, want)
	}
}

// wantError waits for the call and checks that its error matches exactly the named errors.
func (a *attempt) wantError(want ...string) {
	a.l.Helper()
	a.join()
	if a.ticket != nil {
		a.l.Fatalf("got a ticket, want %v", want)
	}
	wantKinds(a.l, a.err, want...)
}

// wantTook checks the duration of the call.
func (a *attempt) wantTook(want time.Duration) {
	a.l.Helper()
	if a.took != want {
		a.l.Fatalf("the call took %s, want %s", a.took, want)
	}
}

func wantBetween(t testing.TB, what string, got, low, high time.Duration) {
	t.Helper()
	if got < low || got > high {
		t.Fatalf("%s: got %s, want %s to %s", what, got, low, high)
	}
}

func kindsOf(err error) []string {
	var got []string
	for name, kind := range kinds {
		if errors.Is(err, kind) {
			got = append(got, name)
		}
	}
	return sortedStrings(got)
}

func sortedStrings(s []string) []string {
	s = slices.Clone(s)
	slices.Sort(s)
	return s
}

// wantText checks that the text of err contains all parts.
func wantText(t testing.TB, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(err), part) {
			t.Fatalf("error %q does not contain %q", fmt.Sprint(err), part)
		}
	}
}
