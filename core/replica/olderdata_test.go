package replica

import (
	"io/fs"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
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

func TestDataWithoutAnIdentityKeepsItsRank(t *testing.T) {
	onSite(t, 1, func(s *site) {
		before := s.nodes[0].currentMarker().Rank
		s.halt(0)
		s.boot(0)
		if got := s.leader(s.t).currentMarker().Rank; got != before {
			s.t.Errorf("the rank rose from %d to %d", before, got)
		}
	}, oneSegment, withMarker, func(o *Options) { o.Level = lock.IdentityLevel - 1 })
}
