package coretest

import (
	"bytes"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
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

// move restarts all nodes, and some of them at new addresses.
func (s scene) move(moved ...*Node) {
	nodes := s.existing()
	stopAll(nodes)
	s.readdress(moved...)
	restartAll(nodes)
}

func TestClusterWithoutAnIdentityMoves(t *testing.T) {
	inOldScene(t, func(s scene) {
		s.move(s.existing()...)
		s.wantMovedInFirstLife()
		if level := s.Leader().Replica().Status().Level; level != lock.BaseLevel {
			t.Errorf("got level %d", level)
		}
	})
}

func TestFirstIdentityIsTheLifeOfAMoveAndRefusesTheOriginals(t *testing.T) {
	inOldScene(t, func(s scene) {
		nodes := s.existing()
		introduce := func(n *Node) replica.Introduction {
			r, err := replica.New(n.options())
			s.must(err)
			return r.Introduction()
		}
		original := introduce(nodes[0])
		s.readdress(nodes...)
		moved := introduce(nodes[0])
		restartAll(nodes)
		s.wantMovedInFirstLife()
		s.must(nodes[2].Replica().Admit(nodes[0].Name, moved))
		if nodes[2].Replica().Admit(nodes[0].Name, original) == nil {
			t.Error("the original of a moved node is admitted")
		}

		first := s.identity()
		s.move(nodes...)
		s.settle()
		if !s.identity().Supersedes(first) {
			t.Errorf("the next move has changed the identity %v to %v", first, s.identity())
		}
	})
}

func TestIdentityFromAMoveOfOneVoterDoesNotCountForALaterMove(t *testing.T) {
	inOldScene(t, func(s scene) {
		nodes := s.existing()
		s.move(nodes[0])
		s.settle()
		first, addresses := s.identity(), []string{nodes[0].address(), nodes[1].address()}
		for _, n := range nodes[:2] {
			s.move(n)
			s.settle()
		}

		stopAll(nodes)
		for i, n := range nodes[:2] {
			s.assign(n, addresses[i])
		}
		listAll(nodes)
		restartAll(nodes)
		s.settle()
		if !s.identity().Supersedes(first) {
			t.Errorf("the return of two voters has changed the identity %v to %v", first, s.identity())
		}
	})
}

func TestMoveBeginsALifeWhenARemovalMakesItOneOfMostVoters(t *testing.T) {
	untilItHappens(t, "a removal during the move", func(s scene) bool {
		fourth := s.Add(s.nextName())
		s.must(s.Leader().Replica().AddMember(s.t.Context(), fourth.member()))
		s.settle()
		s.must(s.Leader().Replica().PromoteMember(s.t.Context(), fourth.Name))
		s.settle()

		// Nodes ask each other at whole seconds, and a leader removes nobody before it knows that the others are healthy.
		s.Run(time.Until(time.Now().Truncate(time.Second).Add(1900 * time.Millisecond)))
		nodes, before := s.existing(), s.identity()
		s.move(nodes[:2]...)
		leader := s.AwaitLeader(healTimeout)
		isUnstored := len(unstoredNodes(leader.Replica(), nodes)) == 2
		hasAgreed := leader == fourth // it needs the vote of a moved node
		if !isUnstored || !hasAgreed {
			return false
		}
		if err := leader.Replica().RemoveMember(s.t.Context(), nodes[2].Name); err != nil {
			return false
		}
		nodes[2].stop()
		s.Run(settleTime)
		s.must(checkAddresses(s.AwaitLeader(healTimeout).Replica(), nodes[:2]))
		if !s.identity().Supersedes(before) {
			t.Errorf("got %v after %v", s.identity(), before)
		}
		return true
	})
}

func TestClusterMovesBeforeItsFirstEpoch(t *testing.T) {
	untilItHappens(t, "a stop before the first election", func(s scene) bool {
		if !s.foundWithoutElection() {
			return false
		}
		s.readdress(s.existing()...)
		restartAll(s.existing())
		s.wantMovedInFirstLife()
		return true
	})
}

// untilItHappens repeats a scene until it reports an event that depends on Raft's random timers.
func untilItHappens(t *testing.T, event string, attempt func(s scene) bool) {
	t.Helper()
	const maxAttempts = 60
	hasHappened := false
	for i := 0; i < maxAttempts && !hasHappened; i++ {
		inScene(t, func(s scene) { hasHappened = attempt(s) })
	}
	if !hasHappened {
		t.Errorf("no attempt has led to %s", event)
	}
}

// foundWithoutElection replaces the cluster with one on new machines, and stops it when all nodes have stored the
// voters. It returns false if a leader was elected by then.
func (s scene) foundWithoutElection() bool {
	s.replaceMachines()
	nodes := s.existing()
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
	for _, moved := range []int{1, 2, 3} {
		event := fmt.Sprintf("the loss of the last of %d addresses", moved)
		untilItHappens(t, event, func(s scene) bool { return s.interruptAndFinishMove(moved) })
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
