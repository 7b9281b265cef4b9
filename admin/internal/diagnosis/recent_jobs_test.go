package diagnosis

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/requests"
)

func TestPastProblemsOfACrontabEntryAreOneRowForAllHosts(t *testing.T) {
	late := &jobs.Incident{Cause: jobs.Late, Since: time.Second, Start: time.Second, End: 2 * time.Second}
	p := &Past{
		To: 10_000, Requests: new(requests.Report), Jobs: map[string]*jobs.Status{},
		IncidentsOf: func(string) []*jobs.Incident { return []*jobs.Incident{late} },
	}
	for host, ending := range map[string]lock.Ending{"a": lock.Failed, "b": lock.Failed, "rebooted": lock.Interrupted} {
		key := "backup@" + host
		p.Jobs[key] = &jobs.Status{Job: &lock.Job{Key: key}, Site: jobs.Site{Machine: host, Line: "backup"}}
		details := events.ReportDetails(lock.Report{Ending: ending, Code: 3})
		p.Others.Events = append(p.Others.Events, history.Event{At: 5e6, Kind: events.Watched, Key: key, Details: details})
	}
	var got []string
	for _, f := range ReviewOf(p).Facts {
		got = append(got, fmt.Sprintf("%s: %s, %d", f.Title, f.Where, f.Row(p.From, p.To).Count))
	}
	if want := []string{"Job failed: backup, 2", "Job late: backup, 3"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
