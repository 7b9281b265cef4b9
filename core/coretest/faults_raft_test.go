package coretest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// roles returns the leader and two followers, when the leader knows their health.
func roles(c *Cluster) (leader, a, b *Node) {
	c.Run(3 * time.Second)
	leader = c.Leader()
	rest := slices.DeleteFunc(c.existing(), func(n *Node) bool { return n == leader })
	return leader, rest[0], rest[1]
}

// hold acquires the key "held" for longer than any test, and returns a check that nobody else gets it.
func hold(t *testing.T, c *Cluster) (check func()) {
	client := c.NewClient(1)
	defer client.Close()
	held := grant(t, client, "held", 0, 250*time.Second)
	return func() {
		t.Helper()
		defer client.Close()
		c.Run(settleTime)
		if o := client.Acquire(within(t, settleTime), "held", 0, time.Second); o == nil || o.Outcome != TimedOut {
			t.Errorf("got %v, but the key is held: %v", o, held)
		}
	}
}

// fallBehind crashes a follower, and lets the others continue until it needs a snapshot.
func fallBehind(c *Cluster, n *Node) {
	n.Crash()
	withLoad(c, busyWork, func() { c.Run(4 * snapshotInterval) })
	c.Run(4 * snapshotInterval)
	c.Leader().Compact()
}

func checkAgrees(t *testing.T, c *Cluster) {
	t.Helper()
	if err := await(2*settleTime, c.agrees); err != nil {
		t.Fatal(err)
	}
}

// A grant is only on the leader and one follower. The leader crashes, and an old snapshot arrives.
func TestLateSnapshotLosesNoGrant(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		leader, follower, lagging := roles(c)
		fallBehind(c, follower)
		arrival := time.Now().Add(3 * settleTime)
		c.Network.setMishaps(func(_ string, request any) mishap {
			if kindOf(request) == snapshotRPC {
				return mishap{repeatedRequest, time.Until(arrival)}
			}
			return mishap{}
		})
		follower.Start()
		checkAgrees(t, c)
		if c.Network.events.all()[string(repeatedRequest)] == 0 {
			t.Fatal("the follower got no snapshot")
		}
		c.Run(time.Until(arrival) - time.Second)
		c.Isolate(lagging)
		check := hold(t, c)
		leader.Crash()
		c.Run(2 * time.Second)
		follower.reboot()
		c.Network.Heal()
		check()
	})
}

// The voter last voted for a node that has missed a grant since. It crashes at each write of its next vote in
// turn. That node then asks for a vote in the same term.
func TestCrashDuringAVoteLosesNoGrant(t *testing.T) {
	const voteWrites = 3 // without the workaround: the current term, and the two parts of the vote
	const attempts = 4   // raft's timers are random, and one attempt can miss the bug
	for _, writes := range slices.Repeat([]int{1, 2, voteWrites}, attempts) {
		inCluster(t, 3, func(t *testing.T, c *Cluster) {
			stale, next, voter := roles(c)
			if vote, _ := voter.Disk.OpenStable().Get([]byte("LastVoteCand")); string(vote) != stale.raftAddr() {
				next, voter = voter, next
			}
			voter.Crash()
			if err := stale.TransferTo(next.Name, transferTimeout); err != nil {
				t.Fatal(err)
			}
			c.Run(time.Second)
			voter.Start()
			checkAgrees(t, c)
			c.Isolate(stale)
			check := hold(t, c)
			c.Run(2 * time.Second)

			const writeTime = 10 * time.Millisecond
			voter.Disk.Slow(writeTime / syncs[valueWrite])
			voter.Disk.mu.Lock()
			voter.Disk.random = rand.New(allOnes{})
			voter.Disk.mu.Unlock()
			c.Network.Elect(next.raftAddr())
			c.Run(time.Duration(writes)*writeTime - writeTime/2)
			voter.Crash()
			next.Crash()
			stale.Crash()
			voter.Disk.Slow(0)
			c.Network.Heal()
			voter.Start()
			stale.Start()
			c.Run(writeTime)
			c.Network.Elect(stale.raftAddr())
			check()
		})
	}
}

// allOnes is a source of random numbers with which a crash loses the value that is being written.
type allOnes struct{}

func (allOnes) Uint64() uint64 { return ^uint64(0) }

func TestFollowerCatchesUpAfterALostReply(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		_, follower, _ := roles(c)
		fallBehind(c, follower)
		installed, lost := false, false
		c.Network.setMishaps(func(to string, request any) mishap {
			installed = installed || kindOf(request) == snapshotRPC
			if a, ok := request.(*raft.AppendEntriesRequest); ok && len(a.Entries) > 0 && to == follower.raftAddr() && installed && !lost {
				lost = true
				return mishap{kind: lostReply}
			}
			return mishap{}
		})
		follower.Start()
		checkAgrees(t, c)
		check := hold(t, c)
		checkAgrees(t, c)
		if got := c.Network.events.all(); got[string(lostReply)] != 1 || got["snapshots sent"] != 1 {
			t.Errorf("got %v, want one snapshot and one lost reply", got)
		}
		follower.reboot()
		checkAgrees(t, c)
		check()
	})
}

func TestLeaderServesAgainAfterTwoFailedTransfers(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		leader, slow, _ := roles(c)
		c.Network.Late(leader.raftAddr(), slow.raftAddr(), rpcTimeout-100*time.Millisecond)
		check := hold(t, c)
		for range 2 {
			if err := leader.TransferTo(slow.Name, transferTimeout); err == nil {
				t.Fatal("a member that lacks an entry has taken over")
			}
			c.Run(time.Millisecond)
		}
		c.Network.Elect(leader.raftAddr())
		c.Run(3 * time.Second)
		if !leader.Serves() {
			t.Error("the leader was elected again, but does not serve")
		}
		c.Network.Heal()
		check()
	})
}

// This leader can commit, but gets no confirmation of its state.
func TestElectedNodeThatDoesNotServeGivesWay(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		_, stuck, _ := roles(c)
		c.Network.setMishaps(func(to string, request any) mishap {
			if kindOf(request) == statusRPC {
				return mishap{kind: lostRequest}
			}
			return mishap{}
		})
		c.Network.Elect(stuck.raftAddr())
		c.Run(8 * time.Second)
		if st := stuck.Replica().Status(); st.Leader.ID != stuck.Name || st.Ready {
			t.Fatalf("want a leader that does not serve, got %+v", st)
		}
		c.Run(2*time.Second + 10*time.Millisecond)
		if stuck.Replica().Status().Leader.ID == stuck.Name {
			t.Error("the node still leads after 10 s")
		}
		c.Network.setMishaps(nil)
		checkAgrees(t, c)
	})
}

func TestSlowRestoreKeepsItsLeader(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		m, e := lock.New(), lock.Entry{First: 1}
		for i := range 2000 {
			e.Commands = append(e.Commands, lock.Command{Kind: lock.KindGrant, Key: fmt.Sprintf("%0128d", i), Lease: time.Minute})
		}
		m.Apply(&e, &lock.Outcome{})
		var backup bytes.Buffer
		if _, err := m.Snapshot().WriteTo(&backup); err != nil {
			t.Fatal(err)
		}
		leader, a, b := roles(c)
		c.Network.Late(leader.raftAddr(), a.raftAddr(), time.Second)
		c.Network.Late(leader.raftAddr(), b.raftAddr(), time.Second)
		start := time.Now()
		if err := leader.Replica().RestoreSnapshot(t.Context(), &backup, false); err != nil || time.Since(start) < 15*time.Second {
			t.Errorf("got %v after %v, want a slow success", err, time.Since(start))
		}
	})
}

// A node that has missed an election gets a late request to take over. So it campaigns in the term of the leader,
// and receives its heartbeats. The leader crashes, and only the third node has the log to succeed it.
func TestCandidateOfALateTransferVotesAfterTheLeaderCrashes(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		successor, leader, lagging := roles(c)
		lagging.Crash()
		if err := successor.TransferTo(leader.Name, transferTimeout); err != nil {
			t.Fatal(err)
		}
		c.Run(time.Second)
		check := hold(t, c)

		lose := func(kinds ...rpcKind) {
			c.Network.setMishaps(func(to string, request any) mishap {
				if to == lagging.raftAddr() && slices.Contains(kinds, kindOf(request)) {
					return mishap{kind: lostRequest}
				}
				return mishap{}
			})
		}
		lose(appendRPC, heartbeatRPC)
		lagging.Start()
		c.Run(10 * time.Millisecond)
		c.Network.Elect(lagging.raftAddr())
		c.Run(10 * time.Millisecond)
		lose(appendRPC)
		c.Run(400 * time.Millisecond) // less than an election timeout
		if st := lagging.Replica().Status(); st.Leader.ID != leader.Name {
			t.Fatalf("want a node that knows the leader, got %+v", st)
		}

		leader.Crash()
		c.Network.setMishaps(nil)
		c.Run(settleTime)
		if !successor.Serves() {
			t.Fatalf("no leader; the lagging node has the status %+v", lagging.Replica().Status())
		}
		check()
	})
}
