package httpapi

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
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
}

// exchange is a session for one request.
type exchange struct {
	token   service.TokenSum
	service *service.Service
	session *service.Session
	place   atomic.Pointer[wire.Fields] // of the latest answer with a stamp
	queued  chan struct{}               // closed when place is set; nil without a poll
	answer  chan service.Answer         // the zero Answer means that the outcome is unknown

	// A release is noted before the service can answer a copy of it.
	release  releaseID
	releases *releases
}

// Deliver implements service.Sink.
func (e *exchange) Deliver(a service.Answer) {
	if a.Ext != nil && a.Ext.Stamp != (wire.Stamp{}) {
		if earlier := e.place.Swap(a.Ext); earlier == nil && e.queued != nil {
			close(e.queued)
		}
	}
	if a.Outcome == service.Released {
		e.releases.note(e.release, true)
	}
	if a.Outcome != service.Queued {
		e.answer <- a
	}
}

// End implements service.Sink.
func (e *exchange) End(service.EndReason, string) {
	e.releases.note(e.release, false)
	e.answer <- service.Answer{}
}

// Flush implements service.Sink.
func (*exchange) Flush() {}

// Leader implements service.Sink.
func (*exchange) Leader(string) {}

// leave ends the session, and returns an answer that has arrived meanwhile.
func (e *exchange) leave() (last service.Answer) {
	e.service.Leave(e.session)
	for len(e.answer) > 0 {
		if a := e.taken(<-e.answer); a.Outcome != 0 {
			last = a
		}
	}
	return last
}

func (*exchange) taken(a service.Answer) service.Answer {
	if a.Sent != nil {
		a.Sent()
	}
	return a
}

var _ service.TokenSink = (*exchange)(nil)

// TokenSum implements service.TokenSink.
func (e *exchange) TokenSum() service.TokenSum { return e.token }

// await returns the answer and ends the session. Only if the request waits in a queue for the time of a
// poll, it returns service.Queued, and the session stays open.
func (e *exchange) await(ctx context.Context, poll time.Duration) service.Answer {
	var pollEnd <-chan time.Time
	for queued := e.queued; ; queued = nil {
		select {
		case a := <-e.answer:
			e.leave()
			return e.taken(a)
		case <-ctx.Done():
			e.releases.note(e.release, false)
			return e.leave()
		case <-pollEnd:
			return service.Answer{Outcome: service.Queued}
		case <-queued:
			if poll > 0 {
				pollEnd = time.After(poll)
			}
		}
	}
}

// submit passes a request to the service. It can block until ctx ends.
func (s *Server) submit(ctx context.Context, token service.TokenSum, who lock.Holder, r *request, crowded bool) *exchange {
	e := &exchange{token: token, service: s.Service, answer: make(chan service.Answer, 2)} // an answer and the end
	e.release, e.releases = r.release, &s.releases
	if r.poll > 0 {
		e.queued = make(chan struct{})
	}
	e.session = s.Service.Open(e, who)
	defer context.AfterFunc(ctx, func() { s.Service.Leave(e.session) })()
	if r.name != "" {
		s.Service.Identify(e.session, r.name)
	}
	switch x := &r.Fields; r.op {
	case wire.OpAcquire:
		s.Service.Acquire(e.session, service.Acquire{Key: r.key, Wait: r.Wait, Lease: r.Lease, Ext: x, Crowded: crowded, Stateless: true})
	case wire.OpRenew:
		s.Service.RenewWith(e.session, 0, r.key, r.token, x)
	case wire.OpRelease:
		s.Service.ReleaseWith(e.session, 0, r.key, r.token, x)
	case wire.OpCancel:
		s.Service.CancelClaim(e.session, 0, r.key, r.Claim)
	case wire.OpObserve:
		s.Service.Observe(e.session, 0, r.key, x, crowded)
	}
	return e
}

// decide answers a call with this node's service.
func (s *Server) decide(ctx context.Context, from client, c *call, r request) reply {
	start, claimed := time.Now(), r.Claim != wire.Claim{}
	who := lock.Holder{Name: from.name, Addr: input.Truncate(c.Addr, lock.MaxHolderAddr)}
	if r.inComingPeriod != nil && r.isEarly(s.Service.Job(r.key)) {
		r = *r.inComingPeriod
	}
	refusal, ok := s.checkIdentity(ctx, c)
	if !ok {
		return refusal
	}
	s.prepare(c, &r)
	e := s.submit(ctx, from.sum, who, &r, c.Crowded)
	a := e.await(ctx, r.poll)
	body := s.bodyOf(c, &r, &a, time.Since(start))
	p, failed := body.(problem)
	switch {
	case !failed:
		answer := success(body)
		answer.Identity = lock.Identity{Origin: a.Ext.Origin, Life: a.Ext.Life, Generation: a.Ext.Generation} // only a grant has one
		return answer
	case a.Outcome == service.Queued:
		p = waiting.withPause(pauseOf(s.Service.Job(r.key)))
		p.jobInfo = jobInfoOf(&r, e.place.Load())
		s.background(func() {
			ctx, cancel := context.WithTimeout(from.valid, linger)
			defer cancel()
			e.await(ctx, 0) // the next poll replaces this waiter, or receives its grant
		})
	case a.Outcome == 0 && r.op == wire.OpAcquire && !claimed:
		// Cancel the generated claim, which no caller can repeat. Never cancel a caller's own: this may be a duplicate.
		s.background(func() {
			ctx, cancel := context.WithTimeout(s.running, answerTime)
			defer cancel()
			s.submit(ctx, from.sum, who, &request{op: wire.OpCancel, key: r.key, name: r.name, Fields: wire.Fields{Claim: r.Claim}}, false).await(ctx, 0)
		})
	}
	place := e.place.Load()
	if place == nil {
		return p.reply()
	}
	stamp := place.Stamp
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
	r.Wait, r.Waited = max(r.Wait-c.Delay, 0), r.Waited+c.Delay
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
