package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// resendTime is how long after the end of an attempt the next one of its claim belongs to the same call. It exceeds
	// the libraries' pauses between two attempts at a node that they can reach.
	resendTime = 3 * time.Second
	// maxOpenCalls bounds the calls that wait for a resend. Beyond it, the oldest is reported early.
	maxOpenCalls = 4096
	// endedCallsKept is how many calls without a new grant a leader remembers at least.
	endedCallsKept = 4096
)

// calls turns the attempts of a claim into one event, because they are all one call in the client's program.
//
// Invariant: each new grant is reported at once. open and byAge have the same calls, at most one for a claim.
type calls struct {
	observer Observer
	clock    *clock
	role     *role
	claims   *claims

	open       map[lock.Claim]*openCall
	byAge      list[openCall]
	records    spares[openCall]
	ended      recent[lock.Claim, endedCall]
	firstToken uint64 // of the first grant that was reported since the node began to serve, or 0
}

// openCall is a call between two attempts. Its last attempt is its end, unless the client sends another.
type openCall struct {
	claim   lock.Claim
	last    AcquireEvent
	endedAt time.Duration
	inAges  link[openCall]
}

// endedCall is a call that has been reported. Its client may have missed the answer, and ask again.
type endedCall struct {
	result AcquireResult
	at     time.Duration
}

func newCalls(o Observer, clock *clock, role *role, claims *claims) calls {
	c := calls{observer: o, clock: clock, role: role, claims: claims, open: make(map[lock.Claim]*openCall)}
	c.ended.kept = endedCallsKept
	return c
}

// attemptEnded reports an attempt if it ends its call. It returns the observer's callback for the answer, or nil.
func (c *calls) attemptEnded(w *waiter, v verdict, e *AcquireEvent) (sent func()) {
	newGrant := e.Token != 0 && !e.Reclaimed
	if newGrant && c.firstToken == 0 {
		c.firstToken = e.Token
	}
	switch {
	case newGrant, !w.claimed():
		return c.observer.AcquireDecided(e)
	case v == superseded, c.isCovered(w, e):
		c.skip(e)
		return nil
	case c.invitesResend(e):
		c.keepOpen(w.claim, e)
		return nil
	}
	c.resume(w.claim) // an attempt that checkRules rejects never reaches supersede
	c.ended.set(w.claim, endedCall{e.Result, c.clock.now})
	return c.observer.AcquireDecided(e)
}

// isCovered reports whether another attempt stands for the call: one that still waits, or one that was reported.
func (c *calls) isCovered(w *waiter, e *AcquireEvent) bool {
	otherWaits := c.claims.waiting[w.claim] != nil
	grantWasReported := e.Reclaimed && !w.resumes && c.firstToken != 0 && e.Token >= c.firstToken
	failedToFetchGrant := w.reclaims && !w.resumes && c.invitesResend(e)
	earlier := c.ended.get(w.claim)
	repeatsEnd := earlier.result == e.Result && c.clock.now < earlier.at+resendTime
	return otherWaits || grantWasReported || failedToFetchGrant || repeatsEnd
}

// invitesResend reports whether the client may send another attempt to this node.
func (c *calls) invitesResend(e *AcquireEvent) bool {
	isTemporary := e.Result == AcquireGone || e.Result == AcquireBusy || e.Result == AcquireInterrupted
	keepsServing := c.role.serves() && !c.role.draining
	return isTemporary && keepsServing && e.Token == 0
}

// skip passes over an attempt that isn't the end of its call.
func (c *calls) skip(e *AcquireEvent) {
	if e.Refused != 0 {
		c.observer.AttemptRefused(e)
	}
}

// keepOpen holds back the event of an attempt until it is clear whether the client sends another.
func (c *calls) keepOpen(claim lock.Claim, e *AcquireEvent) {
	c.resume(claim)
	if c.byAge.len == maxOpenCalls {
		c.report(c.byAge.first())
	}
	call := c.records.take()
	call.claim, call.last, call.endedAt = claim, *e, c.clock.now
	c.open[claim] = call
	c.byAge.pushBack(&call.inAges, call)
}

// resume leaves the open call of a claim to its next attempt. It reports whether there was one.
func (c *calls) resume(claim lock.Claim) (wasOpen bool) {
	if c.byAge.len == 0 { // the usual case, and quicker than the look-up
		return false
	}
	call := c.open[claim]
	if call == nil {
		return false
	}
	c.skip(&call.last)
	c.remove(call)
	return true
}

// cancel ends the open call of a claim, if it has one. A stateless client closes its connection in order to cancel.
func (c *calls) cancel(claim lock.Claim) {
	call := c.open[claim]
	if call == nil {
		return
	}
	if call.last.Result == AcquireGone {
		call.last.Result = AcquireCancelled
	}
	c.report(call)
}

// report ends an open call with its last attempt, whose answer has already been sent.
func (c *calls) report(call *openCall) {
	call.last.Delayed = c.clock.now - call.endedAt
	sent := c.observer.AcquireDecided(&call.last)
	if sent != nil {
		sent()
	}
	c.remove(call)
}

func (c *calls) remove(call *openCall) {
	delete(c.open, call.claim)
	c.byAge.remove(&call.inAges)
	c.records.recycle(call)
}

// nextDue returns when the oldest open call ends, or never.
func (c *calls) nextDue() time.Duration {
	oldest := c.byAge.first()
	if oldest == nil {
		return never
	}
	return oldest.endedAt + resendTime
}

// reportDue reports up to maxRound open calls that end by the given time.
func (c *calls) reportDue(by time.Duration) (more bool) {
	for range maxRound {
		if c.byAge.len == 0 || c.nextDue() > by {
			return false
		}
		c.report(c.byAge.first())
	}
	return true
}

// continueCall makes an attempt continue the call of the waiter that it replaces. The client may not say how long it has waited.
func (w *waiter) continueCall(earlier *waiter) {
	w.resumes = earlier.resumes || !earlier.reclaims
	w.firstPosition = max(earlier.firstPosition, earlier.position)
	if w.options != nil && earlier.options != nil {
		w.options.writer = earlier.options.writer
	}
	untold := max(0, w.parsedAt-earlier.parsedAt)
	w.parsedAt -= untold
	w.waitStart -= untold
	w.waited += untold
}
