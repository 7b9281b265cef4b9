package inspectcmd

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

func TestStatusPrintsTheRowsOfOverviewWithWholeKeys(t *testing.T) {
	key := strings.Repeat("k", 128)
	var hour problemList
	err := json.Unmarshal([]byte(`{"rows": [
		{"kind": "job", "title": "Job failed", "where": "backup", "summary": "Printed below.", "current": true,
		 "concern": {"lines": [{"message": "printed below"}]}},
		{"kind": "rejected", "title": "Requests rejected", "summary": "web-1 sent a burst.", "from_ms": 2000, "to_ms": 4000,
		 "concern": {"lines": [{"name": "limit/waiters", "message": "waiters limit reached"}]}},
		{"title": "Locks expired", "where": "`+key+`", "who": "web-*", "summary": "It was \u001b[2J.", "to_ms": 61000, "count": 2, "unit": "lock"},
		{"title": "Fewer requests", "where": "order:*", "summary": "They fell.", "neutral": true, "to_ms": 1000}
	], "gaps": [{"from_ms": 0, "to_ms": 5000, "text": "Records are missing."}]}`), &hour)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	hour.print(&got, listStyle{zone: time.UTC, hasHealth: true})
	want := `
PROBLEMS IN THE LAST HOUR (UTC)
now       Job failed: backup
00:00:04  Requests rejected, from 00:00:02
          web-1 sent a burst.
00:01:01  Locks expired:
          ` + key + `
          (web-*), 2 locks
          It was \x1b[2J.

OTHER CHANGES (UTC)
00:00:01  Fewer requests: order:*
          They fell.

NOT KNOWN (UTC)
00:00:00  to 00:00:05: Records are missing.
`
	if got.String() != want {
		t.Errorf("got:%s\nwant:%s", &got, want)
	}
}

func TestStatusDoesNotCountAFailedTryAsATimeout(t *testing.T) {
	hour := problemList{Requests: new(requests.Report)}
	hour.Requests.Counted = 60_000
	total := &hour.Requests.Total
	total.Requests, total.FailedTries, total.Timeouts, total.Rejected = 100, 40, 2, 1
	var got strings.Builder
	hour.printRequests(&got)
	if !strings.HasSuffix(got.String(), "of which 3 timed out or were rejected\n") {
		t.Errorf("got %q", &got)
	}
}

// pastList is a node that knows the problems of a range two days ago.
type pastList struct {
	*clitest.FakeCluster
	node     *clitest.FakeNode
	from, to int64
}

func withPastList(t *testing.T, test func(t *testing.T, p pastList)) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		from := time.Now().Add(-48 * time.Hour).UnixMilli()
		p := pastList{f, f.Node("a"), from, from + 600_000}
		p.node.Answers["/overview"] = apitypes.Overview{Health: apitypes.Health{State: apitypes.StateHealthy}}
		test(t, p)
	})
}

// answer sets the answer to a request for the range. more has the parameters that come between from and to.
func (p pastList) answer(more, console string) {
	p.node.Answers[fmt.Sprintf("/problems?from=%d&%sto=%d", p.from, more, p.to)] = fmt.Appendf(nil, `{
		"from_ms": %[1]d, "to_ms": %[2]d, "now_ms": %[3]d, "console_url": %[4]q, "rows": [
		{"id": "2", "title": "Node down", "where": "c", "current": true, "from_ms": %[3]d, "to_ms": %[3]d},
		{"id": "a b/&", "title": "Timeouts", "where": "stock", "summary": "export held it.", "has_page": true,
		 "from_ms": %[1]d, "to_ms": %[2]d, "output_of": {"key": "stock", "token": "7"}}
	]}`, p.from+60_000, p.to, time.Now().UnixMilli(), console)
}

func (p pastList) run(args ...string) clitest.Result {
	since, until := fmt.Sprint("@", p.from/1000), fmt.Sprint("@", p.to/1000)
	return p.Run(append(args, "--since", since, "--until", until, "--node", "a.example:5226")...)
}

func (p pastList) link() string {
	return fmt.Sprintf("#/problem?id=a+b%%2F%%26&during=%d-%d", p.from+60_000, p.to+1)
}

func dateAndTime(ms int64) string { return time.UnixMilli(ms).Format(time.DateTime) }

func wantWords(t *testing.T, r clitest.Result, code int, parts ...string) {
	t.Helper()
	words := strings.Join(strings.Fields(r.Stdout+r.Stderr), " ")
	for _, want := range parts {
		if r.Code != code || !strings.Contains(words, want) {
			t.Errorf("want the exit code %d and %q, got %v", code, want, r)
		}
	}
}

func TestStatusListsTheProblemsOfAPastRangeWithTheirLinks(t *testing.T) {
	withPastList(t, func(t *testing.T, p pastList) {
		p.answer("", "https://locks.example.com")
		first, last := dateAndTime(p.from+60_000), dateAndTime(p.to)
		r := p.run("status", "--strict")
		wantWords(t, r, exitcode.OK, "healthy: locks are granted Asked the node at a.example:5226. PROBLEMS FROM "+first+" TO "+last,
			last+" Timeouts: stock, from "+first+" export held it. https://locks.example.com/"+p.link(),
			dateAndTime(p.from)+" to "+first+": The records begin later.")
		if strings.Contains(r.Stdout, "Node down") {
			t.Errorf("a problem that began after the range is listed: %v", r)
		}

		var got struct {
			Health   apitypes.Health
			Problems problemList
		}
		err := json.Unmarshal([]byte(p.run("status", "--json").Stdout), &got)
		rows := got.Problems.Rows
		if err != nil || got.Health.State != apitypes.StateHealthy || len(rows) != 1 || !strings.HasSuffix(rows[0].Link, p.link()) {
			t.Errorf("got %+v, %v", got, err)
		}
		wantWords(t, p.run("status", "--can-restart"), exitcode.Usage, "can't be used with")
	})
}

func TestALinkIsAFragmentIfTheServerDoesNotNameItsConsole(t *testing.T) {
	withPastList(t, func(t *testing.T, p pastList) {
		p.answer("", "")
		wantWords(t, p.run("status"), exitcode.OK, "held it. "+p.link(), "to the address of the console")
	})
}

func TestStatusWithoutALeaderListsWhatTheNodeKnows(t *testing.T) {
	withPastList(t, func(t *testing.T, p pastList) {
		delete(p.node.Answers, "/overview")
		p.node.Fail(clitest.NoLeader)
		p.node.Answers["/overview?local=1"] = apitypes.Overview{Health: apitypes.Health{State: apitypes.StateUnavailable}}
		wantWords(t, p.run("status"), exitcode.Error, "UNAVAILABLE", "The problems are unknown")
		p.answer("local=1&", "")
		wantWords(t, p.run("status"), exitcode.Error, "UNAVAILABLE", "Timeouts: stock")
	})
}

func TestAServerWithoutTheListNeverSeemsToHaveHadNoProblems(t *testing.T) {
	withPastList(t, func(t *testing.T, p pastList) {
		p.node.Fail(&answer.Problem{Status: http.StatusNotFound, Code: answer.NotFound, Message: "unknown route"})
		r := p.run("status")
		wantWords(t, r, exitcode.OK, "The problems are unknown: unknown route")
		if strings.Contains(r.Stdout, "NO PROBLEMS") {
			t.Error(r)
		}
	})
}

func TestProfilePrintsTheRowsOfTheListForItsPattern(t *testing.T) {
	withPastList(t, func(t *testing.T, p pastList) {
		p.answer("only=locks&pattern=stock&", "https://locks.example.com")
		wantWords(t, p.run("profile", "stock"), exitcode.OK, "Timeouts: stock", "export held it. https://locks.example.com/"+p.link())
	})
}

func TestARangeWithoutAnEndHasTheProblemsWhoseStartIsUnknown(t *testing.T) {
	withPastList(t, func(t *testing.T, p pastList) {
		now := time.Now().UnixMilli()
		p.node.Answers[fmt.Sprintf("/problems?from=%d&to=%d", p.from, now)] = fmt.Appendf(nil, `{
			"from_ms": %d, "to_ms": %d, "now_ms": %d,
			"rows": [{"id": "w", "title": "Long waits", "where": "stock", "current": true, "has_page": true}]
		}`, p.from, now, now+2000)
		r := p.Run("status", "--since", fmt.Sprint("@", p.from/1000), "--node", "a.example:5226")
		wantWords(t, r, exitcode.OK, "now Long waits: stock", fmt.Sprintf("id=w&during=%d-%d", now+2000, now+2001))
	})
}

func TestAListSaysHowManyRowsItLeavesOutOrThatItHasNone(t *testing.T) {
	style := listStyle{zone: time.UTC, namesRange: true, onlyLocks: true, most: 2}
	l := problemList{From: 1000, To: 9000, Now: 9000}
	for rows, want := range map[int]string{
		0: "\nNO LOCK PROBLEMS FOUND FROM 00:00:01 TO 00:00:09 (UTC)\n",
		2: "  They failed.\n",
		5: "  They failed.\n          The console lists 3 more.\n",
	} {
		row := problemRow{Row: problems.Row{Description: problems.Description{Title: "Timeouts", Summary: "They failed."}}}
		l.Rows = slices.Repeat([]problemRow{row}, rows)
		var got strings.Builder
		l.print(&got, style)
		if !strings.HasSuffix(got.String(), want) || strings.Count(got.String(), "Timeouts") != min(rows, 2) {
			t.Errorf("%d rows: got %q", rows, &got)
		}
	}
}
