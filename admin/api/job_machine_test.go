package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// watchOn starts a watched run on a machine.
func (w *world) watchOn(host, key string) {
	x := &wire.Fields{Options: wire.Options{Job: true}}
	x.Run, x.Lease = uint64(len(host)), time.Minute
	w.service.ReportRun(w.sessionOf(host+" job[1]", "10.0.0.1:1"), 1, key, x)
}

func TestAnActionForAMachineChangesOnlyWhatIsItsOwn(t *testing.T) {
	w := newWorld(t)
	w.setNamespaces("billing/", "shop/")
	w.watchOn("web", "billing/a@web")
	w.watchOn("web", "shop/a@web")
	w.watchOn("db", "billing/a@db")
	w.watchOn("web", "billing/copied@web")
	w.watchOn("db", "billing/copied@web")
	w.runJob("billing/locked", lock.Succeeded) // on web
	w.runJob("billing/both@web", lock.Succeeded)
	w.watchOn("web", "billing/both@web")
	w.act("pause-job", `{"key":"billing/locked","for_ms":3600000,"reason":"x"}`)

	for _, step := range []struct {
		action, key, machine string
		status               int
	}{
		{"pause-job", "billing/locked", "web", 409}, {"resume-job", "billing/locked", "web", 409},
		{"pause-job", "billing/both@web", "web", 409}, {"pause-job", "billing/copied@web", "web", 409},
		{"pause-job", "billing/a@db", "web", 409}, {"forget-job", "billing/a@db", "web", 409},
		{"pause-job", "shop/a@web", "web", 403}, {"forget-job", "shop/a@web", "web", 403},
		{"forget-job", "billing/locked", "", 400}, {"reset-job", "billing/locked", "web", 400},
		{"forget-job", "billing/locked", strings.Repeat("x", lock.MaxHolderName+1), 409},
		{"pause-job", "billing/a@web", "web", 200}, {"resume-job", "billing/a@web", "web", 200},
		{"pause-job", "billing/a@web", "web", 200}, {"forget-job", "billing/a@web", "web", 200}, {"forget-job", "billing/a@web", "web", 404},
		{"forget-job", "billing/locked", "web", 200}, {"forget-job", "billing/copied@web", "web", 200},
	} {
		body := fmt.Sprintf(`{"key":%q,"machine":%q,"reason":"gone"}`, step.key, step.machine)
		if step.action == "pause-job" {
			body = `{"for_ms":3600000,` + body[1:]
		}
		got := w.asTeam(billing, "/actions/"+step.action, body)
		if got.Code != step.status {
			t.Errorf("%+v: got %d %s", step, got.Code, got.Body)
		}
	}

	locked, copied := w.jobNamed("billing/locked"), w.jobNamed("billing/copied@web")
	if locked.Pause == nil || locked.LastSuccess == nil || len(locked.Machines) != 0 || len(copied.Machines) != 1 {
		t.Errorf("got %+v and %+v", locked, copied)
	}
	log := w.as(access.Admin, http.MethodGet, "/audit", "").Body.String()
	if !strings.Contains(log, `"key":"billing/a@web","machine":"web"`) {
		t.Errorf("audit log: %s", log)
	}
}

func TestLinesMatchTheDescription(t *testing.T) {
	w, d := newWorld(t), readDescription(t)
	for _, host := range []string{"m1", "m2", "m3"} {
		w.watchOn(host, "a@"+host)
	}
	w.act("pause-job", `{"key":"a@m1","for_ms":3600000,"reason":"x"}`)
	for query, want := range map[string]string{
		"": "rows:[map[", "?group=line": "paused on 1 of 3", "?group=line&machine=m2": "machine:m2 own:true", "?line=b": "matched:0",
	} {
		var got any
		w.get("/jobs"+query, &got)
		faults := d.check(query, d.Paths["/jobs"]["get"].Responses["200"].Content["application/json"].Schema, got)
		if len(faults) > 0 || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%q: got %v in %v", query, faults, got)
		}
	}
}
