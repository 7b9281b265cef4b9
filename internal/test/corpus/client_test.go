package corpus

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// forever is the wait that the libraries send if the application sets no limit.
	forever = wire.MaxLongWait
	// defaultLease is that of the libraries.
	defaultLease = 15 * time.Second
	// reconnectPause is how long a client waits after the server has ended its session.
	reconnectPause = 500 * time.Millisecond
)

// claims makes each claim unique.
var claims atomic.Uint64

// process is a client. It sends what docs/internals/CLIENT.md asks of a library, but calls the service directly, which
// is many times faster than a connection. It records its own experience in the ledger.
type process struct {
	stage     *stage
	pod       *pod
	name      string
	roundTrip atomic.Int64
	exited    chan struct{}

	mu      sync.Mutex
	session *service.Session // nil until the next request
	lastID  uint64
	pending map[uint64]chan service.Answer
}

func (p *pod) newProcess() *process {
	s := p.program.stage
	c := &process{stage: s, pod: p, exited: make(chan struct{}), pending: map[uint64]chan service.Answer{}}
	c.name = fmt.Sprintf("%s %s[%d]", p.host, p.program.command, s.between(7, 30_000))
	c.roundTrip.Store(int64(s.about(time.Millisecond)))
	return c
}

// Deliver implements service.Sink.
func (c *process) Deliver(a service.Answer) {
	if a.Sent != nil {
		a.Sent()
	}
	if a.Outcome == service.Queued {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if answered := c.pending[a.Owner]; answered != nil {
		delete(c.pending, a.Owner)
		answered <- a
	}
}

// End implements service.Sink. Each pending request gets an answer without an outcome.
func (c *process) End(service.EndReason, string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, answered := range c.pending {
		answered <- service.Answer{}
	}
	clear(c.pending)
	c.session = nil
}

func (*process) Flush()        {}
func (*process) Leader(string) {}

// exit ends the process. Its waiters leave their queues, and its locks are no longer renewed.
func (c *process) exit() {
	close(c.exited)
	c.mu.Lock()
	session := c.session
	c.mu.Unlock()
	if session != nil {
		c.stage.server.locks.Leave(session)
	}
}

// send sends a request until a server that serves has answered it.
func (c *process) send(request func(session *service.Session, id uint64)) service.Answer {
	for {
		a := c.sendOnce(request)
		wasInterrupted := a.Outcome == 0 || a.Outcome == service.Busy && !c.stage.server.locks.Serves()
		if !wasInterrupted {
			return a
		}
		c.stage.sleep(c.stage.about(reconnectPause))
	}
}

func (c *process) sendOnce(request func(session *service.Session, id uint64)) (a service.Answer) {
	answered := make(chan service.Answer, 1)
	c.mu.Lock()
	if c.session == nil {
		c.session = c.stage.server.locks.Open(c, lock.Holder{Name: c.name, Addr: c.pod.address})
	}
	c.lastID++
	session, id := c.session, c.lastID
	c.pending[id] = answered
	c.mu.Unlock()

	request(session, id)
	select {
	case a = <-answered:
	case <-c.exited:
		runtime.Goexit()
	case <-c.stage.ended:
		runtime.Goexit()
	}
	// The ID keeps two goroutines from waking at the same instant, in an order that the seed doesn't decide.
	c.stage.sleep(time.Duration(c.roundTrip.Load()) + time.Duration(id%1000))
	return a
}

// terms are the options of an acquire.
type terms struct {
	wait    time.Duration // 0 is a try
	lease   time.Duration // 0 is defaultLease
	minimum time.Duration
	maximum time.Duration // for how long the lock is renewed; 0 is no limit
	standby bool          // the wait is on purpose
	options wire.Options
}

// within returns the terms of a request that waits for a limited time.
func within(wait time.Duration) terms { return terms{wait: wait} }

// try has the terms of a request that doesn't wait.
var try terms

// grant is a lock that a process holds.
type grant struct {
	*process
	hold  *call
	token uint64
	terms terms

	state     sync.Mutex
	renewal   *time.Timer
	leaseEnd  time.Time
	isSilent  bool // it is no longer renewed
	isRevoked bool // a renewal was refused
}

// acquire returns nil if the process didn't get the lock.
func (c *process) acquire(key string, t terms) *grant {
	t.lease = cmp.Or(t.lease, defaultLease)
	asked := time.Now()
	x := wire.Fields{Minimum: t.minimum, Options: t.options}
	binary.BigEndian.PutUint64(x.Claim[:], claims.Add(1))
	a := c.send(func(session *service.Session, id uint64) {
		x.Attempt++
		x.Waited = time.Since(asked)
		if x.Schedule != "" {
			x.Clock = uint64(time.Now().UnixMilli())
		}
		wait := max(0, t.wait-x.Waited)
		if t.wait == forever {
			wait = forever
		}
		request := service.Acquire{Key: key, Owner: id, Wait: wait, Lease: t.lease, Ext: new(x)}
		c.stage.server.locks.Acquire(session, request)
	})
	c.recordRequest(call{span{asked, time.Now()}, key, c.pod}, t, a.Outcome)
	if a.Outcome != service.Granted {
		return nil
	}

	g := &grant{process: c, token: a.Token, terms: t, leaseEnd: time.Now().Add(t.lease)}
	g.hold = &call{span{time.Now(), time.Now().Add(forever)}, key, c.pod}
	c.stage.mu.Lock()
	c.stage.ledger.holds[key] = append(c.stage.ledger.holds[key], g.hold)
	c.stage.mu.Unlock()
	g.state.Lock()
	defer g.state.Unlock()
	g.renewal = time.AfterFunc(t.lease/3, g.renew)
	return g
}

func (c *process) recordRequest(request call, t terms, result service.Outcome) {
	var what symptom
	switch {
	case t.standby, result == service.Skipped:
	case result == service.TimedOut && t.wait > 0:
		what = timedOut
	case result != service.Granted:
		what = refused
	case request.to.Sub(request.from) >= longWait:
		what = waited
	}
	c.stage.mu.Lock()
	defer c.stage.mu.Unlock()
	l := &c.stage.ledger
	l.requests = append(l.requests, request)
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
	if g.terms.maximum > 0 && time.Since(g.hold.from) >= g.terms.maximum {
		return
	}
	sent := time.Now()
	a := g.send(func(session *service.Session, id uint64) {
		x := &wire.Fields{Lease: g.terms.lease, Source: g.pod.program.source}
		g.stage.server.locks.RenewWith(session, id, g.hold.key, g.token, x)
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

// stopRenewing returns when the lease will end, and whether the holder knows that it has lost the lock.
func (g *grant) stopRenewing() (leaseEnd time.Time, isLost bool) {
	g.state.Lock()
	defer g.state.Unlock()
	g.isSilent = true
	g.renewal.Stop()
	return g.leaseEnd, g.isRevoked || time.Now().After(g.leaseEnd)
}

func (g *grant) endHold(at time.Time) {
	g.stage.mu.Lock()
	defer g.stage.mu.Unlock()
	g.hold.to = at
}

// abandon leaves the lock to expire, and records that as the symptom lost or ranOut. It returns at once.
func (g *grant) abandon(what symptom) {
	leaseEnd, _ := g.stopRenewing()
	g.endHold(leaseEnd)
	left := time.Now()
	g.stage.at(leaseEnd, func() { g.stage.note(what, g.hold.key, g.pod, left) })
}

func (g *grant) release() { g.releaseWith(wire.Fields{}) }

// fail releases the lock after the work has raised an error.
func (g *grant) fail() { g.releaseWith(wire.Fields{Errored: true}) }

func (g *grant) releaseWith(x wire.Fields) {
	_, x.GaveUp = g.stopRenewing()
	if x.GaveUp {
		x.Idle = time.Millisecond
	}
	g.endHold(time.Now())
	a := g.send(func(session *service.Session, id uint64) {
		g.stage.server.locks.ReleaseWith(session, id, g.hold.key, g.token, new(x))
	})
	if a.Outcome != service.Released {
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
