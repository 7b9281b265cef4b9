package trace

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/attribute"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/config/outbound"
)

// loggingExporter returns an exporter for the environment's endpoint, and a batch for it.
func loggingExporter(t *testing.T, protocol string, log *strings.Builder) (*Exporter, []sdk.ReadOnlySpan) {
	t.Helper()
	e, err := NewExporter(t.Context(), new(outbound.Current), protocol, DefaultBatches(),
		Service{}, slog.New(slog.NewTextHandler(log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.close(context.Background()) })
	span := Span{ID: trace.SpanID{1}, Attributes: []attribute.KeyValue{keyAttr.String("größe"), portAttr.Int(12345), nodeAttr.String("n1")}}
	return e, []sdk.ReadOnlySpan{e.span(&Trace{}, &span)}
}

// restartingCollector fails until it is back.
type restartingCollector struct {
	sdk.SpanExporter
	back time.Time
	err  error
}

func (c restartingCollector) ExportSpans(context.Context, []sdk.ReadOnlySpan) error {
	if time.Now().Before(c.back) {
		return c.err
	}
	return nil
}

// The errors come from the SDK's real clients, and the restart takes fake time.
func TestSpansSurviveARestartOfTheCollector(t *testing.T) {
	stopping := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer stopping.Close()
	outgoing, err := net.Dial("tcp", stopping.Listener.Addr().String()) // reserves a port that refuses connections
	if err != nil {
		t.Fatal(err)
	}
	defer outgoing.Close()
	stopped := "http://" + outgoing.LocalAddr().String()

	t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "1000")
	for _, c := range []struct{ protocol, endpoint string }{{ProtocolHTTP, stopping.URL}, {ProtocolHTTP, stopped}, {ProtocolGRPC, stopped}} {
		t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", c.endpoint)
		client, batch := loggingExporter(t, c.protocol, new(strings.Builder))
		failure := client.collector.ExportSpans(t.Context(), batch)
		for outage, lost := range map[time.Duration]uint64{15 * time.Second: 0, time.Minute: 1} {
			synctest.Test(t, func(t *testing.T) {
				e := Exporter{collector: restartingCollector{back: time.Now().Add(outage), err: failure}, log: client.log, open: t.Context()}
				e.ExportSpans(t.Context(), batch)
				if e.Lost() != lost {
					t.Errorf("%v of %q: %d spans were lost, want %d", outage, failure, e.Lost(), lost)
				}
			})
		}
	}
}

func TestHTTPSentToAGRPCPortNamesTheFix(t *testing.T) {
	var r receiver
	r.start(t, ProtocolGRPC)
	var log strings.Builder
	e, batch := loggingExporter(t, ProtocolHTTP, &log)
	e.ExportSpans(t.Context(), batch)
	if got := log.String(); !strings.Contains(got, "OTEL_EXPORTER_OTLP_PROTOCOL=grpc") || !strings.Contains(got, "4318") {
		t.Errorf("got %s", got)
	}
}

func TestLimitsOfAttributesApply(t *testing.T) {
	new(receiver).start(t, ProtocolHTTP)
	t.Setenv("OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT", "3")
	t.Setenv("OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT", "2")
	_, batch := loggingExporter(t, ProtocolHTTP, new(strings.Builder))
	got := batch[0].Attributes()
	if len(got) != 2 || got[0] != keyAttr.String("grö") || got[1] != portAttr.Int(12345) || batch[0].DroppedAttributes() != 1 {
		t.Errorf("got %v", got)
	}
}
