package api

import (
	"encoding/json"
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

func (w *world) stopBody(key, more string) string {
	return fmt.Sprintf(`{"key":%q,"token":"%d","reason":"it hangs"%s}`, key, w.service.Key(key).Token, more)
}

func (w *world) jobNamed(key string) (j jobs.Job) {
	w.get("/job?key="+key, &j)
	return j
}

func TestAStopWithAPauseIsShownAndAudited(t *testing.T) {
	w := newWorld(t)
	c, _ := w.session()
	w.acquireWithOptions(c, "report", wire.Options{Overdue: time.Hour, Stoppable: true})
	if !w.jobNamed("report").Stoppable {
		t.Error("the run can't be stopped")
	}
	if status, _ := w.act("stop", w.stopBody("report", `,"pause_ms":7200000`)); status != http.StatusOK {
		t.Fatalf("got status %d", status)
	}

	var k apitypes.KeyDetails
	w.get("/key?key=report", &k)
	if !k.Row.Held || !k.Row.Paused || k.Holders[0].Stop.By != "alice" || k.Pause.Until.Sub(k.Pause.Since) != 2*time.Hour {
		t.Errorf("got %+v", k)
	}
	if j := w.jobNamed("report"); j.State != jobs.Paused || j.Stop.Reason != "it hangs" || j.Pause.By != "alice" {
		t.Errorf("got %+v", j)
	}
	log := w.as(access.Admin, http.MethodGet, "/audit", "").Body.String()
	if !strings.Contains(log, `"stop"`) || !strings.Contains(log, `"pause_ms":"7200000"`) {
		t.Errorf("audit log: %s", log)
	}
}

func TestARejectedStopOrPauseSaysWhatToDo(t *testing.T) {
	w := newWorld(t)
	c, _ := w.session()
	w.runJob("old", 0)
	w.runJob("idle", lock.Succeeded)
	w.acquireWithOptions(c, "plain", wire.Options{Stoppable: true})
	for _, step := range []struct {
		action, body string
		status       int
		text         string
	}{
		{"stop", w.stopBody("old", `,"pause_ms":"1000"`), 409, "pause the job first. End the process of web on its host"},
		{"resume-job", `{"key":"old","reason":"x"}`, 409, "not paused"},
		{"stop", w.stopBody("plain", `,"pause_ms":1000`), 409, "Stop it without a pause"},
		{"stop", `{"key":"plain","token":"1","reason":"x"}`, 409, "stale_token"},
		{"stop", `{"key":"idle","token":"1","reason":"x"}`, 409, "came too late"},
		{"pause-job", `{"key":"idle","for_ms":1000,"shorten":"yes","reason":"x"}`, 400, "shorten must be"},
		{"pause-job", `{"key":"plain","for_ms":1000,"reason":"x"}`, 404, "job not found"},
		{"pause-job", `{"key":"idle","reason":"x"}`, 400, "for_ms must be"},
		{"pause-job", `{"key":"idle","for_ms":1.5,"reason":"x"}`, 400, "for_ms must be"},
		{"pause-job", `{"key":"idle","for_ms":"2h","reason":"x"}`, 400, "numbers"},
		{"pause-job", `{"key":"idle","for_ms":2592000001,"reason":"x"}`, 400, "30 days"},
		{"pause-job", `{"key":"idle","for_ms":2592000000,"reason":"x"}`, 200, "done"},
		{"forget-job", `{"key":"idle","reason":"x"}`, 409, "jobs resume"},
		{"resume-job", `{"key":"idle","reason":"x"}`, 200, "done"},
	} {
		got := w.as(access.Admin, http.MethodPost, "/actions/"+step.action, step.body)
		if got.Code != step.status || !strings.Contains(got.Body.String(), step.text) {
			t.Errorf("%+v: got %d %s", step, got.Code, got.Body)
		}
	}
}

func TestHealthNamesAlertingJobsButStaysHealthy(t *testing.T) {
	w := newWorld(t)
	w.node.state.ID = "n2" // so no other member has a problem
	w.runJob("a", lock.Failed)
	w.runJob("b", lock.Failed)
	w.act("pause-job", `{"key":"b","for_ms":3600000,"reason":"a test"}`)
	var o apitypes.Overview
	w.get("/overview", &o)
	if o.Health.State != apitypes.StateHealthy || o.Health.Jobs.Message != "1 job needs attention (1 failing)" {
		t.Errorf("got %+v and %+v", o.Health, o.Health.Jobs)
	}
}

func TestASuccessWithoutTheJobsFlagsGetsAHint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		hasHint := func() bool {
			w.past("report")
			return strings.Contains(w.jobNamed("report").Advice, "without the job's flags")
		}
		w.runJob("report", lock.Succeeded)
		w.runJob("report", lock.Failed)
		if hasHint() {
			t.Error("a hint without a manual run")
		}
		c, _ := w.session()
		w.acquire(c, "report", 0)
		w.service.ReleaseWith(c, 1, "report", w.service.Key("report").Token, &wire.Fields{Options: wire.Options{Outcome: uint64(lock.Succeeded)}})
		if !hasHint() {
			t.Errorf("no hint in %+v", w.jobNamed("report"))
		}
	})
}

func TestALongerPauseStaysUnlessItIsShortenedOnPurpose(t *testing.T) {
	w := newWorld(t)
	c, _ := w.session()
	w.acquireWithOptions(c, "report", wire.Options{Overdue: time.Hour, Stoppable: true})
	w.act("pause-job", `{"key":"report","for_ms":604800000,"reason":"legal hold"}`)
	long := *w.jobNamed("report").Pause
	shorten := func(until time.Time) string {
		return fmt.Sprintf(`{"key":"report","for_ms":900000,"reason":"x","shorten":%q}`, until.Format(time.RFC3339Nano))
	}
	for _, step := range []struct {
		action, body string
		stays        bool
	}{
		{"pause-job", `{"key":"report","for_ms":900000,"reason":"x"}`, true},
		{"stop", w.stopBody("report", `,"pause_ms":900000`), true},
		{"pause-job", shorten(long.Until.Add(-time.Hour)), true},
		{"pause-job", shorten(long.Until), false},
	} {
		got := w.as(access.Admin, http.MethodPost, "/actions/"+step.action, step.body)
		var result apitypes.Intervened
		err := json.Unmarshal(got.Body.Bytes(), &result)
		saysSo := result.KeptPause != nil && *result.KeptPause == long
		if now := *w.jobNamed("report").Pause; err != nil || !result.Done || saysSo != step.stays || (now == long) != step.stays {
			t.Errorf("%+v: got %s and %+v", step, got.Body, now)
		}
	}
	if log := w.as(access.Admin, http.MethodGet, "/audit", "").Body.String(); strings.Count(log, "already paused for longer") != 2 {
		t.Errorf("audit log: %s", log)
	}
}
