package coretest

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// foundWithoutThird starts stopped, empty nodes, one of which fails before the first election. It gives the others
// time to elect a leader, which can't ask that node for its version.
func (s scene) foundWithoutThird(waives bool) {
	s.t.Helper()
	nodes := s.existing()
	restartAll(nodes)
	if waives {
		s.Run(100 * time.Millisecond) // until the nodes have found their disks empty
		s.must(nodes[0].Replica().WaiveGracePeriod())
	}
	first := -1
	for waited := time.Duration(0); first < 0 && waited < healTimeout; waited += time.Millisecond {
		s.Run(time.Millisecond)
		first = slices.IndexFunc(nodes, func(n *Node) bool { return n.Disk.voters() != nil })
	}
	if first < 0 {
		s.t.Fatal("no node has started the cluster")
	}

	stopAll(nodes)
	restartAll([]*Node{nodes[first], nodes[(first+1)%len(nodes)]})
	s.Run(10 * time.Second)
}

// replaceMachines stops all nodes, and leaves them nothing that shows an earlier cluster.
func (s scene) replaceMachines() {
	stopAll(s.existing())
	s.unmount(s.existing())
	for _, n := range s.existing() {
		n.marker.Store(nil)
	}
}

// foundWithoutIdentity replaces the cluster with one on new machines that has started without its third founder.
// That node is still down, because the cluster gets an identity as soon as it answers.
func (s scene) foundWithoutIdentity() {
	s.t.Helper()
	s.replaceMachines()
	s.foundWithoutThird(false)
	if level := s.nextLeaderStatus().Level; level >= lock.IdentityLevel {
		s.t.Fatalf("got the feature level %d without the third founder", level)
	}
}

// third returns the founder that is down.
func (s scene) third() *Node { return slices.DeleteFunc(s.existing(), (*Node).Runs)[0] }

// wantWaitFor expects a leader that names the absent founder. Waiting leaders give way, so there isn't always one.
func (s scene) wantWaitFor(absent *Node) {
	s.t.Helper()
	explains := func(n *Node) bool {
		r := n.Replica()
		if r == nil {
			return false
		}
		st := r.Status()
		return st.ReasonCode == replica.ReasonAbsentFounder && strings.Contains(st.Reason, "members: "+absent.Name)
	}
	s.must(await(healTimeout, func() error {
		if !slices.ContainsFunc(s.existing(), explains) {
			return errors.New("no node says what the cluster is waiting for")
		}
		return nil
	}))
}

func (s scene) startThird() {
	restartAll(s.existing())
	s.settle()
}

// loseMounts stops all nodes and empties their disks. It returns the function that mounts the old ones again.
func (s scene) loseMounts() (mount func()) {
	stopAll(s.existing())
	s.hasServed.Store(true)
	return s.unmount(s.existing())
}

func (s scene) grantAbove(token uint64) uint64 {
	s.t.Helper()
	next := s.grant()
	if next <= token {
		s.t.Errorf("got token %d after %d", next, token)
	}
	return next
}

// wantSafeReturn restarts all nodes on other data, and expects a grace period and higher tokens.
func (s scene) wantSafeReturn(mount func()) {
	s.t.Helper()
	token := s.grant()
	stopAll(s.existing())
	mount()
	restartAll(s.existing())
	if s.nextLeaderStatus().GracePeriod == 0 {
		s.t.Error("the older data is served without a grace period")
	}
	s.settle()
	s.grantAbove(token)
}

func TestClusterGetsItsIdentityWhenTheLastFounderReturns(t *testing.T) {
	inScene(t, func(s scene) {
		s.foundWithoutIdentity()
		token := s.grant()
		s.startThird()
		if st := s.nextLeaderStatus(); st.Level != lock.BaseLevel || s.identity() == (lock.Identity{}) {
			s.t.Errorf("got the feature level %d, and the identity %v", st.Level, s.identity())
		}
		s.grantAbove(token)
	})
}

func TestTokensKeepRisingIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inScene(t, func(s scene) {
		s.restore(s.backup())
		token := s.grant()
		for _, waives := range []bool{false, true} {
			s.loseMounts()
			s.foundWithoutThird(waives)
			s.wantNoService()
			s.wantWaitFor(s.third())
			s.startThird()
			token = s.grantAbove(token)
			if reportsLoss := !s.nextLeaderStatus().LostAt.IsZero(); reportsLoss == waives {
				s.t.Errorf("waived: %v, but loss reported: %v", waives, reportsLoss)
			}
		}
	})
}

func TestLostFounderIsReplacedByEmptyingAllNodes(t *testing.T) {
	inScene(t, func(s scene) {
		s.restore(s.backup())
		token, backup := s.grant(), s.backup()
		s.loseMounts()
		s.foundWithoutThird(false)

		lost := s.third()
		lost.Disk.clear()
		lost.marker.Store(nil)
		s.exited = nil // the others know the replacement as a voter
		s.wantWaitFor(lost)
		lost.restart()
		s.wantNoService()

		s.startWithoutMounts()
		if st := s.nextLeaderStatus(); st.Level != lock.Level || st.LostAt.IsZero() {
			s.t.Errorf("got the feature level %d, and a loss at %v", st.Level, st.LostAt)
		}
		token = s.grantAbove(token)
		s.restore(backup)
		s.grantAbove(token)
	})
}

func TestClusterStartsAfterALossWithoutAFounderThatHasAnswered(t *testing.T) {
	inScene(t, func(s scene) {
		s.loseMounts()
		nodes := s.existing()
		restartAll(nodes)
		late := slices.Clone(nodes)
		for waited := time.Duration(0); len(late) > 1 && waited < healTimeout; waited += time.Millisecond {
			s.Run(time.Millisecond)
			late = slices.DeleteFunc(late, func(n *Node) bool { return n.Disk.voters() != nil })
		}
		nodes[0].stop()
		if level := s.nextLeaderStatus().Level; level != lock.Level {
			s.t.Errorf("got the feature level %d", level)
		}
	})
}

func TestMountsReturnSafelyIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inScene(t, func(s scene) {
		s.foundWithoutIdentity()
		s.grant()
		mount := s.loseMounts()
		s.foundWithoutThird(false)
		s.startThird()
		s.wantSafeReturn(mount)
	})
}

func TestRollbackIsNoticedIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inScene(t, func(s scene) {
		s.foundWithoutIdentity()
		s.grant()
		toCopy := s.copyAll()
		restartAll(s.existing())
		s.settle()
		s.wantSafeReturn(toCopy)
	})
}

// copyAll stops all nodes, and returns the function that rolls their disks back to this moment.
func (s scene) copyAll() (toCopy func()) {
	stopAll(s.existing())
	returns := []func(){s.Ledger.copy(), s.Network.rewind}
	for _, n := range s.existing() {
		returns = append(returns, n.Disk.copy())
	}
	return func() {
		for _, undo := range returns {
			undo()
		}
	}
}

// Two clusters without an identity would mix their logs here.
func TestRollingReturnOfMountsIsSafeIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inScene(t, func(s scene) {
		nodes := s.existing()
		s.foundWithoutIdentity()
		for range 10 {
			s.grant()
		}
		stopAll(nodes)
		mounts := map[*Node]func(){}
		for _, n := range nodes {
			mounts[n] = n.Disk.copy()
		}
		s.loseMounts()
		s.foundWithoutThird(false)
		s.startThird()
		for range 12 {
			s.grant()
		}
		token, leader := s.grant(), s.Leader()

		followers := slices.DeleteFunc(slices.Clone(nodes), func(n *Node) bool { return n == leader })
		for _, n := range append(followers, leader) {
			s.Run(300 * time.Millisecond)
			n.stop()
			mounts[n]()
			n.restart()
		}
		if s.nextLeaderStatus().GracePeriod == 0 {
			s.t.Error("the older data is served without a grace period")
		}
		s.Run(5 * time.Second)
		s.grantAbove(token)
	})
}
