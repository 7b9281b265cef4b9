package stores

import (
	"log/slog"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// withFiles returns stores that have opened their files in a directory.
func withFiles(t *testing.T, dir string) *Stores {
	s := New(1<<20, 1<<20)
	t.Cleanup(s.Stop)
	s.OpenFiles(t.Context(), dir, slog.New(slog.DiscardHandler))
	return s
}

func TestARestartHasAllIncidentsBeforeTheBoardStarts(t *testing.T) {
	dir, now := t.TempDir(), time.Duration(time.Now().UnixNano())
	before := withFiles(t, dir)
	before.Incidents.Put(&jobs.Incident{Key: "backup", Start: now, Group: jobs.Group{ID: "backup"}}, now)
	before.CloseFiles(t.Context())

	after := withFiles(t, dir)
	open := after.Incidents.Open()
	after.CloseFiles(t.Context())
	if len(open) != 1 || open[0].Start != now {
		t.Errorf("open are %+v", open)
	}
}
