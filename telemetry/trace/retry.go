package trace

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// restartTime is how long a batch waits for a collector that can't be reached.
	restartTime = 20 * time.Second
	// The pause between two attempts doubles from firstPause to longestPause.
	firstPause   = 250 * time.Millisecond
	longestPause = 2 * time.Second
)

// grpcRetries replaces the SDK's pauses, which often leave time for only one retry within its timeout.
var grpcRetries = otlptracegrpc.RetryConfig{Enabled: true, InitialInterval: firstPause, MaxInterval: longestPause, MaxElapsedTime: time.Minute}

// send exports a batch, and repeats that while the collector may be restarting. OTLP asks for this, but the SDK's
// HTTP client gives up at a refused or broken connection. A server that stops doesn't wait for the collector.
func (e *Exporter) send(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	giveUp := time.Now().Add(restartTime)
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		isLast := e.open.Err() != nil || time.Now().After(giveUp)
		err := e.collector.ExportSpans(ctx, spans)
		if isLast || !isUnreachable(err) {
			return err
		}
		select {
		case <-time.After(pause/2 + rand.N(pause)):
		case <-e.open.Done():
		case <-ctx.Done():
			return err
		}
	}
}

// isUnreachable reports whether an export failed because it had no connection, or lost it.
func isUnreachable(err error) bool {
	if err == nil {
		return false
	}
	_, isNetwork := errors.AsType[*net.OpError](err)
	wasIdle := strings.Contains(err.Error(), "server closed idle connection") // package http doesn't export this error
	wasClosed := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || wasIdle
	code := status.Code(err)
	return isNetwork || wasClosed || code == codes.Unavailable || code == codes.DeadlineExceeded
}
