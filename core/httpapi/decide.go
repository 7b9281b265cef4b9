package httpapi

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// answerTime is how long a decision may take after the wait. A commit counts as lost after 5 s.
	answerTime = 6 * time.Second
	// afterPoll replaces answerTime after a long poll. A follower adds lastAnswerTime, so the answer to a poll
	// of 10 s comes within 13 s. Many proxies give up after 15 s.
	afterPoll = 2 * time.Second
	// linger is how long a claim stays in its queue between two polls.
	linger = 2 * time.Second
	// placesKept is for how many absent claims a leader remembers the place at least.
	placesKept = 8192
)

// call is a request on its way to the leader. Its fields are sent between nodes by name. The leader parses
// the body itself, so that an older one rejects an option that it doesn't know.
type call struct {
	ID        uint64
	Operation string // "" interrupts the call with this ID
	Body      []byte
	Client    string // the digest of the client token
	Addr      string
	Trace     string        // the traceparent header
	Crowded   bool          // the caller's node has no connection left for a further waiter
	Delay     time.Duration // since the request arrived; never too long
	Stamp     []byte        // from an earlier leader; may be nil

	TraceState string        // the tracestate header
	Follows    lock.Identity // zero unless the call depends on one
	Source     string        // the header Ticketing-Source, decoded
	Errored    bool          // the header Ticketing-Errored
	GaveUp     bool          // the header Ticketing-Gave-Up
	Loss       wire.Loss     // the header Ticketing-Loss
	LossTime   time.Duration // the header Ticketing-Loss-Ms
	Idle       time.Duration // the header Ticketing-Idle-Ms
	InTime     bool          // the header Ticketing-In-Time
}

// task is a call while a node works on it. A connection reuses its memory after the reply.
type task struct {
	call
	operation *operation
	from      client
	request   request   // the parsed body
	attempted request   // the request of the latest attempt, as the service gets it
	arrived   time.Time // at the first node
	begun     *exchange // an attempt that the fast path has passed to the service; otherwise nil
}

// parse reads the body of a task that arrived at the given time.
func (t *task) parse(arrived time.Time) error {
	t.arrived = arrived
	return t.operation.parse(&t.request, t.Body, arrived)
}

// decide answers a task with this node's service.
func (s *Server) decide(ctx context.Context, t *task) reply {
	refusal, ok := s.checkIdentity(ctx, &t.call)
	if !ok {
		return refusal
	}
	if t.request.isBatch {
		return s.decideBatch(ctx, t)
	}
	e := s.attempt(t, nil)
	return s.conclude(t, e, e.run(ctx, &t.attempted))
}

// attempt opens an exchange for a task. fast is nil unless that connection completes it.
func (s *Server) attempt(t *task, fast *fastConn) *exchange {
	r := &t.request
	if r.inComingPeriod != nil && r.isEarly(s.Service.Job(r.key)) {
		r = r.inComingPeriod
	}
	t.attempted = *r
	s.prepare(&t.call, &t.attempted)
	return s.openExchange(t, &t.attempted, fast)
}

// conclude returns the reply for the service's answer to an attempt. It doesn't block.
func (s *Server) conclude(t *task, e *exchange, a service.Answer) reply {
	r, claimed := &t.attempted, t.request.Claim != wire.Claim{}
	answer := s.replyTo(r, &decision{answer: a, place: e.place.Load(), delay: t.Delay}, time.Since(e.opened), claimed)
	switch {
	case a.Outcome == service.Queued:
		s.keepWaiters(t, func(ctx context.Context) { e.await(ctx, 0) })
	case a.Outcome == 0 && r.op == wire.OpAcquire && !claimed:
		// Cancel the generated claim, which no caller can repeat. Never cancel a caller's own: this may be a duplicate.
		cancellation := &request{op: wire.OpCancel, key: r.key, name: r.name}
		cancellation.Claim = r.Claim
		withdrawal := s.openExchange(t, cancellation, nil)
		s.background(func() {
			ctx, cancel := context.WithTimeout(s.running, answerTime)
			defer cancel()
			withdrawal.run(ctx, cancellation)
		})
	}
	return answer
}

// keepWaiters keeps the session of a task that was answered with codeWaiting, until the next poll replaces its waiter
// or receives its grant. await must end the session, at the latest when its context ends.
func (s *Server) keepWaiters(t *task, await func(context.Context)) {
	valid := t.from.valid
	s.background(func() {
		ctx, cancel := context.WithTimeout(valid, linger)
		defer cancel()
		await(ctx)
	})
}

// decision is what the service has said about a request.
type decision struct {
	answer service.Answer // zero if the outcome is unknown
	place  *wire.Fields   // of the latest answer with a stamp; may be nil
	delay  time.Duration  // from the request's arrival until the service got it; never too long
}

func hasStamp(a *service.Answer) bool { return a.Ext != nil && a.Ext.Stamp != wire.Stamp{} }

// replyTo returns the reply to a single request or an entry of a batch, which the service has had for the given time.
// claimed says that the caller has chosen the claim.
func (s *Server) replyTo(r *request, d *decision, took time.Duration, claimed bool) reply {
	a := &d.answer
	body := s.bodyOf(r, a, d.delay, took)
	p, failed := body.(problem)
	if !failed {
		answer := success(body)
		answer.Identity = lock.Identity{Origin: a.Ext.Origin, Life: a.Ext.Life, Generation: a.Ext.Generation} // only a grant has one
		return answer
	}
	if a.Outcome == service.Queued {
		p = waiting.withPause(pauseOf(s.Service.Job(r.key)))
		p.jobInfo = jobInfoOf(r, d.place)
	}
	if d.place == nil {
		return p.reply()
	}
	stamp := d.place.Stamp
	if !claimed {
		answer := p.reply()
		answer.Stamp = stamp[:]
		return answer
	}
	s.places.set(r.Claim, stamp)
	return p.stamped(stamp[:])
}

// prepare adds to a request what its body doesn't say.
func (s *Server) prepare(c *call, r *request) {
	r.Trace, r.release = traceOf(c.Trace), releaseIDOf(r)
	r.Source, r.Errored = c.Source, c.Errored
	r.GaveUp, r.Loss, r.LossTime = c.GaveUp, c.Loss, c.LossTime
	if c.Idle > 0 {
		r.Idle, r.InTime = c.Idle+c.Delay, c.InTime
	}
	if r.Trace != (wire.Trace{}) {
		r.TraceState = c.TraceState
	}
	if r.Claim != (wire.Claim{}) {
		// A claim is bound to its key, not to a client token: that can be replaced or renamed before a repeat.
		var bound [len(r.Claim) + wire.MaxKey]byte
		sum := sha256.Sum256(append(append(bound[:0], r.Claim[:]...), r.key...))
		if r.Claim = wire.Claim(sum[:]); r.Stamp == (wire.Stamp{}) {
			r.Stamp = s.places.get(r.Claim)
		}
	} else if r.op == wire.OpAcquire {
		rand.Read(r.Claim[:])
	}
	copy(r.Stamp[:], c.Stamp)
	if r.poll >= r.Wait {
		r.poll = 0
	} else if r.poll > 0 {
		r.poll = max(r.poll-c.Delay, time.Millisecond)
	}
	leastWait := min(r.Wait, time.Millisecond) // a delay must not turn a wait into a try
	r.Wait, r.Waited = max(r.Wait-c.Delay, leastWait), r.Waited+c.Delay
	if r.Clock != 0 {
		r.Clock += uint64(c.Delay.Milliseconds())
	}
}

// places remembers the stamps of claims, for callers that don't send or never received theirs. It forgets the
// older half when the newer one is full.
type places struct {
	mu           sync.Mutex
	newer, older map[wire.Claim]wire.Stamp
}

func (p *places) get(c wire.Claim) wire.Stamp {
	p.mu.Lock()
	defer p.mu.Unlock()
	if stamp, ok := p.newer[c]; ok {
		return stamp
	}
	return p.older[c]
}

func (p *places) set(c wire.Claim, stamp wire.Stamp) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.newer == nil || len(p.newer) == placesKept {
		p.older, p.newer = p.newer, map[wire.Claim]wire.Stamp{}
	}
	p.newer[c] = stamp
}
