package diagnosis

import (
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

// kindUndone is the Notice.Kind for a cluster that has gone back to older data than it had served.
const kindUndone = "restore_undone"

const hintUndone = "If you copied this data here after a trial start that no client used, nothing is missing, and you don't need to act. " +
	"Otherwise, the job records, pauses and cooldowns since then are missing, so jobs can run again. " +
	"If you want this data, save a new backup. To return to the newer data, stop all nodes, " +
	"unmount or replace the older data on each, and start them. This warning ends after 24 hours."

// addUndone adds a warning if any member has recently gone back to older data.
func (s *Server) addUndone(h *apitypes.Health) {
	undone := s.Undone
	if undone == nil {
		return
	}

	at := undone.At.UTC().Format(time.RFC3339)
	message := "a start on an empty data directory was undone at " + at + ": the data from before it is in use again"
	switch {
	case undone.Copy:
		message = "the data was rolled back at " + at + ": the data directory is older than what was served before"
	case undone.Restore:
		message = "a restore or recovery was undone at " + at + ": the data from before it is in use again"
	}
	h.Warnings = append(h.Warnings, apitypes.Notice{Name: kindUndone, Kind: kindUndone, Topic: explain.Undone, Message: message, Hint: hintUndone})
}
