package coretest

import (
	"bytes"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestMoveOfMostVotersBeginsOneNewLifeWithoutAGracePeriod(t *testing.T) {
	for moved, wantsNewLife := range map[int]bool{1: false, 2: true, 3: true} {
		inScene(t, func(s scene) {
			nodes, before := s.existing(), s.identity()
			original := nodes[0].Replica().Introduction()
			stopAll(nodes)
			s.readdress(nodes[:moved]...)
			restartAll(nodes)
			if st := s.AwaitLeader(healTimeout).Replica().Status(); st.GracePeriod > 0 {
				t.Errorf("%d moved: got %+v", moved, st)
			}
			s.settle()
			s.must(checkAddresses(s.Leader().Replica(), nodes))
			if s.identity().Supersedes(before) != wantsNewLife {
				t.Errorf("%d moved: got %v after %v", moved, s.identity(), before)
			}
			if uint32(s.identity().Life) != uint32(before.Life) {
				t.Errorf("%d moved: clients would take %v for a restored copy of %v", moved, s.identity(), before)
			}
			isRefused := nodes[2].Replica().Admit(nodes[0].Name, original) != nil
			if isRefused != wantsNewLife {
				t.Errorf("%d moved: the original of a moved node is refused: %t", moved, isRefused)
			}
			s.wantRestartWithoutGracePeriod()
		})
	}
}

func TestMemberThatMissedTheLifeOfAMoveGetsIn(t *testing.T) {
	inScene(t, func(s scene) {
		nodes, before := s.existing(), s.identity()
		stopAll(nodes)
		late, unmoved := nodes[0], nodes[0].Disk.copy()
		s.readdress(nodes...)
		restartAll(nodes)
		s.settle()
		if s.Leader() == late {
			s.must(late.TransferTo("", time.Minute))
			s.settle()
		}

		late.stop()
		unmoved()
		late.marker.Store(nil)
		late.restart()
		s.must(s.Leader().TransferTo(s.followerBeside(late).Name, time.Minute)) // the next leader doesn't count on its lost entries
		s.settle()
		if got := late.Replica().Identity(); got != s.identity() || got == before {
			t.Errorf("got %v in the cluster %v", got, s.identity())
		}
	})
}

// followerBeside returns the follower that is not the given node.
func (s scene) followerBeside(than *Node) *Node {
	for _, n := range s.existing() {
		if n != than && n != s.Leader() {
			return n
		}
	}
	return nil
}

func TestClusterWithoutAnIdentityMoves(t *testing.T) {
	inSceneAt(t, lock.IdentityLevel-1, func(s scene) {
		nodes := s.existing()
		stopAll(nodes)
		for _, n := range nodes {
			n.level.Store(lock.Level)
		}
		s.readdress(nodes...)
		restartAll(nodes)
		s.settle()
		s.must(checkAddresses(s.Leader().Replica(), nodes))
		if level := s.Leader().Replica().Status().Level; level != lock.BaseLevel {
			t.Errorf("got level %d", level)
		}
	})
}

func TestIdentityFromTheMiddleOfAMoveIsTheLifeOfThatMove(t *testing.T) {
	inSceneAt(t, lock.IdentityLevel-1, func(s scene) {
		nodes := s.existing()
		stopAll(nodes)
		for _, n := range nodes {
			n.level.Store(lock.Level)
		}
		s.readdress(nodes...)
		restartAll(nodes)
		leader := s.AwaitLeader(healTimeout)
		s.must(leader.Replica().Finalize(s.t.Context())) // before its next attempt to store the addresses
		s.wantMovedInFirstLife()
	})
}

func TestClusterMovesBeforeItsFirstEpoch(t *testing.T) {
	const maxAttempts = 40 // Raft's random timers decide whether an election comes before the stop
	hasMoved := false
	for attempt := 0; attempt < maxAttempts && !hasMoved; attempt++ {
		inScene(t, func(s scene) {
			if !s.foundWithoutElection() {
				return
			}
			s.readdress(s.existing()...)
			restartAll(s.existing())
			s.wantMovedInFirstLife()
			hasMoved = true
		})
	}
	if !hasMoved {
		t.Error("every attempt has elected a leader")
	}
}

// foundWithoutElection replaces the cluster with one on new machines, and stops it when all nodes have stored the
// voters. It returns false if a leader was elected by then.
func (s scene) foundWithoutElection() bool {
	nodes := s.existing()
	stopAll(nodes)
	s.unmount(nodes)
	for _, n := range nodes {
		n.marker.Store(nil)
	}
	restartAll(nodes)
	lacksVoters := func(n *Node) bool { return n.Disk.voters() == nil }
	for waited := time.Duration(0); slices.ContainsFunc(nodes, lacksVoters); waited += time.Millisecond {
		if waited > healTimeout {
			s.t.Fatal("a node has not started the cluster")
		}
		s.Run(time.Millisecond)
	}
	hasEntries := func(n *Node) bool { return n.Replica().Status().Last > 1 }
	wasElected := slices.ContainsFunc(nodes, hasEntries)
	stopAll(nodes)
	return !wasElected
}

// wantMovedInFirstLife expects a finished move without a second life, which would refuse a member that missed the first.
func (s scene) wantMovedInFirstLife() {
	s.t.Helper()
	s.settle()
	s.must(checkAddresses(s.Leader().Replica(), s.existing()))
	if got := s.identity(); got.Generation != 1 {
		s.t.Errorf("got the identity %v", got)
	}
}

func TestMemberWithoutAVoteGetsInAfterAMoveWithItsOldList(t *testing.T) {
	inScene(t, func(s scene) {
		voters, before := s.existing(), s.identity()
		learner := s.Add(s.nextName())
		s.must(s.Leader().Replica().AddMember(s.t.Context(), learner.member()))
		s.settle()

		stopAll(s.existing())
		oldList := learner.listed.Load()
		s.readdress(voters...)
		learner.listed.Store(oldList)
		restartAll(s.existing())
		s.settle()
		if got := learner.Replica().Identity(); got != s.identity() || got == before {
			t.Errorf("got %v in the cluster %v", got, s.identity())
		}
	})
}

func TestMoveResumesAfterAPartition(t *testing.T) {
	inScene(t, func(s scene) {
		nodes := s.existing()
		stopAll(nodes)
		s.readdress(nodes...)
		s.partitionWhenWritten(nodes[0].address())
		s.Network.Heal()
		s.settle()
		s.must(checkAddresses(s.Leader().Replica(), nodes))
	})
}

func TestInterruptedMoveGrantsLocksAndAnAdminCanFinishIt(t *testing.T) {
	const maxAttempts = 40 // Raft's random timers decide whether the address is lost
	for _, moved := range []int{1, 2, 3} {
		wasLost := false
		for attempt := 0; attempt < maxAttempts && !wasLost; attempt++ {
			inScene(t, func(s scene) { wasLost = s.interruptAndFinishMove(moved) })
		}
		if !wasLost {
			t.Errorf("%d moved: no attempt has lost the last address", moved)
		}
	}
}

// interruptAndFinishMove stops the leader when it has written the last new address, and reports whether the next leader lacked it.
func (s scene) interruptAndFinishMove(moved int) (wasLost bool) {
	nodes, token := s.existing(), s.grant()
	stopAll(nodes)
	s.readdress(nodes[:moved]...)
	writer := s.partitionWhenWritten(nodes[moved-1].address())
	stopAll(nodes)
	s.Network.Heal()

	restartAll(slices.DeleteFunc(slices.Clone(nodes), func(n *Node) bool { return n == writer }))
	s.Run(settleTime)
	writer.restart()
	s.Run(settleTime)
	if next := s.grant(); next <= token {
		s.t.Errorf("%d moved: got token %d after %d", moved, next, token)
	}

	leader, identity := s.Leader().Replica(), s.identity()
	wasLost = checkAddresses(leader, nodes) != nil
	s.must(s.finishMove(s.t.Context(), leader, nodes))
	s.settle()
	s.must(checkAddresses(s.Leader().Replica(), nodes))
	if s.identity() != identity {
		s.t.Errorf("%d moved: the identity %v has become %v", moved, identity, s.identity())
	}
	return wasLost
}

// partitionWhenWritten starts the nodes, and cuts all links as soon as one node has an address in its log. It returns that node.
func (s scene) partitionWhenWritten(address string) *Node {
	s.t.Helper()
	nodes := s.existing()
	var writer atomic.Pointer[Node]
	for _, n := range nodes {
		n.Disk.mu.Lock()
		stored := n.Disk.stored
		n.Disk.stored = func(l *raft.Log) {
			stored(l)
			hasAddress := l.Type == raft.LogConfiguration && bytes.Contains(l.Data, []byte(address))
			if hasAddress && writer.Load() == nil {
				writer.Store(n)
				for _, each := range nodes {
					s.Isolate(each)
				}
			}
		}
		n.Disk.mu.Unlock()
	}
	restartAll(nodes)
	s.Run(healTimeout)
	if writer.Load() == nil {
		s.t.Fatalf("no node has written %s", address)
	}
	return writer.Load()
}
