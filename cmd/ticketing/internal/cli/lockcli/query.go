package lockcli

import (
	"context"
	"math/rand/v2"
	"time"
)

// QueryPause is the time between two attempts of a report or a declaration.
const QueryPause = 50 * time.Millisecond

// RandomID returns a number that is not 0.
func RandomID() uint64 { return max(rand.Uint64(), 1) }

// Sleep returns after a time, or when ctx ends.
func Sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
