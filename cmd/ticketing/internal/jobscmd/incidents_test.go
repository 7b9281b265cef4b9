package jobscmd

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func TestOutputOfAJobWithIncidents(t *testing.T) {
	const day = 24 * time.Hour
	record := &lock.Job{Key: "sync@db-1", Created: day, Overdue: 30 * day, OnlyWatched: true}
	open := &jobs.Incident{Since: 9 * day, Cause: jobs.Late, Group: jobs.Group{ID: "a", Kind: jobs.SilentMachine, Name: "db\x1b-1"}}
	open.Start, open.Heard = 9*day+5*time.Minute, 8*day
	ended := &jobs.Incident{Since: 3 * day, End: 5 * day, EndedBy: jobs.BySuccess, Cause: jobs.Failing}
	ended.Runs = []jobs.IncidentRun{{Token: 4, Start: 3 * day, Ending: lock.Failed, Code: 2, Host: "db-1"}, {Start: 4 * day}}
	text := func(incidents ...*jobs.Incident) string {
		j := jobs.Explained(record, jobs.Time(10*day), nil)
		list := []*jobs.Status{{Job: record, Incident: open}}
		j.SetIncidents(jobs.Past{Incidents: incidents, Since: 2 * day}, list, func(uint64) bool { return false })
		return jobDetailsText(&j, "", time.UTC, cli.Hints{})
	}

	clitest.Golden(t, "console/job-incidents", text(open, ended))
	calm := text()
	if !strings.Contains(calm, "none is open") || !strings.Contains(calm, "No incident since 1970-01-03 00:00:00.") {
		t.Errorf("got %s", calm)
	}
}
