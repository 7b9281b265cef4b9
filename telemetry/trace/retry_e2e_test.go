//go:build e2e

package trace

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	sdk "go.opentelemetry.io/otel/sdk/trace"
)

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
// The clients' short timeout must not end during an attempt.
func TestTimingSpansSurviveARestartOfTheCollector(t *testing.T) {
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
