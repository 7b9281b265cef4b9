package inspectcmd

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/internal/support"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// pagedOverview has an open incident, but no job that raises an alert.
func pagedOverview(t *testing.T) *apitypes.Overview {
	const answer = `{"health": {"state": "healthy"}, "attention": {"causes": {"incidents": 1, "jobs": 2, "others": 2}, "items": [
		{"kind": "machine", "severe": true, "headline": "host db\u001b is silent", "incident": {"since": "2027-01-04T02:00:00Z"},
			"lines": [{"message": "jobs: a, b", "hint": "Check it."}], "commands": [{"text": "Details:", "command": "ticketing jobs"}]},
		{"kind": "job", "label": "missed", "key": "report", "lines": [{"message": "the job was paused"}]},
		{"kind": "line", "label": "failing", "headline": "\"sync\" is failing on 2 machines", "lines": [{"message": "on a, b"}]},
		{"kind": "queue", "label": "1 waiting", "lines": [{"message": "it has waited"}]}]}}`
	var o apitypes.Overview
	err := json.Unmarshal([]byte(answer), &o)
	if err != nil {
		t.Fatal(err)
	}
	return &o
}

func TestStatusListsIncidentsBeforeOtherProblemsOfJobs(t *testing.T) {
	const want = `
INCIDENT: host db\x1b is silent, since 2027-01-04 02:00:00 UTC
   jobs: a, b
   Check it.
   Details: ticketing jobs

Problems that have not opened an incident yet:
   job "report" is missed: the job was paused
   "sync" is failing on 2 machines: on a, b
`
	var b strings.Builder
	printJobProblems(&b, pagedOverview(t), time.UTC, cli.Hints{})
	if b.String() != want {
		t.Errorf("got %s", &b)
	}
}

func TestAnOpenIncidentFailsStatusOnlyWithStrict(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		f.Node("a").Answers["/overview"] = pagedOverview(t)
		plain, strict := f.Run("status", "--node", "a.example:5226"), f.Run("status", "--node", "a.example:5226", "--strict")
		namesIt := strings.HasPrefix(plain.Stdout, "healthy: locks are granted, but 1 incident is open\n")
		if plain.Code != exitcode.OK || strict.Code != exitcode.Degraded || !namesIt {
			t.Errorf("got %v and %v", plain, strict)
		}
	})
}

func TestStatusWithHiddenKeysOnlyCountsIncidents(t *testing.T) {
	o := pagedOverview(t)
	support.HideKeysOfProblems(o)
	text := (&status{overview: o}).text(cli.Hints{})
	if !strings.Contains(text, "1 incident is open") || strings.Contains(text, "host db") || strings.Contains(text, "sync") {
		t.Errorf("got %s", text)
	}
}

// Users' scripts may search for the row's label.
func TestStatusShowsReceiversInTheNotifiesRow(t *testing.T) {
	row := regexp.MustCompile(`(?m)^notifies +(.*)$`)
	for _, c := range []struct{ notifies, want string }{
		{"nobody: no receiver is set; no heartbeat", "nobody: no notifications are set up; no heartbeat"},
		{"ops (slack); the heartbeat is on", "ops (slack); the heartbeat is on"},
		{"ops\x1b (slack); no heartbeat", `ops\x1b (slack); no heartbeat`},
		{"", ""}, // without the field, the row is left out
	} {
		o := pagedOverview(t)
		o.Notifies = c.notifies
		text := (&status{overview: o}).text(cli.Hints{})
		got := row.FindStringSubmatch(text)
		if (got == nil) != (c.want == "") || got != nil && got[1] != c.want {
			t.Errorf("%q: want %q in the row, got\n%s", c.notifies, c.want, text)
		}
	}
}
