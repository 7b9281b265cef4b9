package trace

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"time"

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
	// lastAttemptAfter is how long a server that stops waits for an export that the SDK may be retrying.
	lastAttemptAfter = time.Second
)

// send exports a batch, and repeats that while the collector may be restarting. The SDK retries too, but only for 10 seconds,
// and not if the collector's name has vanished with its container. A server that stops doesn't wait for the collector.
func (e *Exporter) send(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	giveUp := time.Now().Add(restartTime)
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		isLast := e.open.Err() != nil || time.Now().After(giveUp)
		err := e.collector.ExportSpans(ctx, spans)
		isWorthRepeating := isUnreachable(err) || errors.Is(err, errStopping)
		if isLast || !isWorthRepeating {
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
