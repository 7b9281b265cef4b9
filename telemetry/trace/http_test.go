package trace

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/ticketing-io/ticketing/core/config/outbound"
)

// exportOnce sends one span to an endpoint, and returns the exporter and its log.
func exportOnce(t *testing.T, protocol, endpoint string) (*Exporter, string) {
	t.Helper()
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", endpoint)
	var log strings.Builder
	e, batch := loggingExporter(t, protocol, &log)
	e.ExportSpans(t.Context(), batch)
	return e, log.String()
}

func TestTheExporterFollowsNoRedirect(t *testing.T) {
	target := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the redirect's target got a request with the key %q", r.Header.Get("X-Api-Key"))
	}))
	defer target.Close()
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "x-api-key=s3cret")
	for _, status := range []int{301, 302, 303, 307, 308} {
		gateway := httptest.NewServer(http.RedirectHandler(target.URL+"/login?key=s3cret", status))
		defer gateway.Close()
		for _, protocol := range []string{ProtocolHTTP, ProtocolJSON} {
			e, log := exportOnce(t, protocol, gateway.URL)
			if e.LastFailure() != errRedirect.Error() || e.Failures() != 1 || strings.Contains(log, "s3cret") {
				t.Errorf("%s, status %d: got %q and %d failures\n%s", protocol, status, e.LastFailure(), e.Failures(), log)
			}
		}
	}
}

func TestAWebPageIsNoCollector(t *testing.T) {
	const page = "<!DOCTYPE html><title>Sign in</title>"
	isPage := errWebPage.Error()
	for _, c := range []struct {
		status                  int
		contentType, body, want string
	}{
		{200, "text/html; charset=utf-8", page, isPage},
		{200, "Text/HTML", "\ufeff\n<form>" + strings.Repeat(" ", 2*pageStart), isPage},
		{202, "application/xhtml+xml", `<?xml version="1.0"?><html/>`, isPage},
		{200, "text/plain", page, isPage},
		{200, "", page, isPage},
		{403, "text/html", page, "HTTP status 403"},

		{200, "", "", ""},
		{204, "", "", ""},
		{200, "", "{}", ""},
		{200, "text/html", "", ""},
		{200, "text/html", "OK", ""},
		{202, "text/plain", "accepted", ""},
		{200, "application/json", strings.Repeat(" ", 2*pageStart) + "{}", ""},
		{200, "", "\n<\x12:" + strings.Repeat("w", 58), ""}, // a warning in protobuf, whose length looks like a tag
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header()["Content-Type"] = nil // otherwise package http guesses one
			if c.contentType != "" {
				w.Header().Set("Content-Type", c.contentType)
			}
			w.WriteHeader(c.status)
			io.WriteString(w, c.body)
		}))
		defer server.Close()
		e, _ := exportOnce(t, ProtocolHTTP, server.URL)
		if got := e.LastFailure(); got != c.want {
			t.Errorf("status %d, type %q, body %.40q: got %q, want %q", c.status, c.contentType, c.body, got, c.want)
		}
	}
}

func writePEM(t *testing.T, kind string, data []byte) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file.pem")
	if err := os.WriteFile(name, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: data}), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestTheExporterUsesTheCertificatesOfTheEnvironment(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.TLS.PeerCertificates) == 0 {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	server.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	server.StartTLS()
	defer server.Close()
	keyData, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	certificate := writePEM(t, "CERTIFICATE", server.Certificate().Raw)
	key := writePEM(t, "PRIVATE KEY", keyData)

	for _, prefix := range variablePrefixes {
		t.Run(prefix, func(t *testing.T) {
			want := func(failure string) {
				t.Helper()
				e, log := exportOnce(t, ProtocolHTTP, server.URL)
				if got := e.LastFailure(); got != failure {
					t.Errorf("got %q, want %q\n%s", got, failure, log)
				}
			}
			want("the collector's certificate isn't trusted")
			t.Setenv(prefix+"CERTIFICATE", certificate)
			want("HTTP status 403")
			t.Setenv(prefix+"CLIENT_CERTIFICATE", certificate)
			t.Setenv(prefix+"CLIENT_KEY", key)
			want("")
		})
	}
}

func TestTheExporterUsesTheCompanysProxy(t *testing.T) {
	var asked atomic.Value
	proxy := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { asked.Store(r.Host) }))
	defer proxy.Close()
	network, err := outbound.Parse(outbound.Settings{Proxy: proxy.URL}.Encode())
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://collector.invalid") // a loopback address would skip the proxy
	exporter, err := newHTTPExporter(t.Context(), network)
	if err != nil {
		t.Fatal(err)
	}
	defer exporter.Shutdown(t.Context())

	err = exporter.ExportSpans(t.Context(), tracetest.SpanStubs{{Name: "acquire"}}.Snapshots())
	if err != nil || asked.Load() != "collector.invalid" {
		t.Errorf("the proxy was asked for %v, and the export ended with %v", asked.Load(), err)
	}
}

func TestTheTimeoutComesFromTheEnvironment(t *testing.T) {
	for _, c := range []struct {
		general, traces string
		want            time.Duration
	}{
		{"", "", defaultTimeout},
		{" 250 ", "", 250 * time.Millisecond},
		{"250", "3000", 3 * time.Second},
		{"250", "3s", 250 * time.Millisecond},
		{"-1", "9223372036854775807", defaultTimeout},
		{"250", "0", 0},
	} {
		t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", c.general)
		t.Setenv("OTEL_EXPORTER_OTLP_TRACES_TIMEOUT", c.traces)
		if got := exportTimeout(); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestTheTimeoutEndsAnExportAndItsRetries(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "50")
	for name, answer := range map[string]http.HandlerFunc{
		"silent": func(_ http.ResponseWriter, r *http.Request) {
			io.Copy(io.Discard, r.Body)
			<-r.Context().Done()
		},
		"busy": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
	} {
		server := httptest.NewServer(answer)
		defer server.Close()
		t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", server.URL)
		e, batch := loggingExporter(t, ProtocolHTTP, new(strings.Builder))
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()

		err := e.collector.ExportSpans(ctx, batch)
		if got := summarize(err); ctx.Err() != nil || got != "the collector is unavailable" {
			t.Errorf("%s: got %q, and the wait ended with %v", name, got, ctx.Err())
		}
	}
}
