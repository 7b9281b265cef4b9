package api

import (
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func (w *world) acquireWithOptions(c *service.Session, key string, o wire.Options) {
	w.service.Acquire(c, service.Acquire{Key: key, Wait: time.Hour, Lease: 4 * time.Minute, Ext: &wire.Fields{Claim: newClaim(), Attempt: 1, Options: o}})
}

// runJob runs a job. Without an ending, it keeps running.
func (w *world) runJob(key string, ending lock.Ending) {
	c, _ := w.session()
	w.acquireWithOptions(c, key, wire.Options{Overdue: time.Hour})
	if ending != 0 {
		w.service.ReleaseWith(c, 1, key, w.service.Key(key).Token, &wire.Fields{Options: wire.Options{Outcome: uint64(ending)}})
	}
}

// deadlock lets the holder of each key wait for the next key.
func (w *world) deadlock(keys ...string) {
	c, _ := w.session()
	for _, key := range keys {
		w.acquire(c, key, 0)
	}
	for i, key := range keys {
		w.acquireWithOptions(c, keys[(i+1)%len(keys)], wire.Options{Holding: wire.Tokens("").With(w.service.Key(key).Token)})
	}
}

func TestJobsAreListedResetAndForgotten(t *testing.T) {
	w := newWorld(t)
	w.node.state.ID = "n2" // so no other member has a problem
	w.runJob("a", lock.Succeeded)
	w.runJob("b", lock.Failed)
	w.runJob("c", 0)
	var list jobs.List
	if w.get("/jobs?limit=1", &list); list.Total != 3 || len(list.Rows) != 1 || list.Rows[0].Key != "b" {
		t.Errorf("the failing job must come first: %+v", list)
	}
	var o apitypes.Overview
	if w.get("/overview", &o); o.Health.State != apitypes.StateHealthy || o.Jobs.Bad() != 1 {
		t.Errorf("a failing job is counted, but is not a problem of the server: %v, %v", o.Health, o.Jobs)
	}
	for _, c := range []struct {
		action, key string
		want        int
	}{{"reset-job", "a", 200}, {"forget-job", "a", 200}, {"reset-job", "a", 404}, {"reset-job", "c", 409}, {"forget-job", "c", 409}, {"reset-job", "", 400}} {
		if status, _ := w.act(c.action, `{"key":"`+c.key+`","reason":"a test"}`); status != c.want {
			t.Errorf("%+v: got %d", c, status)
		}
	}
	if log := w.as(access.Admin, http.MethodGet, "/audit", "").Body.String(); !strings.Contains(log, "forget-job") || !strings.Contains(log, "reset-job") {
		t.Errorf("audit log: %s", log)
	}
	for path, want := range map[string]int{"/job?key=a": 404, "/job?key=b": 200, "/job": 400, "/jobs?state=x": 400, "/jobs?after=x": 400, "/jobs?sort=x": 400, "/jobs?limit=0": 400} {
		if got := w.as(access.Viewer, http.MethodGet, path, "").Code; got != want {
			t.Errorf("%s: got %d, want %d", path, got, want)
		}
	}
}

func TestADeadlockOffersToStopAHolderThatCanBeAsked(t *testing.T) {
	d := DeadlockOf(service.Deadlock{
		{Holder: lock.Holder{Name: "old"}, Holds: "a", Token: 2, WaitsFor: "b"},
		{Holder: lock.Holder{Name: "new"}, Holds: "b", Token: 1, WaitsFor: "a", Stoppable: true},
	})
	const want = "To end it, ask new to stop (ticketing locks stop b --token 1). " +
		"If that fails, end the process of old, then release its lock: ticketing locks release a --token 2"
	if d.Hint != want || !strings.Contains(d.WithoutKeys.Hint, "locks stop '(removed)' --token 1") {
		t.Errorf("got %q, and without keys %q", d.Hint, d.WithoutKeys.Hint)
	}
}

func TestADeadlockNamesTheReleaseThatEndsIt(t *testing.T) {
	w := newWorld(t)
	w.node.state.ID = "n2" // so no other member has a problem
	w.deadlock("a", "-b;c")
	h := w.api.Findings().Health()
	want := apitypes.Notice{
		Message: `deadlock: web holds "-b;c" and waits for "a", while web holds "a" and waits for "-b;c"`,
		Hint:    `To end it, stop web, then release its lock: ticketing locks release --token 101 -- '-b;c'`,
		Name:    "deadlock/101",
		Topic:   "deadlock",
		WithoutKeys: &apitypes.Notice{
			Message: `deadlock: web holds "(removed)" and waits for "(removed)", while web holds "(removed)" and waits for "(removed)"`,
			Hint:    `To end it, stop web, then release its lock: ticketing locks release '(removed)' --token 101`,
		},
	}
	got := h.Problems[0]
	want.Title, want.Summary, want.Advice = got.Title, got.Summary, got.Advice // the golden answers have these
	if h.State != apitypes.StateDegraded || !h.OnlyDeadlocks() || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v", h)
	}
	w.node.state.GracePeriod = time.Second
	if h := w.api.Findings().Health(); h.State != apitypes.StateUnavailable || h.OnlyDeadlocks() {
		t.Errorf("a deadlock hides a problem of the server: %+v", h)
	}
	w.node.state.GracePeriod = 0
	w.act("force-release?now=1", `{"key":"`+h.Deadlocks[0].Key+`","token":"`+h.Deadlocks[0].Token+`","reason":"a test"}`)
	if h := w.api.Findings().Health(); h.State != apitypes.StateHealthy {
		t.Errorf("after the release: %+v", h)
	}
}
