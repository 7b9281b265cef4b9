package diagnosis

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

const (
	hintRestore = "restore the last backup from before the loss: ticketing snapshot restore FILE. That ends all held locks, and none is granted for 250 s. " +
		"To go on without the records instead: ticketing waive-grace-period " + apitypes.Waiver
	hintLostData    = "After the wait, jobs can run again or despite a pause. If a mount is missing, stop the server and mount it. If no server has the data, " + hintRestore
	hintLostRecords = "Jobs can run again or despite a pause, and missed runs are not reported. " +
		"If a mount is missing, stop the server, wait 250 s for its locks to expire, and mount it. If the data is gone for good, " + hintRestore
)

// HasLostRecords reports whether the server has served, and has then started on an empty data directory.
func (s *Server) HasLostRecords() bool {
	return s.State.Records.LostData || !s.State.Records.LostAt.IsZero()
}

// addLostRecords adds a problem from the wait of such a start until a restore or a waiver.
func (s *Server) addLostRecords(h *apitypes.Health) {
	st := &s.State
	if !s.HasLostRecords() {
		return
	}

	what, hint := "the job records, pauses and cooldowns are missing, because the data directory is empty", hintLostData
	if !st.Records.LostData {
		what = fmt.Sprintf("the job records, pauses and cooldowns from before %s are lost, because the data directory was empty", st.Records.LostAt.Format(time.RFC3339))
		hint = hintLostRecords
	}
	h.AddProblem(apitypes.StateDegraded, apitypes.Notice{
		Name: apitypes.KindLostRecords, Kind: apitypes.KindLostRecords, Topic: explain.LostRecords, Message: what + "; " + s.whereBackupIs(), Hint: hint,
	})
}

func (s *Server) whereBackupIs() string {
	st := &s.State
	machine, elsewhere := "this machine", "where you keep your backups"
	if st.Clustered {
		machine, elsewhere = "node "+st.ID, "on the other nodes, or "+elsewhere
	}
	if s.NewestBackup == nil {
		return fmt.Sprintf("found no backup in %s on %s, so look %s", s.BackupDir, machine, elsewhere)
	}

	text := fmt.Sprintf("the newest backup on %s is %s (%s)", machine, s.NewestBackup.File, s.NewestBackup)
	if s.IsAppliance {
		text += `, see "ticketing appliance backups"`
	}
	return text
}
