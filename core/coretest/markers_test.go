package coretest

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

// shrinkToOne removes all followers.
func (s scene) shrinkToOne() *Node {
	for len(s.existing()) > 1 {
		removed := s.follower()
		s.must(s.Leader().Replica().RemoveMember(s.t.Context(), removed.Name))
		removed.destroy()
		s.settle()
	}
	return s.Leader()
}

// nextLeaderStatus waits for a leader, and returns its status.
func (s scene) nextLeaderStatus() replica.Status {
	s.t.Helper()
	leader := s.AwaitLeader(healTimeout)
	if leader == nil {
		s.t.Fatal(s.withDiagnosis(replica.ErrNotLeader))
	}
	return leader.Replica().Status()
}

func TestDataThatReturnsToReinstalledMachinesTakesAGracePeriod(t *testing.T) {
	inScene(t, func(s scene) {
		nodes := s.existing()
		stopAll(nodes)
		for _, n := range nodes {
			n.marker.Store(nil)
		}
		mount := s.startWithoutMounts()
		interim, token := s.identity(), s.grant()

		stopAll(nodes)
		mount()
		restartAll(nodes)
		s.wantUndone(interim, token, false)
	})
}

func TestLostRecoveryTakesItsGracePeriodAgain(t *testing.T) {
	for name, keepsMarkers := range map[string]bool{"with markers": true, "without markers": false} {
		t.Run(name, func(t *testing.T) {
			inScene(t, func(s scene) {
				node := s.shrinkToOne()
				s.grant()
				s.damageTails(node)()
				if s.nextLeaderStatus().GracePeriod == 0 {
					t.Fatal("the first damage has started no grace period")
				}

				start := s.damageTails(node) // the last batch is the recovery
				node.Disk.cut = true         // the damage looks like a power cut
				if !keepsMarkers {
					node.marker.Store(nil)
				}
				start()
				if s.nextLeaderStatus().GracePeriod == 0 {
					t.Error("the grace period was lost with the recovery")
				}
			})
		})
	}
}

func TestOldDataReturnsWithHigherTokens(t *testing.T) {
	inOldScene(t, func(s scene) {
		nodes := s.existing()
		mount := s.startWithoutMounts()
		backup := s.backup()
		s.restore(backup)
		s.restore(backup)
		token := s.grant()

		stopAll(nodes)
		mount()
		restartAll(nodes)
		s.settle()
		if next := s.grant(); next <= token {
			t.Errorf("got token %d after %d", next, token)
		}
	})
}

func TestOneMarkerIsEnoughToKeepTheTokensRising(t *testing.T) {
	inScene(t, func(s scene) {
		s.grant()
		nodes, backup := s.existing(), s.backup()
		mount := s.startWithoutMounts()
		s.restore(backup)
		token := s.grant()

		stopAll(nodes)
		mount()
		nodes[1].marker.Store(nil)
		nodes[2].marker.Store(nil)
		restartAll(nodes)
		s.settle()
		if next := s.grant(); next <= token {
			t.Errorf("got token %d after %d", next, token)
		}
	})
}

// Each node finds the restored cluster when it starts, and stops for good.
func TestMountsThatReturnInARollingRebootNeedARecovery(t *testing.T) {
	inScene(t, func(s scene) {
		s.grant()
		nodes, backup := s.existing(), s.backup()
		stopAll(nodes)
		var mounts []func()
		for _, n := range nodes {
			mounts = append(mounts, n.Disk.copy())
		}
		s.startWithoutMounts()
		s.restore(backup)
		restored, token := s.identity(), s.grant()

		for i, n := range nodes {
			n.stop()
			s.Run(time.Second)
			mounts[i]()
			n.restart()
			s.Run(time.Minute)
		}
		s.wantNoService()

		s.must(s.plan(nodes...))
		restartAll(nodes)
		s.wantUndone(restored, token, true)
	})
}
