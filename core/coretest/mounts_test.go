package coretest

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// startWithoutMounts restarts all nodes on empty disks, and returns the function that mounts the old ones again.
func (s scene) startWithoutMounts() (mount func()) {
	nodes := s.existing()
	stopAll(nodes)
	mount = s.unmount(nodes)
	s.hasServed.Store(true)
	restartAll(nodes)
	s.settle()
	return mount
}

func (s scene) restore(backup *bytes.Buffer) {
	s.t.Helper()
	s.must(s.Leader().Replica().RestoreSnapshot(s.t.Context(), bytes.NewReader(backup.Bytes()), false))
	s.settle()
}

// wantNoService lets two minutes pass, in which no node may begin to serve.
func (s scene) wantNoService() {
	s.t.Helper()
	periods := s.periods.Load()
	s.Run(2 * time.Minute)
	if s.periods.Load() != periods || s.Leader() != nil {
		s.t.Fatal("a node has served")
	}
}

// wantUndone waits for a leader, and checks that it follows a life and its tokens safely.
func (s scene) wantUndone(undone lock.Identity, token uint64, wasRestore bool) {
	s.t.Helper()
	leader := s.AwaitLeader(healTimeout)
	if leader == nil {
		s.t.Fatal(s.withDiagnosis(replica.ErrNotLeader))
	}
	if st := leader.Replica().Status(); st.GracePeriod == 0 || st.Undone == nil || st.Undone.Restore != wasRestore {
		s.t.Errorf("no grace period, or the wrong report: %+v", st)
	}
	s.settle()
	if next := s.grant(); next <= token || s.identity().Generation <= undone.Generation {
		s.t.Errorf("got %v and token %d, after %v and token %d", s.identity(), next, undone, token)
	}
}

func (s scene) wantRestartWithoutGracePeriod() {
	s.t.Helper()
	before := s.identity()
	stopAll(s.existing())
	restartAll(s.existing()[:2])
	leader := s.AwaitLeader(healTimeout)
	if leader == nil || leader.Replica().Status().GracePeriod > 0 || s.identity() != before {
		s.t.Fatal(s.withDiagnosis(replica.ErrNotLeader))
	}
}

func TestDataFromBeforeARestoreIsServedOnlyWhenAllVotersHaveIt(t *testing.T) {
	inScene(t, func(s scene) {
		s.grant()
		nodes, backup := s.existing(), s.backup()
		mount := s.startWithoutMounts()
		for range 3 { // so that one more skip of tokens is not enough
			s.restore(backup)
		}
		restored, token := s.identity(), s.grant()

		stopAll(nodes)
		mount()
		for _, n := range nodes {
			n.clock.skew.Store(-int64(time.Hour)) // the reboot has also lost the time
		}
		restartAll(nodes[:2])
		s.wantNoService()
		if reason := nodes[0].Replica().Status().Reason; !strings.Contains(reason, "node n3 has not returned") {
			s.t.Errorf("got the reason %q", reason)
		}
		nodes[2].restart()
		s.wantUndone(restored, token, true)
		s.wantRestartWithoutGracePeriod()
	})
}

func TestDataFromBeforeAnEmptyStartTakesAGracePeriodEachTimeItChanges(t *testing.T) {
	inScene(t, func(s scene) {
		nodes := s.existing()
		mount := s.startWithoutMounts()
		interim, token := s.identity(), s.grant()

		stopAll(nodes)
		var unmounts []func()
		for _, n := range nodes {
			unmounts = append(unmounts, n.Disk.copy())
		}
		mount()
		restartAll(nodes)
		s.wantUndone(interim, token, false)
		returned, token := s.identity(), s.grant()

		stopAll(nodes)
		s.Network.rewind()
		for _, unmount := range unmounts {
			unmount()
		}
		restartAll(nodes)
		s.wantUndone(returned, token, false)
	})
}

func TestOneNodeWithDataFromBeforeARestoreStaysRefused(t *testing.T) {
	inScene(t, func(s scene) {
		nodes, backup := s.existing(), s.backup()
		stopAll(nodes)
		mountOne := nodes[0].Disk.copy()
		s.startWithoutMounts()
		s.restore(backup)
		restored := s.identity()

		nodes[0].stop()
		mountOne()
		nodes[0].restart()
		s.Run(time.Minute)
		if st := nodes[0].Replica().Status(); st.Successor == nil || s.identity() != restored {
			s.t.Errorf("got %+v beside %v", st, s.identity())
		}
		s.grant()
	})
}

func TestOlderDataIsNotServedWithoutAMemberThatJoinedLater(t *testing.T) {
	for name, size := range map[string]int{"one": 1, "three": 3} {
		t.Run(name, func(t *testing.T) {
			inScene(t, func(s scene) {
				o := &operator{c: s.Cluster, deadline: time.Now().Add(time.Hour)}
				if size == 1 {
					s.shrinkToOne()
				}
				old, backup := s.existing(), s.backup()
				mount := s.startWithoutMounts()
				s.restore(backup)
				s.must(o.grow())
				s.settle()

				stopAll(s.existing())
				mount()
				restartAll(old)
				s.wantNoService()

				s.t.Log("an admin can overrule that")
				for _, n := range s.existing()[size:] {
					n.destroy()
				}
				s.must(s.plan(old...))
				restartAll(old)
				s.settle()
				if token := s.grant(); token < 2*lock.TokenJump {
					s.t.Errorf("got token %d", token)
				}
			})
		})
	}
}

func TestEmptyStartAfterARestoreKeepsTheTokensRising(t *testing.T) {
	inScene(t, func(s scene) {
		s.restore(s.backup())
		token := s.grant()
		for _, n := range s.existing()[1:] { // one marker is enough
			n.stop()
			n.marker.Store(nil)
		}
		s.startWithoutMounts()
		if next := s.grant(); next <= token || s.Leader().Replica().Status().LostAt.IsZero() {
			s.t.Errorf("got token %d after %d, or no report of the loss", next, token)
		}
	})
}

func TestStaleOrMissingMarkerStopsNoHealthyNode(t *testing.T) {
	foreign := map[string][]byte{}
	inScene(t, func(s scene) {
		for _, n := range s.existing() {
			n.stop() // simulating an hour of heartbeats would take seconds
		}
		s.Run(time.Hour) // later than any life of the other cluster
		restartAll(s.existing())
		s.settle()
		s.restore(s.backup())
		for _, n := range s.existing() {
			foreign[n.Name] = *n.marker.Load()
		}
	})
	inScene(t, func(s scene) {
		earlier, cut, text := map[string][]byte{}, map[string][]byte{}, map[string][]byte{}
		for _, n := range s.existing() {
			data := *n.marker.Load()
			earlier[n.Name], cut[n.Name], text[n.Name] = data, data[:len(data)-9], []byte("This server has served.\n")
		}
		s.restore(s.backup())
		identity := s.identity()
		for _, markers := range []map[string][]byte{nil, text, earlier, cut, foreign} {
			for _, n := range s.existing() { // as in a rolling upgrade
				n.stop()
				n.marker.Store(new(markers[n.Name]))
				n.restart()
				s.settle()
			}
			s.wantRestartWithoutGracePeriod()
			restartAll(s.existing())
			s.settle()
			if st := s.Leader().Replica().Status(); s.identity() != identity || st.Undone != nil {
				s.t.Errorf("with the markers %q: got %+v", markers, st)
			}
		}
	})
}

func TestAnotherRestoreBeginsALaterLifeAndKeepsTheGracePeriod(t *testing.T) {
	inScene(t, func(s scene) {
		s.grant()
		backup := s.backup()
		s.startWithoutMounts()
		restore := func(waive bool) error {
			return s.AwaitLeader(healTimeout).Replica().RestoreSnapshot(s.t.Context(), bytes.NewReader(backup.Bytes()), waive)
		}
		s.must(restore(false))
		if err := restore(true); err == nil || !strings.Contains(err.Error(), "still running") {
			s.t.Errorf("a restore that waives the running grace period: got %v", err)
		}
		first := s.Leader().Replica().Status()
		s.must(restore(false))
		s.settle()
		if token := s.grant(); token <= first.Next || !s.identity().Supersedes(first.Introduction.Identity) {
			s.t.Errorf("got %v and token %d after %+v", s.identity(), token, first)
		}
		if err := restore(false); err == nil {
			s.t.Error("a restore has replaced a cluster that had granted a lock since")
		}
	})
}

// An empty node exits when its cluster calls it, so a simulated request must not outlast the reboot of all nodes.
func TestRequestInTransitDoesNotReachANodeThatLostItsMount(t *testing.T) {
	inScene(t, func(s scene) {
		before := s.identity()
		s.Network.Slow(s.Leader().raftAddr(), s.follower().raftAddr(), 2*time.Second)
		s.Run(time.Second / 2)
		s.Network.Heal()
		s.startWithoutMounts()
		if s.identity() == before {
			t.Errorf("the empty nodes have kept the identity %v", before)
		}
	})
}
