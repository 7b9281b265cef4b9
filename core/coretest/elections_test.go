package coretest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

const (
	// slowestSync is the slowest disk with which a majority must elect a leader.
	slowestSync = 2 * time.Second
	// voteSyncs is how many syncs a vote costs each node.
	voteSyncs = 3
	// stopTime is how long a stopping leader may wait for the others.
	stopTime = 10 * time.Second
)

// defaults configures a cluster with the timers of a real one.
func defaults(nodes int) Config { return Config{Nodes: nodes, Timers: replica.DefaultTimers()} }

// lagBehind slows a follower's disk, and commits entries until it lacks some. It then can't win an election.
func lagBehind(n *Node, sync time.Duration, lockOnce func() time.Duration) {
	n.Disk.Slow(sync)
	lockOnce()
	lockOnce()
}

// awaitTermAfter waits until a node has stored a later term.
func awaitTermAfter(t *testing.T, c *Cluster, n *Node, term uint64) {
	t.Helper()
	for start := time.Now(); n.Replica().Status().Term <= term; c.Run(10 * time.Millisecond) {
		if time.Since(start) > time.Minute {
			t.Fatal("no election")
		}
	}
}

// stopGracefully stops a node as SIGTERM does, and returns how long that took.
func stopGracefully(t *testing.T, n *Node) time.Duration {
	ctx, start := within(t, stopTime), time.Now()
	n.Replica().HandOver(within(t, 3*time.Second))
	n.Replica().AwaitSuccession(ctx)
	n.stop()
	return time.Since(start)
}

func TestOneElectionIsEnoughWithASlowVoter(t *testing.T) {
	for _, sync := range []time.Duration{700 * time.Millisecond, slowestSync} {
		withLocker(t, defaults(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
			leader, slow, fast := roles(c)
			term := leader.Replica().Status().Term
			lagBehind(slow, sync, lockOnce)
			leader.stop()

			awaitTermAfter(t, c, fast, term)
			c.Run(voteSyncs*sync - 100*time.Millisecond)
			for _, n := range []*Node{slow, fast} {
				st := n.Replica().Status()
				if got := st.Reason; st.ReasonCode != replica.ReasonSlowElection || !strings.HasSuffix(got, " on "+slow.Name) {
					t.Errorf("%v per sync: %s says %q", sync, n.Name, got)
				}
			}
			if c.AwaitLeader(settleTime) != fast {
				t.Fatalf("%v per sync: no leader", sync)
			}
			if got := fast.Replica().Status().Term - term; got != 1 {
				t.Errorf("%v per sync: got %d elections", sync, got)
			}
		})
	}
}

func TestACandidateWithAFastVoteWaitsForTheSlowOneThatItStillNeeds(t *testing.T) {
	withLocker(t, defaults(5), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		leader, slow, candidate := roles(c)
		rest := slices.DeleteFunc(c.existing(), func(n *Node) bool { return n == leader || n == slow || n == candidate })
		fast, lost := rest[0], rest[1]
		term := leader.Replica().Status().Term
		fast.stop() // so that it can't win
		lagBehind(slow, slowestSync, lockOnce)
		stopAll([]*Node{leader, lost})
		fast.restart()

		if c.AwaitLeader(2*voteSyncs*slowestSync+settleTime) != candidate {
			t.Fatal("no leader")
		}
		if got := candidate.Replica().Status().Term - term; got != 1 {
			t.Errorf("got %d elections", got)
		}
	})
}

func TestAMajorityElectsALeaderOnTheSlowestDisks(t *testing.T) {
	for name, depose := range map[string]func(t *testing.T, c *Cluster, leader *Node){
		"crashes":    func(_ *testing.T, _ *Cluster, leader *Node) { leader.stop() },
		"stops":      func(t *testing.T, _ *Cluster, leader *Node) { stopGracefully(t, leader) },
		"is cut off": func(_ *testing.T, c *Cluster, leader *Node) { c.Isolate(leader) },
		"stalls":     func(_ *testing.T, c *Cluster, leader *Node) { c.isolateFor(leader, time.Second) },
	} {
		for _, nodes := range []int{3, 5} {
			t.Run(fmt.Sprint("the leader of ", nodes, " ", name), func(t *testing.T) {
				withLocker(t, defaults(nodes), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
					leader, _, _ := roles(c)
					slowAll(c, slowestSync)
					start := time.Now()
					depose(t, c, leader)
					c.Run(time.Second)
					if c.AwaitLeader(5*time.Minute) == nil { // each split vote costs another election
						t.Fatal("no leader")
					}
					t.Log("elected after", time.Since(start).Round(time.Second))
					if took := lockOnce(); took > time.Minute {
						t.Error("the new leader grants no lock")
					}
				})
			})
		}
	}
}

// The followers that are down fail the first election at once, and are back for the second one.
func TestACandidateDoesNotWaitForAnElectionThatItCannotWin(t *testing.T) {
	for _, nodes := range []int{3, 5} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			withLocker(t, defaults(nodes), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
				leader, candidate, _ := roles(c)
				rest := slices.DeleteFunc(c.existing(), func(n *Node) bool { return n == leader || n == candidate })
				down, slow := rest[:nodes/2], rest[nodes/2:]
				for _, n := range down {
					n.stop()
				}
				lockOnce() // so that they can't win
				for _, n := range slow {
					n.Disk.Slow(slowestSync)
				}
				c.Isolate(leader)
				c.Network.Elect(candidate.raftAddr())
				c.Run(100 * time.Millisecond)
				for _, n := range down {
					n.restart()
				}
				start := time.Now()
				c.AwaitOther(leader, time.Minute)
				if took := time.Since(start); took > 3*time.Second {
					t.Errorf("the failover took %v", took)
				}
			})
		})
	}
}

// The voter gives up on the candidate, which is still storing its own vote, and becomes a candidate itself.
func TestASlowVoterFollowsAnEvenSlowerCandidate(t *testing.T) {
	withLocker(t, defaults(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		leader, voter, candidate := roles(c)
		term := leader.Replica().Status().Term
		lagBehind(voter, slowSync, lockOnce)
		candidate.Disk.Slow(slowestSync)
		leader.stop()
		if c.AwaitLeader(time.Minute) != candidate {
			t.Fatal("no leader")
		}
		if got := candidate.Replica().Status().Term - term; got != 1 {
			t.Errorf("got %d elections", got)
		}
	})
}

func TestAStoppingLeaderStaysUntilTheOthersCanCommit(t *testing.T) {
	withLocker(t, defaults(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		leader, fast, slow := roles(c)
		lagBehind(slow, 700*time.Millisecond, lockOnce)
		if took := stopGracefully(t, leader); took >= stopTime {
			t.Errorf("it stayed for %v", took)
		}
		for range 3 {
			took := lockOnce()
			if took > 3*time.Second || !fast.Serves() {
				t.Fatalf("an acquire took %v, and the successor is a %s", took, fast.Replica().Status().Role)
			}
		}
	})
}

func TestAStoppingLeaderStaysForAnElectionThatOutlastsTheHandOver(t *testing.T) {
	inClusterWith(t, defaults(3), func(t *testing.T, c *Cluster) {
		leader, successor, _ := roles(c)
		successor.Disk.Slow(300 * time.Millisecond)
		err := leader.Replica().TransferLeadership(within(t, 400*time.Millisecond), successor.Name)
		if err == nil {
			t.Fatal("the transfer ended in time")
		}
		leader.Replica().AwaitSuccession(within(t, stopTime))
		if leader.Replica().Status().Role == replica.Leader {
			t.Error("it left before the successor asked for its vote")
		}
	})
}

func TestAStoppingLeaderStartsNoElection(t *testing.T) {
	withLocker(t, defaults(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
		leader, successor, lagging := roles(c)
		lagging.stop()
		lockOnce()
		leader.Replica().HandOver(within(t, stopTime))
		leader.Replica().AwaitSuccession(within(t, stopTime))
		term := leader.Replica().Status().Term

		successor.stop()
		lagging.restart()
		c.Network.Elect(leader.raftAddr())
		c.Run(stopTime)
		if got := leader.Replica().Status().Term - term; got != 0 {
			t.Errorf("got %d elections", got)
		}
	})
}

func TestAStoppingLeaderStaysNoLongerThanItHelps(t *testing.T) {
	for name, s := range map[string]struct {
		harm  func(c *Cluster, follower *Node)
		limit time.Duration
	}{
		"is healthy":     {func(*Cluster, *Node) {}, 100 * time.Millisecond},
		"has just ended": {func(_ *Cluster, n *Node) { n.stop() }, 100 * time.Millisecond},
		"is cut off":     {func(c *Cluster, n *Node) { c.Isolate(n); c.Run(5 * time.Second) }, 100 * time.Millisecond},
		"ends meanwhile": {func(c *Cluster, n *Node) { n.Disk.Slow(slowestSync); c.after(time.Second, n.stop) }, 2 * time.Second},
		"is too slow":    {func(_ *Cluster, n *Node) { n.Disk.Slow(slowestSync) }, stopTime},
	} {
		inClusterWith(t, defaults(3), func(t *testing.T, c *Cluster) {
			leader, _, follower := roles(c)
			s.harm(c, follower)
			if took := stopGracefully(t, leader); took > s.limit {
				t.Errorf("a follower %s: the leader stayed for %v, want at most %v", name, took, s.limit)
			}
		})
	}
}

// A holder with the default lease has 9.25 seconds left at worst, and its renewal takes one more sync.
func TestAFailoverWithOneSlowFollowerLeavesTimeForARenewal(t *testing.T) {
	const sync = time.Second
	for name, s := range map[string]struct {
		slowWins bool
		limit    time.Duration // from the start of the election
	}{
		"the fast node wins": {false, voteSyncs*sync + sync},  // the missed entries, the no-op and the epoch share a sync
		"the slow node wins": {true, voteSyncs*sync + 2*sync}, // it stores the no-op, and then the epoch
	} {
		withLocker(t, defaults(3), func(t *testing.T, c *Cluster, lockOnce func() time.Duration) {
			leader, slow, winner := roles(c)
			term := leader.Replica().Status().Term
			lockOnce()
			c.Run(time.Second)
			if s.slowWins {
				winner = slow
				slow.Disk.Slow(sync)
			} else {
				lagBehind(slow, sync, lockOnce)
			}
			leader.Crash()
			if s.slowWins {
				c.Network.Elect(slow.raftAddr())
			} else {
				awaitTermAfter(t, c, winner, term)
			}

			const slack = 200 * time.Millisecond
			if c.AwaitOther(leader, s.limit+slack) != winner {
				t.Errorf("%s: after %v, it has %+v", name, s.limit+slack, winner.Replica().Status())
			}
		})
	}
}
