package trace

import (
	"context"
	"encoding/pem"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"github.com/ticketing-io/ticketing/core/config/outbound"
)

// trusting returns a network whose CA is a server's certificate.
func trusting(t *testing.T, server *httptest.Server) *outbound.Network {
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	network, err := outbound.Parse(outbound.Settings{CA: string(ca)}.Encode())
	if err != nil {
		t.Fatal(err)
	}
	return network
}

func TestAnHTTPSCollectorGetsItsKeyOverTLSDespiteTheInsecureVariable(t *testing.T) {
	overGRPC := grpc.NewServer()
	defer overGRPC.Stop()
	collector.RegisterTraceServiceServer(overGRPC, &receiver{})
	var key atomic.Value
	secure := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		key.Store(r.Header.Get("Api-Key"))
		if r.Header.Get("Content-Type") == "application/grpc" {
			overGRPC.ServeHTTP(w, r)
		}
	}))
	secure.EnableHTTP2 = true
	secure.StartTLS() // so a request without TLS never reaches the handler
	defer secure.Close()
	var current outbound.Current
	current.Store(trusting(t, secure))
	ctx := t.Context()

	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", secure.URL)
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "api-key=s3cret")
	t.Setenv("OTEL_EXPORTER_OTLP_INSECURE", "true")
	t.Setenv("OTEL_EXPORTER_OTLP_TRACES_INSECURE", "true")
	for _, protocol := range []string{ProtocolHTTP, ProtocolJSON, ProtocolGRPC} {
		key.Store("")
		e, err := NewExporter(ctx, &current, protocol, DefaultBatches(), Service{}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		e.ExportSpans(ctx, tracetest.SpanStubs{{Name: "acquire", Resource: e.resource}}.Snapshots())
		if key.Load() != "s3cret" || e.LastFailure() != "" {
			t.Errorf("%s: the key %q arrived over TLS, and the failure is %q", protocol, key.Load(), e.LastFailure())
		}
		e.close(ctx)
	}
}

func TestAServerThatStopsDoesNotWaitForTheSDKsRetries(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "3600000")
	var stop atomic.Pointer[context.CancelFunc]
	stopping := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		(*stop.Load())()
		panic(http.ErrAbortHandler)
	}))
	defer stopping.Close()
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", stopping.URL)
	e, batch := loggingExporter(t, ProtocolHTTP, new(strings.Builder))
	stop.Store(&e.markClosed)

	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	e.ExportSpans(ctx, batch)
	e.ExportSpans(ctx, batch)
	if ctx.Err() != nil || e.Lost() != 2 {
		t.Errorf("%d spans were lost, and the wait ended with %v", e.Lost(), ctx.Err())
	}
}

func TestTheExporterFollowsTheCompanysCAAndSaysWhyItFails(t *testing.T) {
	overGRPC := grpc.NewServer()
	defer overGRPC.Stop()
	collector.RegisterTraceServiceServer(overGRPC, &receiver{})
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Content-Type") == "application/grpc":
			overGRPC.ServeHTTP(w, r)
		case r.URL.Path != "/v1/traces":
			http.Error(w, "wrong key s3cret", http.StatusUnauthorized)
		}
	})
	plain, secure := httptest.NewServer(handler), httptest.NewUnstartedServer(handler)
	secure.EnableHTTP2 = true
	secure.StartTLS()
	defer plain.Close()
	defer secure.Close()
	company := trusting(t, secure)

	for _, c := range []struct {
		protocol, endpoint string
		atStart, reloaded  *outbound.Network
		want               string
	}{
		{ProtocolHTTP, secure.URL, nil, company, ""},
		{ProtocolGRPC, secure.URL, nil, company, ""},
		{ProtocolHTTP, plain.URL, company, company, ""},
		{ProtocolHTTP, secure.URL, company, nil, "the collector's certificate isn't trusted"},
		{ProtocolJSON, secure.URL + "/s3cret", company, company, "HTTP status 401"},
	} {
		t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", c.endpoint)
		var current outbound.Current
		var log strings.Builder
		current.Store(c.atStart)
		ctx := t.Context()
		e, err := NewExporter(ctx, &current, c.protocol, BatchSettings{Queue: 1, Batch: 1, Delay: restartTime},
			Service{}, slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil {
			t.Fatal(err)
		}
		current.Store(c.reloaded)
		e.ExportSpans(ctx, tracetest.SpanStubs{{Name: "acquire", Resource: e.resource}}.Snapshots())
		if got := e.LastFailure(); got != c.want {
			t.Errorf("%+v: got %q\n%s", c, got, &log)
		}
		e.close(ctx)
	}
}
