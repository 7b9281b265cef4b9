package replica

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// strand moves a node's data directory away, and commits entries until its segment is full. It returns the new path.
func (s *site) strand(i int) (moved string) {
	leader := s.leader(s.t)
	moved = filepath.Join(s.t.TempDir(), "moved")
	s.must(os.Rename(s.options[i].DataDir, moved))
	for range 100 {
		time.Sleep(placeCheck)
		synctest.Wait()
		if s.nodes[i].Displacement().Stranded {
			return moved
		}
		_ = leader.SaveSnapshot(s.t.Context(), new(bytes.Buffer)) // the last one fails
	}
	s.t.Fatalf("got %+v", s.nodes[i].Status())
	return ""
}

func TestStrandedServerKeepsItsStateUntilItsDirectoryIsBack(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.hold(3)
		dir, moved := s.options[0].DataDir, s.strand(0)
		time.Sleep(time.Minute)

		var backup bytes.Buffer
		s.must(s.nodes[0].SaveSnapshot(s.t.Context(), &backup))
		saved, err := lock.ReadBackup(&backup)
		s.must(err)
		if saved.Held() != 3 {
			s.t.Errorf("saved %d locks, want 3", saved.Held())
		}
		left, _ := filepath.Glob(filepath.Join(dir, "*"))
		if !slices.Equal(left, []string{filepath.Join(dir, displacedFile), filepath.Join(dir, grantedFile)}) {
			s.t.Errorf("the new directory has %q", left)
		}

		time.Sleep(placeCheck / 3) // between two checks
		s.must(os.RemoveAll(dir), os.Rename(moved, dir))
		time.Sleep(3 * reopenPause)
		if grace := s.safe(); grace || s.nodes[0].Displacement() != (Displacement{}) {
			s.t.Errorf("got %+v", s.nodes[0].Status())
		}
	})
}

// If a missing mount has come back, the admin must not be advised to restore a backup over its data.
func TestADisplacedServerReportsWhetherOtherDataHasTakenItsPlace(t *testing.T) {
	onSite(t, 1, func(s *site) {
		dir, other := s.options[0].DataDir, s.copyData(0)
		wantCovered := func(want bool) {
			time.Sleep(2 * placeCheck)
			synctest.Wait()
			if got := s.nodes[0].Displacement(); got.Dir != dir || got.Covered != want {
				s.t.Errorf("got %+v, want Covered to be %t", got, want)
			}
		}
		time.Sleep(placeCheck / 3) // between two checks
		s.must(os.Rename(dir, filepath.Join(s.t.TempDir(), "moved")))
		wantCovered(false)
		s.must(os.RemoveAll(dir), os.Rename(other, dir))
		wantCovered(true)
	})
}

func TestStrandedNodeSavesNoStateThatItsClusterHasPassed(t *testing.T) {
	onSite(t, 3, func(s *site) {
		leader, lost, other := s.roles()
		s.strand(lost)
		if err := s.nodes[lost].SaveSnapshot(s.t.Context(), new(bytes.Buffer)); !errors.Is(err, ErrNotLeader) {
			s.t.Errorf("got %v beside a leader", err)
		}
		s.halt(leader, other)
		s.must(s.nodes[lost].SaveSnapshot(s.t.Context(), new(bytes.Buffer)))
	})
}

func TestStopRightAfterADeletionLeavesASignForOneStart(t *testing.T) {
	onSite(t, 1, func(s *site) {
		first := s.acquire("job")
		s.must(os.RemoveAll(s.options[0].DataDir))
		if err := s.nodes[0].takeSnapshot(); err == nil {
			s.t.Error("it has stored a snapshot, which the next start would take for damaged data")
		}
		s.halt(0)

		s.boot(0)
		time.Sleep(GracePeriod - 10*time.Second)
		if st := s.nodes[0].Status(); !st.Delayed {
			s.t.Fatalf("got %+v", st)
		}
		time.Sleep(20 * time.Second)
		if second := s.acquire("job"); second.Token <= first.Token || s.nodes[0].followsDisplacement() {
			s.t.Errorf("got %+v after %+v, or the sign has stayed", second, first)
		}
	}, oneSegment)
}

func TestDataThatArrivesDuringTheWaitOfAnEmptyServerStaysIntact(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.hold(3)
		s.halt(0)
		dir, unmounted := s.options[0].DataDir, filepath.Join(s.t.TempDir(), "data")
		s.must(os.Rename(dir, unmounted))
		s.options[0].EarlierLife = func() string { return "it has served" }
		s.boot(0)
		time.Sleep(time.Minute)

		s.must(os.RemoveAll(dir), os.Rename(unmounted, dir))
		time.Sleep(2 * placeCheck)
		if err := s.nodes[0].fatal.Load(); err == nil || !errors.Is(*err, errReplacedBeforeStart) {
			s.t.Fatalf("the server doesn't exit: %+v", s.nodes[0].Status())
		}
		s.halt(0)
		s.boot(0)
		if grace := s.safe(); grace {
			s.t.Error("the intact data has a grace period")
		}
	}, oneSegment)
}
