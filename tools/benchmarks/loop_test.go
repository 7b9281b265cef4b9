package main

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// slowLocker grants each lock after a fixed time. Its releases return err.
type slowLocker struct {
	delay time.Duration
	err   error
}

func (s slowLocker) lock(ctx context.Context, _ string) (func() error, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(s.delay):
		return func() error { return s.err }, nil
	}
}

func TestLoopMeasuresPairsAndLatency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open := func(context.Context, []string) (locker, error) {
			return slowLocker{delay: 10 * time.Millisecond}, nil
		}
		m, err := measure(t.Context(), open, nil, load{workers: 4, length: time.Second})
		if err != nil {
			t.Fatal(err)
		}
		// 4 workers with 100 pairs per second each. Pairs that end exactly when the measured time starts
		// or ends may or may not count.
		if m.Pairs < 396 || m.Pairs > 404 || m.Seconds != 1 {
			t.Errorf("got %d pairs in %v s, want 400 in 1 s", m.Pairs, m.Seconds)
		}
		if want := (latency{10_000, 10_000, 10_000}); m.Acquire != want {
			t.Errorf("latency: got %+v, want %+v", m.Acquire, want)
		}
		if m.Workers != 4 || m.Keys != 4 {
			t.Errorf("got %d workers on %d keys, want 4 on 4", m.Workers, m.Keys)
		}
	})
}

// If a peer fails or hangs, the measurement fails.
func TestMeasurementFailsWithItsPeer(t *testing.T) {
	broken := errors.New("connection reset")
	for name, c := range map[string]struct {
		client locker
		want   string
	}{
		"an error":  {slowLocker{delay: time.Millisecond, err: broken}, "release bench-0: connection reset"},
		"a hang":    {slowLocker{delay: time.Hour}, "context deadline exceeded"},
		"no answer": {slowLocker{delay: 3 * time.Second}, "no pair ended"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
				defer cancel()
				length := time.Second
				if name == "a hang" {
					length = time.Minute
				}
				open := func(context.Context, []string) (locker, error) { return c.client, nil }
				_, err := measure(ctx, open, nil, load{workers: 1, keys: 1, length: length})
				if err == nil || !strings.Contains(err.Error(), c.want) {
					t.Errorf("got %v, want %q", err, c.want)
				}
			})
		})
	}
}

func TestProcessorTimeIsDividedByPairs(t *testing.T) {
	before, err := processorTimeOf(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	after := processorTime{before.own + 3*time.Second, before.kernel + time.Second, before.switches + 200_000}
	if got := after.since(before, 100_000); got != (perPair{30, 10, 2}) {
		t.Errorf("got %+v, want 30 µs of its own and 10 µs of the kernel", got)
	}
}
