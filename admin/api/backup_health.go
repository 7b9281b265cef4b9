package api

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/backups"
	"github.com/ticketing-io/ticketing/internal/manual/explain"
)

// kindAuditFailing is the Notice.Kind for an audit log that rejects actions, and with them the backups.
const kindAuditFailing = "audit_failing"

const (
	hintBackupsStopped = `Find out why "ticketing snapshot save" fails or no longer runs: ` +
		`see "systemctl status ticketing-backup.timer ticketing-backup" on a node, or the backup CronJob in Kubernetes. ` +
		`If you have ended the daily backups on purpose, run "ticketing snapshot stop-expecting".`
	hintAuditFailing = "Check the file in admin.audit_file: its directory, its owner and the free disk space. " +
		"If it is damaged, move it away, and don't let logrotate use copytruncate on it. Then save a backup, which also ends this warning."
)

// backupLog is the part of backups.Log that the API uses.
type backupLog interface {
	Sent()
	Stored(recordsLost bool)
	Status() backups.Status
}

// backupStatus returns nil on a server that has no backups, because it keeps its locks in memory.
func (a *API) backupStatus() *backups.Status {
	if a.BackupLog == nil {
		return nil
	}
	return new(a.BackupLog.Status())
}

// snapshotStored lets a command confirm that it has stored a snapshot. It isn't an action, because the audit log already has the
// download. It names no snapshot, so that a leader elected since then can take it too.
func (a *API) snapshotStored(w http.ResponseWriter, _ *http.Request) error {
	a.noteStoredBackup()
	answer.JSON(w, map[string]bool{"done": true})
	return nil
}

func (a *API) noteStoredBackup() {
	if a.BackupLog != nil {
		a.BackupLog.Stored(!a.Node.State().Records.LostAt.IsZero())
	}
}

// stopExpectingBackups ends the warning about stopped backups. It also succeeds if none are expected, so it can be repeated.
func (a *API) stopExpectingBackups(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	return a.do(w, r, backups.StopExpectingAction, body, func(context.Context) error {
		// backupLog is part of the released Go API, so it can't gain a method.
		if log, ok := a.BackupLog.(*backups.Log); ok {
			log.StopExpecting()
		}
		return nil
	})
}

// addBackupWarnings reports what keeps backups from being saved. These are warnings, because locks still work and a restart is safe.
func (a *API) addBackupWarnings(h *Health) {
	st := a.backupStatus()
	if st == nil {
		return
	}
	if st.Stopped {
		message := backups.StoppedText + ": the last one was stored at " + st.StoredAt.Format(time.RFC3339)
		h.Warnings = append(h.Warnings, Notice{
			Name: backups.KindStopped, Kind: backups.KindStopped, Topic: explain.Backups, Message: message, Hint: hintBackupsStopped,
		})
	}

	failure := a.auditFailure.Load()
	if failure == nil {
		return
	}
	who := "the server"
	if own := a.Node.State(); own.Clustered {
		who = "node " + own.ID
	}
	message := fmt.Sprintf("%s rejects backups and all other admin actions, because it cannot write to its audit log: %v", who, *failure)
	h.Warnings = append(h.Warnings, Notice{
		Name: kindAuditFailing, Kind: kindAuditFailing, Topic: explain.Backups, Message: message, Hint: hintAuditFailing,
	})
}
