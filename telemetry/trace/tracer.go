package trace

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

const (
	// pendingMax bounds the finished requests that wait to be processed. Further ones are dropped.
	// At 100,000 acquires and as many releases per second, with a ratio of 1 %, about 40 are
	// pending.
	pendingMax = 4096
	// pendingReserve is the further room that only failures can use.
	pendingReserve = 512
	// batchDelay is how long finished requests are collected before they are processed. Waking the
	// goroutine for each request would cost more than its trace.
	batchDelay = 20 * time.Millisecond
	// batchMax is how many traces are passed to the exporter at once.
	batchMax = 256
)

// Config configures a Tracer.
type Config struct {
	// Sample is the ratio of acquires that are recorded, from 0 to 1.
	Sample float64
	// Callers says how requests with a trace context are sampled.
	Callers Callers
	// Slow is the threshold for slow acquires: one that waits this long is always recorded. 0 means
	// DefaultSlow. Standbys never count as slow, because they wait as long as possible and then
	// acquire again.
	Slow time.Duration
	// HashKeys replaces keys by their hashes.
	HashKeys bool
	// Node is the ID of this node, or "" for a single server.
	Node string
	// Address is the address that clients connect to, as HOST:PORT. It may be empty.
	Address string
	// HTTPPort replaces the port of Address for requests of the HTTP API. It is 0 if it is unknown.
	HTTPPort int
	// Salt makes trace IDs unique. It must be the same on all nodes of a cluster and different for
	// each cluster.
	Salt string
	// Exporter sends the traces to a collector. It may be nil. The Tracer closes it.
	Exporter *Exporter
	// Console receives the traces as text. It may be nil. If it blocks, traces are dropped and
	// counted.
	Console io.Writer
	// Logger logs acquires that failed because of the server, with their trace IDs. It may be nil.
	Logger *slog.Logger
}

// DefaultSlow is the default of Config.Slow.
const DefaultSlow = time.Second

// Reason is why a trace is recorded.
type Reason uint8

// Reasons to record a trace.
const (
	ReasonRatio Reason = iota
	ReasonSlow
	ReasonUnknown // the outcome is unknown
	ReasonLinked  // another recorded trace links to it
	ReasonCaller  // the caller has sampled its trace
	ReasonFailed  // a run of a job did not succeed, or an acquire timed out or was rejected
	ReasonExpired // a lease has expired
	ReasonLost    // a holder has lost its lock
	reasonCount
)

// String returns the reason as in metrics and span attributes.
func (w Reason) String() string {
	return [...]string{
		ReasonRatio: "ratio", ReasonSlow: "slow", ReasonUnknown: "unknown", ReasonLinked: "link", ReasonCaller: "caller",
		ReasonFailed: "failed", ReasonExpired: "expired", ReasonLost: "lost",
	}[w]
}

// Tracer records the traces of one node. Acquire, Release and LeaseEnded are called under the
// service's lock and don't block. The methods of a nil Tracer do nothing.
type Tracer struct {
	config Config
	salt   salt
	ratio  ratio
	ring   *Ring

	// Guarded by the service's lock.
	held, ended                  grants // separate, so that many short grants don't displace a long one
	failed                       grants // the spans of failed runs, as their ends
	callers, successes, failures rate   // separate, so that busy callers don't hide a failed run
	expired                      grants // their holders may still come back
	expiries, losses             rate
	timeouts, rejections         budget

	limited atomic.Uint64
	dropped atomic.Uint64
	counts  [reasonCount]atomic.Uint64
	wake    chan struct{} // capacity 1: requests are pending, or the tracer is closed
	done    chan struct{} // closed when run has returned

	mu      sync.Mutex
	pending []request
	spare   []request // the previous list, reused as the next pending
	closed  bool
}

// request is a finished request whose trace is recorded.
type request struct {
	id      id
	number  uint64 // its place in the order of the Ring
	reason  Reason
	acquire *service.AcquireEvent // nil for the end of a grant
	over    time.Time             // when it was enqueued; for an acquire, after its reply was written
	parent  id                    // the caller's span; may be zero
	state   string                // the caller's tracestate; only with a parent
	grant   grantSpans            // of the grant that the acquire waited for, or that has ended
	wanted  bool                  // a caller's trace links to it, or a job's spans are below it

	unsampled trace.TraceID // the caller's trace, if that is not sampled
	isExample bool          // the Ring keeps it as the latest failure of its key

	// For the end of a grant or a run:
	key       string
	namespace *service.Namespace
	end       service.End
	report    lock.Report
	run       *lock.Run  // nil for a grant
	loss      lossReason // of a run whose holder has given its lock up

	endsHold bool
	late     *service.LateRequest // only for a lost lock
	anchor   anchor               // of the hold or the loss
}

// took returns the duration of an acquire, including its reply.
func (q *request) took() time.Duration { return q.over.Sub(q.acquire.At) }

// clock converts a time of the service to the wall clock at the end of the request. The service
// derives its times from the clock at its start, which may have been set since then, for example
// after a boot.
func (q *request) clock(at time.Time) time.Time { return q.over.Add(-q.over.Sub(at)) }

// New starts a Tracer. The caller must call Close.
func New(c Config) *Tracer {
	if c.Slow == 0 {
		c.Slow = DefaultSlow
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	t := &Tracer{
		config: c, salt: salt(hash(c.Salt)), ratio: newRatio(c.Sample),
		wake: make(chan struct{}, 1), done: make(chan struct{}),
	}
	t.ring = newRing(t.appendTraces)
	go t.run()
	return t
}

// Acquire decides whether to record a finished acquire. If so, it returns the trace ID and a
// function that the caller must call when the reply has been written. Otherwise it returns a zero
// ID and nil.
func (t *Tracer) Acquire(e *service.AcquireEvent) (id trace.TraceID, answered func()) {
	if t == nil {
		return id, nil
	}
	newGrant := e.Token != 0 && !e.Reclaimed
	low := t.salt.acquireLow(e.Token)
	if !newGrant {
		low = rand.Uint64()
	}
	parent, declined := t.caller(&e.Trace)
	startsRun := e.Job && e.Token != 0
	isBelowRun := startsRun && !parent.valid() && t.samplesSpan(&e.Span)
	if isBelowRun {
		parent = idOf(&e.Span)
	}
	isTracedFailure, isExample := t.sampleFailure(e)
	reason := ReasonRatio
	switch {
	case parent.valid() && t.within(&t.callers, callerRate):
		reason = ReasonCaller
	case t.ratio.samples(low) && !declined:
	case e.Result == service.AcquireUnknown:
		reason = ReasonUnknown
	case e.Waited >= t.config.Slow && !waitContinues(e):
		reason = ReasonSlow
	case isTracedFailure:
		reason = ReasonFailed
	default: // most acquires
		overruledRatio := newGrant && t.ratio.samples(low)
		choseSpan := startsRun && idOf(&e.Span).valid()
		if overruledRatio || choseSpan {
			t.held.set(e.Token, grantSpans{run: e.Span})
		}
		return id, nil
	}
	own := newID(rand.Uint64(), low, rand.Uint64())
	if newGrant {
		own = t.salt.acquire(e.Token)
	}
	own = own.below(parent)
	q := &request{id: own, parent: parent, state: e.TraceState, reason: reason, isExample: isExample}
	if declined {
		q.unsampled = idOf(&e.Trace).trace
	}
	return own.trace, t.record(q, e)
}

// waitContinues reports whether the client will send the acquire again. Only the end of its wait can
// be slow.
func waitContinues(e *service.AcquireEvent) bool {
	isRedirected := e.Attempt > 0 && e.Result == service.AcquireRedirected
	return e.Result == service.AcquireInterrupted || isRedirected || e.Standby()
}

// record prepares the trace of an acquire. It is complete when answered is called.
func (t *Tracer) record(p *request, e *service.AcquireEvent) (answered func()) {
	if e.Token != 0 {
		t.held.set(e.Token, grantSpans{caller: p.parent, acquire: p.id, state: p.state, run: e.Span})
	}
	if b := &e.Behind; b.Token != 0 {
		p.grant = t.knownSpans(b.Token)
		if !b.At.IsZero() && !p.grant.end.valid() {
			if p.grant.end = t.salt.end(b.Token); !p.grant.acquire.valid() {
				t.enqueue(request{
					id: p.grant.end, reason: ReasonLinked, key: e.Key, namespace: e.Namespace, end: *b, wanted: p.parent.valid(),
				})
				if p.parent.valid() || t.config.Callers != OnlyCallers {
					t.ended.set(b.Token, p.grant) // one release can let many waiters in
				}
			}
		}
	}
	if token, _, _ := inTheWay(e); token != e.Behind.Token { // the last release has let it in, but another grant was at fault
		p.grant.acquire = t.knownSpans(token).acquire
	}
	copied := *e // e is only valid during this call
	p.acquire = &copied
	return func() { t.enqueue(*p) }
}

// knownSpans returns the spans of a grant that may have ended, or none for the token 0.
func (t *Tracer) knownSpans(token uint64) grantSpans {
	if token == 0 {
		return grantSpans{}
	}
	spans, ended := t.ended.get(token)
	if !ended {
		spans, _ = t.spansOf(token)
	}
	return spans
}

// enqueue queues a finished request for run, or drops it.
func (t *Tracer) enqueue(p request) {
	p.over = time.Now()
	if p.acquire != nil {
		p.over = p.over.Add(-p.acquire.Delayed)
	}
	room := pendingMax
	if p.class() >= failedAcquire {
		room += pendingReserve
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.closed:
	case len(t.pending) >= room:
		t.dropped.Add(1)
	default:
		t.counts[p.reason].Add(1)
		t.pending = append(t.pending, p)
		if len(t.pending) == 1 {
			t.signal()
		}
	}
}

// signal wakes run.
func (t *Tracer) signal() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// run processes finished requests until the tracer is closed.
func (t *Tracer) run() {
	defer close(t.done)
	for range t.wake {
		time.Sleep(batchDelay)
		list, closed := t.take()
		for len(list) > 0 {
			n := min(len(list), batchMax)
			t.process(list[:n])
			list = list[n:]
		}
		if closed {
			return
		}
	}
}

// take returns the pending requests. The list is valid until the next call.
func (t *Tracer) take() (list []request, closed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	list = t.pending
	clear(t.spare[:cap(t.spare)])
	t.pending, t.spare = t.spare[:0], list
	return list, t.closed
}

func (t *Tracer) process(list []request) {
	t.ring.add(list)
	for i := range list {
		t.logFault(&list[i])
	}
	if t.config.Console == nil && t.config.Exporter == nil {
		return
	}
	traces := make([]*Trace, 0, len(list))
	for i := range list {
		q := &list[i]
		if t.config.Callers == OnlyCallers && !q.parent.valid() && !q.wanted {
			continue
		}
		traces = t.appendTraces(traces, q)
	}
	if t.config.Console != nil {
		for _, built := range traces {
			console{t.config.Console}.write(built)
		}
	}
	if t.config.Exporter != nil {
		t.config.Exporter.export(traces)
	}
}

// logFault logs an acquire that failed because of the server, since an operator may have to check
// its key.
func (t *Tracer) logFault(q *request) {
	if q.acquire == nil || faults[q.acquire.Result] == "" {
		return
	}
	ctx := trace.ContextWithSpanContext(context.Background(), linkTo(q.id))
	t.config.Logger.WarnContext(ctx, "acquire failed on the server",
		"key", t.key(q.acquire.Key), "owner", q.acquire.Owner, "outcome", q.acquire.Result.String(), "error", faults[q.acquire.Result])
}

// Ring returns the traces in memory, or nil for a nil Tracer.
func (t *Tracer) Ring() *Ring {
	if t == nil {
		return nil
	}
	return t.ring
}

// Exporter returns the configured exporter, or nil.
func (t *Tracer) Exporter() *Exporter {
	if t == nil {
		return nil
	}
	return t.config.Exporter
}

// Dropped returns how many traces were dropped before they were processed.
func (t *Tracer) Dropped() uint64 {
	if t == nil {
		return 0
	}
	return t.dropped.Load()
}

// Recorded returns how many traces were recorded for a reason.
func (t *Tracer) Recorded(w Reason) uint64 {
	if t == nil {
		return 0
	}
	return t.counts[w].Load()
}

// Close processes the remaining requests and closes the exporter. It returns an error if the
// context ends first. Requests that finish later are dropped.
func (t *Tracer) Close(ctx context.Context) error {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	t.closed = true
	t.signal()
	t.mu.Unlock()
	if !t.waitDone(ctx) {
		// Leave the exporter open, because run may still use it.
		return errors.New("write last traces to standard output: timed out")
	}
	if t.config.Exporter == nil {
		return nil
	}
	return t.config.Exporter.close(ctx)
}

// waitDone waits until run has returned. It needs ctx only with a console, because writing to that
// can block.
func (t *Tracer) waitDone(ctx context.Context) bool {
	if t.config.Console == nil {
		<-t.done
		return true
	}
	select {
	case <-t.done:
		return true
	case <-ctx.Done():
		return false
	}
}
