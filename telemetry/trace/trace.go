package trace

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"net"
	"net/netip"
	"strconv"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// Span names.
const (
	SpanAcquire = "acquire"
	SpanQueue   = "queue"   // from reading the acquire to proposing its grant, or to the end of the wait
	SpanCommit  = "commit"  // from proposing the grant to applying it
	SpanDeliver = "deliver" // from the outcome to writing the reply
	SpanRelease = "release"
	SpanExpire  = "expire"
	SpanRun     = "run"  // a run of a job, from its start to its end
	spanHold    = "hold" // any other grant, from its start to its end
	spanLost    = "lost" // from the end of a lease to the first renewal or release after it
)

// Span attributes.
const (
	keyAttr         = attribute.Key("ticketing.key")
	keyHashAttr     = attribute.Key("ticketing.key_hash")
	ownerAttr       = attribute.Key("ticketing.owner")  // a string, since attributes have no uint64
	tokenAttr       = attribute.Key("ticketing.token")  // like the owner
	clientAttr      = attribute.Key("ticketing.client") // the client's name
	addressAttr     = attribute.Key("client.address")   // from OpenTelemetry's semantic conventions
	portAttr        = attribute.Key("client.port")
	renewalsAttr    = attribute.Key("ticketing.renewals")
	waitLimitAttr   = attribute.Key("ticketing.wait_limit_s")
	waitedAttr      = attribute.Key("ticketing.waited_s")
	namespaceAttr   = attribute.Key("ticketing.namespace")
	callerTraceAttr = attribute.Key("ticketing.caller_trace_id") // only if the caller's trace is not sampled
	linkAttr        = attribute.Key("ticketing.link")
	serverAttr      = attribute.Key("server.address")
	serverPortAttr  = attribute.Key("server.port")
	errorTypeAttr   = attribute.Key("error.type")
	processExitAttr = attribute.Key("process.exit.code")
	leaseAttr       = attribute.Key("ticketing.lease_s")
	outcomeAttr     = attribute.Key("ticketing.outcome")
	refusedAttr     = attribute.Key("ticketing.rejection_reason")
	positionAttr    = attribute.Key("ticketing.queue_position")
	holderAttr      = attribute.Key("ticketing.holder") // name or address of the holder that explains the wait
	behindAttr      = attribute.Key("ticketing.holder_token")
	lastHolderAttr  = attribute.Key("ticketing.last_holder") // replaces the holder if the key was only cooling down
	causeAttr       = attribute.Key("ticketing.wait_cause")
	causeTextAttr   = attribute.Key("ticketing.wait_cause_text")
	causeTimeAttr   = attribute.Key("ticketing.wait_cause_s") // the part of the wait that the cause explains
	standbyAttr     = attribute.Key("ticketing.standby")
	cooldownAttr    = attribute.Key("ticketing.cooldown_s")
	attemptAttr     = attribute.Key("ticketing.attempt")
	nodeAttr        = attribute.Key("ticketing.node")
	roleAttr        = attribute.Key("ticketing.role")
	reasonAttr      = attribute.Key("ticketing.sampling_reason")
	heldAttr        = attribute.Key("ticketing.held_s")
	holdOutcomeAttr = attribute.Key("ticketing.hold.outcome")
	lateAttr        = attribute.Key("ticketing.late_s")
	lateRequestAttr = attribute.Key("ticketing.late_request")
	lossAttr        = attribute.Key("ticketing.loss_reason")
	lossTimeAttr    = attribute.Key("ticketing.loss_reason_s")
	slotsAttr       = attribute.Key("ticketing.slots")
	workAttr        = attribute.Key("ticketing.work.outcome")
	exitCodeAttr    = attribute.Key("ticketing.work.exit_code")
	signalAttr      = attribute.Key("ticketing.work.signal")
	watchedAttr     = attribute.Key("ticketing.watched")
	lagAttr         = attribute.Key("ticketing.expiry_lag_s")
	indexAttr       = attribute.Key("ticketing.raft.index")
	termAttr        = attribute.Key("ticketing.raft.term")
	commandsAttr    = attribute.Key("ticketing.raft.commands")
)

// Trace is the trace of one acquire, hold, release, expiry, loss or run. Those of one caller's trace have the same ID.
type Trace struct {
	ID      trace.TraceID
	Key     string           // or its hash, with Config.HashKeys
	Outcome string           // of an acquire or a run; otherwise ""
	State   trace.TraceState // the caller's
	Spans   []Span           // starts with the root

	hasLocalParent bool // the root is the child of one of the server's own spans
}

// Duration returns the duration of the root span.
func (t *Trace) Duration() time.Duration { return t.Spans[0].End.Sub(t.Spans[0].Start) }

// Span is one span of a trace.
type Span struct {
	ID         trace.SpanID
	Parent     trace.SpanID // of the root: the caller's span, or zero
	Name       string
	Start, End time.Time
	Attributes []attribute.KeyValue
	Links      []trace.SpanContext
	Error      string // set only for a failed run or a lost lock, or if the server caused the failure
}

// faults describes the outcomes that are the server's fault.
var faults = map[service.AcquireResult]string{
	service.AcquireExhausted: "fencing tokens exhausted",
	service.AcquireUnknown:   "leadership ended before the outcome was known",
}

// appendTraces appends the trace of a request, after that of the hold that it has ended.
func (t *Tracer) appendTraces(list []*Trace, q *request) []*Trace {
	if q.endsHold {
		list = append(list, t.complete(t.holdTrace(q), q))
	}
	var built *Trace
	switch {
	case q.acquire != nil:
		built = t.acquireTrace(q)
	case q.run != nil:
		built = t.runTrace(q)
	case q.late != nil:
		built = t.lostTrace(q)
	default:
		built = t.endTrace(q)
	}
	return append(list, t.complete(built, q))
}

// complete adds what all kinds of traces have.
func (t *Tracer) complete(built *Trace, q *request) *Trace {
	built.Spans[0].Attributes = t.appendPlace(built.Spans[0].Attributes, q)
	if q.unsampled.IsValid() {
		built.Spans[0].Attributes = append(built.Spans[0].Attributes, callerTraceAttr.String(q.unsampled.String()))
	}
	if q.parent.valid() {
		built.State, _ = trace.ParseTraceState(q.state) // W3C Trace Context allows dropping an invalid one
	}
	return built
}

// appendPlace appends the namespace and the server of a request.
func (t *Tracer) appendPlace(list []attribute.KeyValue, q *request) []attribute.KeyValue {
	namespace, overHTTP := q.namespace, q.end.Stateless
	if q.acquire != nil {
		namespace, overHTTP = q.acquire.Namespace, q.acquire.Stateless
	}
	if namespace != nil && !t.config.HashKeys { // a prefix is a part of the key
		list = append(list, namespaceAttr.String(namespace.Prefix))
	}
	host, port, err := net.SplitHostPort(t.config.Address)
	if err != nil || q.late != nil { // a loss doesn't say which port its client uses
		return list
	}
	number, _ := strconv.Atoi(port)
	if overHTTP {
		number = t.config.HTTPPort
	}
	list = append(list, serverAttr.String(host))
	if number != 0 {
		list = append(list, serverPortAttr.Int(number))
	}
	return list
}

func (t *Tracer) acquireTrace(q *request) *Trace {
	e := q.acquire
	received := q.clock(e.At)
	decided := received.Add(e.Waited)
	root := Span{
		ID: q.id.span, Parent: q.parent.span, Name: SpanAcquire, Start: received, End: q.over, Error: faults[e.Result],
		Attributes: append(t.common(e.Key, e.Owner, e.Token, e.Holder, q.reason),
			outcomeAttr.String(e.Result.String()), roleAttr.String(t.role(e.Result)),
			waitLimitAttr.Float64(e.Wait.Seconds()), leaseAttr.Float64(e.Lease.Seconds()), positionAttr.Int(e.Position),
			waitedAttr.Float64(e.Waited.Seconds())),
	}
	if e.Refused != 0 {
		root.Attributes = append(root.Attributes, refusedAttr.String(e.Refused.String()))
	}
	if e.Slots > 1 {
		root.Attributes = append(root.Attributes, slotsAttr.Int64(int64(e.Slots)))
	}
	if e.Attempt > 1 {
		root.Attributes = append(root.Attributes, attemptAttr.Int64(int64(e.Attempt)))
	}
	root.Attributes, root.Links = appendCause(root.Attributes, e), linksTo(q.grant.acquire)
	spans := append(make([]Span, 0, 4), root) // room for queue, commit and deliver
	child := func(name string, start, end time.Time) *Span {
		spans = append(spans, Span{ID: t.childOf(q.id, len(spans)), Parent: q.id.span, Name: name, Start: start, End: end})
		return &spans[len(spans)-1]
	}
	proposed := e.Entry.Index != 0 || e.Result == service.AcquireUnknown && e.Proposed != 0
	queued := decided // an acquire whose proposal failed returned to the queue
	if proposed {
		queued = received.Add(e.Proposed)
	}
	if queued.After(received) {
		child(SpanQueue, received, queued).Links = linksTo(q.grant.end)
	}
	if proposed {
		child(SpanCommit, queued, decided).Attributes = entryAttributes(e.Entry)
	}
	child(SpanDeliver, decided, q.over)
	return &Trace{ID: q.id.trace, Key: t.key(e.Key), Outcome: e.Result.String(), Spans: spans}
}

// inTheWay returns the grant that an acquire's cause names, or that a failed try has found.
func inTheWay(e *service.AcquireEvent) (token uint64, holder lock.Holder, cooling bool) {
	if e.Wait == 0 {
		return e.Behind.Token, e.Behind.Holder, e.Behind.Cooldown > 0
	}
	return e.Cause.Token, e.Cause.Holder, e.Cause.Kind == service.CauseCooldown
}

// appendCause appends the attributes that say why an acquire waited, or why a try failed.
func appendCause(list []attribute.KeyValue, e *service.AcquireEvent) []attribute.KeyValue {
	if c := &e.Cause; c.Kind != "" {
		list = append(list, causeAttr.String(string(c.Kind)), causeTextAttr.String(c.String()), causeTimeAttr.Float64(c.Explains.Seconds()))
	}
	if e.StoodBy {
		list = append(list, standbyAttr.Bool(true))
	}
	if e.Behind.Cooldown > 0 {
		list = append(list, cooldownAttr.Float64(e.Behind.Cooldown.Seconds()))
	}

	token, holder, cooling := inTheWay(e)
	if token == 0 {
		return list
	}
	list = append(list, behindAttr.String(strconv.FormatUint(token, 10)))
	who := holderAttr
	if cooling {
		who = lastHolderAttr
	}
	if name := cmp.Or(holder.Name, holder.Addr); name != "" {
		list = append(list, who.String(name))
	}
	return list
}

func (t *Tracer) endTrace(q *request) *Trace {
	e := &q.end
	decided := q.clock(e.At)
	root := Span{ID: q.id.span, Parent: q.parent.span, Name: SpanRelease, Start: decided.Add(-e.Took), End: decided}
	root.Attributes = append(t.common(q.key, e.Owner, e.Token, e.Holder, q.reason), heldAttr.Float64(e.Held.Seconds()))
	if e.Renewals > 0 {
		root.Attributes = append(root.Attributes, renewalsAttr.Int64(int64(e.Renewals)))
	}
	if e.Expired {
		root.Name, root.Start = SpanExpire, decided.Add(-e.Lag)
		root.Attributes = append(root.Attributes, lagAttr.Float64(e.Lag.Seconds()))
	}
	root.Attributes = appendReport(root.Attributes, q.ending())
	root.Attributes = append(root.Attributes, entryAttributes(e.Entry)...)
	if e.Cooldown > 0 {
		root.Attributes = append(root.Attributes, cooldownAttr.Float64(e.Cooldown.Seconds()))
	}
	root.Links = linksTo(q.grant.acquire)
	return &Trace{ID: q.id.trace, Key: t.key(q.key), Spans: []Span{root}}
}

// appendReport appends the outcome that a holder reported, if there is one.
func appendReport(list []attribute.KeyValue, r lock.Report) []attribute.KeyValue {
	r = r.Plain()
	switch {
	case r.Ending == 0:
		return list
	case r.Code != 0 && r.Ending == lock.Failed:
		list = append(list, exitCodeAttr.Int64(int64(r.Code)))
	case r.Code != 0 && r.Ending == lock.Signalled:
		list = append(list, signalAttr.Int64(int64(r.Code)))
	}
	return append(list, workAttr.String(r.Ending.String()))
}

// common returns the attributes that every root span has.
func (t *Tracer) common(key string, owner, token uint64, holder lock.Holder, reason Reason) []attribute.KeyValue {
	list := make([]attribute.KeyValue, 0, 20)
	if t.config.HashKeys {
		list = append(list, keyHashAttr.String(t.key(key)))
	} else {
		list = append(list, keyAttr.String(key))
	}
	list = append(list, reasonAttr.String(reason.String()))
	if owner != 0 {
		list = append(list, ownerAttr.String(strconv.FormatUint(owner, 10)))
	}
	if token != 0 {
		list = append(list, tokenAttr.String(strconv.FormatUint(token, 10)))
	}
	if holder.Name != "" {
		list = append(list, clientAttr.String(holder.Name))
	}
	if from, err := netip.ParseAddrPort(holder.Addr); err == nil {
		list = append(list, addressAttr.String(from.Addr().String()), portAttr.Int(int(from.Port())))
	}
	if t.config.Node != "" {
		list = append(list, nodeAttr.String(t.config.Node))
	}
	return list
}

// role returns the node's role when it decided the acquire.
func (t *Tracer) role(r service.AcquireResult) string {
	switch {
	case t.config.Node == "":
		return "single"
	case r == service.AcquireRedirected:
		return "follower"
	}
	return "leader"
}

// key returns the key, or its hash with Config.HashKeys.
func (t *Tracer) key(key string) string {
	if !t.config.HashKeys {
		return key
	}
	return KeyHash(key)
}

// KeyHash returns the text that replaces a key with Config.HashKeys.
func KeyHash(key string) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:8])
}

func (t *Tracer) childOf(root id, n int) (s trace.SpanID) {
	binary.BigEndian.PutUint64(s[:], t.salt.mix(binary.BigEndian.Uint64(root.span[:]), uint64(n))|1)
	return s
}

// linksTo returns a link to a span, or none if the span is not recorded.
func linksTo(i id) []trace.SpanContext {
	if !i.valid() {
		return nil
	}
	return []trace.SpanContext{linkTo(i)}
}

func linkTo(i id) trace.SpanContext {
	return trace.NewSpanContext(trace.SpanContextConfig{TraceID: i.trace, SpanID: i.span, TraceFlags: trace.FlagsSampled, Remote: true})
}

// entryAttributes describes a log entry. It returns nil if there is none.
func entryAttributes(e service.EntryInfo) []attribute.KeyValue {
	if e.Index == 0 {
		return nil
	}
	return []attribute.KeyValue{indexAttr.Int64(int64(e.Index)), termAttr.Int64(int64(e.Term)), commandsAttr.Int(e.Commands)}
}

// hash returns the first 64 bits of the SHA-256 digest of text.
func hash(text string) uint64 {
	sum := sha256.Sum256([]byte(text))
	return binary.BigEndian.Uint64(sum[:8])
}
