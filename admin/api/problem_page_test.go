package api

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/observe/problems"
	"github.com/ticketing-io/ticketing/internal/observe/recent"
)

// pageOf follows the link of a row.
func (w *world) pageOf(row problemRow) (page problemPage) {
	w.t.Helper()
	if !row.HasPage {
		w.t.Fatalf("this row has no page: %s", row.line())
	}
	w.get(fmt.Sprintf("/problem?id=%s&from=%d&to=%d", url.QueryEscape(row.ID), row.From, row.To+1), &page)
	return page
}

func TestTheLinkToAnOutageOutlastsTheNextOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		defer w.judgeInto(problems.NewStore(10))()
		serve := func(node string, after time.Duration, minutes int) {
			time.Sleep(after)
			from := time.Now().UnixMicro()
			for range minutes {
				time.Sleep(time.Minute)
				w.api.Memory.History.Served(history.Term{Node: node, From: from, Until: time.Now().UnixMicro()})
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
		page = w.pageOf(w.wantRows("since=1h", "earlier | Unplanned failover | b").Rows[0])
		if len(page.Times) != 1 || page.Last.Length() != 9000 {
			t.Errorf("got %+v, want only the second failover", page)
		}
		w.get("/problem?id="+url.QueryEscape(first.ID), &page)
		if len(page.Times) != 2 || page.Last.Length() != 9000 || !strings.HasPrefix(page.Cause, recent.LastTime) {
			t.Errorf("got %+v, want both failovers", page)
		}
	})
}

func TestTheLinkToAStallOutlastsItsRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newSituation(t), time.Now()
		w.api.LogURL = func() string { return "https://logs.example.com/{host}" }
		time.Sleep(time.Minute)
		end := time.Now().UnixMilli()
		w.vitals.Add(recent.Slot{Node: "a", From: start.UnixMilli(), To: end, Stall: 3 * time.Second, Resumed: end})
		w.api.Memory.History.Served(history.Term{Node: "a", From: start.UnixMicro(), Until: 1000 * end})
		time.Sleep(5 * time.Minute)
		stall := w.wantRows("", "earlier | Server stood still").Rows[0]
		w.api.Memory.History.Served(history.Term{Node: "b", From: 1000 * end, Until: time.Now().UnixMicro()})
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

		row.From, row.To = 1, 2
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
	var a API
	a.LogURL = func() string { return "https://logs.example.com/{key}" }
	for blamed, want := range map[string]string{"stock": "stock", "bin-*": "bin-1", "": "bin-1"} {
		e := &problems.Episode{Keys: []string{"bin-1", "bin-2"}}
		e.Cause.Key = blamed
		got := a.logURLOf(&problems.Problem{Parts: []problems.Part{{e}}}, problems.Span{})
		if got != "https://logs.example.com/"+want {
			t.Errorf("%q: got %s", blamed, got)
		}
	}
}
