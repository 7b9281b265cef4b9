package replica

import (
	"context"
	"io/fs"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func withMarker(o *Options) { o.Marker = new(memoryNotes) }

// copyData returns a copy of a node's data directory. The node may be running.
func (s *site) copyData(i int) string {
	synctest.Wait()
	dir := s.t.TempDir()
	s.must(os.CopyFS(dir, os.DirFS(s.options[i].DataDir)))
	return dir
}

// haltWithoutMarker stops a node, and undoes what the stop writes to its marker, as if the power had failed just before.
func (s *site) haltWithoutMarker(i int) {
	before, err := s.options[i].Marker.Read()
	s.halt(i)
	s.must(err, s.options[i].Marker.Write(before))
}

func (s *site) wantRolledBack() {
	s.t.Helper()
	hasGracePeriod := s.safe()
	undone := s.leader(s.t).Status().Undone
	if !hasGracePeriod || undone == nil || !undone.Copy {
		s.t.Errorf("grace period: %t, report: %+v", hasGracePeriod, undone)
	}
}

func TestVolumeThatReturnsAfterItsCopyHasServedGrantsNoLockTwice(t *testing.T) {
	stoppedClock := func(o *Options) { o.WallClock = func() time.Time { return time.Unix(1, 0) } }
	for _, clock := range []func(*Options){stoppedClock, func(*Options) {}} {
		onSite(t, 1, func(s *site) {
			s.halt(0)
			original := s.options[0].DataDir
			s.options[0].DataDir = s.copyData(0)
			s.boot(0)
			s.hold(1)

			s.haltWithoutMarker(0)
			s.options[0].DataDir = original
			s.boot(0)
			s.wantRolledBack()
		}, oneSegment, withMarker, clock)
	}
}

// An empty node serves nothing, so it must not make its leader begin a life that replaces the one in its marker.
func TestOnlyANodeWithDataCanUndoNewerData(t *testing.T) {
	for hadState, want := range map[bool]uint64{false: 0, true: 7} {
		r := &Replica{note: note{HadState: hadState}, marker: marker{Rank: 7}}
		if got := r.undoneRank(); got != want {
			t.Errorf("with data: %t: got the rank %d, want %d", hadState, got, want)
		}
	}
}

func TestCopyOfARunningServerIsOutdatedAfterItsStop(t *testing.T) {
	onSite(t, 1, func(s *site) {
		copied := s.copyData(0)
		s.hold(1)
		s.halt(0)
		s.options[0].DataDir = copied
		s.boot(0)
		s.wantRolledBack()
	}, oneSegment, withMarker)
}

func TestRestartsCauseNoGracePeriodWhereverTheyAreInterrupted(t *testing.T) {
	onSite(t, 1, func(s *site) {
		notes := &failingNotes{Notes: noteInDir{s.path(0, noteFile)}}
		s.options[0].Notes = notes
		haltWithoutNote := func(i int) {
			notes.fails = true
			s.halt(i)
			notes.fails = false
		}
		for _, halt := range []func(int){func(i int) { s.halt(i) }, s.haltWithoutMarker, haltWithoutNote} {
			s.hold(1)
			halt(0)
			s.boot(0)
			if s.safe() {
				s.t.Fatal("a grace period")
			}
		}
	}, oneSegment, withMarker)
}

type failingNotes struct {
	Notes
	fails bool
}

func (n *failingNotes) Write(data []byte) error {
	if n.fails {
		return fs.ErrPermission
	}
	return n.Notes.Write(data)
}

// The copy's sole voter would elect itself. The others stop if it claims that their life is outdated.
func TestCopyFromBeforeAClusterGrewStopsOnlyItself(t *testing.T) {
	onSite(t, 1, func(s *site) {
		copied, identity := s.copyData(0), s.nodes[0].Identity()
		grown := s.nodes[0].currentMarker()
		grown.Members = sampleMarker.Members
		s.nodes[0].setMarker(grown)
		s.halt(0)
		s.options[0].DataDir = copied
		s.boot(0)
		time.Sleep(time.Second)
		if st := s.nodes[0].Status(); st.Ready || st.Successor == nil || st.Successor.Identity.Supersedes(identity) {
			s.t.Errorf("ready: %t, successor: %+v", st.Ready, st.Successor)
		}
	}, oneSegment, withMarker)
}

// dropRank makes the note of a stopped node look like one that was stored without a rank.
func (s *site) dropRank(i int) {
	file := noteInDir{s.path(i, noteFile)}
	n, err := readNote(file)
	n.Rank = 0
	s.must(err, n.write(file))
}

func TestCopyWithoutARankIsOutdatedToo(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.halt(0)
		s.dropRank(0)
		copied := s.copyData(0)
		withMarker(&s.options[0])
		s.boot(0)
		s.hold(1)
		s.halt(0)
		s.options[0].DataDir = copied
		s.boot(0)
		s.wantRolledBack()
	}, oneSegment)
}

func TestServerWithAMarkerStartsOnAFullDisk(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.halt(0)
		s.options[0].Notes = &failingNotes{Notes: noteInDir{s.path(0, noteFile)}, fails: true}
		s.boot(0)
		s.hold(1)
	}, oneSegment, withMarker)
}

func TestVolumeIsOutdatedOnceAnOlderCopyHasAcknowledgedAGrant(t *testing.T) {
	onSite(t, 3, func(s *site) {
		_, one, other := s.roles()
		copied := s.copyData(one)
		s.halt(one)
		original := s.options[one]

		s.options[one].DataDir = copied
		s.options[one].Ask = func(context.Context, Member) (Status, error) { return Status{}, errStopped } // so it never learns that it has caught up
		s.boot(one)
		time.Sleep(3 * time.Second)
		s.halt(other)
		s.hold(1)
		s.halt(s.all()...)

		s.options[one] = original
		s.boot(one)
		if s.nodes[one].tail() == TailIntact {
			s.t.Error("the node votes, although it lacks a grant that it has acknowledged")
		}
	}, oneSegment, withMarker)
}
