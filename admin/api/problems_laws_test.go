package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// This file tests the laws of telemetry/problems/DESIGN.md with many jobs and keys that fail at once.

// copiedLink is the link that a row had at some time.
type copiedLink struct {
	row    problemRow
	copied time.Time
}

func (w *world) open(l copiedLink) problemRow {
	w.t.Helper()
	l.row.To, l.row.Current = units.UnixMillis(l.copied), false
	return w.pageOf(l.row).Row
}

// problemsNow returns the rows of the last hour that aren't harmless.
func (w *world) problemsNow() []problemRow {
	w.t.Helper()
	var list problemList
	w.get("/problems", &list)
	return slices.DeleteFunc(list.Rows, func(r problemRow) bool { return r.Neutral })
}

// runTick runs a minutely job for the current minute.
func (w *world) runTick(key string) {
	now := uint64(time.Now().UnixMilli())
	c := w.pod("db-1 cron[1]")
	w.acquireWithOptions(c, key, wire.Options{
		Job: true, Schedule: "* * * * *", Zone: "UTC", Start: now, Clock: now, LateAfter: 30 * time.Second,
	})
	w.endRun(c, key, w.service.Key(key).Token, wire.Options{Outcome: wire.OutcomeSucceeded})
}

func TestJobsThatFailTogetherAreAllCurrentInTheSameWords(t *testing.T) {
	for _, count := range []int{8, 66} {
		synctest.Test(t, func(t *testing.T) {
			w := newSituation(t)
			var keys []string
			for i := range count {
				keys = append(keys, fmt.Sprint("nightly-", i))
				w.failWith(keys[i], "")
			}
			time.Sleep(time.Second)
			w.withoutIncidents()
			rows := w.problemsNow()
			if len(rows) != count {
				t.Fatalf("%d jobs have the rows %q", count, convertAll(rows, problemRow.line))
			}
			for _, row := range rows {
				isAlike := row.Title == rows[0].Title && row.Summary == rows[0].Summary && row.Count == 1
				if !row.Current || !isAlike || row.Concern == nil || row.Concern.Pause.Key != row.Where {
					t.Errorf("got %s beside %s", row.line(), rows[0].line())
				}
				keys = slices.DeleteFunc(keys, func(key string) bool { return key == row.Where })
			}
			if len(keys) > 0 {
				t.Errorf("%q have no row", keys)
			}
			for _, row := range rows[count-8:] {
				w.wantSamePage(row)
			}
		})
	}
}

func TestALinkKeepsItsJobWhileOthersBecomeLateAndRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		jobBoard, stop := w.stores.StartBoard(w.service, func() []string { return nil })
		defer stop()
		w.api.Board = jobBoard
		defer w.judgeInto(problems.NewStore(100))()
		keys := []string{"backup", "export", "archive"}
		var links []copiedLink
		check := func(when string, current ...string) {
			t.Helper()
			for _, l := range links {
				got := w.open(l)
				isCurrent := slices.Contains(current, l.row.Where)
				if got.Where != l.row.Where || got.From != l.row.From || got.Current != isCurrent {
					t.Errorf("%s, the link of %s since %d opens %s since %d", when, l.row.line(), l.row.From, got.line(), got.From)
				}
				if isCurrent && got.Concern.Pause.Key != l.row.Where {
					t.Errorf("%s, the page of %s pauses %s", when, l.row.Where, got.Concern.Pause.Key)
				}
			}
		}
		for i, key := range keys {
			w.runTick(key)
			time.Sleep(3 * time.Minute)
			rows := w.problemsNow()
			at := slices.IndexFunc(rows, func(r problemRow) bool { return r.Where == key && r.Title == "Job late" })
			if len(rows) != i+1 || at < 0 {
				t.Fatalf("got %q", convertAll(rows, problemRow.line))
			}
			links = append(links, copiedLink{rows[at], time.Now()})
			check("with "+key+" late", keys...)
		}
		for i := range keys {
			for range 3 {
				for _, key := range keys[:i+1] {
					w.runTick(key)
				}
				time.Sleep(time.Minute)
			}
			check("with "+keys[i]+" back", keys[i+1:]...)
		}
		for _, row := range w.problemsNow() {
			w.wantSamePage(row)
		}
	})
}

func TestTheRowOfRecoveredJobsNeverShowsAJobThatIsStillLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		jobBoard, stop := w.stores.StartBoard(w.service, func() []string { return nil })
		defer stop()
		w.api.Board = jobBoard
		defer w.judgeInto(problems.NewStore(100))()
		for _, key := range []string{"invoices", "mailer", "thumbnails"} {
			w.runTick(key)
		}
		time.Sleep(2 * time.Minute)
		for range 4 {
			w.runTick("invoices")
			w.runTick("mailer")
			time.Sleep(time.Minute)
		}
		rows := w.problemsNow()
		if len(rows) != 2 || rows[0].Where != "thumbnails" || rows[1].Current {
			t.Fatalf("got %q", convertAll(rows, problemRow.line))
		}
		page := w.wantSamePage(rows[1])
		if text := fmt.Sprint(page.Row.Links, page.Row.Keys, page.Present); strings.Contains(text, "thumbnails") {
			t.Errorf("the page of the others has %s", text)
		}
	})
}

func TestAJobsRowEndsWithItsSuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		for range 2 {
			w.failWith("backup", "")
			time.Sleep(45 * time.Second)
		}
		w.wantRows("", "now | Job failed | backup")
		w.runJob("backup", lock.Succeeded)
		time.Sleep(5 * time.Second)
		w.wantSamePage(w.wantRows("", "earlier | Job failed | backup").Rows[0])
	})
}

// The history stores only the first rejections of each minute.
func TestRejectionsAreCurrentUntilTwoMinutesAfterTheLastOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		defer w.judgeInto(problems.NewStore(10))()
		w.service.SetNamespaces([]service.Namespace{{Prefix: "shop/", MaxLocks: 1}})
		w.api.Namespaces = func() []apitypes.Namespace { return nil } // so that no finding is open
		app := w.pod("app-9 promo[1]")
		w.service.Acquire(app, service.Acquire{Key: "shop/first", Lease: time.Hour})
		time.Sleep(14 * time.Second)
		for range 80 {
			for range 4 {
				w.acquire(app, "shop/promo", 0)
			}
			time.Sleep(time.Second)
			row := w.wantRows("", "now | Requests rejected").Rows[0]
			if age := time.Since(row.To.Time()); age > time.Second {
				t.Fatalf("they seem to have ended %s ago", age)
			}
		}
		time.Sleep(118 * time.Second)
		w.wantRows("", "now | Requests rejected")
		time.Sleep(time.Second)
		if row := w.wantRows("", "earlier | Requests rejected").Rows[0]; row.Count != 320 || row.To-row.From != 79_000 {
			t.Errorf("got %+v", row)
		}
	})
}

func TestEveryStuckKeyAndDeadlockIsCurrent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		var keys []string
		for _, name := range strings.Fields("ash birch cedar elm fir oak pine yew") {
			w.service.Acquire(w.pod("holder-of-"+name), service.Acquire{Key: name, Lease: time.Hour})
			w.acquire(w.pod("web-"+name), name, time.Hour)
			w.deadlock(name+"-left", name+"-right")
			keys = append(keys, name, name+"-left")
		}
		w.pass(20 * time.Second)
		for _, key := range keys {
			var list problemList
			w.get("/problems?pattern="+key, &list)
			if len(list.Rows) != 1 || !list.Rows[0].Current || list.Rows[0].Concern == nil {
				t.Fatalf("%s has the rows %q", key, convertAll(list.Rows, problemRow.line))
			}
			w.wantSamePage(list.Rows[0])
		}
	})
}

func TestTheLinkOfAJobSaysThatItIsPaused(t *testing.T) {
	for _, outcome := range []uint64{wire.OutcomeFailed, wire.OutcomeInterrupted} { // an interrupted run has no episode
		synctest.Test(t, func(t *testing.T) {
			w := newSituation(t)
			c, token := w.startRun("backup")
			w.endRun(c, "backup", token, wire.Options{Outcome: outcome, Exit: 1})
			time.Sleep(time.Minute)
			l := copiedLink{w.wantRows("", "now | Job failed | backup").Rows[0], time.Now()}
			time.Sleep(time.Minute)
			w.act("pause-job", `{"key":"backup","for_ms":3600000,"reason":"broken"}`)
			time.Sleep(time.Minute)
			if got := w.open(l); got.Where != "backup" || !strings.Contains(got.Summary, "paused") {
				t.Errorf("outcome %d: got %s", outcome, got.line())
			}
		})
	}
}

func TestOnlyTheListIsShortenedIfVeryManyJobsFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		b := w.fixBoard()
		for i := range maxCurrentRows + 2 {
			b.add(fmt.Sprintf("job-%04d", i), lock.Failed, jobs.Group{})
		}
		var list problemList
		w.get("/problems?only=jobs", &list)
		if len(list.Rows) != maxCurrentRows || len(list.Gaps) != 1 || !strings.Contains(list.Gaps[0].Text, "500 of 502") {
			t.Errorf("got %d rows and the gaps %+v", len(list.Rows), list.Gaps)
		}
		w.wantSamePage(w.wantRows("pattern=job-0501", "now | Job failed | job-0501").Rows[0])
	})
}

func TestALinkKeepsItsJobIfSeveralHaveLostTheirLocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		keys := []string{"archive", "backup", "export"}
		for _, key := range keys {
			w.startRun(key)
		}
		time.Sleep(3 * time.Minute)
		var links []copiedLink
		for _, row := range w.problemsNow() {
			links = append(links, copiedLink{row, time.Now()})
			w.wantSamePage(row)
		}
		if len(links) != len(keys) {
			t.Fatalf("got %+v", links)
		}
		for _, l := range links {
			w.runJob(l.row.Where, lock.Succeeded)
			time.Sleep(time.Minute)
			if got := w.open(l); got.Current || got.Concern != nil || !slices.Contains(got.Keys, l.row.Where) {
				t.Errorf("after its success, the link of %s opens %s", l.row.Where, got.line())
			}
		}
	})
}
