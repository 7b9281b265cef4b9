package replica

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// largeEntry returns an entry of about 256 KiB that changes nothing.
func largeEntry() []byte {
	release := lock.Command{Kind: lock.KindRelease, Key: strings.Repeat("k", 128), Token: 1}
	return lock.AppendEntry(nil, &lock.Entry{Commands: slices.Repeat([]lock.Command{release}, 1800)})
}

func TestTheLogIsBoundedInBytes(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		n, entry := m.leader(t), largeEntry()
		ri, _ := n.current()
		bytes := func(from uint64) int { return int(ri.raft.LastIndex()-from) * len(entry) }
		for range (trailingBytes + 2*snapshotBytes) / len(entry) {
			if _, err := ri.apply(entry, func() {}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			first, _ := n.disk.FirstIndex()
			replayFrom := first
			if list, _ := ri.stores.Snapshots.List(); len(list) > 0 {
				replayFrom = list[0].Index
			}
			const slack = 3 * growthStep
			if bytes(replayFrom) > snapshotBytes+slack || bytes(first) > trailingBytes+snapshotBytes+slack {
				t.Fatalf("%d bytes to replay, and %d in the log", bytes(replayFrom), bytes(first))
			}
		}
		if first, _ := n.disk.FirstIndex(); bytes(first) < trailingBytes-2*growthStep {
			t.Errorf("only %d bytes are left for followers", bytes(first))
		}
	})
}

func TestALargeStateMakesSnapshotsRarer(t *testing.T) {
	g, entry := newGrowth(), &raft.Log{Data: make([]byte, snapshotBytes)}
	g.snapshotTaken()(2 * snapshotBytes)
	for _, want := range []bool{false, true} {
		g.add(entry)
		if g.snapshotDue() != want {
			t.Errorf("after %d bytes: got %t", g.bytes, !want)
		}
	}
}

// watchedReads is a log that calls a function for each entry that is read.
type watchedReads struct {
	raft.LogStore
	read func(index uint64)
}

func (l watchedReads) GetLog(index uint64, entry *raft.Log) error {
	l.read(index)
	return l.LogStore.GetLog(index, entry)
}

// withLog restarts a single server with n more copies of an entry, as an older version may have left them.
func withLog(t *testing.T, entry []byte, n int, read func(r *Replica, index uint64), do func(*meshNode)) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		st := old.Status()
		old.end(t)
		for i := range uint64(n) {
			old.disk.StoreLog(&raft.Log{Index: st.Last + 1 + i, Term: st.Term, Data: entry})
		}
		var replica atomic.Pointer[Replica]
		next := m.start(t, old.opts.Self, old.opts.Members, func(o *Options) {
			o.Stores = func() (*Stores, error) {
				s, err := old.opts.Stores()
				s.Log = watchedReads{s.Log, func(index uint64) { read(replica.Load(), index) }}
				return s, err
			}
		})
		replica.Store(next.Replica)
		m.leader(t, old)
		if now := next.Status(); now.Term != st.Term+1 {
			t.Errorf("got term %d after %d: the replay has started again", now.Term, st.Term)
		}
		do(next)
	})
}

func TestASingleServerFinishesALongReplay(t *testing.T) {
	slowly := func(*Replica, uint64) { time.Sleep(100 * time.Millisecond) }
	withLog(t, lock.AppendEntry(nil, &lock.Entry{}), 300, slowly, func(*meshNode) {})
}

func TestAReplayHoldsLittleInMemory(t *testing.T) {
	entry := largeEntry()
	var most atomic.Uint64
	withLog(t, entry, 4*maxReadAhead/len(entry), func(r *Replica, index uint64) {
		if r == nil || r.fsm.Load() == nil {
			return
		}
		if applied := r.fsm.Load().applied.Load(); index > applied {
			most.Store(max(most.Load(), index-applied))
		}
	}, func(*meshNode) {
		limit := maxReadAhead/len(entry) + raft.DefaultConfig().MaxAppendEntries + 8
		if got := int(most.Load()); got == 0 || got > limit {
			t.Errorf("raft has read %d entries ahead, want at most %d", got, limit)
		}
	})
}

// recordedRequests is a transport that accepts a number of requests.
type recordedRequests struct {
	Transport
	accept   int
	requests []raft.AppendEntriesRequest
}

func (t *recordedRequests) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	t.requests = append(t.requests, *args)
	resp.Success = len(t.requests) <= t.accept
	return nil
}

func TestLargeEntriesAreSentInSeveralRequests(t *testing.T) {
	whole := raft.AppendEntriesRequest{Term: 9, PrevLogEntry: 10, PrevLogTerm: 1, LeaderCommitIndex: 14}
	for i, size := range []int{maxRequestBytes / 2, maxRequestBytes / 2, 2 * maxRequestBytes, 1, 1} {
		whole.Entries = append(whole.Entries, &raft.Log{Index: uint64(11 + i), Term: uint64(2 + i), Data: make([]byte, size)})
	}
	want := [][4]uint64{{10, 1, 2, 12}, {12, 3, 1, 13}, {13, 4, 2, 14}} // previous index and term, entries, commit index
	for accept := range len(want) + 1 {
		sent, resp := &recordedRequests{accept: accept}, new(raft.AppendEntriesResponse)
		err := catchUpTransport{Transport: sent, lastStep: new(atomic.Uint64)}.AppendEntries("b", "b:1", &whole, resp)
		var got [][4]uint64
		for _, r := range sent.requests {
			got = append(got, [4]uint64{r.PrevLogEntry, r.PrevLogTerm, uint64(len(r.Entries)), r.LeaderCommitIndex})
		}
		if err != nil || resp.Success != (accept == len(want)) || !slices.Equal(got, want[:min(accept+1, len(want))]) {
			t.Errorf("with %d accepted: got %v, success %t, %v", accept, got, resp.Success, err)
		}
	}
}

func TestALongSnapshotDoesNotHoldUpTheEndOfARaftInstance(t *testing.T) {
	ri := &raftInstance{r: new(Replica), stop: make(chan struct{})}
	sink := interruptibleSink{failingSnapshots{}, ri}
	if n, err := sink.Write(make([]byte, 3*snapshotPart)); n != 3*snapshotPart || err != nil || ri.r.progress.Load() != 3 {
		t.Errorf("got %d bytes in %d steps, %v", n, ri.r.progress.Load(), err)
	}
	ri.fail(errStopped)
	if _, err := sink.Write([]byte("more")); !errors.Is(err, errInterrupted) {
		t.Errorf("got %v, want %v", err, errInterrupted)
	}
}
