package replica

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// memoryNotes keeps a note in memory.
type memoryNotes struct {
	mu   sync.Mutex // tests read and write the note of a running node
	data []byte
}

func (m *memoryNotes) Read() ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.data, nil
}

func (m *memoryNotes) Write(data []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.data = data
	return nil
}

var threeMembers = []Member{
	{ID: "a", Raft: "a:1", Client: "a:2"},
	{ID: "b", Raft: "b:1", Client: "b:2"},
	{ID: "c", Raft: "c:1", Client: "c:2"},
}

func newTestReplica(t *testing.T, n note) *Replica {
	t.Helper()
	notes := &memoryNotes{}
	if n != (note{}) {
		if err := n.write(notes); err != nil {
			t.Fatal(err)
		}
	}
	r, err := New(Options{NodeID: "a", Members: threeMembers, Notes: notes, Stores: func() (*Stores, error) { return nil, errors.New("none") }, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// A cluster starts when all members are ready. A voter that has lost its data is never
// mistaken for a new one.
func TestFirstStartDecision(t *testing.T) {
	list := listDigest(threeMembers)
	empty := Status{Storage: Empty, List: list}
	prepared := Status{Storage: Prepared, List: list}
	withA := Status{Storage: HasState, List: list, Voters: []string{"a", "b", "c"}}
	withoutA := Status{Storage: HasState, List: list, Voters: []string{"b", "c"}}
	joining := Status{Storage: HasState, List: list}
	other := Status{Storage: Empty, List: "another"}
	down := errors.New("connection refused")

	for _, c := range []struct {
		name     string
		prepared bool
		unlisted bool
		b, c     Status
		bErr     error
		want     step
		emptied  bool
	}{
		{name: "all are empty", b: empty, c: empty, want: stepPrepare},
		{name: "the others are prepared", b: prepared, c: prepared, want: stepPrepare},
		{name: "one is unreachable", b: empty, bErr: down, c: empty, want: stepWait},
		{name: "one has a different member list", b: other, c: empty, want: stepWait},
		{name: "prepared, but one is not", prepared: true, b: empty, c: prepared, want: stepWait},
		{name: "all are prepared", prepared: true, b: prepared, c: prepared, want: stepBootstrap},
		{name: "prepared, one has started", prepared: true, b: withA, c: prepared, want: stepBootstrap},
		{name: "prepared, the others have started", prepared: true, b: withA, c: withA, want: stepBootstrap},
		{name: "prepared, one has started and one is unreachable", prepared: true, b: empty, bErr: down, c: withA, want: stepBootstrap},
		{name: "prepared, one is in a cluster without it and one is unreachable", prepared: true, b: empty, bErr: down, c: withoutA, want: stepWait},
		{name: "prepared, but one is in a cluster without it", prepared: true, b: prepared, c: withoutA, want: stepWait},
		{name: "prepared, but a cluster serves without it", prepared: true, b: prepared, c: Status{Role: Leader, Ready: true, Voters: []string{"c"}}, want: stepJoin},
		{name: "voter without data", b: withA, c: withA, want: stepWait, emptied: true},
		{name: "voter without data, one is unreachable", b: empty, bErr: down, c: withA, want: stepWait, emptied: true},
		{name: "voter without data, b has an old configuration", b: withoutA, c: withA, want: stepWait, emptied: true},
		{name: "voter without data, c has an old configuration", b: withA, c: withoutA, want: stepWait, emptied: true},
		{name: "not a voter for one, and one is unreachable", b: empty, bErr: down, c: withoutA, want: stepWait},
		{name: "unlisted voter without data", unlisted: true, b: withA, c: withoutA, want: stepWait, emptied: true},
		{name: "unlisted new node", unlisted: true, b: withoutA, c: withoutA, want: stepJoin},
		{name: "unlisted new node, one is unreachable", unlisted: true, b: empty, bErr: down, c: withoutA, want: stepWait},
		{name: "unlisted new node, but the cluster has not started", unlisted: true, b: empty, c: prepared, want: stepWait},
		{name: "not a voter of the running cluster", b: withoutA, c: withoutA, want: stepJoin},
		{name: "the only survivor serves", bErr: down, c: Status{Role: Leader, Ready: true, Voters: []string{"c"}}, want: stepJoin},
		{name: "the only survivor doesn't serve", bErr: down, c: Status{Role: Leader, Voters: []string{"c"}}, want: stepWait},
		{name: "a leader without its majority", bErr: down, c: Status{Role: Leader, Ready: true, Voters: withoutA.Voters}, want: stepWait},
		{name: "another new node is joining", b: joining, c: empty, want: stepWait},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := note{}
			if c.prepared {
				n = note{NodeID: "a", Prepared: list}
			}
			c.b.Self.ID, c.c.Self.ID = "b", "c"
			r := newTestReplica(t, n)
			if c.unlisted {
				r.opts.Members = threeMembers[1:]
			}
			got, err := r.decide([]answer{{threeMembers[1], c.b, c.bErr}, {threeMembers[2], c.c, nil}})
			if got != c.want || errors.Is(err, ErrEmptied) != c.emptied {
				t.Errorf("got step %d, %v; want step %d, ErrEmptied %t", got, err, c.want, c.emptied)
			}
			if c.want == stepWait && err == nil {
				t.Error("no reason for waiting")
			}
		})
	}
}

func TestAnotherNodeAtAMembersAddress(t *testing.T) {
	_, err := newTestReplica(t, note{}).decide([]answer{{threeMembers[1], Status{Self: threeMembers[2], Storage: Empty, List: listDigest(threeMembers)}, nil}})
	if err == nil || !strings.Contains(err.Error(), "b: its address b:1 belongs to node c") {
		t.Error(err)
	}
}

func TestNote(t *testing.T) {
	for _, c := range []struct {
		name, note string
		removed    bool
		text       string
	}{
		{name: "another node's", note: `{"node_id":"b"}`, text: `belongs to cluster node "b"`},
		{name: "removed", note: `{"node_id":"a","removed":true}`, removed: true, text: "new ID"},
		{name: "no note", note: `{`, text: "read node.json"},
	} {
		_, err := New(Options{NodeID: "a", Notes: &memoryNotes{data: []byte(c.note)}, Stores: func() (*Stores, error) { return nil, nil }})
		if err == nil || errors.Is(err, ErrRemoved) != c.removed || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%s: got %v", c.name, err)
		}
	}
	dir := t.TempDir()
	notes := noteInDir{dir + "/" + noteFile}
	want := note{NodeID: "a", Prepared: "x", HadState: true}
	if err := want.write(notes); err != nil {
		t.Fatal(err)
	}
	if got, err := readNote(notes); got != want || err != nil {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	if got, err := readNote(noteInDir{dir + "/none"}); got != (note{}) || err != nil {
		t.Errorf("without a file: got %+v, %v", got, err)
	}
}

func TestDataDirectoryIsLocked(t *testing.T) {
	dir := t.TempDir()
	first, err := New(Options{NodeID: "a", DataDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := New(Options{NodeID: "a", DataDir: dir}); !errors.Is(err, ErrInUse) {
		t.Errorf("second replica on the same directory: got %v, want %v", err, ErrInUse)
	}
	if err := first.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
	second, err := New(Options{NodeID: "a", DataDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	second.Close(context.Background())
}

// slowToOpen lets a node take a minute to open the stores of another, whose notes it has too.
func slowToOpen(old *meshNode) func(*Options) {
	return func(o *Options) {
		o.Notes = old.notes
		o.Stores = func() (*Stores, error) {
			time.Sleep(time.Minute)
			return old.opts.Stores()
		}
	}
}

// The only node restarts with the list of three, while the two new ones start.
func TestNewNodesStartNoClusterWithOneThatOpensItsLog(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		old.end(t)
		members := []Member{meshMember("a"), meshMember("b"), meshMember("c")}
		first := m.start(t, members[0], members, slowToOpen(old))
		added := []*meshNode{m.start(t, members[1], members, nil), m.start(t, members[2], members, nil)}
		time.Sleep(2 * time.Minute)
		synctest.Wait()

		for _, n := range added {
			if st := n.Status(); st.Role != Waiting || len(st.Voters) > 0 {
				t.Errorf("%s is %s in a cluster of %v", n.opts.NodeID, st.Role, st.Voters)
			}
		}
		if !first.serving.Load() {
			t.Errorf("the first node doesn't serve: %+v", first.Status())
		}
	})
}

// All machines restart, and one of them has lost its disk.
func TestEmptiedVoterIsRecognizedWhileTheOthersOpenTheirLogs(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		m.end(t)
		a, b, c := m.nodes[0], m.nodes[1], m.nodes[2]
		m.start(t, a.opts.Self, a.opts.Members, slowToOpen(a))
		m.start(t, b.opts.Self, b.opts.Members, slowToOpen(b))
		empty := m.start(t, c.opts.Self, c.opts.Members, nil)
		time.Sleep(time.Minute)

		wantEmptied(t, empty)
	})
}

// Two of the three members in its list have been replaced.
func TestNewNodeWithAnOutdatedListJoins(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		founders := m.nodes[0].opts.Members
		for i, id := range []string{"d", "e"} {
			dead := m.nodes[i+1]
			dead.end(t)
			time.Sleep(10 * time.Second)
			leader := m.leader(t)
			noError(t, leader.RemoveMember(t.Context(), dead.opts.NodeID))
			m.start(t, meshMember(id), founders, nil)
			noError(t, leader.AddMember(t.Context(), meshMember(id)))
			time.Sleep(20 * time.Second)
			noError(t, leader.PromoteMember(t.Context(), id))
		}
	})
}

func TestNodeWithoutAListJoinsButNotAgainAfterLosingItsData(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		d := m.start(t, meshMember("d"), nil, nil)
		time.Sleep(time.Minute)
		noError(t, leader.AddMember(t.Context(), d.Self()))
		time.Sleep(10 * time.Second)
		noError(t, leader.PromoteMember(t.Context(), "d"))

		d.end(t)
		wantEmptied(t, m.start(t, meshMember("d"), nil, nil))
	})
}
