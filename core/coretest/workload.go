package coretest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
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
	Options  bool          // with Claims: also use slots, periods, observers, stops and pauses
	Ticks    bool          // with Options: the job has two schedules instead of a period

	watchedJobs  bool // further machines report runs without a lock
	quietPeriods bool // see quiet.go
	reservations bool // see reservations.go
}

// With Workload.Options, the keys before jobKey have mixed slots and an observer each.
const jobKey = 2

func keyName(number int) string { return fmt.Sprint(quotaPrefix, number) }

// options returns the options for an acquire of a key. Some acquires of every key have none.
func (w Workload) options(random *rand.Rand, key int) wire.Options {
	switch {
	case !w.Options || key > jobKey || random.IntN(8) == 0:
		return wire.Options{}
	case key == jobKey && w.Ticks:
		return randomTick(random)
	case key == jobKey:
		return randomRun(random)
	}
	return randomShare(random)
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
		if c.cluster.quiet.Load() {
			pause(ctx, retryPause)
			continue
		}
		number := random.IntN(w.Keys)
		key, options := keyName(number), w.options(random, number)
		if w.Options && random.IntN(2) == 0 {
			options.Stoppable, options.SkipPaused = true, random.IntN(2) == 0
		}
		timeout, cancel := ctx, context.CancelFunc(func() {})
		acquire := c.Acquire
		switch random.IntN(10) {
		case 0:
			timeout, cancel = context.WithTimeout(ctx, upTo(random, w.MaxWait))
		case 1, 2:
			timeout, cancel = context.WithTimeout(ctx, upTo(random, w.MaxWait)/time.Duration(1+random.IntN(1000)))
			acquire = c.AcquireOrCancel
		}
		if w.Claims && (random.IntN(2) == 0 || options != wire.Options{}) {
			acquire = func(ctx context.Context, key string, wait, lease time.Duration) *Operation {
				return c.acquireClaim(ctx, key, wait, lease, options)
			}
		}
		lease := max(time.Second, seconds(w.MaxLease))
		o := acquire(timeout, key, waitWithinTick(&options, seconds(w.MaxWait)), lease)
		cancel()
		switch {
		case o == nil || o.Outcome != Granted:
		case random.IntN(10) == 0: // never released; the lease expires
		default:
			mayReserve := w.reservations && o.slots() == 1 && options.Start == 0
			switch {
			case mayReserve && random.IntN(4) == 0:
				w.reserve(ctx, c, o)
			case random.IntN(3) == 0:
				w.renew(ctx, c, o, lease)
			}
			work(ctx, c, o, upTo(random, w.MaxHold>>random.IntN(5)))
			release := &Operation{Client: c.Number, Key: key, Token: o.Token}
			switch {
			case o.slots() > 1: // it can't cool down, and the token before may be current
			case random.IntN(20) == 0:
				release.Token--
			case w.Claims && random.IntN(6) == 0:
				release.cooldown = upTo(random, maxCooldown)
			}
			if options.Start != 0 && release.Token == o.Token {
				release.options.Outcome = randomOutcome(random)
			}
			if release.options.Outcome != 0 && random.IntN(2) == 0 {
				release.inTime = true
				pause(ctx, upTo(random, lease)) // the network holds it up
			}
			if options.Again && isSuccess(release.options.Outcome) { // whether it counts depends on which schedule asked last
				release.options.Outcome = wire.OutcomeFailed
			}
			c.do(ctx, release)
		}
		if random.IntN(20) == 0 {
			c.Leave()
		}
		pause(ctx, upTo(random, w.MaxPause))
	}
}

// work holds a grant for a while. Half of the stoppable holders watch it, and end their work when they have news.
func work(ctx context.Context, c *Client, o *Operation, d time.Duration) {
	if o.options.Stoppable && c.random.IntN(2) == 0 {
		c.watchGrant(ctx, o.Key, o.Token, d)
		return
	}
	pause(ctx, d)
}

// renew renews a grant a few times, usually before it expires.
func (w Workload) renew(ctx context.Context, c *Client, o *Operation, lease time.Duration) {
	for range 1 + c.random.IntN(6) {
		pause(ctx, time.Duration(c.random.Int64N(int64(lease))))
		next := max(time.Second, time.Duration(c.random.Int64N(int64(w.MaxLease))))
		r := c.do(ctx, &Operation{Client: c.Number, Key: o.Key, Token: o.Token, Lease: next, options: wire.Options{Stoppable: o.options.Stoppable}})
		if r == nil || r.Outcome == NotCurrent {
			return
		}
	}
}
