package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// judgeInto starts the judge with a store, and returns the function that stops it.
func (w *world) judgeInto(store *problems.Store) (stop func()) {
	w.api.status.judge.Store = store
	ctx, cancel := context.WithCancel(w.t.Context())
	var judging sync.WaitGroup
	judging.Go(func() { w.api.Judge(ctx) })
	synctest.Wait()
	return func() {
		cancel()
		judging.Wait()
	}
}

func rowsOf(store *problems.Store) (parts []json.RawMessage) {
	for rows, next, _ := store.Changes(0); rows != nil; rows, next, _ = store.Changes(next) {
		parts = append(parts, must(json.Marshal(rows)))
	}
	return parts
}

func storeWith(t *testing.T, parts []json.RawMessage) *problems.Store {
	store := problems.NewStore(10)
	for _, rows := range parts {
		if err := store.Merge(rows); err != nil {
			t.Fatal(err)
		}
	}
	return store
}

// block lets a batch hold a key for five minutes, in which 100 requests time out.
func (w *world) block(key string) {
	batch, web := w.pod("db-1 reindex[1]"), w.pod(oldPod)
	w.service.Acquire(batch, service.Acquire{Key: key, Lease: time.Hour})
	for range 100 {
		w.acquire(web, key, 2*time.Second)
		time.Sleep(3 * time.Second)
	}
	synctest.Wait() // for the detectors whose timers end at this instant
	w.release(batch, key)
}

const blockedRow = "earlier | Timeouts | stock | shop-7d9f8b6c5d-x2k9p app | 100 | 100 of 101 requests timed out. " +
	"db-1 reindex kept one hold on stock for 5 min."

func TestAProblemKeepsItsNumbersAfterItsRecordsAndItsLeaderAreGone(t *testing.T) {
	var copied []json.RawMessage
	var before problemRow
	synctest.Test(t, func(t *testing.T) {
		w, store := newSituation(t), problems.NewStore(10)
		stop := w.judgeInto(store)
		w.block("stock")
		time.Sleep(5 * time.Minute)
		before = w.wantRows("since=1h", blockedRow).Rows[0]

		for i := range 40 { // lesser problems, with enough events to fill the history
			key, holder := fmt.Sprint("queue-", string(rune('a'+i%26)), string(rune('a'+i/26))), w.pod("slow")
			w.acquire(holder, key, 0)
			for range 100 {
				w.acquire(w.pod(fmt.Sprint("worker ", key)), key, time.Minute)
			}
			time.Sleep(20 * time.Second)
			for w.service.Key(key).Held {
				w.release(holder, key)
			}
			time.Sleep(time.Minute)
		}
		time.Sleep(time.Hour)
		stop()
		if got := w.api.Memory.History.Timeline(history.Query{Key: "stock", Limit: 100}); len(got.Events) > 10 {
			t.Fatalf("the history still has %d events", len(got.Events))
		}
		copied = rowsOf(store)
	})

	synctest.Test(t, func(t *testing.T) {
		time.Sleep(72 * time.Hour)
		w := newSituation(t)
		defer w.judgeInto(storeWith(t, copied))()
		time.Sleep(5 * time.Minute)
		list := w.wantRows("since=96h&pattern=stock", blockedRow)
		if after := list.Rows[0]; after.ID != before.ID || after.From != before.From || after.To != before.To {
			t.Errorf("got %+v, want %+v", after, before)
		}
		hasGap := func(text string) bool {
			return slices.ContainsFunc(list.Gaps, func(g recent.Gap) bool { return strings.Contains(g.Text, text) })
		}
		if !hasGap("are missing") || !hasGap("no leader has judged") {
			t.Errorf("got %+v, want the dropped problems and the three days", list.Gaps)
		}
		var page problemPage
		w.get("/problem?id="+before.ID, &page)
		if !page.HoldsGone || page.Culprit.Client != "db-1 reindex" || page.Harm != "100 of 101 requests timed out." {
			t.Errorf("got %+v", page)
		}
	})
}

func TestTimeThatNobodyJudgedIsAGapUntilTheLeaderCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		time.Sleep(42 * time.Minute) // so the problem lies in two pieces
		w.block("stock")
		time.Sleep(3*time.Hour + 13*time.Minute)
		defer w.judgeInto(problems.NewStore(10))()
		if gaps := w.wantRows("since=24h&only=locks").Gaps; len(gaps) != 1 {
			t.Errorf("got the gaps %+v", gaps)
		}
		time.Sleep(5 * time.Minute)
		if gaps := w.wantRows("since=24h&only=locks", blockedRow).Gaps; len(gaps) != 0 {
			t.Errorf("got the gaps %+v", gaps)
		}
	})
}

func TestANewLeaderContinuesAProblemAndWithdrawsNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, store := newSituation(t), problems.NewStore(10)
		stop := old.judgeInto(store)
		old.block("stock")
		time.Sleep(time.Minute)
		stop()

		time.Sleep(time.Minute)
		next := newSituation(t) // it has none of the records
		defer next.judgeInto(storeWith(t, rowsOf(store)))()
		time.Sleep(5 * time.Minute)
		id := next.wantRows("since=1h", blockedRow).Rows[0].ID
		next.block("stock")
		time.Sleep(5 * time.Minute)
		got := next.wantRows("since=1h", "earlier | Timeouts | stock | shop-7d9f8b6c5d-x2k9p app | 200").Rows[0]
		if got.ID != id {
			t.Errorf("the repeat has changed the ID from %s to %s", id, got.ID)
		}
	})
}

func TestAProblemIsOnThePagesOfItsVictimsAndItsCulprit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.block("stock")
		time.Sleep(5 * time.Minute)
		w.wantRows("program=shop-*+app", blockedRow)
		w.wantRows("program=db-*+reindex", blockedRow)
		w.wantRows("program=other")

		var report requests.Report
		w.get("/contention/requests?pattern=stock", &report)
		want := requests.Change{
			Span: report.Changes[0].Span, Selected: true, Kind: "failed", Pattern: "stock", Program: "shop-* app",
			Count: 100,
			Text:  "100 of 101 requests timed out.", Harmful: true, Sustained: true, Key: "stock", Holder: "db-1 reindex",
		}
		if !slices.Equal(report.Changes, []requests.Change{want}) {
			t.Errorf("got %+v, want %+v", report.Changes, want)
		}
	})
}

func TestAProblemsPageNamesAnAdminOnlyToOperators(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.acquire(w.pod("planner"), "plan", 0)
		w.act("force-release?now=1", fmt.Sprintf(`{"key":"plan","token":"%d","reason":"stale"}`, w.service.Key("plan").Token))
		time.Sleep(time.Minute)
		path := "/problem?id=" + w.wantRows("", "now | Released by force").Rows[0].ID
		for role, maySee := range map[access.Role]bool{access.Operator: true, access.Viewer: false} {
			got := w.as(role, http.MethodGet, path, "").Body.String()
			if strings.Contains(got, "The admin ") != maySee || strings.Contains(got, problems.AnAdmin) == maySee {
				t.Errorf("%v: got %s", role, got)
			}
		}
		if got := w.as(access.Viewer, http.MethodGet, "/problem?id=unknown", ""); got.Code != http.StatusNotFound {
			t.Errorf("got %d %s", got.Code, got.Body)
		}
	})
}

func TestErrorsThatOutlastTheirBaselineStayCurrentUntilTheyEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		defer w.judgeInto(problems.NewStore(10))()
		web := w.pod(oldPod)
		work := func(minutes, failsEvery int) {
			for i := range 30 * minutes {
				w.acquire(web, "ledger", 0)
				fields := &wire.Fields{Errored: i%failsEvery == failsEvery-1}
				w.service.ReleaseWith(web, 1, "ledger", w.service.Key("ledger").Token, fields)
				time.Sleep(2 * time.Second)
			}
		}
		work(15, 1000)
		work(60, 3)
		w.wantRows("since=24h", "now | Errors | ledger | shop-7d9f8b6c5d-x2k9p app | 600 | 600 of 1800 holds")
		work(20, 100)
		w.wantRows("since=24h", "earlier | Errors | ledger | shop-7d9f8b6c5d-x2k9p app | 600")
	})
}

func TestACrashLoopIsNoRateLimiter(t *testing.T) {
	for connections, want := range map[int][]string{1: nil, 10: {"earlier | Locks lost | import | web-1 worker | 10"}} {
		synctest.Test(t, func(t *testing.T) {
			w := newSituation(t)
			for i := range 10 {
				w.acquire(w.sessionOf("web-1 worker[1]", fmt.Sprint("10.0.0.9:", 5000+i%connections)), "import", 0)
				time.Sleep(70 * time.Second)
			}
			time.Sleep(3 * time.Minute)
			w.wantRows("", want...)
		})
	}
}

func TestARangeBeforeTheRecordsHasOnlyThatGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		now := time.Now()
		list := w.wantRows(fmt.Sprintf("from=%d&to=%d", now.Add(-48*time.Hour).UnixMilli(), now.Add(-24*time.Hour).UnixMilli()))
		if len(list.Gaps) != 1 || list.Gaps[0].Text != "The records begin later." {
			t.Errorf("got %+v", list.Gaps)
		}
	})
}
