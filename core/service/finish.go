package service

import (
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// verdict is how an acquire ends. The zero verdict means that it goes on.
type verdict struct {
	result AcquireResult
	why    Refusal    // only for AcquireBusy
	token  uint64     // of the grant that the table has made for it, or 0
	isRun  bool       // that grant is new, and the run of a job
	stop   *lock.Stop // of that grant, if an earlier attempt got it
}

var (
	undecided  = verdict{}
	timedOut   = verdict{result: AcquireTimedOut}
	cancelled  = verdict{result: AcquireCancelled}
	skipped    = verdict{result: AcquireSkipped}
	paused     = verdict{result: AcquirePaused}
	superseded = verdict{result: AcquireInterrupted}
	gone       = verdict{result: AcquireGone}
	redirected = verdict{result: AcquireRedirected}
	unknown    = verdict{result: AcquireUnknown}
	exhausted  = verdict{result: AcquireExhausted}
)

func granted(r *lock.Result) verdict {
	return verdict{result: AcquireGranted, token: r.Token, isRun: r.Job, stop: r.Stop}
}

func busy(why Refusal) verdict { return verdict{result: AcquireBusy, why: why} }

func (v verdict) ends() bool { return v.result != 0 }

// finish is the only way in which an acquire ends, and it runs exactly once for each. It detaches and uncounts the
// acquire, reports it and answers it. The record must not be used afterwards.
//
// Only the fate of the entry in flight may finish a proposed acquire: see settleAcquire and abandonEntry. These
// also decide what its queue waits for next.
func (s *Service) finish(w *waiter, v verdict) {
	v = s.overrule(w, v)
	q := w.queue // nil while it is checking
	wasFirst := q != nil && q.waiters.first() == w
	if q != nil {
		s.detach(w)
	}
	if v.result == AcquireSkipped && w.hasPeriod() {
		s.noteSkip(w)
	}
	if v.isRun && w.isJob() {
		s.noteLabel(w)
	}
	if v.result == AcquireBusy {
		s.noteRefusal(limitOf[v.why])
	}
	cause, stoodBy := s.profile.finished(w, v)
	sent := s.events.acquire(w, v, &cause, stoodBy)
	s.answer(w, v, sent)
	s.records.recycle(w)
	if q != nil {
		s.moveUp(q, wasFirst)
	}
}

// overrule corrects a verdict by what has happened to the acquire meanwhile.
func (s *Service) overrule(w *waiter, v verdict) verdict {
	switch {
	case w.session.closed:
		return verdict{result: AcquireGone, token: v.token, isRun: v.isRun}
	case v.result == AcquireGranted, v.result == AcquireUnknown, v.result == AcquireExhausted:
		return v // a cancel can't take back a grant, or keep the session open
	case w.cancelled:
		return cancelled
	case v.result == AcquireTimedOut && s.table.periodDone(w):
		return skipped
	case v.result == AcquireTimedOut && s.table.pause(w.key) != nil:
		return paused
	}
	return v
}

// detach removes an acquire from its session, its claim and its queue, and from all counts.
func (s *Service) detach(w *waiter) {
	s.unlist(w)
	w.queue.remove(w)
	s.setState(w, ended)
}

// moveUp updates a queue that an acquire has left.
func (s *Service) moveUp(q *queue, firstLeft bool) {
	switch {
	case q.empty():
		s.queues.drop(q)
	case firstLeft && q.blocked():
		s.rescheduleShared(q) // the next waiter may fit where the first did not
	}
}

// answer tells the client how its acquire has ended. Four verdicts have no answer of their own. sent is the
// observer's callback, and may be nil.
func (s *Service) answer(w *waiter, v verdict, sent func()) {
	switch v.result {
	case AcquireGone:
		// No client will get this token, so the next entry releases the grant. A stateless client may have
		// the token from an earlier attempt, so its grant stays until it is released or expires.
		if v.token != 0 && !w.stateless() {
			s.backlog.addTokenRequest(undelivered(w.key, v.token, w.attempt, s.clock.now))
		}
	case AcquireRedirected:
		s.turnAway(w.session)
	case AcquireUnknown: // any answer could be wrong
		s.sessions.scheduleEnd(w.session)
	case AcquireExhausted:
		s.end(w.session, EndNotActive, "")
	default:
		a := Answer{Outcome: outcomes[v.result], Key: w.key, Token: v.token, Owner: w.owner, Sent: sent}
		s.addFields(&a, w, v)
		s.out.deliver(w.session, &a)
		return
	}
	if sent != nil {
		sent()
	}
}

// outcomes has the answer for each verdict that has one.
var outcomes = [...]Outcome{
	AcquireGranted:     Granted,
	AcquireTimedOut:    TimedOut,
	AcquireCancelled:   TimedOut,
	AcquirePaused:      TimedOut,
	AcquireBusy:        Busy,
	AcquireInterrupted: Failed,
	AcquireSkipped:     Skipped,
}

// addFields completes the answer to an acquire for a client with the extension.
func (s *Service) addFields(a *Answer, w *waiter, v verdict) {
	why := v.why
	if why.Final() && (w.extended || w.session.extended) {
		a.Outcome, a.Ext = Failed, s.table.rejection(w, why)
		return
	}
	if !w.extended {
		return
	}
	if why == RefusedDropped { // after Busy, the client would ask again, and keep its place
		a.Outcome, a.Ext = Failed, droppedFields
		return
	}
	a.Ext = noFields
	switch a.Outcome {
	case Failed:
		a.Ext = supersededFields
		return
	case Busy:
		a.Ext = s.table.busyFields(why)
		if w.claimed() {
			a.Ext.Stamp = s.claims.stampOf(w.stamp)
		}
		return
	case Granted:
		a.Attempt = w.attempt
		if w.stateless() {
			a.Ext = &wire.Fields{Waited: s.flight.entry.Elapsed - w.options.arrivedAt}
			setIdentity(a.Ext, s.table.summary.Identity) // its session gets no State
		}
		a.Ext = withStop(a.Ext, v.stop)
		a.Ext = s.events.withTraced(a.Ext, w, v)
	case TimedOut:
		g, _ := s.table.current(w.key, s.clock.now)
		if g.Cooling {
			a.Ext = &wire.Fields{Cooldown: s.table.cooldownLeft(&g)}
		}
		pause := s.table.pause(w.key)
		a.Ext = withPause(a.Ext, pause)
		if pause == nil { // otherwise, the end of the hold wouldn't help
			a.Blocker = s.blocker(w, &g)
		}
		if w.hasPeriod() {
			w.options.run.info.BehindRun = w.options.run.triesOnce && s.isBehindRun(w.key)
		}
	}
	s.table.addJobInfo(a, w)
}
