package main

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// queueLocker is one lock whose grant takes a millisecond.
type queueLocker chan struct{}

func (q queueLocker) lock(ctx context.Context, _ string) (func() error, error) {
	q <- struct{}{}
	wait(ctx, nil, time.Millisecond)
	return func() error { <-q; return nil }, nil
}

func TestStallIsTheLongestGapAfterTheKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := make(queueLocker, 1)
		got, err := stall(t.Context(), func(context.Context, []string) (locker, error) { return q, nil }, nil, "k", func() error {
			q <- struct{}{}
			time.AfterFunc(3*time.Second, func() { <-q })
			return nil
		})
		if want := 3001 * time.Millisecond; got != want || err != nil {
			t.Errorf("got %s, %v, want %s", got, err, want)
		}
	})
}
