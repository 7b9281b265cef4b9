package replica

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func withLostData(o *Options) {
	withSign(o)
	o.HasServed = func() bool { return true }
}

// startAfterLoss starts a, b and c. Only a knows that it has served, and it doesn't become the first leader.
func (m *mesh) startAfterLoss(t *testing.T) (a, b, c *meshNode) {
	members := []Member{meshMember("a"), meshMember("b"), meshMember("c")}
	b, c = m.start(t, members[1], members, nil), m.start(t, members[2], members, nil)
	a = m.start(t, members[0], members, func(o *Options) {
		withLostData(o)
		o.Timers.Heartbeat, o.Timers.Election = 3*time.Second, 3*time.Second
	})
	time.Sleep(20 * time.Second)
	return a, b, c
}

func (m *mesh) wantLoss(t *testing.T, want bool) {
	t.Helper()
	m.leader(t)
	time.Sleep(10 * time.Second)
	synctest.Wait()
	for _, n := range m.nodes {
		if st := n.Status(); st.LostAt.IsZero() == want || st.LostData || n.Stats().RecordsLost != want {
			t.Fatalf("want a reported loss: %t, got %+v", want, st)
		}
	}
}

func (m *mesh) wantFullGracePeriod(t *testing.T) {
	t.Helper()
	time.Sleep(GracePeriod - 5*time.Second)
	if r := m.commitGrant(t, "free"); r.Status != lock.InGracePeriod {
		t.Fatalf("got %+v before the end of the grace period", r)
	}
	time.Sleep(time.Minute)
	if r := m.commitGrant(t, "free"); r.Status != lock.Granted {
		t.Fatalf("got %+v after it", r)
	}
}

func TestLostRecordsAreReportedUntilAWaiver(t *testing.T) {
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		a, _, _ := m.startAfterLoss(t)
		if !a.Status().LostData || !a.Stats().RecordsLost {
			t.Error("the waiting node reports no loss")
		}
		time.Sleep(GracePeriod)
		m.wantLoss(t, true)
		m.commitGrant(t, "later")
		m.reboot(t, m.nodes...)
		m.wantLoss(t, true)

		noError(t, m.leader(t).WaiveGracePeriod())
		m.reboot(t, m.nodes...)
		noError(t, m.leader(t).Finalize(t.Context()))
		m.wantLoss(t, false)
		if err := m.leader(t).RestoreSnapshot(t.Context(), backupOf(t, 1), false); !errors.Is(err, ErrNotFresh) {
			t.Errorf("a restore after the waiver: got %v", err)
		}
	})
}

func TestWaiverDuringTheWaitAcceptsTheLoss(t *testing.T) {
	for i := range 3 {
		inEmptyMesh(t, func(t *testing.T, m *mesh) {
			m.startAfterLoss(t)
			noError(t, m.nodes[i].WaiveGracePeriod())
			m.wantLoss(t, false)
		})
	}
}

func TestOldFilesAreALossOnlyIfTheNodeHasGranted(t *testing.T) {
	for dir, isLoss := range map[string]bool{t.TempDir(): false, withGranted(t, "a", nil): true} {
		inEmptyMesh(t, func(t *testing.T, m *mesh) {
			m.start(t, meshMember("a"), []Member{meshMember("a")}, func(o *Options) { below(dir)(o); withSign(o) })
			time.Sleep(GracePeriod)
			m.wantLoss(t, isLoss)
		})
	}
}

func TestOnlyADeliberateDiscardReportsNoLoss(t *testing.T) {
	for other, isLoss := range map[string]bool{".unrelated": false, levelFile: true, displacedFile: true} {
		dir := withGranted(t, "a", nil)
		noError(t, os.WriteFile(filepath.Join(dir, "a", other), nil, 0o600))
		inEmptyMesh(t, func(t *testing.T, m *mesh) {
			m.start(t, meshMember("a"), []Member{meshMember("a")}, below(dir))
			if other == displacedFile {
				time.Sleep(GracePeriod)
			}
			m.wantLoss(t, isLoss)
		})
	}
}

func TestWaitingClusterTakesARestoreAtAnyNode(t *testing.T) {
	for i := range 3 {
		inEmptyMesh(t, func(t *testing.T, m *mesh) {
			m.startAfterLoss(t)
			err := m.nodes[i].RestoreSnapshot(t.Context(), backupOf(t, 2), false)
			if errors.Is(err, ErrNotLeader) {
				err = m.leader(t).RestoreSnapshot(t.Context(), backupOf(t, 2), false)
			}
			noError(t, err)
			if st := m.leader(t).Status(); st.Held != 2 {
				t.Errorf("got %+v", st)
			}
			m.wantFullGracePeriod(t)
			m.wantLoss(t, false)
		})
	}
}

// The restore goes to a node that doesn't become the leader, and nobody repeats it.
func TestRestoreThatDoesNotCommitEndsNoWait(t *testing.T) {
	for _, crashes := range []bool{false, true} {
		inEmptyMesh(t, func(t *testing.T, m *mesh) {
			a, b, _ := m.startAfterLoss(t)
			done, asked := make(chan error), a.Replica
			go func() { done <- asked.RestoreSnapshot(t.Context(), backupOf(t, 1), true) }()
			if crashes { // before the first election
				for !b.hadState() {
					time.Sleep(time.Millisecond)
				}
				m.reboot(t, m.nodes...)
			}
			if err := <-done; !errors.Is(err, ErrNotLeader) {
				t.Fatalf("got %v", err)
			}
			wantRefusal(t, m.leader(t).WaiveGracePeriod(), "cannot be ended")
			m.wantFullGracePeriod(t)
			m.wantLoss(t, true)
		})
	}
}

func TestInvalidBackupLeavesTheNodesEmpty(t *testing.T) {
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		a, _, _ := m.startAfterLoss(t)
		if err := a.RestoreSnapshot(t.Context(), strings.NewReader("junk"), true); !errors.Is(err, ErrBadSnapshot) {
			t.Errorf("got %v", err)
		}
		time.Sleep(time.Minute)
		wantDelayed(t, m.nodes...)
	})
}

func TestRestoreReplacesWhatWasGrantedAfterALoss(t *testing.T) {
	dir := t.TempDir()
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		n := m.start(t, meshMember("a"), nil, func(o *Options) { singleIn(dir)(o); withLostData(o) })
		time.Sleep(GracePeriod)
		later := m.commitGrant(t, "later")
		wantRefusal(t, n.RestoreSnapshot(t.Context(), backupOf(t, 2), true), "needs its grace period")

		file := filepath.Join(dir, fmt.Sprintf("replaced-%016x.snapshot", n.Identity().Life))
		noError(t, os.Mkdir(file, 0o700))
		wantRefusal(t, n.RestoreSnapshot(t.Context(), backupOf(t, 2), false), "cannot save")
		noError(t, os.Remove(file))

		noError(t, m.leader(t).RestoreSnapshot(t.Context(), backupOf(t, 2), false))
		saved, err := lock.Read(bytes.NewReader(contentOf(t, file)))
		noError(t, err)
		if g, _ := saved.Current("later"); g.Token == 0 || g.Token != later.Token {
			t.Errorf("the saved state has %+v", g)
		}
		if st := n.Status(); st.Held != 2 || st.Next <= later.Token || st.Replaced != file {
			t.Errorf("got %+v", st)
		}
		m.wantFullGracePeriod(t)
		m.wantLoss(t, false)
	})
}
