package coretest

import (
	"slices"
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

// setClocks sets all clocks ahead of the right time.
func (s scene) setClocks(ahead time.Duration) {
	for _, n := range s.Nodes() {
		n.clock.skew.Store(int64(ahead))
	}
}

// grantLast returns the token of a new lock. It doesn't release the lock, so the grant is the last entry.
func (s scene) grantLast(client *Client, key string) uint64 {
	s.t.Helper()
	o := client.Acquire(within(s.t, settleTime), key, 0, time.Second)
	if o == nil || o.Outcome != Granted {
		s.t.Fatalf("no grant: %v", o)
	}
	return o.Token
}

// wantRiseAfterTear tears the last write of nodes and corrects the clocks, so that only the jump can get above a token.
func (s scene) wantRiseAfterTear(token uint64, torn ...*Node) {
	s.t.Helper()
	restart := s.damageTails(torn...)
	s.setClocks(0)
	restart()
	s.Run(settleTime)
	if next := s.grant(); next <= token {
		s.t.Errorf("got token %d after %d", next, token)
	}
}

func TestTokensRiseWhenAGrantIsTornAfterAQuietPeriod(t *testing.T) {
	for name, c := range map[string]struct{ quiet, jump time.Duration }{
		"long quiet":             {quiet: 40 * time.Second},
		"longest shared step":    {jump: 16400 * time.Millisecond},
		"just above the jump":    {jump: 16800 * time.Millisecond},
		"quiet and a fast clock": {quiet: 20 * time.Second, jump: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			inScene(t, func(s scene) {
				client := s.NewClient(1)
				defer client.Close()
				s.setClocks(time.Hour)
				s.grantLast(client, "a")
				s.setClocks(time.Hour + c.jump)
				s.Run(c.quiet)
				s.wantRiseAfterTear(s.grantLast(client, "b"), s.Nodes()...)
			})
		})
	}
}

// One follower commits the first grant. The other catches up and commits the second. Each step is short, but their sum isn't.
func TestTokensRiseWhenAFollowerIsTornAfterCatchingUp(t *testing.T) {
	const step = 10 * time.Second
	inScene(t, func(s scene) {
		leader, client := s.Leader(), s.NewClient(1)
		defer client.Close()
		followers := slices.DeleteFunc(s.existing(), func(n *Node) bool { return n == leader })
		s.setClocks(time.Hour)
		s.grantLast(client, "a")
		followers[1].Disk.Hang()
		s.grantLast(client, "b") // its request holds up the next ones

		s.setClocks(time.Hour + step)
		s.grantLast(client, "c")
		s.Isolate(followers[0])
		s.setClocks(time.Hour + 2*step)
		s.after(20*time.Millisecond, followers[1].Disk.Resume)
		token := s.grantLast(client, "d")

		leader.Crash()
		s.Network.Heal()
		s.wantRiseAfterTear(token, followers...)
	})
}
