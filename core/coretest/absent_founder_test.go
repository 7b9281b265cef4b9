package coretest

import (
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// foundWithoutThird starts stopped, empty nodes, one of which fails before the first election. The first leader can't ask
// it for its version, so the cluster starts at the first feature level and has no identity.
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
	if level := s.nextLeaderStatus().Level; level > lock.RecoveryLevel {
		s.t.Fatalf("got the feature level %d without the third founder", level)
	}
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

func TestTokensKeepRisingIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inScene(t, func(s scene) {
		s.restore(s.backup())
		token := s.grant()
		for _, waives := range []bool{false, true} {
			s.loseMounts()
			s.foundWithoutThird(waives)
			token = s.grantAbove(token)
			if reportsLoss := !s.nextLeaderStatus().LostAt.IsZero(); reportsLoss == waives {
				s.t.Errorf("waived: %v, but loss reported: %v", waives, reportsLoss)
			}
		}
	})
}

func TestMountsReturnSafelyIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inScene(t, func(s scene) {
		s.restore(s.backup())
		mountFirst := s.loseMounts()
		s.foundWithoutThird(false)
		s.grant()
		mountSecond := s.loseMounts()
		s.foundWithoutThird(false)
		s.wantSafeReturn(mountSecond)
		s.wantSafeReturn(mountFirst)
	})
}

func TestRollbackIsNoticedIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inScene(t, func(s scene) {
		s.loseMounts()
		s.foundWithoutThird(false)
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

// Two clusters without an identity would mix their logs here. It is enough that one of them was finalized.
func TestRollingReturnOfFinalizedDataIsSafeIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inScene(t, func(s scene) {
		nodes := s.existing()
		startEmpty := func() {
			s.loseMounts()
			s.foundWithoutThird(false)
			restartAll(nodes)
			s.settle()
		}
		startEmpty()
		s.must(s.Leader().Replica().Finalize(s.t.Context()))
		s.settle()
		stopAll(nodes)
		mounts := map[*Node]func(){}
		for _, n := range nodes {
			mounts[n] = n.Disk.copy()
		}
		startEmpty()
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
