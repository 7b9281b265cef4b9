package client

import (
	"context"
	"time"
)

// The grace after HoldOptions.Wait (DESIGN.md).
const (
	// waitGrace is how long after its Wait a Hold has returned or called its work, whatever the servers do.
	waitGrace = 3 * time.Second
	// graceForRequests is the part of it in which Hold waits for answers. The rest is for late timers.
	graceForRequests = waitGrace - 100*time.Millisecond
	// graceForAttempts is the part in which Hold accepts a grant. The last attempt then needs time for its cancel.
	graceForAttempts = graceForRequests - serverTimeoutGrace - cancelTimeout
)

// after returns t + d, or never if that is earlier.
func after(t, d time.Duration) time.Duration { return t + min(d, never-t) }

// limitWait ends the wait after d, and starts the grace then.
func (h *holder) limitWait(d time.Duration) {
	h.graceStart = after(h.b.clock.mono(), d)
	h.deadline = after(h.graceStart, graceForAttempts)
}

// dropGrace makes the call end with its wait, and gives each request its own timeout.
func (h *holder) dropGrace() {
	h.deadline = min(h.deadline, h.graceStart)
	h.graceStart = never
}

// endGraceBy makes no attempt in the grace after t. It never shortens the wait itself.
func (h *holder) endGraceBy(t time.Duration) {
	h.deadline = min(h.deadline, max(h.graceStart, t))
}

// fitGraceInto ends the grace before the deadline of ctx, so that the caller gets the error of the wait, not ErrCancelled.
func (h *holder) fitGraceInto(ctx context.Context) {
	end, limited := ctx.Deadline()
	if !limited {
		return
	}
	const afterAttempts = waitGrace - graceForAttempts
	left := max(time.Until(end), afterAttempts) - afterAttempts
	h.endGraceBy(after(h.b.clock.mono(), left))
}

// endOfWait returns until when an acquire may stay in the server's queue.
func (h *holder) endOfWait() time.Duration { return min(h.deadline, h.graceStart) }

// endOfAttempts returns until when Hold makes attempts. decided says that a server has answered the last one.
func (h *holder) endOfAttempts(now time.Duration, decided bool) time.Duration {
	usesGrace := now >= h.graceStart && !decided && h.b.expectsLeader()
	isHandleTry := h.forHandle && h.options.Try // it has no wait, so all its attempts fall into the grace
	if usesGrace || isHandleTry {
		return h.deadline
	}
	return h.endOfWait()
}

// attemptLimit returns when an attempt must end although its own timeout is longer, or 0.
func (h *holder) attemptLimit() time.Duration {
	if h.graceStart == never {
		return 0
	}
	return h.deadline
}

// withinGrace returns the context for a request that precedes the error of a wait. It ends with the grace.
func (h *holder) withinGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	if h.graceStart == never {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, after(h.graceStart, graceForRequests)-h.b.clock.mono())
}

// expectsLeader reports whether the broker has a connection to what may be a node of a cluster. Only then can a
// silent server be replaced within the grace.
func (b *Broker) expectsLeader() bool {
	b.mu.Lock()
	defer b.unlock()
	for s := range b.sessions {
		if s.state == sessionOpening || s.leader != "" {
			return true
		}
	}
	return false
}
