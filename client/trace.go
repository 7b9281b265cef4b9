package client

import (
	"context"
	"errors"
	"reflect"
	"strconv"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// tracerName is the instrumentation scope of the spans.
const tracerName = "github.com/ticketing-io/ticketing/client"

// Names of spans.
const (
	spanAcquire = "client.acquire"
	spanRelease = "client.release"
	spanPlace   = "place" // waiting because Config.MaxPending requests are pending
	spanDial    = "dial"  // waiting for a serving session
	spanQueue   = "queue" // waiting for the session's writer
	spanWrite   = "write"
	spanReply   = "reply"
)

// Attributes of spans. The server's spans have the same ones.
const (
	keyAttr      = attribute.Key("ticketing.key")
	ownerAttr    = attribute.Key("ticketing.owner") // decimal text, because it has 64 bits
	tokenAttr    = attribute.Key("ticketing.token") // decimal text
	waitAttr     = attribute.Key("ticketing.wait_s")
	leaseAttr    = attribute.Key("ticketing.lease_s")
	outcomeAttr  = attribute.Key("ticketing.outcome")
	attemptsAttr = attribute.Key("ticketing.attempts") // only if greater than 1
)

// sendQueue tells the client's span "queue" from the server's, which is the wait for the lock.
var sendQueue = attribute.String("ticketing.queue.kind", "send")

// outcomes maps errors to values of ticketing.outcome. The first match counts.
var outcomes = []struct {
	kind   error
	name   string
	failed bool // set the span's status to error: the result is unknown, or no server was available
}{
	{ErrLost, "lost", true},
	{ErrStopped, "stopped", false},
	{ErrNoCooldown, "no_cooldown", true},
	{ErrNotCurrent, "not_current", false},
	{ErrIndeterminate, "indeterminate", true},
	{ErrAuthFailed, "auth_refused", true},
	{ErrNotConnected, "not_connected", true},
	{ErrClientCapacity, "client_capacity", false},
	{ErrPaused, "paused", false},
	{ErrTimeout, "timeout", false},
	{ErrDone, "done", false},
	{ErrDenied, "denied", true},
	{ErrOverQuota, "over_quota", false},
	{ErrZone, "zone", true},
	{ErrClock, "clock", true},
	{ErrSchedule, "schedule", true},
	{ErrJobsFull, "jobs_full", true},
	{ErrNoTakeover, "no_takeover", true},
	{ErrDropped, "dropped", true},
	{ErrBusy, "busy", false},
	{ErrCancelled, "cancelled", false},
	{ErrInsufficientLease, "insufficient_lease", false},
	{ErrUnsupportedDuration, "unsupported_duration", false},
	{ErrUnsupported, "unsupported", true},
	{ErrInvalidOptions, "invalid_options", false},
	{ErrInvalidKey, "invalid_key", false},
	{ErrNested, "nested", false},
	{ErrClosed, "closed", false},
}

// spanStarter creates the spans of a broker's calls. Its zero value creates none.
type spanStarter struct {
	tracer trace.Tracer
	// placeholder is OpenTelemetry's global provider before the application sets one. While
	// it is in place, creating spans would only cost time. Otherwise nil.
	placeholder trace.TracerProvider
}

// newTracing returns a spanStarter for p. Nil means the global provider, which the application
// may also set later.
func newTracing(p trace.TracerProvider) (t spanStarter) {
	if p == nil {
		p = otel.GetTracerProvider()
		if isPlaceholderProvider(p) {
			t.placeholder = p
		}
	}
	if _, off := p.(noop.TracerProvider); off {
		return spanStarter{}
	}
	t.tracer = p.Tracer(tracerName)
	return t
}

// isPlaceholderProvider reports whether p is the global provider that OpenTelemetry uses until
// the application sets one. OpenTelemetry has no function for this, so it checks the package of
// the type. If that package is renamed one day, each call costs two more allocations.
func isPlaceholderProvider(p trace.TracerProvider) bool {
	t := reflect.TypeOf(p)
	return t.Kind() == reflect.Pointer && t.Elem().PkgPath() == "go.opentelemetry.io/otel/internal/global"
}

// span is the recorded span of one call.
type span struct {
	trace.Span
	ctx      context.Context // for child spans
	tracer   trace.Tracer
	wall     time.Time     // the same moment as began
	began    time.Duration // start on the broker's clock
	timeline *timeline
}

// start starts the span of a call that began at began, just before. It returns nil if the span
// is not recorded. Without a provider, it allocates nothing.
func (t *spanStarter) start(ctx context.Context, name string, began time.Duration) *span {
	if t.tracer == nil || t.placeholder != nil && t.placeholder == otel.GetTracerProvider() {
		return nil
	}
	wall := time.Now()
	ctx, root := t.tracer.Start(ctx, name, trace.WithSpanKind(trace.SpanKindClient), trace.WithTimestamp(wall))
	if !root.IsRecording() {
		root.End()
		return nil
	}
	return &span{Span: root, ctx: ctx, tracer: t.tracer, wall: wall, began: began, timeline: &timeline{}}
}

// WithTraceParent returns a context whose acquires and releases belong to the trace in a W3C
// traceparent header, such as the variable TRACEPARENT. It ignores an invalid header. Programs that
// use OpenTelemetry don't need it: the span in their context has the same effect.
func WithTraceParent(ctx context.Context, traceparent string) context.Context {
	return propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{"traceparent": traceparent})
}

// WithTraceState adds a W3C tracestate header, such as the variable TRACESTATE, to the trace in ctx. It ignores
// an invalid header, and a context without a trace.
func WithTraceState(ctx context.Context, tracestate string) context.Context {
	parent := trace.SpanContextFromContext(ctx)
	state, err := trace.ParseTraceState(tracestate)
	if err != nil || state.Len() == 0 || !parent.IsValid() {
		return ctx
	}
	return trace.ContextWithSpanContext(ctx, parent.WithTraceState(state))
}

// traceParent is the parent of the server's span.
type traceParent struct {
	id    wire.Trace
	state trace.TraceState
	run   *clienthook.Start // nil unless "ticketing run" has chosen a span; only then id can be zero
}

// addTo adds the parent to a request. It leaves out a state that is too long.
func (t *traceParent) addTo(x *wire.Fields) {
	x.Trace = t.id
	if t.run != nil {
		x.Span = t.run.Span
	}
	if state := t.state.String(); len(state) <= wire.MaxTraceState {
		x.TraceState = state
	}
}

// noteGrant tells "ticketing run" whether the server will export its span. t and x may be nil.
func (t *traceParent) noteGrant(x *wire.Fields) {
	if t != nil && t.run != nil {
		t.run.Traced.Store(x != nil && x.Traced)
	}
}

// traceOf returns the parent for the server's span: s, or else the span in ctx, or nil.
func traceOf(ctx context.Context, s *span) *traceParent {
	if s != nil {
		ctx = s.ctx
	}
	parent := trace.SpanContextFromContext(ctx)
	run := clienthook.StartOf(ctx)
	if run != nil && run.Span == (wire.Trace{}) {
		run = nil
	}
	if !parent.IsValid() && run == nil {
		return nil
	}
	t := &traceParent{state: parent.TraceState(), run: run}
	*(*trace.TraceID)(t.id[:]), *(*trace.SpanID)(t.id[16:]), t.id[24] = parent.TraceID(), parent.SpanID(), byte(parent.TraceFlags())
	return t
}

// continueTrace returns ctx with the parent t, unless t is nil or ctx has a span.
func continueTrace(ctx context.Context, t *traceParent) context.Context {
	if t != nil && t.run != nil {
		ctx = clienthook.WithStart(ctx, t.run)
	}
	if t == nil || trace.SpanContextFromContext(ctx).IsValid() {
		return ctx
	}
	return trace.ContextWithSpanContext(ctx, trace.NewSpanContext(trace.SpanContextConfig{
		TraceID: trace.TraceID(t.id[:]), SpanID: trace.SpanID(t.id[16:]), TraceFlags: trace.TraceFlags(t.id[24]), TraceState: t.state,
	}))
}

// timelineOf returns the timeline of s, or nil if s is nil.
func timelineOf(s *span) *timeline {
	if s == nil {
		return nil
	}
	return s.timeline
}

// endAcquire ends the span of an acquire. s may be nil.
func (b *Broker) endAcquire(s *span, key string, wait, lease time.Duration, ticket *Ticket, err error) {
	if s == nil {
		return
	}
	attrs := []attribute.KeyValue{waitAttr.Float64(wait.Seconds()), leaseAttr.Float64(float64(seconds(lease)))}
	if ticket != nil {
		attrs = append(attrs, numberAttr(tokenAttr, ticket.token))
	}
	b.endSpan(s, key, "granted", err, attrs)
}

// endRelease ends the span of a release. s and ticket may be nil.
func (b *Broker) endRelease(s *span, key string, token uint64, ticket *Ticket, err error) {
	if s == nil {
		return
	}
	if ticket != nil {
		s.timeline.owner = ticket.owner
	}
	b.endSpan(s, key, "released", err, []attribute.KeyValue{numberAttr(tokenAttr, token)})
}

// endSpan creates the child spans from the timeline, and ends s.
func (b *Broker) endSpan(s *span, key, success string, err error, attrs []attribute.KeyValue) {
	end := b.clock.mono()
	b.mu.Lock()
	noted := *s.timeline // a copy, because the writer may still change it
	b.unlock()
	for _, stage := range noted.stages(end) {
		_, child := s.tracer.Start(s.ctx, stage.name, trace.WithTimestamp(s.at(stage.from)))
		if stage.name == spanQueue {
			child.SetAttributes(sendQueue)
		}
		child.End(trace.WithTimestamp(s.at(stage.to)))
	}
	if isKey(key) { // an invalid key may be very long or not UTF-8
		attrs = append(attrs, keyAttr.String(key))
	}
	if noted.attempts > 1 {
		attrs = append(attrs, attemptsAttr.Int(noted.attempts))
	}
	if noted.owner != 0 {
		attrs = append(attrs, numberAttr(ownerAttr, noted.owner))
	}
	outcome, failed := outcomeOf(err, success)
	s.SetAttributes(append(attrs, outcomeAttr.String(outcome))...)
	if failed {
		s.SetStatus(codes.Error, err.Error())
	}
	s.End(trace.WithTimestamp(s.at(end)))
}

// at converts a time of the broker's clock.
func (s *span) at(m time.Duration) time.Time { return s.wall.Add(m - s.began) }

func outcomeOf(err error, success string) (name string, failed bool) {
	if err == nil {
		return success, false
	}
	for _, o := range outcomes {
		if errors.Is(err, o.kind) {
			return o.name, o.failed
		}
	}
	return "other", true
}

func numberAttr(k attribute.Key, n uint64) attribute.KeyValue {
	return k.String(strconv.FormatUint(n, 10))
}
