package replica

import (
	"math"
	"os"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
)

func inLife(directory, life, generation uint64, continues ...uint64) Introduction {
	identity := lock.Identity{Origin: 1, Life: life, Generation: generation}
	return Introduction{Lineage: lock.Lineage{Identity: identity, Continues: continues}, Directory: directory}
}

func TestWhoBelongsWithWhom(t *testing.T) {
	const a, b, c, first, second, other = 1, 2, 3, 10, 20, 30
	founder, recovered := inLife(a, first, 1, a, b, c), inLife(a, second, 2, a, b)
	for name, test := range map[string]struct {
		one, other Introduction
		want       bool
	}{
		"one life":                     {founder, inLife(b, first, 1), true},
		"before finalize":              {Introduction{Directory: a}, Introduction{}, true},
		"a new node":                   {founder, Introduction{Blank: true}, true},
		"missed finalize":              {founder, Introduction{Directory: c}, true},
		"missed a restore":             {inLife(a, second, 2, first), inLife(99, first, 1), true},
		"missed a recovery":            {recovered, inLife(b, first, 1, a, b, c), true},
		"left out of a recovery":       {recovered, inLife(c, first, 1, a, b, c), false},
		"recovered from one state":     {recovered, inLife(b, other, 2, a, b), false},
		"another cluster":              {founder, inLife(99, other, 1, 99), false},
		"old data without an identity": {founder, Introduction{Directory: 99}, false},
		"empty introduction":           {founder, Introduction{}, false},
	} {
		if test.one.belongsWith(test.other) != test.want || test.other.belongsWith(test.one) != test.want {
			t.Errorf("%s: want %v on both sides", name, test.want)
		}
	}
}

func TestNewNodeJoinsOnlyALeader(t *testing.T) {
	caller := inLife(1, 10, 1)
	if joins(note{}, raft.RPC{Command: &raft.RequestPreVoteRequest{}}, caller) {
		t.Error("it joins a candidate")
	}
	if !joins(note{}, raft.RPC{Command: &raft.AppendEntriesRequest{}}, caller) {
		t.Error("it doesn't join a leader")
	}
}

func TestNewNodeJoinsOnlyOneOfTwoLeadersThatCallAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		notes := &blockingNotes{free: make(chan struct{})}
		ri := &raftInstance{r: &Replica{opts: Options{Notes: notes}, strangers: map[string]meeting{}}}
		leaders := []Introduction{inLife(1, 10, 1), inLife(2, 20, 1)}
		errs := make([]error, len(leaders))
		for i, leader := range leaders {
			go func() { errs[i] = Screen(ri, raft.RPC{Command: &raft.AppendEntriesRequest{}}, leader) }()
			synctest.Wait()
		}
		close(notes.free)
		synctest.Wait()
		if got := ri.r.Identity(); got != leaders[0].Identity || errs[0] != nil || errs[1] == nil {
			t.Errorf("got %v and the errors %v, want only the first leader admitted", got, errs)
		}
	})
}

// blockingNotes finishes no write until free is closed.
type blockingNotes struct {
	memoryNotes
	free chan struct{}
}

func (n *blockingNotes) Write(data []byte) error {
	<-n.free
	return n.memoryNotes.Write(data)
}

func TestLongestIntroductionFitsTheHandshake(t *testing.T) {
	const most = math.MaxUint64
	longest := lock.Lineage{Identity: lock.Identity{Origin: most, Life: most, Generation: most}, Continues: slices.Repeat([]uint64{most}, lock.MaxContinued)}
	r := &Replica{note: note{Lineage: &longest, Directory: most, Recovered: &recovered{Replaces: most}}}
	if got := len(linkScreen{r}.Introduce()); got > link.MaxIntroduction {
		t.Errorf("got %d bytes", got)
	}
}

func TestNodeThatLostItsNoteKeepsItsIdentity(t *testing.T) {
	onSite(t, 3, func(s *site) {
		s.hold(1)
		want := s.nodes[0].Identity()
		for i := range s.nodes {
			s.halt(i)
		}
		s.must(os.Remove(s.path(0, noteFile)))
		s.must(s.try(0))
		if got := s.nodes[0].Identity(); got != want || want == (lock.Identity{}) {
			s.t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestRecoveryFindsALifeThatIsOnlyInTheSnapshot(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		n := m.leader(t)
		noError(t, n.takeSnapshot())
		stores, _ := n.opts.Stores()
		stores.Log = raft.NewInmemStore()
		if got, err := storedLineage(stores); err != nil || got.Identity != n.Identity() {
			t.Errorf("got %v, %v, want %v", got, err, n.Identity())
		}
	})
}

func FuzzIntroduction(f *testing.F) {
	f.Add([]byte(`{"origin":1,"life":2,"generation":3,"continues":[4],"directory":5}`))
	f.Add([]byte(`{"generation":3}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if i, err := decodeIntroduction(data); err == nil { // a node may take it, and propose it later
			lock.AppendEntry(nil, &lock.Entry{Commands: []lock.Command{{Kind: lock.KindLife, Lineage: &i.Lineage}}})
		}
	})
}
