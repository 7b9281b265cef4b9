package coretest

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// inCluster runs a test on a new cluster, in fake time. Afterwards it checks the ledger and the history.
func inCluster(t *testing.T, nodes int, do func(t *testing.T, c *Cluster)) {
	t.Helper()
	inClusterWith(t, Config{Nodes: nodes}, do)
}

func inClusterWith(t *testing.T, s Config, do func(t *testing.T, c *Cluster)) {
	t.Helper()
	s.Seed = envNumber(t, "SEED", uint64(time.Now().UnixMicro()))
	t.Logf("SEED=%d", s.Seed)
	logs := logTo(t, &s)
	r := Result{}
	failed := true
	defer func() {
		if failed || t.Failed() {
			saveHistory(t, r, logs)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		s.Timers = cmp.Or(s.Timers, simulationTimers())
		r.Cluster = Start(s)
		defer r.Cluster.Close()
		defer func() { failed = t.Failed() }()
		if !r.Cluster.AwaitReady(settleTime) {
			t.Fatal("the cluster did not start in time")
		}
		do(t, r.Cluster)
		r.Err = errors.Join(r.Cluster.Ledger.Err(), r.Cluster.Network.rules.err(), CheckAnswers(r.Cluster.History.Operations(), r.Cluster.Ledger.Grants()))
	})
	if r.Err == nil {
		r.Err = CheckModel(r.Cluster.History.Operations())
	}
	if r.Err != nil {
		t.Errorf("SEED=%d: %v", s.Seed, r.Err)
	}
}

// within returns a context with a timeout.
func within(t *testing.T, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	t.Cleanup(cancel)
	return ctx
}

// grant acquires a key. It fails the test if the key is not granted in time.
func grant(t *testing.T, c *Client, key string, wait, lease time.Duration) *Operation {
	t.Helper()
	for ctx := within(t, wait+settleTime); ; {
		o := c.Acquire(ctx, key, wait, lease)
		switch {
		case o != nil && o.Outcome == Granted:
			return o
		case o == nil || o.Outcome != Unknown:
			t.Fatalf("%s: acquire failed: %v", key, o)
		}
	}
}

// withLoad runs clients on a cluster while do runs.
func withLoad(c *Cluster, w Workload, do func()) {
	ctx, stop := context.WithCancel(context.Background())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	for i := range w.Clients {
		clients.Go(func() { w.run(ctx, c.NewClient(100+i)) })
	}
	do()
}

// busyWork keeps two keys contended.
var busyWork = Workload{
	Clients: 4, Keys: 2,
	MaxWait: 3 * time.Second, MaxLease: 3 * time.Second, MaxHold: time.Second, MaxPause: 50 * time.Millisecond,
}

// A paused leader that resumes must not expire active leases, and its own late grants must not count.
func TestResumedLeaderExpiresNoActiveLease(t *testing.T) {
	for _, pause := range []time.Duration{300 * time.Millisecond, 2 * time.Second, 4 * time.Second, 9 * time.Second} {
		t.Run(pause.String(), func(t *testing.T) {
			inCluster(t, 3, func(t *testing.T, c *Cluster) {
				holder, other := c.NewClient(1), c.NewClient(2)
				defer holder.Close()
				defer other.Close()
				held := grant(t, holder, "key-9", 0, 12*time.Second)
				leader := c.Leader()
				withLoad(c, busyWork, func() {
					leader.Pause()
					time.Sleep(pause)
					leader.Resume()
					time.Sleep(2 * time.Second)
				})
				o := grant(t, other, "key-9", 30*time.Second, time.Second)
				if early := held.call.at + held.Lease - o.end.at; early > 0 {
					t.Errorf("granted again %v before the end of the lease", early)
				}
			})
		})
	}
}

// A leader must not store entries in the term of its successor. Nodes would then apply different entries,
// and grant the same token twice.
func TestLateTransfersDivideNoHistory(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		random := c.NewClient(0).random
		withLoad(c, busyWork, func() {
			for range 20 {
				undo := lateTransfer(c, c.AwaitLeader(settleTime), random)
				time.Sleep(time.Second)
				undo()
			}
		})
		checkServes(t, c)
	})
}

// Followers answer heartbeats while they wait for their disks. Otherwise, the leader would step down.
func TestSlowFollowersDoNotEndTheLeadership(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		leader := c.AwaitLeader(settleTime)
		epochs := c.Ledger.Epochs()
		for _, n := range c.nodes {
			if n != leader {
				n.Disk.Slow(2 * simulationTimers().LeaderLease)
			}
		}
		withLoad(c, busyWork, func() { time.Sleep(time.Minute) })
		if c.Leader() != leader || c.Ledger.Epochs() != epochs {
			t.Error("the leader has lost the leadership")
		}
	})
}

// No node may get stuck if a leader loses its leadership and regains it at once, or if the
// leadership moves on before a new leader serves.
func TestRapidLeaderChangesBlockNoNode(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		random := c.NewClient(0).random
		withLoad(c, busyWork, func() {
			for range 40 {
				for _, from := range c.nodes {
					for _, to := range c.nodes {
						c.Network.Slow(from.raftAddr(), to.raftAddr(), time.Duration(random.IntN(80))*time.Millisecond+1)
					}
				}
				leader := c.AwaitLeader(time.Second)
				if leader == nil {
					continue
				}
				if random.IntN(2) == 0 {
					c.Isolate(leader)
					time.Sleep(time.Duration(random.IntN(700)) * time.Millisecond)
					c.Network.Heal()
				} else {
					_ = leader.TransferTo("", time.Second)
				}
				time.Sleep(time.Duration(random.IntN(400)) * time.Millisecond)
			}
			c.Heal()
			time.Sleep(settleTime)
		})
		checkServes(t, c)
	})
}

// checkServes checks that exactly one node serves and that all are ready.
func checkServes(t *testing.T, c *Cluster) {
	t.Helper()
	c.AwaitReady(settleTime) // raft pauses for up to 10 s before it retries a follower
	client := c.NewClient(999)
	defer client.Close()
	grant(t, client, "afterwards", 0, time.Second)
	leaders := 0
	for _, n := range c.nodes {
		if n.Serves() {
			leaders++
		}
		if r := n.Replica(); r == nil || !r.Status().Ready {
			t.Errorf("%s is not ready", n.Name)
		}
	}
	if leaders != 1 {
		t.Errorf("got %d serving nodes, want 1", leaders)
	}
}

// A new leader must not serve before it has applied every acknowledged grant.
func TestNewLeaderKnowsAllGrants(t *testing.T) {
	inCluster(t, 5, func(t *testing.T, c *Cluster) {
		holder, other := c.NewClient(1), c.NewClient(2)
		defer holder.Close()
		defer other.Close()
		for range 10 {
			leader := c.AwaitLeader(settleTime)
			o := grant(t, holder, "key-0", 10*time.Second, 5*time.Second)
			leader.Crash()
			if c.AwaitOther(leader, settleTime) == nil {
				t.Fatal("no other node took over")
			}
			again := other.Acquire(within(t, settleTime), "key-0", 0, time.Second)
			if held := o.end.at + 4*time.Second; again.Outcome != TimedOut && again.end.at < held {
				t.Errorf("got %v, but the key is held: %v", again, o)
			}
			leader.Start()
			holder.Release(within(t, settleTime), "key-0", o.Token)
			time.Sleep(2 * time.Second)
		}
	})
}

// Each election may extend a lease by the time without a leader and one second, but must not
// restart it. So the key of a dead client becomes free even with an election every two seconds.
func TestRepeatedElectionsDoNotRestartLeases(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		holder, other := c.NewClient(1), c.NewClient(2)
		defer other.Close()
		held := grant(t, holder, "key-0", 0, 10*time.Second)
		holder.Close()
		epochs := c.Ledger.Epochs()
		done := make(chan *Operation)
		go func() { done <- grant(t, other, "key-0", 60*time.Second, time.Second) }()
		var o *Operation
		for without := time.Duration(0); o == nil; {
			select {
			case o = <-done:
				changes := time.Duration(c.Ledger.Epochs() - epochs)
				if took, most := o.end.at-held.end.at, held.Lease+without+changes*time.Second+100*time.Millisecond; took > most {
					t.Errorf("free after %v; want at most %v with %d elections and %v without a leader", took, most, changes, without)
				}
			case <-time.After(2 * time.Second):
				leader := c.AwaitLeader(settleTime)
				gone := time.Now()
				leader.Crash()
				c.AwaitOther(leader, settleTime)
				without += time.Since(gone)
				leader.Start()
			}
		}
	})
}

// The ledger checks for each entry that the cluster's time is not ahead of real time. Pauses and
// elections must not break this.
func TestClusterTimeNeverRunsAhead(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		withLoad(c, busyWork, func() {
			for range 5 {
				first := c.AwaitLeader(settleTime)
				first.Pause()
				second := c.AwaitOther(first, settleTime)
				first.Resume()
				time.Sleep(2 * time.Second)
				if err := second.TransferTo(first.Name, 2*time.Second); err != nil {
					t.Logf("transfer: %v", err)
				}
				time.Sleep(2 * time.Second)
			}
		})
		checkServes(t, c)
	})
}

// A crash during a write leaves a part of it on the disk. The node must start with it, and all
// acknowledged entries must survive.
func TestCrashDuringWrite(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		for _, n := range c.nodes {
			n.Disk.Slow(20 * time.Millisecond)
		}
		withLoad(c, busyWork, func() {
			for i := range 20 {
				n := c.nodes[i%3]
				if leader := c.Leader(); leader != nil && i%2 == 0 {
					n = leader
				}
				n.Crash()
				time.Sleep(time.Duration(i*50) * time.Millisecond)
				n.Start()
				time.Sleep(3 * time.Second)
			}
			for _, n := range c.nodes {
				n.Crash() // all nodes at once, during their writes
			}
			c.Heal()
			time.Sleep(settleTime)
		})
		checkServes(t, c)
	})
}

func TestIsolatedLeaderGrantsNothing(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		client := c.NewClient(1)
		defer client.Close()
		grant(t, client, "connected", 0, time.Second)
		c.Isolate(c.Leader())
		if o := client.Acquire(within(t, settleTime), "isolated", 0, time.Second); o.Outcome == Granted {
			t.Errorf("granted without a majority: %v", o)
		}
	})
}
