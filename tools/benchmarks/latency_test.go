package main

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// delayedLocker grants each lock after the time that the function returns.
type delayedLocker func() time.Duration

func (d delayedLocker) lock(ctx context.Context, key string) (func() error, error) {
	return slowLocker{delay: d()}.lock(ctx, key)
}

func TestAStallCountsForEveryArrivalDuringIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		end := time.Now().Add(3 * time.Second)
		c := contestant{client: delayedLocker(func() time.Duration { return time.Until(end) })}
		err := c.acquireOnSchedule(t.Context(), []time.Duration{0, time.Second, 2 * time.Second, 4 * time.Second})
		want := []float64{3000, 2000, 1000, 0}
		if err != nil || !slices.Equal(c.latencies, want) {
			t.Errorf("got %v, %v, want %v", c.latencies, err, want)
		}
	})
}

func TestAFailedArrivalFailsTheRound(t *testing.T) {
	c := contestant{client: slowLocker{err: io.EOF}}
	err := c.acquireOnSchedule(t.Context(), []time.Duration{0})
	if !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want the error of the release", err)
	}
}

func TestRecoveryCountsFromTheLastSlowAcquire(t *testing.T) {
	for limit, want := range map[time.Duration]time.Duration{time.Minute: 2*time.Second + 3*recoveryPause, time.Second: time.Second} {
		synctest.Test(t, func(t *testing.T) {
			slow, calls := map[int]time.Duration{1: time.Second, 3: time.Second}, 0
			c := contestant{client: delayedLocker(func() time.Duration {
				calls++
				return slow[calls]
			})}
			began := time.Now()
			got := c.awaitRecovery(t.Context(), began.Add(limit)).Sub(began)
			if got != want {
				t.Errorf("with a limit of %v: got %v, want %v", limit, got, want)
			}
		})
	}
}
