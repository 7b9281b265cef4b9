package trace

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/sdk/instrumentation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/config/outbound"
)

// scope names the package that created the spans.
const scope = "github.com/ticketing-io/ticketing/telemetry/trace"

// Service describes the process that exports traces. An empty Instance is replaced by a random ID.
type Service struct {
	Name, Version, Instance string
	Cluster                 string // the name of its cluster; may be empty
}

// Exporter sends traces to a collector in batches.
type Exporter struct {
	batches    sdk.SpanProcessor
	collector  sdk.SpanExporter
	limits     sdk.SpanLimits
	open       context.Context // ends when close is called
	markClosed context.CancelFunc
	resource   *resource.Resource
	scope      instrumentation.Scope
	log        *slog.Logger
	capacity   int64
	queued     atomic.Int64 // spans in batches, at most capacity
	failing    bool         // the last export failed; only used by ExportSpans
	wrongPort  bool         // this failure was traced to a gRPC port; only used by ExportSpans
	warned     bool         // a warning of the collector was logged; only used by ExportSpans
	lost       atomic.Uint64
	failures   atomic.Uint64

	lastFailure atomic.Value // a string from summarize
}

// NewExporter returns an exporter for one of the OTLP protocols. The standard OTEL_EXPORTER_OTLP_*
// and OTEL_RESOURCE_ATTRIBUTES variables configure it. It connects in the background, and logs when
// the collector stops accepting traces and when it accepts them again.
func NewExporter(
	ctx context.Context, network *outbound.Current, protocol string, batches BatchSettings, s Service, log *slog.Logger,
) (*Exporter, error) {
	r, err := describe(ctx, s)
	if err != nil { // the error contains the value, which may be secret
		log.Warn("invalid OTEL_RESOURCE_ATTRIBUTES: ignoring entries that are not name=value")
	}
	open, markClosed := context.WithCancel(context.Background())
	collector, err := newCollectorClient(ctx, open, network, protocol)
	if err != nil {
		markClosed()
		return nil, fmt.Errorf("export traces: %w", err)
	}
	e := &Exporter{collector: collector, resource: r, log: log, capacity: int64(batches.Queue), limits: sdk.NewSpanLimits()}
	e.open, e.markClosed = open, markClosed
	e.scope = instrumentation.Scope{Name: scope, Version: s.Version}
	e.batches = sdk.NewBatchSpanProcessor(e, sdk.WithMaxQueueSize(batches.Queue), sdk.WithMaxExportBatchSize(batches.Batch),
		sdk.WithBatchTimeout(batches.Delay), sdk.WithExportTimeout(batches.Timeout))
	return e, nil
}

// describe returns the attributes of the process. The environment overrides them. With an error, the
// resource has all valid attributes.
func describe(ctx context.Context, s Service) (*resource.Resource, error) {
	list := []attribute.KeyValue{
		attribute.String("service.name", s.Name), attribute.String("service.version", s.Version),
		attribute.String("service.instance.id", cmp.Or(s.Instance, rand.Text())),
	}
	if s.Cluster != "" {
		list = append(list, attribute.String("ticketing.cluster", s.Cluster))
	}
	return resource.New(ctx, resource.WithAttributes(list...), resource.WithHost(), resource.WithTelemetrySDK(), resource.WithFromEnv())
}

// export queues traces. It drops a trace if the queue has no room for all its spans.
func (e *Exporter) export(list []*Trace) {
	for _, t := range list {
		n := int64(len(t.Spans))
		if e.queued.Add(n) > e.capacity {
			e.queued.Add(-n)
			e.lost.Add(uint64(n))
			continue
		}
		for i := range t.Spans {
			e.batches.OnEnd(e.span(t, &t.Spans[i]))
		}
	}
}

// linkTargets says what the link of each kind of span leads to.
var linkTargets = map[string]string{
	SpanAcquire: "holder_acquire", SpanQueue: "holder_end", SpanRelease: "acquire", SpanExpire: "acquire", SpanRun: "acquire",
	spanLost: "acquire",
}

// span converts a span for the SDK. It has no other constructor for finished spans than that of its
// tests.
func (e *Exporter) span(t *Trace, s *Span) sdk.ReadOnlySpan {
	id := func(span trace.SpanID) trace.SpanContext {
		return trace.NewSpanContext(trace.SpanContextConfig{
			TraceID: t.ID, SpanID: span, TraceFlags: trace.FlagsSampled, TraceState: t.State,
		})
	}
	stub := tracetest.SpanStub{
		Name: s.Name, SpanContext: id(s.ID), SpanKind: trace.SpanKindServer,
		StartTime: s.Start, EndTime: s.End, Attributes: s.Attributes,
		Resource: e.resource, InstrumentationScope: e.scope,
	}
	switch {
	case !s.Parent.IsValid():
	case s.ID == t.Spans[0].ID:
		stub.Parent = id(s.Parent).WithRemote(!t.hasLocalParent)
	default:
		stub.Parent, stub.SpanKind = id(s.Parent), trace.SpanKindInternal
	}
	describesWork := s.Name == SpanRun || s.Name == spanHold || s.Name == spanLost
	if describesWork { // it is not a request
		stub.SpanKind = trace.SpanKindInternal
	}
	for _, l := range s.Links {
		stub.Links = append(stub.Links, sdk.Link{SpanContext: l, Attributes: []attribute.KeyValue{linkAttr.String(linkTargets[s.Name])}})
	}
	if s.Error != "" {
		stub.Status = sdk.Status{Code: codes.Error, Description: s.Error}
	}
	applyLimits(&stub, &e.limits)
	return stub.Snapshot()
}

// ExportSpans sends a batch to the collector and counts failures.
func (e *Exporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	e.queued.Add(-int64(len(spans)))
	err := e.send(ctx, spans)
	if lost := rejected(err, len(spans)); lost > 0 {
		e.failures.Add(1)
		e.lost.Add(uint64(lost))
	} else if err != nil {
		if !e.warned {
			e.log.Warn("the collector accepts traces with a warning", "warning", reason(err))
		}
		e.warned, err = true, nil
	}
	wrongPort := err != nil && grpcAnswer().MatchString(err.Error())
	switch {
	case wrongPort && !e.wrongPort:
		e.log.Warn("trace export failed: the endpoint seems to expect gRPC, but the server sends HTTP: "+
			"use the collector's HTTP port, usually 4318, or set OTEL_EXPORTER_OTLP_PROTOCOL=grpc", "error", reason(err))
	case err != nil && !e.failing:
		e.log.Warn("trace export failed: traces are lost until the collector accepts them", "error", reason(err))
	case err == nil && e.failing:
		e.log.Info("trace export recovered")
	}
	e.failing = err != nil
	e.lastFailure.Store(summarize(err))
	e.wrongPort = e.failing && (e.wrongPort || wrongPort)
	return nil // the failure is logged and counted
}

// grpcAnswer matches the errors of an HTTP request to a gRPC server.
var grpcAnswer = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`malformed HTTP (response|status code|version) "\\x00\\x00` + // a frame of HTTP/2
		`|readLoopPeekFailLocked: (%!w\()?<nil>` + // that frame came before the request was written
		`|415 Unsupported Media Type \(body: \(empty\)\)`)
}) // over TLS, both sides speak HTTP/2

// partialSuccess matches the SDK's error for a batch that the collector accepted in part, or with a
// warning. The type of that error is internal.
var partialSuccess = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)OTLP partial success: .* \((\d+) spans rejected\)$`)
})

// rejected returns how many of the spans sent were lost by an export that returned err.
func rejected(err error, sent int) int {
	if err == nil {
		return 0
	}
	if m := partialSuccess().FindStringSubmatch(err.Error()); m != nil {
		if n, err := strconv.Atoi(m[1]); err == nil {
			return min(n, sent)
		}
	}
	return sent
}

// Shutdown closes the connection to the collector and cancels an export in progress.
func (e *Exporter) Shutdown(ctx context.Context) error { return e.collector.Shutdown(ctx) }

// reasonMax limits the logged error in bytes: a wrong server may answer with a whole page.
const reasonMax = 300

// path matches the path of a URL. Some collectors have a credential in it.
var path = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(https?://[^/\s"]*)/[^\s"]*`) })

// reason returns the text of an export's error without credentials.
func reason(err error) string {
	text := path().ReplaceAllString(err.Error(), "$1/…")
	return text[:min(len(text), reasonMax)]
}

// Lost returns the number of spans that did not reach the collector.
func (e *Exporter) Lost() uint64 {
	if e == nil {
		return 0
	}
	return e.lost.Load()
}

// Failures returns the number of failed exports.
func (e *Exporter) Failures() uint64 {
	if e == nil {
		return 0
	}
	return e.failures.Load()
}

// close sends the queued spans until the context ends.
func (e *Exporter) close(ctx context.Context) error {
	e.markClosed()
	err := e.batches.Shutdown(ctx)
	if err != nil {
		err = fmt.Errorf("export last traces: %w", errors.Join(err, e.Shutdown(ctx)))
	}
	return err
}
