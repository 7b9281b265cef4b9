package trace

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdk "go.opentelemetry.io/otel/sdk/trace"

	"github.com/ticketing-io/ticketing/core/config/outbound"
)

const (
	// defaultTimeout is the specification's default for OTEL_EXPORTER_OTLP_TIMEOUT.
	defaultTimeout = 10 * time.Second
	// pageStart is how many bytes of an answer are searched for HTML.
	pageStart = 4096
)

// These errors quote nothing of the answer, so every console user may read them.
var (
	errRedirect = errors.New("the collector's address answers with a redirect, which the server doesn't follow")
	errWebPage  = errors.New("the collector's address answers with a web page, such as a sign-in form")
)

// variablePrefixes begin the names of the exporter's variables. A valid value with the second overrides the first.
var variablePrefixes = []string{"OTEL_EXPORTER_OTLP_", "OTEL_EXPORTER_OTLP_TRACES_"}

// httpExporter is the SDK's exporter with a collectorTransport. The SDK applies no timeout, certificates or proxy to
// a client that it didn't create, so this file does. The SDK still reads those variables, and logs invalid values.
type httpExporter struct {
	sdk.SpanExporter
	transport *http.Transport
	timeout   time.Duration // for an export with its retries; 0 for no limit
}

func newHTTPExporter(
	ctx context.Context, network *outbound.Network, options ...otlptracehttp.Option,
) (sdk.SpanExporter, error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.Proxy = network.Proxy
	transport.TLSClientConfig = collectorTLS(network)
	client := &http.Client{Transport: collectorTransport{transport}}

	options = append(options, otlptracehttp.WithHTTPClient(client))
	exporter, err := otlptracehttp.New(ctx, options...)
	if err != nil {
		return nil, err
	}
	return &httpExporter{exporter, transport, exportTimeout()}, nil
}

// ExportSpans implements sdk.SpanExporter.
func (e *httpExporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	if e.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, e.timeout)
		defer cancel()
	}
	return e.SpanExporter.ExportSpans(ctx, spans)
}

// Shutdown implements sdk.SpanExporter.
func (e *httpExporter) Shutdown(ctx context.Context) error {
	defer e.transport.CloseIdleConnections()
	return e.SpanExporter.Shutdown(ctx)
}

// collectorTransport turns redirects and web pages into errors. The SDK would send the API key to the target of a
// redirect, and count a page as a success.
type collectorTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t collectorTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if err := checkAnswer(response); err != nil {
		response.Body.Close()
		return nil, err
	}
	return response, nil
}

// checkAnswer returns an error for a redirect or a web page. The whole body can still be read afterwards.
func checkAnswer(response *http.Response) error {
	if response.StatusCode >= http.StatusBadRequest {
		return nil // the SDK reports or retries it
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		return errRedirect
	}

	body := bufio.NewReaderSize(response.Body, pageStart)
	start, err := body.Peek(pageStart)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if isWebPage(response.Header.Get("Content-Type"), start) {
		return errWebPage
	}
	response.Body = struct {
		io.Reader
		io.Closer
	}{body, response.Body}
	return nil
}

// isWebPage reports whether a body is HTML. Its content type isn't enough, because some web frameworks also declare
// an empty answer or "OK" as HTML.
func isWebPage(contentType string, start []byte) bool {
	isDeclared := strings.Contains(strings.ToLower(contentType), "html")
	if isDeclared {
		return bytes.ContainsRune(start, '<')
	}
	return strings.HasPrefix(http.DetectContentType(start), "text/html")
}

// exportTimeout returns the timeout that the environment sets, or the default.
func exportTimeout() time.Duration {
	const maxMillis = math.MaxInt64 / int64(time.Millisecond)
	timeout := defaultTimeout
	for _, prefix := range variablePrefixes {
		millis, err := strconv.ParseInt(trimmedVariable(prefix+"TIMEOUT"), 10, 64)
		if err == nil && millis >= 0 && millis <= maxMillis {
			timeout = time.Duration(millis) * time.Millisecond
		}
	}
	return timeout
}

// collectorTLS returns a configuration with the certificates that the environment names, or with the company's CA.
// Like the SDK, it skips files that it can't use.
func collectorTLS(network *outbound.Network) *tls.Config {
	conf := new(tls.Config)
	if usesDefaultTLS() {
		conf.RootCAs = network.Roots()
	}
	for _, prefix := range variablePrefixes {
		roots := x509.NewCertPool()
		ca, err := os.ReadFile(trimmedVariable(prefix + "CERTIFICATE"))
		if err == nil && roots.AppendCertsFromPEM(ca) {
			conf.RootCAs = roots
		}
		certificateFile := trimmedVariable(prefix + "CLIENT_CERTIFICATE")
		keyFile := trimmedVariable(prefix + "CLIENT_KEY")
		certificate, err := tls.LoadX509KeyPair(certificateFile, keyFile)
		if err == nil {
			conf.Certificates = []tls.Certificate{certificate}
		}
	}
	return conf
}

func trimmedVariable(name string) string { return strings.TrimSpace(os.Getenv(name)) }
