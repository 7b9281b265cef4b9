package trace

import (
	"encoding/pem"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"github.com/ticketing-io/ticketing/internal/bundle/outbound"
)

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
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})
	company, err := outbound.Parse(outbound.Settings{CA: string(ca)}.Encode())
	if err != nil {
		t.Fatal(err)
	}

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
		ctx := outbound.NewContext(t.Context(), &current)
		e, err := NewExporter(ctx, c.protocol, BatchSettings{Queue: 1, Batch: 1, Delay: restartTime}, Service{},
			slog.New(slog.NewTextHandler(&log, nil)))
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
