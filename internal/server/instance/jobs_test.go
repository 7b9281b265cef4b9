package instance

import (
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/jobs/incidents"
	"github.com/ticketing-io/ticketing/internal/jobs/runs"
	"github.com/ticketing-io/ticketing/internal/observe/problems"
	"github.com/ticketing-io/ticketing/internal/observe/requests"
)

// withFiles returns a server without a node, which has opened its files in a directory.
func withFiles(t *testing.T, dir string) *Instance {
	cfg := config.Default()
	cfg.Listen, cfg.DataDir = "127.0.0.1:0", filepath.Join(dir, "data")
	i := &Instance{
		Config:  Config{Node: cfg, Logger: slog.New(slog.DiscardHandler)},
		history: history.New(1 << 20), runs: runs.New(1 << 20), incidents: incidents.New(), requests: requests.New(),
		problems: problems.NewStore(problems.MaxEpisodes),
	}
	i.config.Store(&i.Node)
	i.openFiles(t.Context(), dir)
	return i
}

func TestARestartHasAllIncidentsBeforeTheBoardStarts(t *testing.T) {
	dir, now := t.TempDir(), time.Duration(time.Now().UnixNano())
	before := withFiles(t, dir)
	before.incidents.Put(&jobs.Incident{Key: "backup", Start: now, Group: jobs.Group{ID: "backup"}}, now)
	before.closeFiles(t.Context())

	after := withFiles(t, dir)
	open := after.incidents.Open()
	after.closeFiles(t.Context())
	if len(open) != 1 || open[0].Start != now {
		t.Errorf("open are %+v", open)
	}
}
