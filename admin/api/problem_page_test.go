package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// pageOf follows the link of a row.
func (w *world) pageOf(row problemRow) (page problemPage) {
	w.t.Helper()
	from, to := cmp.Or(row.From, units.UnixMillis(time.Now())), row.To
	if row.Current {
		to = units.UnixMillis(time.Now())
	}
	w.get(fmt.Sprintf("/problem?local=1&id=%s&from=%d&to=%d", url.QueryEscape(row.ID), from, to+1), &page)
	return page
}

// wantSamePage checks that a row has a page, which agrees with it, has its buttons, and says no sentence twice.
func (w *world) wantSamePage(row problemRow) problemPage {
	w.t.Helper()
	page := w.pageOf(row)
	got := page.Row
	row.Who = cmp.Or(row.Who, got.Who) // the page may add a client
	isSame := got.line() == row.line() && got.Severe == row.Severe && reflect.DeepEqual(got.Concern, row.Concern)
	if !row.HasPage || !isSame {
		w.t.Errorf("the row %s has the page %s", row.line(), got.line())
	}
	if _, ongoing, isNamed := strings.Cut(row.Summary, "Still happening"); isNamed && !strings.HasSuffix(page.Cause, ongoing) {
		w.t.Errorf("the page of %s only says %q", row.line(), page.Cause)
	}
	said := slices.DeleteFunc(append(page.Present, page.Harm, page.Cause), func(text string) bool { return text == "" })
	slices.Sort(said)
	if len(said) == 0 || len(slices.Compact(slices.Clone(said))) < len(said) {
		w.t.Errorf("the page of %s says %q", row.line(), said)
	}
	return page
}

func TestTheLinkToAnOutageOutlastsTheNextOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		defer w.judgeInto(problems.NewStore(10))()
		serve := func(node string, after time.Duration, minutes int) {
			time.Sleep(after)
			from := units.UnixMicros(time.Now())
			for range minutes {
				time.Sleep(time.Minute)
				w.api.Memory.History.Served(history.Term{Node: node, From: from, Until: units.UnixMicros(time.Now())})
			}
		}
		serve("a", 0, 1)
		serve("b", 3*time.Second, 120)
		first := w.wantRows("since=24h", "earlier | Unplanned failover | a").Rows[0]
		serve("c", 9*time.Second, 5)

		page := w.pageOf(first)
		isExplained := page.Harm == "The leader changed unexpectedly." && page.Advice != ""
		if !isExplained || !strings.Contains(page.Cause, "b took over. No locks were granted for 3 s") {
			t.Errorf("got %+v", page)
		}
		var states []string
		for _, lane := range page.Nodes.Lanes {
			for _, s := range lane.States {
				states = append(states, fmt.Sprint(lane.Node, " ", s.State, " ", (s.From-first.From)/1000))
			}
		}
		if got := strings.Join(states, ", "); got != "a leader -30, b leader 3" || len(page.Nodes.Lanes) != 3 {
			t.Errorf("got the nodes %s", got)
		}
		if !strings.Contains(page.Cause, "No lock is known to have been lost.") {
			t.Errorf("got %q, which doesn't say whether locks were lost", page.Cause)
		}
		page = w.pageOf(w.wantRows("since=1h", "earlier | Unplanned failover | b").Rows[0])
		if len(page.Times) != 1 || page.Last.Length() != 9000 {
			t.Errorf("got %+v, want only the second failover", page)
		}
		w.get("/problem?id="+url.QueryEscape(first.ID), &page)
		if len(page.Times) != 2 || page.Last.Length() != 9000 || !strings.HasPrefix(page.Cause, problems.LastTime) {
			t.Errorf("got %+v, want both failovers", page)
		}
	})
}

func TestTheLinkToAStallOutlastsItsRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newSituation(t), time.Now()
		w.api.LogURL = func() string { return "https://logs.example.com/{host}" }
		time.Sleep(time.Minute)
		end := units.UnixMillis(time.Now())
		w.vitals.Add(recent.Slot{Node: "a", From: units.UnixMillis(start), To: end, Stall: 3 * time.Second, Resumed: end})
		w.api.Memory.History.Served(history.Term{Node: "a", From: units.UnixMicros(start), Until: units.Micros(1000 * end)})
		time.Sleep(5 * time.Minute)
		stall := w.wantRows("", "earlier | Server stood still").Rows[0]
		w.api.Memory.History.Served(history.Term{Node: "b", From: units.Micros(1000 * end), Until: units.UnixMicros(time.Now())})
		time.Sleep(time.Minute)

		failover := w.pageOf(w.wantRows("", "earlier | Unplanned failover").Rows[0])
		if len(failover.Effects) != 1 || !strings.Contains(failover.Effects[0].Text, "didn't run for up to 3 s") {
			t.Errorf("got %+v, want the stall", failover.Effects)
		}
		if page := w.pageOf(stall); page.Row.Title != stall.Title || page.LogURL != "" {
			t.Errorf("got %+v", page)
		}
	})
}

func TestALinkKeepsItsNumbersAndLogsWhileTheProblemIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.api.LogURL = func() string { return "https://logs.example.com/{host}/{key}?to={end_ms}" }
		defer w.judgeInto(problems.NewStore(10))()
		w.block("stock")
		time.Sleep(10 * time.Minute)
		row := w.wantRows("", blockedRow).Rows[0]
		w.block("stock")
		time.Sleep(time.Second)
		w.wantRows("", "now | Timeouts")

		copiedEarly := row
		copiedEarly.To = row.From + 10_000
		page := w.pageOf(copiedEarly)
		logs := fmt.Sprint("https://logs.example.com/db-1/stock?to=", row.To+5000)
		if page.Row.line() != blockedRow || page.LogURL != logs {
			t.Errorf("got %s and %s", page.Row.line(), page.LogURL)
		}
		for _, query := range []string{"id=", "id=1&from=1", "id=1&to=1", "id=1&from=1&to=noon"} {
			got := w.as(access.Viewer, http.MethodGet, "/problem?"+query, "")
			if got.Code != http.StatusBadRequest {
				t.Errorf("%s: got %d %s", query, got.Code, got.Body)
			}
		}
	})
}

func TestTheLinkToANodesAbsenceStaysOverWhileItIsDownAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		defer w.judgeInto(problems.NewStore(10))()
		record := func(kind events.Kind, lasting time.Duration) {
			w.api.Events.Add(events.Event{Kind: kind, Holder: lock.Holder{Name: "c"}, Text: "not responding"})
			time.Sleep(lasting)
		}
		time.Sleep(time.Minute)
		record(events.NodeDown, time.Minute)
		record(events.NodeUp, 2*time.Hour)
		row := w.wantRows("since=24h", "earlier | Node down | c").Rows[0]
		record(events.NodeDown, time.Minute)
		w.wantRows("since=24h", "now | Node down | c")

		if got := w.pageOf(row).Row.line(); got != row.line() {
			t.Errorf("got %s, want %s", got, row.line())
		}
	})
}

func TestAPageFollowsItsProblemEvenIfTheLinkHasOtherTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.api.LogURL = func() string { return "https://logs.example.com/{key}" }
		w.failWith("backup", "disk full")
		time.Sleep(time.Minute)
		row := w.wantRows("", "now | Job failed").Rows[0]
		w.failWith("backup", "disk full")
		time.Sleep(time.Minute)

		row.From, row.To, row.Current = 1, 2, false
		if page := w.pageOf(row); page.Harm != "2 runs failed." || page.LogURL != "https://logs.example.com/backup" {
			t.Errorf("got %+v", page)
		}
	})
}

func TestAFailingJobIsOneRowBeforeItsIncidentOpens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.failWith("backup", "disk full")
		time.Sleep(10 * time.Minute)
		w.withoutIncidents()
		row := w.wantRows("", "now | Job failed | backup").Rows[0]
		if row.Concern == nil || row.Concern.Incident != nil || !row.HasPage || row.Count != 1 {
			t.Errorf("got %+v", row)
		}
	})
}

func TestTheLinkToTheLogsNamesAKeyAndNeverAPattern(t *testing.T) {
	a := statusRoutes{Common: new(Common)}
	a.LogURL = func() string { return "https://logs.example.com/{key}" }
	for blamed, want := range map[string]string{"stock": "stock", "bin-*": "bin-1", "": "bin-1"} {
		e := &problems.Episode{Keys: []string{"bin-1", "bin-2"}}
		e.Cause.Key = blamed
		var page problemPage
		a.addLogs(&page, e)
		if page.LogURL != "https://logs.example.com/"+want {
			t.Errorf("%q: got %s", blamed, page.LogURL)
		}
	}
}

func TestThePageOfAFailingJobIsCurrentUntilItRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		defer w.judgeInto(problems.NewStore(10))()
		w.failWith("backup", "disk full")
		time.Sleep(3 * time.Hour)
		row := w.wantRows("since=24h", "now | Job failed | backup").Rows[0]
		page := w.wantSamePage(row)
		if page.Row.Concern.Pause == nil || len(page.Present) > 0 || page.Advice != "" {
			t.Errorf("got %+v, want the failure once, and a pause", page)
		}
		if page.Row.Who != "web" {
			t.Errorf("the page names the client %q", page.Row.Who)
		}

		last := w.failWith("backup", "")
		time.Sleep(time.Minute)
		row.To, row.Current = row.From, false // a link that was copied after the first failure
		page = w.pageOf(row)
		if !page.Row.Current || page.Row.Count != 2 || page.Advice != adviceWithoutOutput {
			t.Errorf("got %+v, want both failures, and nothing of run %s", page, last)
		}

		w.runJob("backup", lock.Succeeded)
		time.Sleep(3 * time.Hour)
		w.failWith("backup", "disk full")
		time.Sleep(time.Minute)
		if got := w.pageOf(row).Row; got.Current || got.Concern != nil {
			t.Errorf("the next incident has reopened %s", got.line())
		}
	})
}

func TestTheLinkToACurrentOutageOpensItsRecordAfterward(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		serving := w.state
		w.serve(0, "a", "")
		w.stopServing(replica.Follower, "no leader")
		w.pass(20 * time.Second)
		row := w.wantRows("local=1", "now | No locks granted").Rows[0]
		w.wantSamePage(row)
		row.From, row.To, row.Current = units.UnixMillis(time.Now()), units.UnixMillis(time.Now()), false

		w.state, w.ready = serving, nil
		w.serve(20*time.Second, "b", "")
		if page := w.pageOf(row); page.Row.Current || !strings.Contains(page.Cause, "No locks were granted for 40 s") {
			t.Errorf("got %+v", page)
		}
	})
}

func TestOutputIsInNoRowOrPageOrStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const secret = "password=hunter2"
		w, store := newSituation(t), problems.NewStore(10)
		defer w.judgeInto(store)()
		w.failWith("shop/backup", secret)
		time.Sleep(time.Minute)
		row := w.wantRows("", "now | Job failed").Rows[0]
		if row.OutputOf == nil || strings.Contains(string(must(json.Marshal(rowsOf(store)))), secret) {
			t.Errorf("got %+v, want only a reference to the output", row)
		}
		for _, path := range []string{"/problems", "/problem?id=" + row.ID, "/recent", "/overview"} {
			if got := w.as(access.Admin, http.MethodGet, path, "").Body.String(); strings.Contains(got, secret) {
				t.Errorf("%s has the output: %s", path, got)
			}
			viewer, otherTeam := w.as(access.Viewer, http.MethodGet, path, ""), w.asTeam(billing, path, "")
			if got := viewer.Body.String() + otherTeam.Body.String(); strings.Contains(got, "output_of") {
				t.Errorf("%s offers the output to somebody who may not read it: %s", path, got)
			}
		}
	})
}

func TestTheLogsBeginWhereTheHoldBegan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.api.LogURL = func() string { return "https://logs/{host}?from={start_ms}" }
		time.Sleep(time.Minute)
		began := units.UnixMillis(time.Now())
		w.service.Acquire(w.pod("db-1 reindex[1]"), service.Acquire{Key: "stock", Lease: time.Hour})
		time.Sleep(70 * time.Second)
		for range 5 {
			w.acquire(w.pod(oldPod), "stock", 2*time.Second)
			time.Sleep(3 * time.Second)
		}
		page := w.pageOf(w.wantRows("", "now | Stuck lock").Rows[0])
		startsInTime := page.Logs.From <= began && page.Logs.From >= began-10_000
		if !startsInTime || page.LogURL != fmt.Sprint("https://logs/db-1?from=", page.Logs.From) {
			t.Errorf("got %+v and %s, but the hold began at %d", page.Logs, page.LogURL, began)
		}
	})
}

func TestTheLogsOfAnOverlapBeginAtTheLastSignOfItsHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		time.Sleep(time.Minute)
		frozen, froze := w.pod("web-1 shop[1]"), units.UnixMillis(time.Now())
		w.acquire(frozen, "ledger", 0)
		token := w.service.Key("ledger").Token
		time.Sleep(65 * time.Second)
		w.acquire(w.pod("web-2 shop[1]"), "ledger", 0)
		time.Sleep(5 * time.Second)
		w.service.Release(frozen, "ledger", token)
		time.Sleep(20 * time.Second)
		var list problemList
		w.get("/problems", &list)
		if logs := w.pageOf(list.Rows[0]).Logs; logs.Of != "web-1 shop" || logs.From > froze || logs.From < froze-15_000 {
			t.Errorf("got %+v, but the holder froze at %d", logs, froze)
		}
	})
}

func TestAProblemOfSeveralPodsLinksToOneOfThemAndNamesOtherPrograms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.api.LogURL = func() string { return "https://logs/?q=%7Bhost%7D" }
		w.acquire(w.pod("old-1 report[1]"), "report", 0)
		time.Sleep(10 * time.Minute)
		for i := range 4 {
			w.acquire(w.pod(fmt.Sprintf("web-%d shop[1]", i)), fmt.Sprint("order:", i), 0)
		}
		time.Sleep(2 * time.Second)
		w.acquire(w.pod("db-1 export[1]"), "billing/export", 0)
		time.Sleep(10 * time.Minute)

		page := w.pageOf(w.wantRows("pattern=order:*", "earlier | Locks lost | order:*").Rows[0])
		if page.Logs.Of != "web-* shop" || !strings.HasPrefix(page.LogURL, "https://logs/?q=web-") {
			t.Errorf("got %+v and %q", page.Logs, page.LogURL)
		}
		if len(page.Others) != 1 || page.Others[0].Program != "db-* export" || page.Others[0].Key != "billing/export" {
			t.Fatalf("got %+v, want only the export", page.Others)
		}
		other := page.Others[0]
		linked := w.pageOf(problemRow{Row: problems.Row{ID: other.ID, From: other.From, To: other.To}})
		if linked.Row.Where != "billing/export" {
			t.Errorf("its link opens %s", linked.Row.line())
		}
	})
}

func TestTheLinkToTheLogsOfAFailedRunHasItsTokenAndTrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.api.LogURL = func() string { return "https://logs/?run={token}&trace=%7Btrace_id%7D" }
		w.failWith("backup", "")
		time.Sleep(time.Minute)
		last := w.failWith("backup", "")
		time.Sleep(time.Minute)
		page := w.pageOf(w.wantRows("", "now | Job failed").Rows[0])
		if want := "https://logs/?run=" + last + "&trace=" + testTrace; page.LogURL != want {
			t.Errorf("got %q, want %q", page.LogURL, want)
		}
	})
}
