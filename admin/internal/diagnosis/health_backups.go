package diagnosis

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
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

// addBackupWarnings reports what keeps backups from being saved. These are warnings, because locks still work and a restart is safe.
func (s *Server) addBackupWarnings(h *apitypes.Health) {
	st := s.Backup
	if st == nil {
		return
	}
	if st.Stopped {
		message := backups.StoppedText + ": the last one was stored at " + st.StoredAt.Format(time.RFC3339)
		h.Warnings = append(h.Warnings, apitypes.Notice{
			Name: backups.KindStopped, Kind: backups.KindStopped, Topic: explain.Backups, Message: message, Hint: hintBackupsStopped,
		})
	}

	if s.AuditFailure == nil {
		return
	}
	who := "the server"
	if s.State.Clustered {
		who = "node " + s.State.ID
	}
	message := fmt.Sprintf("%s rejects backups and all other admin actions, because it cannot write to its audit log: %v", who, s.AuditFailure)
	h.Warnings = append(h.Warnings, apitypes.Notice{
		Name: kindAuditFailing, Kind: kindAuditFailing, Topic: explain.Backups, Message: message, Hint: hintAuditFailing,
	})
}
