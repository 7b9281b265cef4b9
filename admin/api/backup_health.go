package api

import (
	"context"
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/backups"
)

// backupStatus returns nil on a server that has no backups, because it keeps its locks in memory.
func (a *clusterRoutes) backupStatus() *backups.Status {
	if a.BackupLog == nil {
		return nil
	}
	return new(a.BackupLog.Status())
}

// snapshotStored lets a command confirm that it has stored a snapshot. It isn't an action, because the audit log already has the
// download. It names no snapshot, so that a leader elected since then can take it too.
func (a *clusterRoutes) snapshotStored(w http.ResponseWriter, _ *http.Request) error {
	a.noteStoredBackup()
	answer.JSON(w, map[string]bool{"done": true})
	return nil
}

func (a *clusterRoutes) noteStoredBackup() {
	if a.BackupLog != nil {
		a.BackupLog.Stored(!a.Node.State().Records.LostAt.IsZero())
	}
}

// stopExpectingBackups ends the warning about stopped backups. It also succeeds if none are expected, so it can be repeated.
func (a *clusterRoutes) stopExpectingBackups(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	return a.actions.do(w, r, backups.StopExpectingAction, body, func(context.Context) error {
		if a.BackupLog != nil {
			a.BackupLog.StopExpecting()
		}
		return nil
	})
}
