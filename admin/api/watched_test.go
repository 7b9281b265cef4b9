package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// watch reports a watched run, and returns its token. Without an outcome, it is in progress.
func (w *world) watch(key string, id uint64, o wire.Options) string {
	c, _ := w.session()
	o.Job = true
	x := &wire.Fields{Options: o}
	x.Run, x.Lease = id, time.Minute
	w.service.ReportRun(c, 1, key, x)
	run, _ := w.service.Job(key).WatchedRun(id)
	return decimal(run.Token)
}

func TestAManagerStopsOneOfSeveralWatchedRuns(t *testing.T) {
	w := newWorld(t)
	w.setNamespaces("billing/", "shop/")
	older, newer := w.watch("billing/a", 1, wire.Options{}), w.watch("billing/a", 2, wire.Options{})
	if j := w.jobNamed("billing/a"); !j.Stoppable || j.LastRun.Token != newer {
		t.Errorf("got %+v", j)
	}
	stop := fmt.Sprintf(`{"key":"billing/a","token":%q,"reason":"it hangs"}`, older)
	if got := w.asTeam([]string{"shop/"}, "/actions/stop", stop); got.Code != http.StatusForbidden {
		t.Errorf("the manager of another namespace got %d", got.Code)
	}
	if got := w.asTeam(billing, "/actions/stop", stop); got.Code != http.StatusOK {
		t.Fatalf("got %d %s", got.Code, got.Body)
	}

	for token, wantsStop := range map[string]bool{older: true, newer: false} {
		var f apitypes.RunDetails
		w.get("/run?key=billing/a&token="+token, &f)
		if !f.Run.Watched || f.Run.Outcome != jobs.OutcomeRunning || f.Waited != nil || (f.Run.Stopped != nil) != wantsStop {
			t.Errorf("%s: got %+v", token, f)
		}
	}
	if log := w.as(access.Admin, http.MethodGet, "/audit", "").Body.String(); !strings.Contains(log, `"token":"`+older) {
		t.Errorf("audit log: %s", log)
	}

	w.watch("billing/a", 1, wire.Options{Outcome: wire.OutcomeFailed})
	w.watch("billing/a", 2, wire.Options{Outcome: wire.OutcomeFailed})
	if got := w.asTeam(billing, "/actions/stop", stop); got.Code != http.StatusConflict || !strings.Contains(got.Body.String(), "the run has ended") {
		t.Errorf("after its end: got %d %s", got.Code, got.Body)
	}
	if w.jobNamed("billing/a").Stoppable {
		t.Error("a run that has ended is stoppable")
	}
}

func TestAWatchedFailureKeepsItsOutputAfterItLeftTheRecord(t *testing.T) {
	w := newWorld(t)
	token := w.watch("a", 1, wire.Options{Outcome: wire.OutcomeFailed, Exit: 3, Output: "no such table"})
	for id := range uint64(lock.MaxRuns) {
		w.watch("a", 2+id, wire.Options{Outcome: wire.OutcomeFailed})
	}
	var f apitypes.RunDetails
	var out apitypes.RunOutput
	w.get("/run?key=a&token="+token, &f)
	w.get("/run/output?key=a&token="+token, &out)
	if !f.Run.Watched || f.Run.Code != 3 || !f.HasOutput || out.Output != "no such table" {
		t.Errorf("got %+v and %+v", f, out)
	}
}

func TestASuccessCountsAlthoughAnOlderWatchedRunGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.watch("report", 1, wire.Options{})
		w.runJob("report", lock.Succeeded)
		w.watch("report", 2, wire.Options{Outcome: wire.OutcomeFailed})
		w.past("report")
		if j := w.jobNamed("report"); j.State != jobs.Failing || strings.Contains(j.Advice, "without the job's flags") {
			t.Errorf("got %+v", j)
		}
	})
}

func TestAPartOfAKeyLeadsToItsJob(t *testing.T) {
	w := newWorld(t)
	w.watch("backup.sh-4752f8d0@web1", 1, wire.Options{})
	got := w.as(access.Viewer, http.MethodGet, "/job?key=backup.sh", "")
	if got.Code != http.StatusNotFound || !strings.Contains(got.Body.String(), `Did you mean \"backup.sh-4752f8d0@web1\"?`) {
		t.Errorf("got %d %s", got.Code, got.Body)
	}
	got = w.as(access.Viewer, http.MethodGet, "/job?key=artisan+schedule:run", "")
	if got.Code != http.StatusBadRequest || !strings.Contains(got.Body.String(), "ticketing jobs --match") {
		t.Errorf("for a label, got %d %s", got.Code, got.Body)
	}
}
