package coretest

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	slowSync     = 400 * time.Millisecond
	verySlowSync = 1500 * time.Millisecond
	// backToNormal is how soon a cluster must have got rid of a slow leader.
	backToNormal = 30 * time.Second
)

// patient configures a cluster in which a slow node has the time to win an election. Its rare heartbeats also make long tests cheap.
func patient(nodes int) Config {
	timers := replica.DefaultTimers()
	timers.Heartbeat, timers.Election, timers.LeaderLease = 2*time.Second, 2*time.Second, 2*time.Second
	return Config{Nodes: nodes, Timers: timers}
}

// withLocker runs a test with a function that acquires and releases a free lock. That returns how long the acquire took, or an
// hour if it failed.
func withLocker(t *testing.T, config Config, do func(t *testing.T, c *Cluster, lockOnce func() time.Duration)) {
	inClusterWith(t, config, func(t *testing.T, c *Cluster) {
		client, count := c.NewClient(2), 0
		defer client.Close()
		do(t, c, func() time.Duration {
			count++
			ctx, start := within(t, time.Minute), time.Now()
			o := client.Acquire(ctx, fmt.Sprint("free-", count), 10*time.Second, 10*time.Second)
			if o == nil || o.Outcome != Granted {
				return time.Hour
			}
			took := time.Since(start)
			client.Release(ctx, o.Key, o.Token)
			return took
		})
	})
}

// leaderChanges calls lockOnce about once a second for some time, and counts how often another node has begun to serve.
func leaderChanges(c *Cluster, length time.Duration, lockOnce func() time.Duration) (changes int) {
	last := c.AwaitLeader(time.Minute)
	for start := time.Now(); time.Since(start) < length; c.Run(time.Second) {
		lockOnce()
		if now := c.AwaitLeader(time.Minute); now != last {
			last = now
			changes++
		}
	}
	return changes
}

func TestALeaderWithASlowDiskHandsOver(t *testing.T) {
	for _, sync := range []time.Duration{slowSync, verySlowSync} {
		for _, rest := range []time.Duration{0, time.Second} {
			t.Run(fmt.Sprint(sync, " per sync, pauses of ", rest), func(t *testing.T) {
				withLocker(t, Config{Nodes: 3}, func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
					slow, _, _ := roles(c)
					checkHeld := hold(t, c)
					slow.Disk.Slow(sync)
					start := time.Now()
					for lockOnce() >= slowSync/4 && time.Since(start) < backToNormal {
						c.Run(rest)
					}
					if took := time.Since(start); took >= backToNormal || !slow.Replica().Status().SlowDiskHandOver {
						t.Fatalf("after %v: got %+v", took, slow.Replica().Status())
					}
					next := c.Leader()
					checkHeld()
					if c.Leader() != next {
						t.Error("the slow node has disturbed its successor")
					}
				})
			})
		}
	}
}

// lockWhileServing keeps a slow leader busy until it has handed over.
func lockWhileServing(t *testing.T, c *Cluster, slow *Node, lockOnce func() time.Duration) {
	t.Helper()
	for start := time.Now(); slow.Serves(); c.Run(retryPause) {
		if time.Since(start) > backToNormal {
			t.Fatal("the slow node still leads")
		}
		lockOnce()
	}
}

// The successor needs more than an election timeout to store its candidacy.
func TestAHandOverToAMediocreDiskKeepsItsReasonUntilTheNodeLeadsAgain(t *testing.T) {
	withLocker(t, Config{Nodes: 3}, func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		slow, _, _ := roles(c)
		slowAll(c, 90*time.Millisecond)
		slow.Disk.Slow(time.Second)
		lockWhileServing(t, c, slow, lockOnce)
		if !slow.Replica().Status().SlowDiskHandOver {
			t.Error("the leader has given up its transfer, and was deposed")
		}

		slowAll(c, 0)
		c.Run(settleTime)
		err := c.AwaitLeader(settleTime).TransferTo(slow.Name, settleTime)
		c.Run(time.Second)
		if st := slow.Replica().Status(); !slow.Serves() || st.SlowDiskHandOver {
			t.Errorf("after the transfer back: got %v and %+v", err, st)
		}
	})
}

func TestWaitersKeepTheirOrderWhenASlowLeaderHandsOver(t *testing.T) {
	withLocker(t, Config{Nodes: 3}, func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		slow, _, _ := roles(c)
		holder := c.NewClient(1)
		defer holder.Close()
		grant(t, holder, "k", 0, backToNormal+10*time.Second)
		tokens := make([]uint64, 3)
		var waiters sync.WaitGroup
		defer waiters.Wait()
		for i := range tokens {
			client, ctx := c.NewClient(10+i), within(t, 2*time.Minute)
			attempt := func(number uint64, stamp wire.Stamp) *Operation {
				o := &Operation{Client: client.Number, Key: "k", Wait: time.Minute, Lease: time.Second}
				o.claim = claim{secret: wire.Claim{byte(i + 1)}, attempt: number, stamp: stamp}
				client.do(ctx, o)
				return o
			}
			waiters.Go(func() {
				defer client.Close()
				first := attempt(1, wire.Stamp{})
				c.Run(time.Duration(len(tokens)-i) * 3 * time.Second) // they return in reverse order
				for number := uint64(2); tokens[i] == 0 && ctx.Err() == nil; number++ {
					tokens[i] = attempt(number, first.stamp).Token
					c.Run(retryPause)
				}
			})
			c.Run(time.Second)
		}

		slow.Disk.Slow(slowSync)
		lockWhileServing(t, c, slow, lockOnce)
		waiters.Wait()
		if tokens[0] == 0 || !slices.IsSorted(tokens) {
			t.Errorf("tokens in the order of arrival: %v", tokens)
		}
	})
}

func TestAShutdownWaitsForATransferInProgress(t *testing.T) {
	inClusterWith(t, Config{Nodes: 3}, func(t *testing.T, c *Cluster) {
		leader, next, _ := roles(c)
		next.Disk.Slow(20 * time.Millisecond)
		result := make(chan error, 1)
		c.after(0, func() { result <- leader.TransferTo(next.Name, settleTime) })
		c.Run(10 * time.Millisecond)
		leader.Replica().HandOver(within(t, settleTime))
		if got := leader.Replica().Status().Leader.ID; got != next.Name {
			t.Errorf("it would refer its clients to %q, want %s", got, next.Name)
		}
		if err := <-result; err != nil {
			t.Error(err)
		}
	})
}

func TestASlowLeaderHandsOverOnlyToAFastMajority(t *testing.T) {
	for name, s := range map[string]struct {
		nodes, changes int
		harm           func(c *Cluster, a, b *Node)
	}{
		"all disks are slow":            {3, 0, func(c *Cluster, _, _ *Node) { slowAll(c, slowSync) }},
		"one of two followers is slow":  {3, 0, func(_ *Cluster, a, _ *Node) { a.Disk.Slow(slowSync) }},
		"one of two followers is down":  {3, 0, func(_ *Cluster, a, _ *Node) { a.Crash() }},
		"the followers are separated":   {3, 0, func(c *Cluster, a, b *Node) { c.Network.Cut(a.raftAddr(), b.raftAddr()) }},
		"one of four followers is slow": {5, 1, func(_ *Cluster, a, _ *Node) { a.Disk.Slow(slowSync) }},
	} {
		t.Run(name, func(t *testing.T) {
			withLocker(t, patient(s.nodes), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
				leader, a, b := roles(c)
				s.harm(c, a, b)
				leader.Disk.Slow(slowSync)
				if got := leaderChanges(c, backToNormal, lockOnce); got != s.changes || c.Leader() == a {
					t.Errorf("got %d leader changes, want %d, and none to %s", got, s.changes, a.Name)
				}
			})
		})
	}
}

func TestTheLeadershipSettlesIfTheSlownessFollowsIt(t *testing.T) {
	withLocker(t, patient(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		burdenLeader := func() time.Duration {
			slowAll(c, 0)
			c.AwaitLeader(time.Minute).Disk.Slow(slowSync)
			return lockOnce()
		}
		if got := leaderChanges(c, 3*backToNormal, burdenLeader); got == 0 || got > 3 {
			t.Errorf("got %d leader changes, want at most one for each node", got)
		}
		slowAll(c, 0)
		calm := leaderChanges(c, backToNormal, lockOnce)
		if got := calm + leaderChanges(c, backToNormal, burdenLeader); got > 0 {
			t.Errorf("got %d leader changes when the load went and returned", got)
		}
	})
}

func TestAnAdminsChoiceStandsUnlessItsDiskBecomesSlowLater(t *testing.T) {
	for syncAtFirst, want := range map[time.Duration]int{slowSync / 4: 0, 0: 1} {
		withLocker(t, patient(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
			leader, chosen, _ := roles(c)
			chosen.Disk.Slow(syncAtFirst)
			err := leader.TransferTo(chosen.Name, settleTime)
			if c.AwaitOther(leader, settleTime) != chosen {
				t.Fatalf("%s does not lead: %v", chosen.Name, err)
			}
			chosen.Disk.Slow(slowSync)
			if got := leaderChanges(c, backToNormal, lockOnce); got != want {
				t.Errorf("chosen with %v per sync: got %d leader changes, want %d", syncAtFirst, got, want)
			}
		})
	}
}

func TestATransferWaitsForTheLeadersSlowWrite(t *testing.T) {
	withLocker(t, Config{Nodes: 3}, func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		leader, next, _ := roles(c)
		leader.Disk.Slow(verySlowSync)
		result := make(chan error, 1)
		c.after(verySlowSync/4, func() { result <- leader.TransferTo(next.Name, settleTime) })
		lockOnce()
		if err := <-result; err != nil {
			t.Error(err)
		}
	})
}

// In TestSimulations, another fault usually ends a slow leader's term first.
func TestSlowLeadersBreakNoRule(t *testing.T) {
	seed, total := envNumber(t, "SEED", 1), map[string]int{}
	for i := range envNumber(t, "RUNS", 1) {
		s := clusterSimulation(seed + i)
		s.Faults = []Fault{{"very slow disk of the leader, or else of", slowLeader}}
		simulate(t, s, total)
	}
	t.Log(total)
}

// Their election would take so long that holders lose their locks.
func TestASlowLeaderStaysIfItsFollowersAreOnlyLessSlow(t *testing.T) {
	withLocker(t, defaults(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		leader, _, _ := roles(c)
		slowAll(c, slowSync)
		leader.Disk.Slow(1700 * time.Millisecond)
		for start := time.Now(); time.Since(start) < backToNormal; {
			took := lockOnce()
			if took > 5*time.Second || !leader.Serves() {
				t.Fatalf("an acquire took %v, and the leader is now a %s", took, leader.Replica().Status().Role)
			}
		}
	})
}

func TestAVerySlowLeaderHandsOverToMediocreDisksInOneShortElection(t *testing.T) {
	const leaderSync, followerSync = 2500 * time.Millisecond, 120 * time.Millisecond
	withLocker(t, defaults(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		slow, _, _ := roles(c)
		term := slow.Replica().Status().Term
		slowAll(c, followerSync)
		slow.Disk.Slow(leaderSync)
		lockWhileServing(t, c, slow, lockOnce)
		next := c.AwaitOther(slow, 4*time.Second)
		if next == nil || next.Replica().Status().Term != term+1 || !slow.Replica().Status().SlowDiskHandOver {
			t.Fatalf("the slow leader of term %d now has %+v", term, slow.Replica().Status())
		}
		lockOnce() // may get lost on the connection to the old leader
		lockOnce() // finds the new leader
		if took := lockOnce(); took > 3*followerSync {
			t.Errorf("an acquire still takes %v", took)
		}
	})
}

func TestASlowLeaderStaysInServiceAfterItHandsOver(t *testing.T) {
	for _, sync := range []time.Duration{1700 * time.Millisecond, 4 * time.Second} {
		withLocker(t, defaults(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
			slow, _, _ := roles(c)
			process := slow.Replica()
			slow.Disk.Slow(sync)
			lockWhileServing(t, c, slow, lockOnce)
			for start := time.Now(); time.Since(start) < (voteSyncs+2)*sync; c.Run(retryPause) {
				if st := process.Status(); st.Role != replica.Follower {
					t.Fatalf("%v per sync: it is %s: %s", sync, st.Role, st.Reason)
				}
			}
		})
	}
}

// A write that begins a new log segment takes seven syncs.
func TestALeaderSurvivesAWriteThatCostsItTheLeadership(t *testing.T) {
	withLocker(t, defaults(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		const write = 7 * slowestSync
		slow, _, _ := roles(c)
		process := slow.Replica()
		slow.Disk.Slow(write)
		lockWhileServing(t, c, slow, lockOnce)
		slow.Disk.Slow(0)
		c.Run(write)
		if st := process.Status(); !st.Ready {
			t.Errorf("it is %s: %s", st.Role, st.Reason)
		}
	})
}

// It wouldn't hand over again within the hour.
func TestAFormerSlowLeaderIsTheLastChoiceAsASuccessor(t *testing.T) {
	withLocker(t, defaults(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		leader, _, _ := roles(c)
		slow := c.Nodes()[0] // the first choice among equals
		if err := leader.TransferTo(slow.Name, settleTime); err != nil {
			t.Fatal(err)
		}
		c.Run(time.Second)
		slow.Disk.Slow(slowSync)
		lockWhileServing(t, c, slow, lockOnce)
		slow.Disk.Slow(0)
		c.Run(5 * time.Second)

		leader, _, _ = roles(c)
		leader.Replica().HandOver(within(t, settleTime))
		if next := c.AwaitOther(leader, settleTime); next == nil || next == slow {
			t.Error("the third node has not taken over")
		}
	})
}
