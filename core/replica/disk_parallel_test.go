package replica

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// parallelBench is a parallelLog on a disk that hangs until unblock.
type parallelBench struct {
	*parallelLog
	disk  *blockingStore
	leads atomic.Bool
}

func newParallelBench() *parallelBench {
	b := &parallelBench{disk: &blockingStore{InmemStore: raft.NewInmemStore(), free: make(chan struct{})}}
	b.disk.blocks.Store(int32(raft.LogCommand))
	b.leads.Store(true)
	b.parallelLog = &parallelLog{LogStore: b.disk, leads: b.leads.Load}
	return b
}

func command(index, term uint64) *raft.Log {
	return &raft.Log{Type: raft.LogCommand, Index: index, Term: term}
}

func mustStore(t *testing.T, l raft.LogStore, logs ...*raft.Log) {
	t.Helper()
	if err := l.StoreLogs(logs); err != nil {
		t.Fatal(err)
	}
}

func termOf(t *testing.T, l raft.LogStore, index uint64) uint64 {
	t.Helper()
	var log raft.Log
	if err := l.GetLog(index, &log); err != nil {
		t.Fatal(err)
	}
	return log.Term
}

// finished runs do, and reports whether it has returned when nothing moves any more.
func finished(do func()) func() bool {
	var done atomic.Bool
	go func() { do(); done.Store(true) }()
	return func() bool { synctest.Wait(); return done.Load() }
}

// wantWait checks that do returns only when the write has finished.
func (b *parallelBench) wantWait(t *testing.T, what string, do func()) {
	t.Helper()
	returned := finished(do)
	if returned() {
		t.Errorf("%s: returned before the entry was on disk", what)
	}
	b.disk.unblock()
	if !returned() {
		t.Errorf("%s: has not returned after the write", what)
	}
}

func TestLeaderSendsEntriesWhileItWritesThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newParallelBench()
		mustStore(t, b, command(1, 1), command(2, 1))
		if got := termOf(t, b, 2); got != 1 {
			t.Errorf("the entry has term %d, want 1", got)
		}
		if !b.stored(&raft.AppendEntriesRequest{}) {
			t.Error("a heartbeat doesn't count")
		}
		b.wantWait(t, "an acknowledgement", func() {
			if !b.stored(&raft.AppendEntriesRequest{Entries: []*raft.Log{command(1, 1), command(2, 1)}}) {
				t.Error("the acknowledgement doesn't count")
			}
		})
	})
}

// acceptingTransport reaches nodes that accept every request.
type acceptingTransport struct{ Transport }

func (acceptingTransport) AppendEntries(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error {
	return nil
}

func TestAcknowledgementsWaitForTheLeadersDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newParallelBench()
		mustStore(t, b, command(1, 1))
		b.wantWait(t, "AppendEntries", func() {
			request := &raft.AppendEntriesRequest{Entries: []*raft.Log{command(1, 1)}}
			if err := (&parallelTransport{acceptingTransport{}, b.parallelLog}).AppendEntries("", "", request, &raft.AppendEntriesResponse{}); err != nil {
				t.Error(err)
			}
		})
	})
	l := newFullLog()
	mustStore(t, l, command(1, 1))
	request := &raft.AppendEntriesRequest{Entries: []*raft.Log{command(1, 1)}}
	if err := (&parallelTransport{acceptingTransport{}, l}).AppendEntries("", "", request, nil); !errors.Is(err, errNotStored) {
		t.Errorf("after a failed write: got %v, want %v", err, errNotStored)
	}
}

// Everything else is on disk when the call returns: entries of a follower and of the only voter, and
// new configurations.
func TestOtherWritesAreNotParallel(t *testing.T) {
	for name, change := range map[string]func(b *parallelBench, log *raft.Log){
		"a follower":      func(b *parallelBench, _ *raft.Log) { b.leads.Store(false) },
		"a configuration": func(b *parallelBench, log *raft.Log) { log.Type = raft.LogConfiguration },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, log := newParallelBench(), command(1, 1)
				change(b, log)
				b.disk.blocks.Store(int32(log.Type))
				b.wantWait(t, "StoreLogs", func() { mustStore(t, b, log) })
			})
		})
	}
}

// Raft calls GetLog before it acknowledges an entry that this node has already received.
func TestFormerLeaderDoesNotAcknowledgeUnwrittenEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newParallelBench()
		mustStore(t, b, command(1, 1))
		b.leads.Store(false)
		b.wantWait(t, "GetLog", func() { termOf(t, b, 1) })
	})
}

func TestLeaderReadsEntriesThatReplacedItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newParallelBench()
		b.disk.unblock()
		mustStore(t, b, command(1, 1))
		b.leads.Store(false)
		if err := b.DeleteRange(1, 1); err != nil {
			t.Fatal(err)
		}
		mustStore(t, b, command(1, 2))
		b.leads.Store(true)
		if got := termOf(t, b, 1); got != 2 {
			t.Errorf("the entry has term %d, want 2", got)
		}
	})
}

// fullStore is a log that can't be written.
type fullStore struct{ *raft.InmemStore }

var errFull = errors.New("disk full")

func (fullStore) StoreLogs([]*raft.Log) error { return errFull }

func newFullLog() *parallelLog {
	return &parallelLog{LogStore: fullStore{raft.NewInmemStore()}, leads: func() bool { return true }}
}

func TestNothingCountsAfterAFailedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFullLog()
		mustStore(t, l, command(1, 1))
		if l.stored(&raft.AppendEntriesRequest{Entries: []*raft.Log{command(1, 1)}}) {
			t.Error("an acknowledgement counts although the leader has not stored the entry")
		}
		if err := l.StoreLogs([]*raft.Log{command(2, 1)}); !errors.Is(err, errFull) {
			t.Errorf("the next write: got %v, want %v", err, errFull)
		}
		// ErrLogNotFound would make raft send an old snapshot, which replaces newer state.
		for index := range uint64(3) {
			if err := l.GetLog(index+1, &raft.Log{}); !errors.Is(err, errFull) {
				t.Errorf("read entry %d: got %v, want %v", index+1, err, errFull)
			}
		}
	})
}

// After a step-down, the entry has an outcome although its write still hangs. The node must nevertheless
// close its transport, or its old heartbeats could prevent an election for as long.
func TestFormerLeaderNoticesThatItsDiskHangs(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		ri, err := old.current()
		if err != nil {
			t.Fatal(err)
		}
		old.disk.blocks.Store(int32(raft.LogCommand))
		old.service.ProposeCommand(lock.Command{Kind: lock.KindLevel, Level: lock.Level}, func(lock.Result, error) {})
		m.isolate(old)
		select {
		case <-ri.stop:
		case <-time.After(outcomeTimeout + time.Second):
			t.Error("the raft instance has not ended")
		}
	})
}

func TestStoresStayOpenDuringAWrite(t *testing.T) {
	var written atomic.Bool
	change := func(o *Options) {
		open := o.Stores
		o.Stores = func() (*Stores, error) {
			s, err := open()
			disk := s.Log.(*blockingStore)
			s.Close = func() error {
				if disk.blocks.Load() == int32(raft.LogCommand) && !written.Load() {
					t.Error("the stores were closed during a write")
				}
				return nil
			}
			return s, err
		}
	}
	inMesh(t, 3, change, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		old.disk.blocks.Store(int32(raft.LogCommand))
		old.service.ProposeCommand(lock.Command{Kind: lock.KindLevel, Level: lock.Level}, func(lock.Result, error) {})
		synctest.Wait() // until the write has begun
		time.AfterFunc(loopsTimeout+time.Second, func() { written.Store(true); old.disk.unblock() })
		old.end(t)
	})
}

// Otherwise, the only voter would commit an entry that is not on its disk.
func TestOnlyLeadersOfOtherVotersWriteInParallel(t *testing.T) {
	inMesh(t, 2, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		follower := m.others(leader)[0]
		parallel := func(n *meshNode) bool {
			ri, err := n.current()
			if err != nil {
				t.Fatal(err)
			}
			return ri.leadsOthers()
		}
		if !parallel(leader) || parallel(follower) {
			t.Errorf("two voters: got %t for the leader and %t for the follower", parallel(leader), parallel(follower))
		}
		if err := leader.RemoveMember(t.Context(), follower.opts.NodeID); err != nil {
			t.Fatal(err)
		}
		if parallel(leader) {
			t.Error("the only voter writes in parallel")
		}
	})
}
