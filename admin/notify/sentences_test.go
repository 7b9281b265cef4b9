package notify

import (
	"testing"

	"github.com/ticketing-io/ticketing/admin/backups"
)

// The first two sentences are those that version 0.10.0 stores. Never change them.
func TestStoredReportsKeepTheirMeaning(t *testing.T) {
	for text, want := range map[string][2]bool{
		"health: unavailable: node a has started without records, and the cluster may have lost its data": {true, false},
		"the daily backups have stopped: the last one was stored at 2026-03-01T12:00:00Z":                 {false, true},

		backups.StoppedText: {false, true},
		"health: degraded":  {},
	} {
		report := &event{Text: text}
		if got := [2]bool{isEmptyStart(report), warnsOfBackups(report)}; got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}
