package coretest

import (
	"testing"
	"time"
)

// wantRise checks that the tokens have followed the clock for about d.
func (s scene) wantRise(from, to uint64, d time.Duration) {
	s.t.Helper()
	if rise := time.Duration(to-from) * time.Microsecond; (rise - d).Abs() > 2*maxTokenLag {
		s.t.Errorf("the tokens rose by %v in %v", rise, d)
	}
}

func TestTokenOfAWaiterFollowsTheClock(t *testing.T) {
	const hold = 8 * time.Second
	inScene(t, func(s scene) {
		holder, waiter, ctx := s.NewClient(0), s.NewClient(1), within(s.t, time.Minute)
		defer holder.Close()
		defer waiter.Close()
		first := holder.Acquire(ctx, "k", 0, time.Minute)
		second := make(chan *Operation)
		go func() { second <- waiter.Acquire(ctx, "k", time.Minute, time.Second) }()
		s.Run(hold)
		holder.Release(ctx, "k", first.Token)
		s.wantRise(first.Token, (<-second).Token, hold)
	})
}

func TestTokensFollowTheClockAfterARestore(t *testing.T) {
	inScene(t, func(s scene) {
		backup := s.backup()
		s.rebuild()
		s.settle()
		s.must(s.Leader().Replica().RestoreSnapshot(s.t.Context(), backup, false))
		s.settle()
		first := s.grant()
		s.Run(time.Minute)
		s.wantRise(first, s.grant(), time.Minute)
	})
}
