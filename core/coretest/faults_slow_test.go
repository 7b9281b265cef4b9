package coretest

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

func slowAll(c *Cluster, sync time.Duration) {
	for _, n := range c.Nodes() {
		n.Disk.Slow(sync)
	}
}

// timeFailOver kills the leader, and returns how long it takes until another node serves.
func timeFailOver(t *testing.T, c *Cluster, limit time.Duration) time.Duration {
	t.Helper()
	leader, start := c.AwaitLeader(limit), time.Now()
	leader.Crash()
	if c.AwaitOther(leader, limit) == nil {
		t.Fatalf("no leader after %v", limit)
	}
	took := time.Since(start)
	leader.Start()
	c.Run(10 * time.Second)
	return took
}

func TestAKilledLeaderIsReplacedOnSlowDisks(t *testing.T) {
	for _, nodes := range []int{3, 5} {
		for _, sync := range []time.Duration{85 * time.Millisecond, 250 * time.Millisecond} {
			t.Run(fmt.Sprint(nodes, " nodes, ", sync), func(t *testing.T) {
				inClusterWith(t, Config{Nodes: nodes, Timers: replica.DefaultTimers()}, func(t *testing.T, c *Cluster) {
					slowAll(c, sync)
					for range 3 {
						t.Log("slow:", timeFailOver(t, c, time.Minute)) // each split vote costs another timeout
					}
					slowAll(c, 0)
					t.Log("fast:", timeFailOver(t, c, 4*time.Second)) // an adapted timeout would be 5 s
				})
			})
		}
	}
}

// The candidate's own disk says nothing about those of its voters.
func TestAFastNodeAndASlowOneElectALeader(t *testing.T) {
	inClusterWith(t, Config{Nodes: 3, Timers: replica.DefaultTimers()}, func(t *testing.T, c *Cluster) {
		_, slow, _ := roles(c)
		slow.Crash()
		withLoad(c, busyWork, func() { c.Run(time.Second) }) // so only the fast node can win
		c.Leader().stop()
		slow.Disk.Slow(250 * time.Millisecond)
		slow.Start()
		if c.AwaitLeader(30*time.Second) == nil {
			t.Error("no leader")
		}
	})
}

func TestAClusterStartsOnSlowDisks(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		for _, n := range c.Nodes() {
			n.Crash()
		}
		slowAll(c, 250*time.Millisecond)
		for _, n := range c.Nodes() {
			n.Start()
		}
		if !c.AwaitReady(time.Minute) {
			t.Error("no leader")
		}
	})
}

// withLongLog runs a test on a cluster without snapshots.
func withLongLog(t *testing.T, do func(t *testing.T, c *Cluster, fill func())) {
	timers := replica.DefaultTimers()
	timers.SnapshotInterval = time.Hour
	inClusterWith(t, Config{Nodes: 3, Timers: timers}, func(t *testing.T, c *Cluster) {
		client := c.NewClient(1)
		defer client.Close()
		do(t, c, func() {
			for i := range 400 {
				grant(t, client, fmt.Sprint("key-", i), 0, time.Second)
			}
		})
	})
}

// awaitServing waits until a node is elected, and then until it serves in the same term.
func awaitServing(t *testing.T, c *Cluster) {
	t.Helper()
	var elected uint64
	for end := time.Now().Add(3 * time.Minute); c.Leader() == nil; c.Run(100 * time.Millisecond) {
		for _, n := range c.Nodes() {
			if r := n.Replica(); r != nil && elected == 0 && r.Status().Role == replica.Leader {
				elected = r.Status().Term
			}
		}
		if time.Now().After(end) {
			t.Fatal("no node serves")
		}
	}
	if term := c.Leader().Replica().Status().Term; elected != 0 && term != elected {
		t.Errorf("elected in term %d, but serving only in term %d", elected, term)
	}
}

// Each replay takes 20 s.
func TestALongReplayEndsNoLeadership(t *testing.T) {
	for _, slow := range []string{"all", "followers"} {
		withLongLog(t, func(t *testing.T, c *Cluster, fill func()) {
			leader, one, other := roles(c)
			fill()
			one.Crash()
			other.Crash()
			c.Run(time.Second)
			if slow == "all" {
				leader.Crash()
				leader.Disk.SlowReads(50 * time.Millisecond)
			}
			one.Disk.SlowReads(50 * time.Millisecond)
			leader.Start()
			one.Start()
			awaitServing(t, c)
		})
	}
}

// The follower gets 64 entries in each write, so the majority is back only after more than 10 s.
func TestALeaderWaitsForTheVoterThatCatchesUp(t *testing.T) {
	withLongLog(t, func(t *testing.T, c *Cluster, fill func()) {
		leader, lagging, other := roles(c)
		lagging.Crash()
		fill()
		lagging.Start()
		lagging.Disk.Slow(900 * time.Millisecond)
		for lagging.Replica().Status().Last < 64 {
			c.Run(10 * time.Millisecond)
		}
		term := leader.Replica().Status().Term
		other.Crash()
		leader.current().service.ProposeCommand(lock.Command{Kind: lock.KindLevel}, func(lock.Result, error) {})
		c.Run(8 * time.Second)
		checkNotReady(t, leader)
		if c.AwaitLeader(time.Minute) != leader || leader.Replica().Status().Term != term {
			t.Errorf("got %+v, want the leader of term %d", leader.Replica().Status(), term)
		}
	})
}

func TestANodeRecoversFromFailedSyncs(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		withLoad(c, busyWork, func() {
			for round := range 4 {
				leader := c.AwaitLeader(settleTime)
				leader.Disk.FailSyncs(true)
				if c.AwaitOther(leader, settleTime) == nil {
					t.Fatal("no other node took over")
				}
				checkNotReady(t, leader)
				if round%2 == 1 {
					leader.Crash()
				}
				c.Heal()
				c.Run(5 * time.Second)
			}
		})
		checkServes(t, c)
	})
}
