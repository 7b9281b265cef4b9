package replica

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
	"github.com/ticketing-io/ticketing/core/replica/internal/store"
)

func TestALaterLossNeverLessensANodesDuty(t *testing.T) {
	onSite(t, 1, func(s *site) {
		r := s.nodes[0].Replica
		for _, c := range []struct {
			before note
			loss   store.Loss
			want   note
		}{
			{note{}, store.UnsyncedBatch, note{Tail: TailTorn, Lossless: true}},
			{note{}, store.LastBatch, note{Tail: TailTorn}},
			{note{}, store.LastSegment, note{Tail: TailTorn, LongTail: true}},
			{note{Tail: TailTorn, Lossless: true}, store.UnsyncedBatch, note{Tail: TailTorn, Lossless: true}},
			{note{Tail: TailTorn, Lossless: true}, store.LastBatch, note{Tail: TailTorn}},
			{note{Tail: TailTorn, LongTail: true}, store.LastBatch, note{Tail: TailTorn, LongTail: true}},
			{note{Tail: TailRecovering}, store.UnsyncedBatch, note{Tail: TailRecovering}},
			// Only in the middle of the first start has a node acknowledged nothing.
			{note{Prepared: "list"}, store.LastBatch, note{Prepared: "list"}},
			{note{Prepared: "list", HadState: true}, store.LastBatch, note{Prepared: "list", HadState: true, Tail: TailTorn}},
		} {
			c.before.NodeID, c.want.NodeID = r.opts.NodeID, r.opts.NodeID
			s.must(r.updateNote(func(n *note) { *n = c.before }), r.recordTorn(c.loss))
			if got, err := readNote(r.opts.Notes); err != nil || got != c.want {
				s.t.Errorf("loss %d after %+v: got %+v, %v", c.loss, c.before, got, err)
			}
		}
	})
}

// The lost file may have recorded a loss.
func TestAPowerCutDoesNotHideALostNote(t *testing.T) {
	onSite(t, 3, func(s *site) {
		leader, torn, behind := s.loseLastGrant()
		s.halt(leader)
		s.boot(torn)
		s.halt(torn)
		s.must(os.Remove(s.path(torn, noteFile)))
		s.cutPower(torn)
		s.boot(torn, behind)
		if !s.safe() {
			s.t.Error("no grace period")
		}
	}, oneSegment)
}

func TestATornNodeIsMendedOnlyByALeaderThatServesInItsTerm(t *testing.T) {
	for name, change := range map[string]peer{
		"has not committed its recovery": func(st *Status) { st.Ready = false },
		"has stepped down":               func(st *Status) { st.Role = Follower },
		"has another term":               func(st *Status) { st.Term++ },
	} {
		s := new(script)
		inMesh(t, 3, s.install, func(t *testing.T, m *mesh) {
			torn := m.others(m.leader(t))[0]
			s.set(func(_ string, st Status, err error) (Status, error) { change(&st); return st, err })
			if err := torn.recordTorn(store.LastSegment); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * askPause)
			if torn.tail() != TailTorn {
				t.Errorf("mended by a leader that %s", name)
			}
			s.set(nil)
			time.Sleep(2 * askPause)
			if n := torn.currentNote(); n.Tail != TailIntact || n.LongTail {
				t.Errorf("got %+v under a leader that serves", n)
			}
		})
	}
}

// The leader may count an acknowledgement of that entry from before the loss. And a log of the same length
// may end with the entries of another leader.
func TestATornNodeIsMendedOnlyWhenItHasAppliedTheLeadersLastEntry(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		torn := m.others(leader)[0]
		leader.disk.blocks.Store(int32(raft.LogCommand)) // the followers get the entry, but it isn't committed
		leader.service.ProposeCommand(lock.Command{Kind: lock.KindLevel}, func(lock.Result, error) {})
		time.Sleep(time.Second)
		torn.setTail(t, tornWithoutLoss)
		time.Sleep(2 * askPause)
		synctest.Wait()
		if st := torn.Status(); st.Tail != TailTorn || st.Last != st.Applied+1 {
			t.Errorf("got %+v", st)
		}
		leader.disk.unblock()
		time.Sleep(askPause)
		if got := torn.tailState(); got != intactTail {
			t.Errorf("got %+v after the commit", got)
		}
	})
}

func TestALeaderKeepsItsDutyUntilTheRecoveryIsCommitted(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		ri := leader.running(t)
		leader.disk.blocks.Store(int32(raft.LogCommand))
		leader.setServing(false)
		leader.setTail(t, recoveringWithLoss)
		failed := make(chan error)
		go func() {
			_, err := ri.recoverAutomatically(0)
			failed <- err
		}()
		time.Sleep(askPause + tailCheck)
		for _, n := range m.others(leader) {
			n.end(t)
		}
		time.Sleep(2 * time.Second)
		leader.disk.unblock()
		if err := <-failed; err == nil || leader.tailState() != recoveringWithLoss {
			t.Errorf("got %v and %+v", err, leader.tailState())
		}
	})
}

// Replaying the log undoes an entry, unless it is in a snapshot.
func TestANodeNeverContinuesFromAReplacedEntry(t *testing.T) {
	onSite(t, 1, func(s *site) {
		ri := s.nodes[0].running(s.t)
		s.snapshot(0, 100)
		inSnapshot := ri.raft.AppliedIndex()
		s.hold(1)
		_, _, applied := ri.indexes()
		for _, c := range []struct {
			index uint64
			want  error
		}{{applied + 1, nil}, {applied, errReplaced}, {inSnapshot + 1, errReplaced}, {inSnapshot, errDiverged}} {
			err := ri.checkReplaced(c.index)
			if !errors.Is(err, c.want) || ri.r.currentNote().Diverged != (c.want == errDiverged) {
				s.t.Errorf("entry %d of %d: got %v and %+v, want %v", c.index, applied, err, ri.r.currentNote(), c.want)
			}
		}
	})
}

func TestANodeWhoseSnapshotIsContradictedStaysOutOfService(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		n := m.others(m.leader(t))[0]
		n.running(t).raftFailed(raftfix.ErrContradicted)
		for range 2 {
			time.Sleep(2 * time.Second)
			if st := n.Status(); !st.Diverged || st.Ready {
				t.Errorf("got %+v", st)
			}
			m.reboot(t, n)
		}
	})
}
