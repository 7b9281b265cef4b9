package api

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
)

func TestATimelineJoinsTheRunsThatHaveLeftTheRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.runJob("report", lock.Failed)
		for range lock.MaxRuns + 2 {
			time.Sleep(time.Minute)
			w.runJob("report", lock.Succeeded)
		}
		time.Sleep(time.Minute)
		var f apitypes.Timeline
		w.get("/timeline?key=report&runs=1", &f)
		if len(f.Runs) != lock.MaxRuns+3 || len(f.Events) != 0 || len(f.Gaps) != 0 {
			t.Fatalf("got %d runs, %d events and the gaps %v", len(f.Runs), len(f.Events), f.Gaps)
		}
		for i, run := range f.Runs {
			if hasFailed := i == 0; (run.Unusual != "") != hasFailed || hasFailed && !run.HasPage {
				t.Errorf("run %d: got %+v", i, run)
			}
		}
		w.wantAnswerDescribed("/timeline", "?key=report&runs=1")
		for query, want := range map[string]int{"": http.StatusBadRequest, "&key=other": http.StatusNotFound} {
			if got := w.as(access.Viewer, http.MethodGet, "/timeline?runs=1"+query, "").Code; got != want {
				t.Errorf("%q: got %d, want %d", query, got, want)
			}
		}
	})
}

func TestOnlyOperatorsReadWhoActedAndOnWhat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.actWithReasons()
		viewer, operator := w.readEverything(access.Viewer), w.readEverything(access.Operator)
		for _, path := range []string{"/activity", "/timeline"} {
			for _, text := range []string{`"An admin paused the job"`, `"An admin removed a waiter from the queue"`} {
				if !strings.Contains(viewer[path], text) || strings.Contains(operator[path], text) {
					t.Errorf("%s: only a viewer must get %s:\n%s\n%s", path, text, viewer[path], operator[path])
				}
			}
		}
		for _, text := range []string{"paused the job for 1 min", "removed web from the queue"} {
			if !strings.Contains(operator["/audit"], text) {
				t.Errorf("the audit log lacks %q: %s", text, operator["/audit"])
			}
		}
	})
}
