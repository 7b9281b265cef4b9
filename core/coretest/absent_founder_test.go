package coretest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// foundWithoutThird starts stopped, empty nodes, one of which fails before the first election. It gives the others
// time to elect a leader, which has to wait for that node.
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

// third returns the founder that is down.
func (s scene) third() *Node { return slices.DeleteFunc(s.existing(), (*Node).Runs)[0] }

// wantWaitFor expects that no node serves, and that all running ones name the absent member.
func (s scene) wantWaitFor(absent *Node) {
	s.t.Helper()
	s.wantNoService()
	for _, n := range s.existing() {
		if !n.Runs() {
			continue
		}
		st := n.Replica().Status()
		if st.ReasonCode != replica.ReasonAbsentMember || !strings.Contains(st.Reason, "members: "+absent.Name) {
			s.t.Fatalf("%s doesn't name %s: %+v", n.Name, absent.Name, st)
		}
	}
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

func TestNewClusterWaitsForItsLastFounder(t *testing.T) {
	inStoppedScene(t, func(s scene) {
		s.foundWithoutThird(false)
		s.wantWaitFor(s.third())
		s.startThird()
		if st := s.nextLeaderStatus(); st.Level != lock.Level || st.GracePeriod > 0 || s.identity() == (lock.Identity{}) {
			s.t.Errorf("got %+v", st)
		}
		token := s.grant()
		s.Leader().stop()
		s.grantAbove(token)
	})
}

func TestRecoveryReplacesALostFounder(t *testing.T) {
	for _, followsLoss := range []bool{false, true} {
		inScene(t, func(s scene) {
			s.restore(s.backup())
			token := s.grant()
			if followsLoss {
				s.loseMounts()
			} else {
				s.replaceMachines()
				token = 0
			}
			s.foundWithoutThird(false)
			s.third().destroy()
			s.must(s.plan(s.existing()...))
			restartAll(s.existing())
			st := s.nextLeaderStatus()
			if st.GracePeriod == 0 || st.LostAt.IsZero() == followsLoss {
				s.t.Errorf("after a loss: %t; got %+v", followsLoss, st)
			}
			s.settle()
			s.grantAbove(token)
		})
	}
}

func TestTokensKeepRisingIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inScene(t, func(s scene) {
		s.restore(s.backup())
		token := s.grant()
		for _, waives := range []bool{false, true} {
			s.loseMounts()
			s.foundWithoutThird(waives)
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

func TestMountsReturnSafelyIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inScene(t, func(s scene) {
		s.grant()
		mount := s.loseMounts()
		s.foundWithoutThird(false)
		s.startThird()
		s.wantSafeReturn(mount)
	})
}

func TestRollbackToDataWithoutAnIdentityIsNoticed(t *testing.T) {
	inOldScene(t, func(s scene) {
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
func TestRollingReturnOfOldDataIsSafeIfAFounderFailsBeforeTheFirstElection(t *testing.T) {
	inOldScene(t, func(s scene) {
		nodes := s.existing()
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
