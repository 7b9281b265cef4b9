package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// reporter builds the events for the Observer.
//
// Invariant: it only reads the state of the service. So the service decides and counts the same with and without an
// Observer.
type reporter struct {
	observer Observer // may be nil
	table    *table
	clock    *clock
	sources  sources
	entry    EntryInfo // the last entry that was settled

	calls      calls
	lateGrants lateGrants

	// The latest events. They are reused, so that reporting one allocates nothing.
	acquireEvent AcquireEvent
	releaseEvent ReleaseEvent
}

func newReporter(o Observer, t *table, c *clock) reporter {
	return reporter{observer: o, table: t, clock: c, lateGrants: newLateGrants(t)}
}

// startTerm separates what this leader reports from what earlier ones have reported.
func (r *reporter) startTerm() {
	r.calls.firstToken = 0
	r.lateGrants = newLateGrants(r.table)
}

// acquire reports the end of an acquire, unless its call goes on. It returns the observer's callback for the answer, or nil.
func (r *reporter) acquire(w *waiter, v verdict, cause *WaitCause, stoodBy bool) (sent func()) {
	if r.observer == nil {
		return nil
	}
	e := &r.acquireEvent
	*e = AcquireEvent{}
	e.Key, e.Owner, e.Holder, e.Namespace = w.key, w.owner, w.session.holder, w.namespace()
	e.Wait, e.Lease, e.Share = w.waited+w.wait, w.lease, w.share()
	e.Trace, e.TraceState, e.Span, e.Attempt = w.trace, w.traceState, w.span, w.attempt
	e.Result, e.Refused, e.Token = eventResult(w, v), v.why, v.token
	e.Reclaimed = w.reclaims && v.token != 0
	e.Job, e.Stateless = w.isRun(v), w.stateless()
	e.At, e.Waited, e.Position = r.clock.timeOf(w.parsedAt), r.clock.now-w.parsedAt, max(w.position, w.firstPosition)
	if w.proposedAt != 0 {
		e.Proposed = w.proposedAt - w.parsedAt
	}
	if v.token != 0 {
		e.Commit = w.commitTime(r.clock.now)
	}
	e.Cause, e.StoodBy, e.Holding = *cause, stoodBy, w.holding()
	r.addPredecessor(e, w)
	sent = r.calls.attemptEnded(w, v, e)
	if v.why == RefusedDenied {
		r.denial(w.session, w.key, w.namespace(), "acquire")
	}
	return sent
}

// isRun reports whether a new grant is the run of a job, or else whether the acquire has asked for that.
func (w *waiter) isRun(v verdict) bool {
	if v.token == 0 || w.reclaims {
		return w.isJob()
	}
	return v.isRun
}

// eventResult names a verdict for the observer. A claim outlasts its attempts, so the end of one is not always a
// failure or a new grant.
func eventResult(w *waiter, v verdict) AcquireResult {
	awaitsNextPoll := v.result == AcquireGone && v.token != 0 && w.stateless()
	if awaitsNextPoll {
		v.result = AcquireGranted
	}
	switch {
	case v.why.Final():
		return AcquireRejected
	case v.why == RefusedDropped:
		return AcquireDropped
	case w.attempt == 0:
		return v.result
	case v.result == AcquireUnknown, v.why == RefusedDraining, v.why == RefusedNotProposed:
		return AcquireInterrupted
	case v.result == AcquireGranted && w.reclaims:
		return AcquireReclaimed
	}
	return v.result
}

// addPredecessor adds the last grant that an acquire waited for, and the entry that granted it.
func (r *reporter) addPredecessor(e *AcquireEvent, w *waiter) {
	q := w.queue
	switch {
	case q == nil:
		failedTry := e.Result == AcquireTimedOut || e.Result == AcquirePaused
		if failedTry {
			e.Behind = r.table.behind(w.key)
		}
	case e.Token != 0:
		e.Entry = r.entry
		endedEarlier := q.lastEnd.At.Before(e.At) && q.lastEnd.Cooldown == 0
		if !endedEarlier {
			e.Behind = q.lastEnd
		}
	case e.Wait > 0:
		e.Behind = r.table.behind(w.key)
	}
}

// behind describes the grant or the cooldown that makes a key unavailable, if there is one.
func (t *table) behind(key string) End {
	g, taken := t.current(key, t.clock.now)
	e := End{Token: g.Token, Owner: g.Owner, Holder: g.Holder, Renewals: g.Renewals}
	if g.Cooling {
		e.Cooldown = t.cooldownLeft(&g)
	} else if taken {
		e.Held = max(0, t.clock.now-g.Since)
	}
	return e
}

// release reports the end of a release. It returns how the grant ended, which is valid until the next
// release, or nil without an observer.
func (r *reporter) release(request *tokenRequest, result *lock.Result) *End {
	if r.observer == nil {
		return nil
	}
	e := r.describeRelease(request, result)
	if !e.Current {
		e.Late = r.lateRequest(request, result)
	} else if e.GaveUp && !e.Forced {
		e.Late = givenUp(e)
	}
	r.observer.ReleaseDecided(e)
	return &e.End
}

// describeRelease returns an event that is valid until the next release.
func (r *reporter) describeRelease(request *tokenRequest, result *lock.Result) *ReleaseEvent {
	e := &r.releaseEvent
	*e = ReleaseEvent{}
	e.Key, e.Token, e.Namespace = request.key, request.token, request.space.rules
	e.Current = result.Status == lock.Released
	e.Forced = e.Current && request.byAdmin()
	e.Owner, e.Holder, e.Slots, e.Renewals = result.Owner, result.Holder, result.Slots, result.Renewals
	e.Held, e.Cooldown = result.Held, result.Left
	e.Lease, e.Unrenewed = result.Lease, result.Unrenewed
	e.Job, e.Stopped = result.Job, result.Stop != nil
	neverBegan := request.revoke && !request.byAdmin() // the grant was cancelled or undelivered
	e.EndsRun = e.Job && !neverBegan
	e.At, e.Took, e.Entry = r.clock.timeOf(r.clock.now), r.clock.now-request.since, r.entry
	if request.ext != nil {
		e.Trace, e.Report = request.ext.trace, request.ext.report
		e.TraceState, e.Output = request.ext.traceState, request.ext.output
		e.GaveUp, e.Idle, e.InTime = request.ext.gaveUp, request.ext.idle, request.ext.inTime
		e.Loss, e.LossTime = request.ext.loss, request.ext.lossTime
		e.Errored = request.ext.errored && !e.GaveUp // the loss has most likely caused the error
	}
	if e.Current && e.Renewals > 0 { // only a renewal brings a source
		e.Source = r.sources[e.Token]
	}
	if request.session != nil {
		e.By, e.TokenName = request.session.holder, request.session.identity
		e.Stateless = request.ext != nil && !request.session.extended
	}
	return e
}

// repeat reports the output of a release that had already taken effect.
func (r *reporter) repeat(request *tokenRequest) {
	hasOutput := request.ext != nil && request.ext.output != ""
	if r.observer == nil || !hasOutput {
		return
	}
	run, recorded := r.table.job(request.key).EndedRun(request.token)
	if !recorded {
		run = lock.Run{Token: request.token, Report: request.ext.report}
	}
	r.output(request.key, run, request.ext.output)
}

// output reports the output of a run that had already ended.
func (r *reporter) output(key string, run lock.Run, output string) {
	if r.observer != nil && output != "" {
		r.observer.ReleaseRepeated(&RepeatEvent{Key: key, Run: run, Output: output})
	}
}

// renewal reports the end of a renewal.
func (r *reporter) renewal(request *tokenRequest, result *lock.Result) {
	if r.observer == nil {
		return
	}
	r.observer.LeaseRenewed(&RenewEvent{
		Key: request.key, Token: request.token, Holder: request.session.holder, Lease: request.renew,
		Current: result.Status == lock.Renewed, Late: r.lateRequest(request, result),
		At: r.clock.timeOf(r.clock.now), Took: r.clock.now - request.since, Entry: r.entry,
		Owner: result.Owner, Held: result.Held, Left: result.Left, Renewals: result.Renewals,
	})
}

// expiry reports an expired lease, and returns the same as release. now is the time of core/lock, like the times
// of the grant.
func (r *reporter) expiry(g *lock.Grant, now time.Duration, p *space, why wire.Loss) *End {
	if r.observer == nil {
		return nil
	}
	e := r.describeExpiry(g, now, p)
	e.Loss = why
	r.observer.LeaseEnded(e)
	return &e.End
}

// IsReservation reports whether the Lease of an expiry is the whole length of a reservation. One that is no longer
// than a lease passes for a lease.
func IsReservation(lease time.Duration) bool { return lease > wire.MaxLease*time.Second }

func (r *reporter) describeExpiry(g *lock.Grant, now time.Duration, p *space) *LeaseEvent {
	e := &LeaseEvent{Key: g.Key, Slots: g.Slots, Lease: g.Lease, Namespace: p.rules, End: End{
		Token: g.Token, Owner: g.Owner, Holder: g.Holder, Renewals: g.Renewals, Expired: true, Job: g.Job, Stopped: g.Stop != nil,
		At: r.clock.timeOf(r.clock.now), Held: now - g.Since, Lag: now - g.Deadline, Entry: r.entry, EndsRun: g.Job,
	}}
	e.Source = r.sources[g.Token]
	if g.Reserved { // its short lease says nothing about why it has ended
		e.Lease = g.Deadline - g.Since
	}
	if g.WallEnd != 0 { // it has a minimum
		e.Cooldown = r.table.behind(g.Key).Cooldown
	}
	return e
}

func (r *reporter) denial(c *Session, key string, rules *Namespace, op string) {
	if r.observer != nil {
		r.observer.Denied(&Denial{Namespace: rules, Key: key, Op: op, Identity: c.identity, Holder: c.holder})
	}
}

func (r *reporter) gate(g Gate, closed bool) {
	if r.observer != nil {
		r.observer.GateChanged(g, closed)
	}
}
