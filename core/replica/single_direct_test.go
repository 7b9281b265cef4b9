package replica

import (
	"bytes"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// onDirectCommits runs a test on a single server whose raft lags behind its log.
func onDirectCommits(t *testing.T, do func(s *site, ri *raftInstance), change ...func(*Options)) {
	onSite(t, 1, func(s *site) {
		s.hold(5)
		ri, err := s.nodes[0].current()
		s.must(err)
		if last := s.nodes[0].Status().Last; ri.raft.LastIndex()+5 > last {
			s.t.Fatalf("raft is at entry %d of %d, so the commits weren't direct", ri.raft.LastIndex(), last)
		}
		do(s, ri)
	}, change...)
}

// restartsWithTheSameState checks that a replay applies each entry once.
func (s *site) restartsWithTheSameState() {
	s.t.Helper()
	s.halt(0)
	s.boot(0)
	if s.safe() {
		s.t.Error("a grace period")
	}
	if got := s.leader(s.t).Status().Held; got != len(s.held) {
		s.t.Errorf("got %d locks, want %d", got, len(s.held))
	}
	s.hold(1)
}

func TestStatusAndMetricsCountDirectCommits(t *testing.T) {
	onDirectCommits(t, func(s *site, ri *raftInstance) {
		want, err := ri.stores.Log.LastIndex()
		s.must(err)
		st, stats := s.nodes[0].Status(), s.nodes[0].Stats()
		for _, got := range []uint64{st.Last, st.Commit, st.Applied, stats.Last, stats.Commit, stats.Applied} {
			if got != want {
				s.t.Errorf("got the index %d, want %d", got, want)
			}
		}
	})
}

func TestASnapshotAfterDirectCommitsHasTheirIndex(t *testing.T) {
	onDirectCommits(t, func(s *site, ri *raftInstance) {
		err := ri.raft.Snapshot().Error()
		if !errors.Is(err, raft.ErrNothingNewToSnapshot) {
			s.t.Errorf("a snapshot without a catch-up: got %v", err)
		}
		s.must(ri.snapshot())
		synctest.Wait()
		if got, want := ri.raft.SnapshotIndex(), ri.fsm.applied.Load(); got != want {
			s.t.Errorf("got a snapshot of entry %d, want %d", got, want)
		}
		s.hold(2)
		s.restartsWithTheSameState()
	})
}

// Raft's own timer can ask for a snapshot at any moment. A restart would lose the entry that such a snapshot lacks.
func TestNoSnapshotWhileACatchUpHasOvertakenTheMachine(t *testing.T) {
	onDirectCommits(t, func(s *site, ri *raftInstance) {
		d := ri.direct
		d.committing.Lock() // a direct commit that is held up before it applies its entry
		defer d.committing.Unlock()
		entry := &raft.Log{Index: d.written.Load() + 1, Term: ri.raft.CurrentTerm()}
		entry.Data = lock.AppendEntry(nil, &lock.Entry{})
		s.must(d.LogStore.StoreLog(entry))
		d.written.Store(entry.Index)

		s.must(ri.catchUpRaft())
		err := ri.raft.Snapshot().Error()
		if !errors.Is(err, raft.ErrNothingNewToSnapshot) {
			s.t.Errorf("got %v for a snapshot of entry %d at entry %d", err, entry.Index, ri.fsm.applied.Load())
		}
	})
}

func TestAnEntryThatBypassesTheCatchUpEndsTheRaftInstance(t *testing.T) {
	for _, hasCaughtUp := range []bool{false, true} {
		onDirectCommits(t, func(s *site, ri *raftInstance) {
			if hasCaughtUp {
				s.must(ri.catchUpRaft())
			}
			err := ri.raft.Apply(lock.AppendEntry(nil, &lock.Entry{}), 0).Error()
			<-ri.stop
			if !errors.Is(err, errRaftBehind) || !errors.Is(ri.err, errRaftBehind) {
				s.t.Errorf("got %v, and the instance ended with %v", err, ri.err)
			}
			s.restartsWithTheSameState()
		})
	}
}

func TestCommitsGoThroughRaftWhileItWritesSomethingElse(t *testing.T) {
	onDirectCommits(t, func(s *site, ri *raftInstance) {
		s.must(ri.throughRaft(func() raft.Future {
			s.hold(3)
			if got, want := ri.raft.LastIndex(), ri.fsm.applied.Load(); got != want {
				s.t.Errorf("raft is at entry %d of %d", got, want)
			}
			return ri.raft.Barrier(0)
		}))
		s.hold(3)
		s.restartsWithTheSameState()
	})
}

func TestRaftCatchesUpByItself(t *testing.T) {
	onDirectCommits(t, func(s *site, ri *raftInstance) {
		before := ri.raft.LastIndex()
		for range maxRaftLag {
			s.acquire("key-000")
		}
		synctest.Wait()
		if got := ri.raft.LastIndex(); got == before || ri.fsm.applied.Load()-got > maxRaftLag {
			s.t.Errorf("raft went from entry %d to %d, of %d", before, got, ri.fsm.applied.Load())
		}
	}, oneSegment)
}

func TestManyDirectCommitsMakeASnapshotDue(t *testing.T) {
	onDirectCommits(t, func(s *site, ri *raftInstance) {
		s.hold(20)
		time.Sleep(time.Second + time.Millisecond)
		if ri.raft.SnapshotIndex() < 20 {
			s.t.Errorf("got a snapshot of entry %d", ri.raft.SnapshotIndex())
		}
		s.restartsWithTheSameState()
	}, func(o *Options) { o.Timers.SnapshotInterval, o.Timers.SnapshotThreshold = time.Second, 20 })
}

func TestABackupHasTheDirectCommits(t *testing.T) {
	onDirectCommits(t, func(s *site, _ *raftInstance) {
		var backup bytes.Buffer
		s.must(s.nodes[0].SaveSnapshot(s.t.Context(), &backup))
		m, err := lock.Read(&backup)
		s.must(err)
		if m.Len() != len(s.held) {
			s.t.Errorf("got %d locks, want %d", m.Len(), len(s.held))
		}
	})
}
