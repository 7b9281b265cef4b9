package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// tryTimeout is how long Hold retries with HoldOptions.Try while no server can say
	// whether the lock is held. A leader change or a restart takes a few seconds.
	tryTimeout = 30 * time.Second
	// electionTime is the normal limit for how much a leader change extends a lease. Leases
	// don't advance while no node serves.
	electionTime = 10 * time.Second
	// holdRetryFirst is the pause after the first failed attempt. It doubles up to
	// holdRetryLongest.
	holdRetryFirst   = 100 * time.Millisecond
	holdRetryLongest = time.Second
	// firstReport is when HoldOptions.Waiting is called first. It is short, so that users
	// notice soon that the server is not running.
	firstReport = 5 * time.Second
	// reportInterval is the time between later calls.
	reportInterval = time.Minute
)

// holder acquires and releases the locks for one call of Hold.
type holder struct {
	b        *Broker
	keys     []string // in the order in which they are acquired
	options  HoldOptions
	lease    time.Duration
	deadline time.Duration // end of the wait

	mu     sync.Mutex
	reason string // why the last attempt failed; empty during an attempt
}

func newHolder(b *Broker, keys []string, o HoldOptions) (*holder, error) {
	h := &holder{b: b, keys: slices.Sorted(slices.Values(keys)), options: o, lease: o.Lease, deadline: never}
	if h.lease == 0 {
		h.lease = DefaultHoldLease
	}
	invalid := func(key string, f *fault) error { return &callError{op: "hold", key: key, fault: *f} }
	if len(keys) == 0 {
		return nil, invalid("", &fault{kind: ErrInvalidKey, detail: "no keys"})
	}
	for i, key := range h.keys {
		f := checkKey(key)
		if i > 0 && key == h.keys[i-1] {
			f = &fault{kind: ErrInvalidKey, detail: "duplicate key"}
		}
		if f != nil {
			return nil, invalid(key, f)
		}
	}
	f := checkLease(h.lease)
	if o.Wait < 0 {
		f = &fault{kind: ErrUnsupportedDuration, detail: "Wait must not be negative: " + o.Wait.String()}
	}
	if f != nil {
		return nil, invalid(h.keys[0], f)
	}
	switch now := b.clock.mono(); {
	case o.Try:
		h.deadline = now + tryTimeout
	case o.Wait > 0:
		h.deadline = now + min(o.Wait, never-now)
	}
	return h, nil
}

// acquireAll acquires all locks and keeps them renewed. If one is lost before the last is
// acquired, it releases all and starts again.
func (h *holder) acquireAll(ctx context.Context) ([]*Ticket, error) {
	defer h.reportWaiting()()
	for {
		locks, err := h.acquireEach(ctx)
		if err == nil {
			return locks, nil
		}
		h.release(locks)
		if ctx.Err() != nil || !errors.Is(err, ErrLost) {
			return nil, err
		}
	}
}

// acquireEach acquires the locks one after the other. After an error, it returns the locks
// that it has acquired.
func (h *holder) acquireEach(caller context.Context) (locks []*Ticket, err error) {
	ctx, cancel := context.WithCancelCause(caller)
	defer cancel(nil)
	for _, key := range h.keys {
		t, err := h.acquire(ctx, key)
		if err != nil {
			if caller.Err() == nil && ctx.Err() != nil {
				err = context.Cause(ctx) // another lock was lost, or the broker is closing
			}
			return locks, err
		}
		locks = append(locks, t)
		defer cancelWhenLost(locks[len(locks)-1:], cancel)()
	}
	// The process may have been paused since the client read the grants.
	for _, t := range locks {
		if t.Context().Err() != nil || t.Remaining() == 0 {
			return locks, &lostError{key: t.key, cause: leaseExpiredError(t.key)}
		}
	}
	return locks, nil
}

// acquire acquires one lock, with as many attempts as necessary.
func (h *holder) acquire(ctx context.Context, key string) (*Ticket, error) {
	b, pause := h.b, holdRetryFirst
	var last error
	var ownLease time.Duration // with Try: how long a lost attempt of this call may hold the lock, or 0
	mayBeOwn := false          // an attempt with an unknown result may hold the lock
	for {
		began := b.clock.mono()
		wait := min(h.deadline-began, wire.MaxWait*time.Second)
		if wait <= 0 {
			return nil, h.timeout(key, last)
		}
		if h.options.Try {
			wait = min(wait, ownLease)
		}
		h.setReason("")
		t, err := b.acquireOnce(ctx, request{key: key, lease: h.lease, wait: wait})
		now := b.clock.mono()
		if err == nil {
			b.mu.Lock()
			b.startRenewing(t, uint8(seconds(h.lease)), now)
			b.unlock()
			return t, nil
		}
		held := errors.Is(err, ErrHeld)
		mayBeOwn = mayBeOwn || errors.Is(err, ErrIndeterminate)
		if e, ok := errors.AsType[*callError](err); ok && held && mayBeOwn {
			// Nobody renews the grant of a lost attempt, so it can't last longer than one lease.
			if mayBeOwn = e.queued < time.Duration(seconds(h.lease))*time.Second; mayBeOwn {
				err = &callError{op: e.op, key: key, params: e.params, node: e.node, took: e.took, fault: maybeHeldByLostAttempt}
			}
		}
		last = err
		switch {
		case ctx.Err() != nil || !worthRetrying(err), held && h.options.Try:
			return nil, err
		case held && now-began >= wait:
			continue // rejoin the queue at its end
		case errors.Is(err, ErrIndeterminate) && h.options.Try && ownLease == 0:
			ownLease = min(h.lease+electionTime, wire.MaxWait*time.Second)
			h.deadline = max(h.deadline, now+pause+ownLease)
		}
		h.setReason(err.Error())
		if !b.sleepUnless(ctx, min(pause/2+rand.N(pause/2), h.deadline-now)) {
			return nil, &callError{op: "acquire", key: key, fault: fault{kind: ErrCancelled, cause: ctx.Err()}}
		}
		pause = min(2*pause, holdRetryLongest)
	}
}

// maybeHeldByLostAttempt replaces ErrHeld if it is possible that no process does the work.
var maybeHeldByLostAttempt = fault{kind: ErrTimeout, detail: "the key is locked, possibly by an earlier attempt of this call whose answer was lost"}

// worthRetrying reports whether another attempt may succeed. This includes timeouts that also
// match ErrAuthFailed, because then only some nodes reject the client token.
func worthRetrying(err error) bool {
	return errors.Is(err, ErrTimeout) || errors.Is(err, ErrBusy) || errors.Is(err, ErrIndeterminate) || errors.Is(err, ErrInsufficientLease)
}

// timeout returns the error for the end of the wait. last is the error of the last attempt,
// or nil.
func (h *holder) timeout(key string, last error) error {
	switch {
	case last == nil:
		return &callError{op: "acquire", key: key, fault: fault{kind: ErrTimeout, detail: "no time was left for this key"}}
	case errors.Is(last, ErrTimeout):
		return last
	}
	return fmt.Errorf("acquire %q: %w; last error: %w", key, ErrTimeout, last)
}

// sleepUnless waits for d. It returns false if ctx ends first.
func (b *Broker) sleepUnless(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

func (h *holder) setReason(reason string) {
	h.mu.Lock()
	h.reason = reason
	h.mu.Unlock()
}

// waitingReason returns what Hold is waiting for.
func (h *holder) waitingReason() string {
	h.mu.Lock()
	reason := h.reason
	h.mu.Unlock()
	b := h.b
	b.mu.Lock()
	defer b.unlock()
	switch {
	case b.serving == nil:
		text, kind := b.whyNotServingLocked()
		return fmt.Sprintf("%s: %s", kind, text)
	case reason != "":
		return reason
	}
	return "another client holds the lock"
}

// reportWaiting calls HoldOptions.Waiting from time to time until stop is called.
func (h *holder) reportWaiting() (stop func()) {
	if h.options.Waiting == nil {
		return func() {}
	}
	done := make(chan struct{})
	var reporter sync.WaitGroup
	reporter.Go(func() {
		timer := time.NewTimer(firstReport)
		defer timer.Stop()
		for {
			select {
			case <-timer.C:
				h.options.Waiting(h.waitingReason())
				timer.Reset(reportInterval)
			case <-done:
				return
			}
		}
	})
	return func() { close(done); reporter.Wait() }
}

// release releases all held locks concurrently, for at most 5 s. Locks whose release gets no
// answer, or that can't be sent, are released in the background. If the broker is closing,
// Close releases the locks. The error is ErrLost if the server says that a lock was lost.
func (h *holder) release(locks []*Ticket) error {
	h.b.mu.Lock()
	closing, away := h.b.closing, h.b.serving == nil
	for _, t := range locks {
		h.b.stopRenewing(t)
		if away && !closing && t.currentState() == ticketHeld {
			h.b.releaseInBackground(t)
		}
	}
	h.b.unlock()
	if closing || away {
		return nil
	}
	var released sync.WaitGroup
	lost := make([]error, len(locks))
	for i, t := range locks {
		if t.currentState() != ticketHeld {
			continue
		}
		released.Go(func() {
			err := t.Release(context.Background())
			switch {
			case err == nil:
			case !errors.Is(err, ErrNotCurrent):
				h.b.mu.Lock()
				h.b.releaseInBackground(t)
				h.b.unlock()
			case !errors.Is(err, ErrIndeterminate):
				lost[i] = &lostError{key: t.key, cause: err}
			}
		})
	}
	released.Wait()
	for _, err := range lost {
		if err != nil {
			return err
		}
	}
	return nil
}
