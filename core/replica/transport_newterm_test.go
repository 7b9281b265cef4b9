package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// indexRecorder is a transport that only notes the indexes of a request's entries.
type indexRecorder struct {
	Transport
	indexes []uint64
}

func (r *indexRecorder) AppendEntries(
	_ raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse,
) error {
	for _, entry := range args.Entries {
		r.indexes = append(r.indexes, entry.Index)
	}
	return nil
}

// sendInTerm passes a request through a node's newTermTransport, and returns the indexes of the entries that leave.
func sendInTerm(t *testing.T, n *meshNode, term uint64, entries ...*raft.Log) []uint64 {
	t.Helper()
	ri, err := n.current()
	noError(t, err)
	var sent indexRecorder
	request := &raft.AppendEntriesRequest{Term: term, Entries: entries}
	noError(t, newTermTransport{&sent, ri}.AppendEntries("x", "x:1", request, &raft.AppendEntriesResponse{}))
	if len(request.Entries) != len(entries) {
		t.Error("raft's own request was changed")
	}
	return sent.indexes
}

func TestOnlyTheFirstTwoEntriesOfATermAreAddedToARequest(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		m.commitCommand(t, lock.Command{Kind: lock.KindGrant, Key: "before", Lease: time.Minute})
		old := m.leader(t)
		noop := old.Status().Last + 1
		old.end(t)
		m.commitGrant(t, "after")
		leader := m.leader(t)
		term := leader.Status().Term
		entry := func(index uint64) *raft.Log {
			e := new(raft.Log)
			noError(t, leader.disk.GetLog(index, e))
			return e
		}

		start := time.Now()
		for name, c := range map[string]struct {
			term uint64
			last *raft.Log
			want []uint64
		}{
			"an early missed entry": {term, entry(noop - 2), []uint64{noop - 2}},
			"the last missed entry": {term, entry(noop - 1), []uint64{noop - 1, noop, noop + 1}},
			"the no-op":             {term, entry(noop), []uint64{noop, noop + 1}},
			"the epoch's entry":     {term, entry(noop + 1), []uint64{noop + 1}},
			"a replaced no-op":      {term - 1, &raft.Log{Index: noop, Term: term - 1, Type: raft.LogNoop}, []uint64{noop}},
		} {
			if got := sendInTerm(t, leader, c.term, c.last); !slices.Equal(got, c.want) {
				t.Errorf("%s: got the entries %v, want %v", name, got, c.want)
			}
		}
		if got := sendInTerm(t, leader, term); got != nil {
			t.Errorf("a heartbeat got the entries %v", got)
		}
		if took := time.Since(start); took > 0 {
			t.Errorf("the requests have waited for %v", took)
		}
	})
}

func TestARequestWaitsBrieflyForTheEntryAfterTheNoop(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		st := leader.Status()
		noop := &raft.Log{Index: st.Last, Term: st.Term, Type: raft.LogNoop}

		start := time.Now()
		got := sendInTerm(t, leader, st.Term, noop)
		if took := time.Since(start); len(got) != 1 || took != firstEntryWait {
			t.Errorf("without a further entry: got %v after %v", got, took)
		}

		time.AfterFunc(firstEntryWait/2, func() { m.commitGrant(t, "k") })
		if got := sendInTerm(t, leader, st.Term, noop); len(got) != 2 {
			t.Errorf("with an entry that comes in time: got %v", got)
		}
	})
}
