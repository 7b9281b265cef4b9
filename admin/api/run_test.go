package api

import (
	"crypto/rand"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/stores"
)

// testTrace is the trace of each acquire and of the failed runs of web.
const testTrace = "4bf92f3577b34da6a3ce929d0e0e4736"

// observer adds testTrace to the service's events.
type observer struct{ *stores.Stores }

func (o observer) AcquireDecided(e *service.AcquireEvent) func() {
	o.Acquired(e, testTrace)
	return nil
}

func (o observer) RunEnded(e *service.RunEvent) {
	trace := ""
	if e.Run.Ending == lock.Failed && e.Holder.Name == "web" {
		trace = testTrace
	}
	o.RunTraced(e, trace)
}

func newClaim() (claim wire.Claim) {
	rand.Read(claim[:])
	return claim
}

// startRun acquires a free key as a job.
func (w *world) startRun(key string) (*service.Session, uint64) {
	c, answers := w.session()
	x := &wire.Fields{Claim: newClaim(), Attempt: 1, Options: wire.Options{Job: true}}
	w.service.Acquire(c, service.Acquire{Key: key, Owner: 7, Lease: time.Minute, Ext: x})
	return c, answers.list()[0].Token
}

func (w *world) endRun(c *service.Session, key string, token uint64, o wire.Options) {
	w.service.ReleaseWith(c, 8, key, token, &wire.Fields{Options: o})
}

// failWith runs a job that fails with an output, and returns its token.
func (w *world) failWith(key, output string) string {
	c, token := w.startRun(key)
	w.endRun(c, key, token, wire.Options{Outcome: wire.OutcomeFailed, Exit: 3, Output: output})
	return decimal(token)
}

func TestRunHasItsDetailsAfterItLeftTheRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.LogURL = func() string { return "https://logs/?q={key}&t={trace_id}" }
		token := w.failWith("a/b", "no such table\xff")
		check := func() {
			t.Helper()
			var f apitypes.RunDetails
			w.get("/run?key=a/b&token="+token, &f)
			right := f.Run.Text == "failed with exit code 3" && f.Run.Client == "web" && f.Job && f.HasOutput && *f.Waited == 0
			if !right || f.TraceID != testTrace || f.LogURL != "https://logs/?q=a%2Fb&t="+testTrace {
				t.Errorf("got %+v", f)
			}
			var out apitypes.RunOutput
			w.get("/run/output?key=a/b&token="+token, &out)
			if out != (apitypes.RunOutput{Output: "no such table\uFFFD", Bytes: 14}) {
				t.Errorf("got %+v", out)
			}
		}
		check()
		for range lock.MaxRuns {
			w.failWith("a/b", "")
		}
		check()
		for path, want := range map[string]int{
			"/run?key=a/b&token=9": http.StatusNotFound, "/run/output?key=other&token=" + token: http.StatusNotFound,
			"/run?key=a/b": http.StatusBadRequest, "/run/output?token=1": http.StatusBadRequest,
		} {
			if got := w.as(access.Admin, http.MethodGet, path, "").Code; got != want {
				t.Errorf("%s: got %d, want %d", path, got, want)
			}
		}
	})
}

func TestARunSaysWhyNoOtherStartTookOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c, token := w.startRun("k")
		time.Sleep(time.Second)
		w.service.ReleaseWith(c, 8, "k", token, &wire.Fields{Cooldown: time.Minute, Options: wire.Options{Outcome: wire.OutcomeFailed}})
		w.acquire(w.client("standby sync[2]"), "k", 30*time.Second)
		query := "?key=k&other_starts=1&token=" + decimal(token)
		const text = "Another start on standby timed out after waiting 30 s, because the key was cooling down after web. " +
			"The failed run left a cooldown of 1 min."
		for _, isFinal := range []bool{false, true} {
			time.Sleep(time.Minute)
			var f runForm
			w.get("/run"+query, &f)
			if want := (otherStarts{text, isFinal}); *f.OtherStarts != want {
				t.Errorf("got %+v, want %+v", *f.OtherStarts, want)
			}
		}
		w.wantAnswerDescribed("/run", query)
	})
}

func TestOnlyItsRouteHasTheOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		values := map[string]string{"key": "k", "token": w.failWith("k", "a secret"), "name": "web"}
		w.past("k")
		for _, r := range w.api.routes() {
			if r.method != http.MethodGet || r.need == needsStream {
				continue
			}
			path := r.path + "?"
			for _, name := range r.parameters {
				if values[name] != "" {
					path += name + "=" + values[name] + "&"
				}
			}
			for _, role := range []access.Role{access.Viewer, access.Operator} {
				has := strings.Contains(w.as(role, r.method, path, "").Body.String(), "a secret")
				if has != (r.path == "/run/output" && role == access.Operator) {
					t.Errorf("%s for the role %s: has the output: %t", path, role, has)
				}
			}
		}
	})
}
