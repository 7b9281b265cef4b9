package replica

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

func TestElectorsAreThoseOfTheLatestTerm(t *testing.T) {
	var e electors
	e.add(1, "a")
	e.add(2, "b")
	e.add(2, "c")
	e.add(1, "d") // a late answer
	for term, want := range map[uint64][]string{1: nil, 2: {"b", "c"}, 3: nil} {
		for _, id := range []string{"a", "b", "c", "d"} {
			if got := e.has(term, id); got != slices.Contains(want, id) {
				t.Errorf("term %d, node %s: got %t, want only %v", term, id, got, want)
			}
		}
	}
}

func TestUnreachableElectorCountsWithItsLastStatus(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		elector := m.others(leader)[0]
		status := elector.Status()
		elector.end(t)
		synctest.Wait()
		ri := leader.running(t)
		term := ri.raft.CurrentTerm() + 1 // has none of the real election's votes
		ri.electors.add(term, raft.ServerID(elector.opts.NodeID))
		for _, want := range []bool{false, true} {
			status.InDoubt = want
			leader.recordAnswer(answer{member: elector.opts.Self, status: status}, 0)
			if got := ri.wasElectedInDoubt(term); got != want {
				t.Errorf("elected in doubt: got %t, want %t", got, want)
			}
		}
	})
}

// A restore can begin after WaiveGracePeriod has checked the cause of the grace period.
func TestLateWaiverDoesNotEndTheGracePeriodOfARestore(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		var backup bytes.Buffer
		noError(s.t, s.SaveSnapshot(s.t.Context(), &backup))
		s.crash() // without a grant, which would rule out a restore
		s.startAfter(longOutage)
		s.wantGrace(GracePeriod)
		noError(s.t, s.RestoreSnapshot(s.t.Context(), &backup, false))
		synctest.Wait()
		before := s.Status().GracePeriod
		wantRefusal(s.t, s.endGraceAfterCrash(), "has been replaced")
		if got := s.Status().GracePeriod; got != before || got == 0 {
			s.t.Errorf("got a grace period of %v after one of %v", got, before)
		}
	})
}

// A node that has lost its leadership may not know the current cause of the grace period.
func TestFollowerDoesNotJudgeAWaiver(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		follower := m.others(m.leader(t))[0]
		if err := follower.running(t).commitWaiver(); !errors.Is(err, ErrNotLeader) {
			t.Errorf("got %v, want %v", err, ErrNotLeader)
		}
	})
}
