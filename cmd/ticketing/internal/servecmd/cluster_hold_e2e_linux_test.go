//go:build e2e

package servecmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	// holdKeys is the number of locks that are held during the whole test. Each has two waiters.
	holdKeys  = 100
	holdLease = 8 * time.Second
	// holdInterval is the longest time between two renewals, plus the part of the lease that the client
	// reserves for the holder to stop.
	holdInterval = holdLease/3 + holdLease/20
	// holdKills is how often the leader is killed. The variable HOLD_KILLS overrides it; 30 take six
	// minutes.
	holdKills = 3
	// holdPause is long enough for each lock to be renewed or lost after a kill.
	holdPause = holdLease + holdInterval
)

// holders counts the holders of each lock.
type holders struct {
	t       *testing.T
	working [holdKeys]atomic.Int32
	begun   atomic.Int32
	lost    atomic.Int32
}

// hold holds a lock until ctx ends. If the lock is lost, it acquires it again.
func (k *holders) hold(ctx context.Context, broker *client.Broker, n int) {
	for ctx.Err() == nil {
		err := broker.Hold(ctx, []string{fmt.Sprintf("election-%d", n)}, client.HoldOptions{Lease: holdLease},
			func(ctx context.Context, _ []*client.Ticket) error {
				if k.working[n].Add(1) > 1 {
					k.t.Errorf("election-%d has two holders", n)
				}
				k.begun.Add(1)
				<-ctx.Done()
				k.working[n].Add(-1)
				return nil
			})
		switch {
		case errors.Is(err, client.ErrLost):
			k.lost.Add(1)
		case err != nil && ctx.Err() == nil:
			k.t.Errorf("hold election-%d: %v", n, err)
			return
		}
	}
}

// While leaders are killed, a lock never has two holders. Holders keep their locks, because a new leader
// serves soon enough to renew them.
func TestTimingHoldersKeepTheirLocksWhenLeadersAreKilled(t *testing.T) {
	t.Parallel()
	kills, err := strconv.Atoi(os.Getenv("HOLD_KILLS"))
	if err != nil {
		kills = holdKills
	}
	c := clitest.StartCluster(t, 3, 0, clitest.DefaultTimers...)
	probe := c.Broker()
	k := &holders{t: t}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	for range 3 { // for each lock, one holds it and two wait for it
		broker := c.Broker()
		for n := range holdKeys {
			running.Go(func() { k.hold(ctx, broker, n) })
		}
	}
	testenv.Await(t, "holders of all locks", func() bool { return k.begun.Load() == holdKeys })

	var longest time.Duration
	for range kills {
		leader := c.Serving()
		leader.Kill()
		longest = max(longest, nextTicket(t, probe, time.Now()))
		leader.Start()
		leader.AwaitReady()
		time.Sleep(holdPause)
	}
	t.Logf("%d leaders killed: longest outage %s, %d locks lost", kills, longest.Round(time.Millisecond), k.lost.Load())
	if k.lost.Load() > 0 {
		t.Errorf("%d locks were lost, and the longest outage took %s", k.lost.Load(), longest)
	}
	cancel()
	running.Wait()
}
