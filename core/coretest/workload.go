package coretest

import (
	"context"
	"fmt"
	"time"
)

// Workload configures the random operations of the clients.
type Workload struct {
	Clients  int
	Keys     int
	MaxWait  time.Duration // whole seconds, as on the wire
	MaxLease time.Duration
	MaxHold  time.Duration // longer than MaxLease, so that some leases expire
	MaxPause time.Duration // between two acquires
	Claims   bool          // also use claims, minimums and cooldowns
}

// run runs one client until ctx ends. Usually, it acquires a key, holds it, sometimes renews it,
// and releases it. Sometimes it cancels, disconnects, never releases, or releases a wrong token.
func (w Workload) run(ctx context.Context, c *Client) {
	defer c.Close()
	random := c.random
	seconds := func(d time.Duration) time.Duration {
		return time.Duration(random.IntN(int(d/time.Second)+1)) * time.Second
	}
	for ctx.Err() == nil {
		key := fmt.Sprintf("key-%d", random.IntN(w.Keys))
		timeout, cancel := ctx, context.CancelFunc(func() {})
		acquire := c.Acquire
		switch random.IntN(10) {
		case 0:
			timeout, cancel = context.WithTimeout(ctx, upTo(random, w.MaxWait))
		case 1, 2:
			timeout, cancel = context.WithTimeout(ctx, upTo(random, w.MaxWait)/time.Duration(1+random.IntN(1000)))
			acquire = c.AcquireOrCancel
		}
		if w.Claims && random.IntN(2) == 0 {
			acquire = c.acquireClaim
		}
		lease := max(time.Second, seconds(w.MaxLease))
		o := acquire(timeout, key, seconds(w.MaxWait), lease)
		cancel()
		switch {
		case o == nil || o.Outcome != Granted:
		case random.IntN(10) == 0: // never released; the lease expires
		default:
			if random.IntN(3) == 0 {
				w.renew(ctx, c, o, lease)
			}
			pause(ctx, upTo(random, w.MaxHold>>random.IntN(5)))
			release := &Operation{Client: c.Number, Key: key, Token: o.Token}
			if random.IntN(20) == 0 {
				release.Token--
			} else if w.Claims && random.IntN(6) == 0 {
				release.cooldown = upTo(random, maxCooldown)
			}
			c.do(ctx, release)
		}
		if random.IntN(20) == 0 {
			c.Leave()
		}
		pause(ctx, upTo(random, w.MaxPause))
	}
}

// renew renews a grant a few times, usually before it expires.
func (w Workload) renew(ctx context.Context, c *Client, o *Operation, lease time.Duration) {
	for range 1 + c.random.IntN(6) {
		pause(ctx, time.Duration(c.random.Int64N(int64(lease))))
		r := c.Renew(ctx, o.Key, o.Token, max(time.Second, time.Duration(c.random.Int64N(int64(w.MaxLease)))))
		if r == nil || r.Outcome == NotCurrent {
			return
		}
	}
}
