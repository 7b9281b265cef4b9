package coretest

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

// An isolated leader that can still reach a non-voter must stop serving, and the others must elect
// a new leader.
func TestLeaderWithOnlyANonVoterStepsDown(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		leader := c.Leader()
		extra := c.Add("n4")
		if err := leader.Replica().AddMember(within(t, settleTime), extra.member()); err != nil {
			t.Fatal(err)
		}
		withLoad(c, busyWork, func() {
			c.Run(2 * time.Second)
			for _, n := range c.nodes {
				if n != leader && n != extra {
					for _, alone := range []*Node{leader, extra} {
						c.Network.Cut(alone.raftAddr(), n.raftAddr())
						c.Network.Cut(n.raftAddr(), alone.raftAddr())
					}
				}
			}
			c.Run(3 * time.Second)
			if leader.Serves() {
				t.Error("the isolated leader still serves")
			}
			if c.AwaitOther(leader, settleTime) == nil {
				t.Error("no other node took over")
			}
			c.Network.Heal()
			c.Run(5 * time.Second)
		})
		checkServes(t, c)
	})
}

// If a stale and a valid release arrive at the same time, exactly one waiter must get the key, and
// it must be the first.
func TestStaleReleaseNextToValidRelease(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		for range 20 {
			holder, stale, first, second := c.NewClient(1), c.NewClient(2), c.NewClient(3), c.NewClient(4)
			old := grant(t, stale, "key-0", 10*time.Second, time.Second)
			c.Run(2 * time.Second) // its lease expires
			held := grant(t, holder, "key-0", 10*time.Second, 5*time.Second)
			var calls sync.WaitGroup
			for _, waiter := range []*Client{first, second} {
				calls.Go(func() { waiter.Acquire(within(t, settleTime), "key-0", 9*time.Second, 2*time.Second) })
				c.Run(10 * time.Millisecond)
			}
			calls.Go(func() { stale.Release(within(t, settleTime), "key-0", old.Token) })
			holder.Release(within(t, settleTime), "key-0", held.Token)
			calls.Wait()
			for _, client := range []*Client{holder, stale, first, second} {
				client.Close()
			}
		}
	})
}

// A new cluster must not start before all of its members are running.
func TestFirstStartWaitsForAllMembers(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		fresh := prepare(c.config)
		defer fresh.Close()
		for i, n := range fresh.nodes {
			if i > 0 {
				c.Run(3 * time.Minute)
				if fresh.Leader() != nil {
					t.Error("the cluster started without all of its members")
				}
			}
			n.Start()
		}
		if !fresh.AwaitReady(settleTime) {
			t.Error("the cluster did not start with all of its members")
		}
	})
}

// A voter whose disk was erased must not vote, even if the cluster has no leader without it.
// Otherwise acknowledged entries could be lost.
func TestVoterWithErasedDiskDoesNotVote(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		client := c.NewClient(1)
		defer client.Close()
		held := grant(t, client, "key-0", 0, 200*time.Second)
		leader := c.Leader()
		erased := c.other(leader, client.random)
		erased.Crash()
		erased.Disk.erase()
		erased.Start()
		c.Run(5 * time.Second)
		leader.Crash()
		c.Run(20 * time.Second)
		if n := c.Leader(); n != nil {
			t.Fatalf("%s was elected with the vote of an erased node", n.Name)
		}
		leader.Start()
		c.Run(5 * time.Second)
		if o := client.Acquire(within(t, settleTime), "key-0", 0, time.Second); o == nil || o.Outcome != TimedOut {
			t.Errorf("got %v, but the key is held: %v", o, held)
		}
	})
}

// Only the leader has its own removal. Its log is too new to vote for the others.
func TestElectionWithATornNodeAndAHalfRemovedLeader(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *Cluster) {
		leader, torn, _ := roles(c)
		c.Isolate(leader)
		c.damageTails(torn)()
		if leader.Replica().RemoveMember(within(t, settleTime), leader.Name) == nil {
			t.Fatal("an isolated leader has committed its removal")
		}
		c.Run(settleTime / 3)
		c.Network.Heal()
		if c.AwaitOther(leader, healTimeout) == nil {
			t.Fatal("no other node serves")
		}
		leader.destroy()
		checkAgrees(t, c)
	})
}

// withTornTails runs a test without damage, and then with a torn tail on each of the nodes that it passes to tear.
func withTornTails(t *testing.T, nodes int, do func(t *testing.T, c *Cluster, tear func(newer, older *Node))) {
	timers := simulationTimers()
	timers.Grace = 10 * time.Second // also limits the wait for absent nodes
	for _, name := range []string{"none", "newer", "older", "newer by a power cut", "older by a power cut"} {
		torn, cut := strings.CutSuffix(name, " by a power cut")
		t.Run(name, func(t *testing.T) {
			inClusterWith(t, Config{Nodes: nodes, Timers: timers}, func(t *testing.T, c *Cluster) {
				do(t, c, func(newer, older *Node) {
					if n := map[string]*Node{"newer": newer, "older": older}[torn]; n != nil {
						n.Crash()
						n.Disk.mu.Lock()
						n.Disk.torn, n.Disk.cut = true, cut
						n.Disk.mu.Unlock()
					}
				})
			})
		})
	}
}

// Of three voters, two are left. One has never heard of the other.
func TestVoterWithAnOldConfigurationElectsANewMember(t *testing.T) {
	withTornTails(t, 3, func(t *testing.T, c *Cluster, tear func(newer, older *Node)) {
		leader, lagging, replaced := roles(c)
		lagging.Disk.SetFull(true)
		o := &operator{c, c.NewClient(0).random, time.Now().Add(healTimeout)}
		if err := errors.Join(o.grow(), o.remove(replaced)); err != nil {
			t.Fatal(err)
		}
		leader.destroy()
		tear(c.Node("n4"), lagging)
		c.Heal()
		checkAgrees(t, c)
	})
}

// The other voter needs the leader's vote, but lacks its last entry.
func TestHalfRemovedLeaderFinishesItsRemoval(t *testing.T) {
	withTornTails(t, 2, func(t *testing.T, c *Cluster, tear func(newer, older *Node)) {
		c.Run(3 * time.Second)
		leader := c.Leader()
		other := c.other(leader, c.NewClient(0).random)
		c.Isolate(leader)
		if err := leader.Replica().RemoveMember(within(t, settleTime), leader.Name); !errors.Is(err, replica.ErrUnknown) {
			t.Fatalf("got %v, want an unknown result", err)
		}
		tear(leader, other)
		c.Heal()
		if c.AwaitOther(leader, healTimeout) == nil {
			t.Fatal("the remaining voter does not serve")
		}
	})
}

// Damage destroys a committed removal on all other nodes, and looks like a torn write because an older version
// stored it. Only the removed node can hand that entry back, but it must not remain the leader.
func TestRemovedNodeDoesNotStayTheLeader(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		c.Run(3 * time.Second)
		removed, a, b := roles(c)
		if err := removed.Replica().RemoveMember(within(t, settleTime), removed.Name); err != nil {
			t.Fatal(err)
		}
		removal := removed.Replica().Status().Commit
		for _, n := range []*Node{a, b} {
			n.Crash()
			d := n.Disk
			d.mu.Lock()
			d.damaged, d.torn = d.deleteRange(removal, d.last), true
			d.mu.Unlock()
		}
		c.Run(time.Second)
		c.Heal()
		if c.AwaitOther(removed, healTimeout) == nil {
			t.Fatalf("no member serves, and the removed node has the role %s", removed.Replica().Status().Role)
		}
		if st := c.Leader().Replica().Status(); st.GracePeriod == 0 {
			t.Errorf("no grace period after the loss of entries: %+v", st)
		}
		removed.destroy()
		checkAgrees(t, c)
	})
}
