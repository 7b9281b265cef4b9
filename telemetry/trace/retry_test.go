package trace

import (
	"context"
	"log/slog"
	"strings"
	"testing"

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
