package trace

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"sync"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"google.golang.org/grpc/credentials"

	"github.com/ticketing-io/ticketing/internal/bundle/outbound"
)

// collectorClient sends spans with the node's current CA and proxy. The SDK's exporter can't change those, so it is replaced
// after a reload.
type collectorClient struct {
	protocol string
	current  *outbound.Current

	mu       sync.Mutex
	exporter sdk.SpanExporter
	network  *outbound.Network // of exporter
	closed   bool
}

func newCollectorClient(ctx context.Context, protocol string) (_ *collectorClient, err error) {
	current := outbound.FromContext(ctx)
	c := &collectorClient{protocol: protocol, current: current, network: current.Load()}
	c.exporter, err = newOTLPExporter(ctx, protocol, c.network)
	return c, err
}

// ExportSpans implements sdk.SpanExporter. Its calls must not overlap.
func (c *collectorClient) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	exporter, err := c.currentExporter(ctx)
	if err != nil {
		return err
	}
	return exporter.ExportSpans(ctx, spans)
}

func (c *collectorClient) currentExporter(ctx context.Context) (sdk.SpanExporter, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	network := c.current.Load()
	if c.closed || network == c.network {
		return c.exporter, nil
	}
	next, err := newOTLPExporter(ctx, c.protocol, network)
	if err != nil {
		return nil, err
	}
	_ = c.exporter.Shutdown(ctx) // it is idle, so nothing is lost
	c.exporter, c.network = next, network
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
func newOTLPExporter(ctx context.Context, protocol string, network *outbound.Network) (*otlptrace.Exporter, error) {
	forGRPC := []otlptracegrpc.Option{otlptracegrpc.WithRetry(grpcRetries)}
	forHTTP := []otlptracehttp.Option{otlptracehttp.WithProxy(network.Proxy)}
	if network.Roots() != nil && usesDefaultTLS() {
		conf := &tls.Config{RootCAs: network.Roots()}
		forGRPC = append(forGRPC, otlptracegrpc.WithTLSCredentials(credentials.NewTLS(conf)))
		forHTTP = append(forHTTP, otlptracehttp.WithTLSClientConfig(conf))
	}
	switch protocol {
	case ProtocolGRPC:
		return otlptracegrpc.New(ctx, forGRPC...)
	case ProtocolHTTP:
		return otlptracehttp.New(ctx, append(forHTTP, otlptracehttp.WithEncoding(otlptracehttp.EncodingProtobuf))...)
	case ProtocolJSON:
		return otlptracehttp.New(ctx, append(forHTTP, otlptracehttp.WithEncoding(otlptracehttp.EncodingJSON))...)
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
	usesTLS := strings.HasPrefix(variable("ENDPOINT"), "https://") && variable("INSECURE") != "true"
	return usesTLS && variable("CERTIFICATE") == "" && variable("CLIENT_CERTIFICATE") == ""
}
