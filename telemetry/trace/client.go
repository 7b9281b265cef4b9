package trace

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"google.golang.org/grpc/credentials"

	"github.com/ticketing-io/ticketing/core/config/outbound"
)

// errStopping interrupts the SDK's retries when the server stops.
var errStopping = errors.New("the server is stopping")

// collectorClient sends spans with the node's current CA and proxy, and without retries once the server stops. The SDK's exporter
// can't change those settings, so it is replaced.
type collectorClient struct {
	protocol string
	current  *outbound.Current
	open     context.Context // ends when the server stops

	mu       sync.Mutex
	exporter sdk.SpanExporter
	network  *outbound.Network // of exporter
	retries  bool              // of exporter
	closed   bool
}

func newCollectorClient(
	ctx, open context.Context, current *outbound.Current, protocol string,
) (_ *collectorClient, err error) {
	c := &collectorClient{protocol: protocol, current: current, open: open, network: current.Load(), retries: true}
	c.exporter, err = newOTLPExporter(ctx, protocol, c.network, c.retries)
	return c, err
}

// ExportSpans implements sdk.SpanExporter. Its calls must not overlap.
func (c *collectorClient) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	exporter, err := c.currentExporter(ctx)
	if err != nil {
		return err
	}
	if !c.retries {
		return exporter.ExportSpans(ctx, spans)
	}

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	interrupt := func() { time.AfterFunc(lastAttemptAfter, func() { cancel(errStopping) }) }
	defer context.AfterFunc(c.open, interrupt)()
	err = exporter.ExportSpans(ctx, spans)
	if err != nil && context.Cause(ctx) == errStopping {
		return errors.Join(err, errStopping)
	}
	return err
}

func (c *collectorClient) currentExporter(ctx context.Context) (sdk.SpanExporter, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	network, retries := c.current.Load(), c.open.Err() == nil
	isCurrent := network == c.network && retries == c.retries
	if c.closed || isCurrent {
		return c.exporter, nil
	}
	next, err := newOTLPExporter(ctx, c.protocol, network, retries)
	if err != nil {
		return nil, err
	}
	_ = c.exporter.Shutdown(ctx) // it is idle, so nothing is lost
	c.exporter, c.network, c.retries = next, network, retries
	return next, nil
}

// Shutdown implements sdk.SpanExporter.
func (c *collectorClient) Shutdown(ctx context.Context) error {
	c.mu.Lock()
	c.closed = true
	exporter := c.exporter
	c.mu.Unlock()
	return exporter.Shutdown(ctx)
}

// newOTLPExporter returns the SDK's exporter. With gRPC, only the environment can name a proxy.
func newOTLPExporter(
	ctx context.Context, protocol string, network *outbound.Network, retries bool,
) (sdk.SpanExporter, error) {
	// The SDK's own pauses often leave time for only one retry within its timeout.
	retry := otlptracegrpc.RetryConfig{Enabled: retries, InitialInterval: firstPause, MaxInterval: longestPause, MaxElapsedTime: time.Minute}
	httpRetry := otlptracehttp.WithRetry(otlptracehttp.RetryConfig(retry))
	switch protocol {
	case ProtocolGRPC:
		options := []otlptracegrpc.Option{otlptracegrpc.WithRetry(retry)}
		if network.Roots() != nil && usesDefaultTLS() {
			conf := &tls.Config{RootCAs: network.Roots()}
			options = append(options, otlptracegrpc.WithTLSCredentials(credentials.NewTLS(conf)))
		}
		return otlptracegrpc.New(ctx, options...)
	case ProtocolHTTP:
		return newHTTPExporter(ctx, network, httpRetry, otlptracehttp.WithEncoding(otlptracehttp.EncodingProtobuf))
	case ProtocolJSON:
		return newHTTPExporter(ctx, network, httpRetry, otlptracehttp.WithEncoding(otlptracehttp.EncodingJSON))
	}
	return nil, fmt.Errorf("unknown protocol: %q", protocol)
}

// usesDefaultTLS reports whether the environment asks for TLS without naming certificates. In all other cases, a TLS option would
// override the admin's choice, or make the SDK fail.
func usesDefaultTLS() bool {
	variable := func(name string) string {
		value := cmp.Or(os.Getenv("OTEL_EXPORTER_OTLP_TRACES_"+name), os.Getenv("OTEL_EXPORTER_OTLP_"+name))
		return strings.ToLower(strings.TrimSpace(value))
	}
	usesTLS := strings.HasPrefix(variable("ENDPOINT"), "https://")
	return usesTLS && variable("CERTIFICATE") == "" && variable("CLIENT_CERTIFICATE") == ""
}
