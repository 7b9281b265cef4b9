package corpus

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// terms are the options of an acquire.
type terms struct {
	wait    time.Duration // 0 is a try
	lease   time.Duration // 0 is defaultLease
	minimum time.Duration
	maximum time.Duration // for how long the lock is renewed; 0 means no limit
	standby bool          // the wait is on purpose
	options wire.Options

	isPlain bool // it is an HTTP client without a library, which neither renews nor notices a loss
	isExtra bool // a disturbance has added the request
}

// within returns the terms of a request that waits for a limited time.
func within(wait time.Duration) terms { return terms{wait: wait} }

// try has the terms of a request that doesn't wait.
var try terms

// holding returns terms that name a lock which the caller keeps while it waits.
func (t terms) holding(g *grant) terms {
	t.options.Holding = t.options.Holding.With(g.token)
	return t
}

func (t terms) slots(n uint64) terms {
	t.options.Slots = n
	return t
}

func (t terms) shared() terms { return t.slots(wire.Unlimited) }

func (t terms) leased(d time.Duration) terms {
	t.lease = d
	return t
}

// grant is a lock that a process holds.
type grant struct {
	*process
	hold  *call
	token uint64
	terms terms

	state     sync.Mutex
	renewal   *time.Timer
	leaseEnd  time.Time
	isSilent  bool       // it is no longer renewed
	isRevoked bool       // a renewal was refused
	isOver    bool       // it was released or abandoned
	why       lossReason // why it is no longer renewed
}

// acquire returns nil if the process didn't get the lock.
func (c *process) acquire(key string, t terms) *grant {
	t.lease = cmp.Or(t.lease, defaultLease)
	asked := time.Now()
	x := wire.Fields{Minimum: t.minimum, Options: t.options}
	binary.BigEndian.PutUint64(x.Claim[:], c.stage.claims.Add(1))
	a := c.send(func(locks *service.Service, session *service.Session, id uint64) {
		x.Attempt++
		x.Waited = time.Since(asked)
		if x.Schedule != "" {
			x.Clock = uint64(time.Now().UnixMilli())
		}
		wait := max(0, t.wait-x.Waited)
		if t.wait == forever {
			wait = forever
		}
		locks.Acquire(session, service.Acquire{Key: key, Owner: id, Wait: wait, Lease: t.lease, Ext: new(x)})
	})
	c.recordRequest(call{span{asked, time.Now()}, key, c.pod}, t, a.Outcome)
	if a.Outcome == 0 { // the restarted process asks again
		return c.acquire(key, t)
	}
	if a.Outcome != service.Granted {
		return nil
	}

	g := &grant{process: c, token: a.Token, terms: t, leaseEnd: time.Now().Add(t.lease)}
	g.hold = &call{span{time.Now(), time.Now().Add(forever)}, key, c.pod}
	c.stage.addHold(g.hold)
	c.mu.Lock()
	c.held = append(c.held, g)
	c.mu.Unlock()
	g.state.Lock()
	defer g.state.Unlock()
	g.renewal = time.AfterFunc(t.lease/3, g.renew)
	return g
}

func (c *process) recordRequest(request call, t terms, result service.Outcome) {
	var what symptom
	isLong, wasCutOff := request.to.Sub(request.from) >= longWait, result == 0
	switch {
	case t.standby && isLong:
		what = stoodBy
	case t.standby, result == service.Skipped:
	case result == service.TimedOut && t.wait > 0:
		what = timedOut
	case result != service.Granted && !wasCutOff:
		what = refused
	case isLong:
		what = waited
	}
	c.stage.mu.Lock()
	defer c.stage.mu.Unlock()
	l := &c.stage.ledger
	l.requests = append(l.requests, request)
	if !t.isExtra {
		c.stage.last = sample{call: request, terms: t}
	}
	switch {
	case result == service.Failed: // a quota counts the holders of all keys
		l.harms = append(l.harms, harm{request, what, l.holdersOf(request.span, slices.Collect(maps.Keys(l.holds))...)})
	case what != "":
		l.harms = append(l.harms, harm{request, what, l.holdersOf(request.span, request.key)})
	}
}

// renew runs in the goroutine of a timer, and exits with the process or the world like all others.
func (g *grant) renew() {
	select {
	case <-g.exited:
		return
	case <-g.stage.ended:
		return
	default:
	}
	if g.terms.isPlain {
		return
	}
	if g.terms.maximum > 0 && time.Since(g.hold.from) >= g.terms.maximum {
		g.stopRenewing(reachedMaximum)
		return
	}
	sent := time.Now()
	a := g.send(func(locks *service.Service, session *service.Session, id uint64) {
		x := &wire.Fields{Lease: g.terms.lease, Source: g.pod.program.source}
		locks.RenewWith(session, id, g.hold.key, g.token, x)
	})
	g.state.Lock()
	defer g.state.Unlock()
	if a.Outcome != service.Renewed {
		g.isRevoked = true
		return
	}
	g.leaseEnd = sent.Add(g.terms.lease)
	if !g.isSilent {
		g.renewal.Reset(g.terms.lease / 3)
	}
}

// lossReason is why a library has counted a lock as lost.
type lossReason int

const (
	gotNoAnswer lossReason = iota + 1
	reachedMaximum
	stoodStill
)

var lossReasons = map[lossReason]wire.Loss{
	reachedMaximum: wire.LossMaximum, gotNoAnswer: wire.LossNoAnswer, stoodStill: wire.LossStalled,
}

// stopRenewing keeps the first reason that it is given.
func (g *grant) stopRenewing(why lossReason) {
	g.state.Lock()
	defer g.state.Unlock()
	g.isSilent, g.why = true, cmp.Or(g.why, why)
	g.renewal.Stop()
}

// end ends the holder's work. It returns when the lease will end, and false if the work had ended before.
func (g *grant) end() (leaseEnd time.Time, isFirst bool) {
	g.stopRenewing(gotNoAnswer) // the only reason that is left, if the lease has run out
	g.mu.Lock()
	g.held = slices.DeleteFunc(g.held, func(other *grant) bool { return other == g })
	g.mu.Unlock()
	g.state.Lock()
	defer g.state.Unlock()
	isFirst, g.isOver = !g.isOver, true
	return g.leaseEnd, isFirst
}

func (g *grant) hasEnded() bool {
	g.state.Lock()
	defer g.state.Unlock()
	return g.isOver
}

// endHold records when the hold ends, and that the work under it ends now.
func (g *grant) endHold(at time.Time) {
	g.stage.mu.Lock()
	defer g.stage.mu.Unlock()
	g.hold.to = at
	if roundTrip := time.Duration(g.roundTrip.Load()); roundTrip > usualSync {
		g.stage.ledger.roundTrips[g.hold] = roundTrip
	}
	for _, work := range g.stage.working[g.hold.key] {
		if work.pod == g.pod && work.from.Sub(g.hold.from).Abs() < time.Microsecond {
			work.to = time.Now()
		}
	}
}

// abandon leaves the lock to expire, and records that as the symptom lost or ranOut. It returns at once.
func (g *grant) abandon(what symptom) {
	leaseEnd, isFirst := g.end()
	if !isFirst {
		return
	}
	g.endHold(leaseEnd)
	left := time.Now()
	g.stage.at(leaseEnd, func() { g.stage.note(what, g.hold.key, g.pod, left) })
}

// addLoss says in a release what a library knows about the loss of its lock.
func (g *grant) addLoss(x *wire.Fields) {
	g.state.Lock()
	defer g.state.Unlock()
	hasRunOut := time.Now().After(g.leaseEnd)
	if g.terms.isPlain || !hasRunOut && !g.isRevoked {
		return
	}
	x.GaveUp, x.Idle = true, ms
	renewalDue := g.leaseEnd.Add(-2 * g.terms.lease / 3)
	lasted := map[lossReason]time.Duration{
		reachedMaximum: g.terms.maximum, stoodStill: time.Since(renewalDue), gotNoAnswer: g.leaseEnd.Sub(renewalDue),
	}
	if !g.isRevoked {
		x.Loss, x.LossTime = lossReasons[g.why], lasted[g.why].Truncate(ms)
	}
}

func (g *grant) release() { g.releaseWith(wire.Fields{}) }

// fail releases the lock after the work has raised an error.
func (g *grant) fail() { g.releaseWith(wire.Fields{Errored: true}) }

func (g *grant) releaseWith(x wire.Fields) {
	leaseEnd, isFirst := g.end()
	if !isFirst {
		return
	}
	g.addLoss(&x)
	g.endHold(time.Now())
	attempts := 0
	a := g.send(func(locks *service.Service, session *service.Session, id uint64) {
		attempts++
		locks.ReleaseWith(session, id, g.hold.key, g.token, new(x))
	})
	mayHaveSucceededBefore := attempts > 1 && time.Now().Before(leaseEnd)
	if a.Outcome != service.Released && !mayHaveSucceededBefore {
		g.stage.note(lost, g.hold.key, g.pod, g.hold.from)
	}
	if x.Errored || x.Outcome == wire.OutcomeFailed {
		g.stage.note(failed, g.hold.key, g.pod, g.hold.from)
	}
}

// work does the work that the lock protects.
func (g *grant) work(d time.Duration) {
	if g.terms.options.Slots > 1 {
		g.stage.sleep(d)
		return
	}
	g.stage.workOn(g.hold.key, g.hold.key, g.pod, d)
}

// hold works under a lock, and reports whether it got the lock.
func (c *process) hold(key string, t terms, d time.Duration) bool {
	g := c.acquire(key, t)
	if g == nil {
		return false
	}
	g.work(d)
	g.release()
	return true
}

// holdOrFail is like hold, but the work fails with some probability.
func (c *process) holdOrFail(key string, t terms, d time.Duration, failures float64) {
	g := c.acquire(key, t)
	if g == nil {
		return
	}
	g.work(d)
	if c.stage.chance(failures) {
		g.fail()
		return
	}
	g.release()
}
