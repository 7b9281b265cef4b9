package api

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
)

// requestSnapshot downloads a snapshot with an Accept header, and returns the status.
func (w *world) requestSnapshot(accept string) int {
	r := httptest.NewRequest(http.MethodPost, "http://localhost"+prefix+"/actions/snapshot", strings.NewReader(`{"reason":"backup"}`))
	r.Header.Set("Accept", accept)
	answer := httptest.NewRecorder()
	w.mux.ServeHTTP(answer, r.WithContext(access.WithUser(r.Context(), access.User{Name: "alice", Role: access.Admin})))
	return answer.Code
}

func (w *world) lastBackup() backups.Status {
	var o apitypes.Overview
	w.get("/overview", &o)
	return *o.Backup
}

func TestBackupCountsWhenItIsConfirmedOrNoConfirmationIsAnnounced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.BackupLog = new(backups.Log)
		w.requestSnapshot(backups.WillConfirm)
		if got := w.lastBackup(); !got.StoredAt.IsZero() || got.UnconfirmedAt.IsZero() {
			t.Errorf("before the confirmation: got %+v", got)
		}

		w.as(access.Admin, http.MethodPost, backups.ConfirmPath, "{}")
		time.Sleep(time.Minute)
		if got := w.lastBackup(); got.Age != time.Minute.Milliseconds() || !got.UnconfirmedAt.IsZero() || got.RecordsLost {
			t.Errorf("after the confirmation: got %+v", got)
		}

		w.node.state.Records.LostAt = time.Now()
		w.requestSnapshot("*/*")
		if got := w.lastBackup(); !got.StoredAt.Equal(time.Now()) || !got.RecordsLost {
			t.Errorf("after a plain download, with lost records: got %+v", got)
		}
	})
}

func TestDamagedAuditLogIsReportedUntilABackupSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.BackupLog = new(backups.Log)
		w.requestSnapshot("")
		name, before := w.api.Audit.Name(), w.api.Findings().Health()
		if err := os.Truncate(name, 0); err != nil {
			t.Fatal(err)
		}
		code := w.requestSnapshot("")
		h := w.api.Findings().Health()
		if code == http.StatusOK || len(h.Warnings) != 1 || h.Warnings[0].Kind != "audit_failing" || h.State != before.State {
			t.Errorf("got the status %d and %+v", code, h)
		}

		if err := os.Rename(name, name+".1"); err != nil {
			t.Fatal(err)
		}
		code = w.requestSnapshot("")
		if h := w.api.Findings().Health(); code != http.StatusOK || len(h.Warnings) > 0 {
			t.Errorf("after moving the log away: got the status %d and %+v", code, h)
		}
	})
}

func TestOnlyAnAdminEndsTheBackupWarningAndThatIsAudited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.BackupLog = stoppedBackups(t)
		for _, role := range []access.Role{access.Operator, access.Admin} {
			if !w.lastBackup().Stopped {
				t.Fatalf("no warning before the request of the %s", role)
			}
			w.as(role, http.MethodPost, "/actions/"+backups.StopExpectingAction, `{"reason":"weekly now"}`)
		}
		if h := w.api.Findings().Health(); len(h.Warnings) > 0 {
			t.Errorf("got %+v", h)
		}
		lines, err := os.ReadFile(w.api.Audit.Name())
		if !strings.Contains(string(lines), backups.StopExpectingAction) || !strings.Contains(string(lines), "weekly now") {
			t.Errorf("the audit log has %s, %v", lines, err)
		}
	})
}

// stoppedBackups returns a log of daily backups that stopped long ago.
func stoppedBackups(t *testing.T) *backups.Log {
	log := new(backups.Log)
	if err := log.Merge([]byte(`{"first":1000,"last":1000,"follows_daily":true}`)); err != nil {
		t.Fatal(err)
	}
	return log
}
