package client

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"
)

// LockOptions configure Lock. Only Maximum is required.
type LockOptions struct {
	// Maximum is how long the handle may hold its locks, or NoMaximum. It keeps a forgotten handle from holding them
	// forever, so choose a time that your work never needs. A handle that reaches its maximum is lost, unless
	// [Handle.Extend] has moved it.
	Maximum time.Duration
	// Try makes Lock return ErrHeld at once if a lock is held, and ignores Wait. If no server answers, Lock returns
	// ErrTimeout after about 3 seconds.
	Try bool

	// The remaining options are the same as in [HoldOptions].
	Wait   time.Duration
	Lease  time.Duration
	Slots  int
	Shared bool
	Note   string
}

// Handle holds the locks that [Broker.Lock] has acquired, and renews them until it is released or lost. It is safe for
// concurrent use. Garbage collection never releases it, and admins can't ask it to stop.
//
// A handle is lost when it reaches its maximum, when no server answers for most of a lease, or when an admin releases one
// of its locks by force. The loss is logged as an error, to Config.Logger or else to [slog.Default]. The renewals then end,
// so the locks become free at the release, or when their lease runs out.
type Handle struct {
	holder *holder
	locks  []*Ticket // in the caller's order
	ctx    context.Context
	cancel context.CancelCauseFunc

	mu           sync.Mutex // decides whether a loss or the release comes first
	isReleased   bool
	stopWatching func()
}

// Lock acquires the locks named keys, and returns a handle that renews them. It is for code that acquires and releases
// in separate calls, such as a wrapper with the methods Lock and Unlock. Otherwise prefer [Broker.Hold], which can't
// miss the release.
//
// Lock waits, retries and fails as Hold does, but ctx limits only the wait. Handles take no part in the check for
// ErrNested, so a second call for the same key waits like any other client.
func (b *Broker) Lock(ctx context.Context, keys []string, options LockOptions) (*Handle, error) {
	h, err := newHandleHolder(ctx, b, keys, options)
	if err != nil {
		return nil, err
	}
	mayUnwind := b.sites.take(b.clock.mono())
	if mayUnwind {
		h.site = unwind()
	}

	if err := b.beginHold(); err != nil {
		return nil, err
	}
	locks, err := h.acquireAll(ctx)
	if err != nil {
		b.endHold()
		return nil, err
	}

	handle := &Handle{holder: h, locks: inOrder(locks, keys)}
	handle.ctx, handle.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	handle.watch()
	h.maximum.start(handle.ctx, handle.locks, options.Maximum, handle.interrupt)
	return handle, nil
}

// newHandleHolder checks the arguments of Lock, and limits its wait.
func newHandleHolder(ctx context.Context, b *Broker, keys []string, o LockOptions) (*holder, error) {
	options := HoldOptions{Try: o.Try, Wait: o.Wait, Lease: o.Lease, Slots: o.Slots, Shared: o.Shared, Note: o.Note, WaitForParent: true}
	h, err := newHolder(b, keys, options)
	if err != nil {
		return nil, err
	}
	if o.Maximum <= 0 {
		f := invalidOptions("set Maximum to a time that your work never needs, or to NoMaximum")
		return nil, &callError{op: "hold", key: keys[0], fault: *f}
	}

	h.forHandle, h.holding = true, b.inherited
	if o.Try {
		h.limitWait(0)
	} else {
		h.fitGraceInto(ctx)
	}
	return h, nil
}

// Token returns the fencing token of the first key. See [Ticket.Token].
func (h *Handle) Token() uint64 { return h.locks[0].token }

// Tickets returns the locks in the order of their keys in the call to Lock, for use with package fence. Don't modify the
// slice, and release the locks only through the handle.
func (h *Handle) Tickets() []*Ticket { return h.locks }

// Context returns a context that ends when the handle is lost or released, or when the broker is closed. Your work must
// stop then. After a loss, context.Cause matches ErrLost. The context has the values of the one that was passed to Lock.
func (h *Handle) Context() context.Context { return h.ctx }

// Extend restarts the handle's maximum, so that it ends this long from now. See [Ticket.Extend].
func (h *Handle) Extend(maximum time.Duration) error { return h.locks[0].Extend(maximum) }

// Release releases the locks, so call it after your work has ended. Its only error is ErrLost, which means that another
// client may have worked at the same time. If no server answers within 5 seconds, the release continues in the
// background. Further calls do nothing, and return nil.
func (h *Handle) Release() error {
	_ = h.holder.maximum.stop() // first, because a loss ends the context with its cause
	isFirst := h.markReleased()
	if !isFirst {
		return nil
	}
	err := h.holder.finish(h.ctx, h.ctx, h.locks, ending{})
	wasLostEarlier := errors.Is(context.Cause(h.ctx), ErrLost)
	if !wasLostEarlier {
		h.conclude(err)
	}
	return err
}

// markReleased ends the context, and reports whether this is the first release.
func (h *Handle) markReleased() (isFirst bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	isFirst = !h.isReleased
	h.isReleased = true
	h.endContext(nil)
	return isFirst
}

// watch interrupts the handle when a lock is lost, or when the broker is closed.
func (h *Handle) watch() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stopWatching = cancelWhenLost(h.locks, h.interrupt)
}

// interrupt tells the work to stop. cause is a loss or ErrClosed.
func (h *Handle) interrupt(cause error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.ctx.Err() != nil:
	case errors.Is(cause, ErrLost):
		h.holder.b.letLapse(h.locks, cause)
		h.endContext(cause)
		h.conclude(cause)
	default:
		h.endContext(cause)
	}
}

// endContext cancels the context, and undoes watch. Callers hold h.mu.
func (h *Handle) endContext(cause error) {
	h.stopWatching()
	h.cancel(cause)
}

// conclude logs err if it is a loss, and stops Broker.Close from waiting for the handle. It is called once.
func (h *Handle) conclude(err error) {
	b := h.holder.b
	if lost, isLost := errors.AsType[*lostError](err); isLost {
		b.loudLogger().LogAttrs(h.ctx, slog.LevelError, "handle lost its lock", slog.String("key", lost.key), slog.Any("error", lost.cause))
	}
	b.endHold()
}
