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
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// eventful lets one thing happen in each minute, and returns when that began.
func (w *world) eventful() time.Time {
	began := time.Now()
	w.api.Memory.History.Served(history.Term{From: units.UnixMicros(began) - 1, Until: units.UnixMicros(began)})
	time.Sleep(time.Minute)
	w.api.Memory.History.Served(history.Term{From: units.UnixMicros(time.Now()), Until: units.UnixMicros(time.Now())})
	w.failWith("billing/Payroll", "")
	time.Sleep(time.Minute)
	c, _ := w.session()
	w.acquire(c, "web/cart", 0)
	w.acquire(c, "web/cart", 30*time.Second)
	time.Sleep(2 * time.Minute) // its lease expires
	w.act("force-release?now=1", `{"key":"web/cart","token":"5","reason":"stuck, again: see chat"}`)
	time.Sleep(time.Minute)
	return began
}

// topics returns the topics of all pages.
func (w *world) topics(query string) string {
	var all []string
	for next := ""; ; {
		var f apitypes.Activity
		w.get("/activity?limit=2&"+query+"&before="+next, &f)
		for _, e := range f.Entries {
			all = append(all, string(e.Topic))
		}
		if next = f.Next; next == "" {
			return strings.Join(all, " ")
		}
	}
}

func TestActivityFilters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		began := w.eventful().UnixMilli()
		seconds := func(from, to int64) string { return fmt.Sprintf("from=%d&to=%d", began+1000*from, began+1000*to) }
		for query, want := range map[string]string{
			"":                    "action other lost wait failure outage",
			"kind=failure,outage": "failure outage",
			"key=web/cart":        "action other lost wait outage",
			"prefix=billing/":     "failure outage",
			"q=payROLL":           "failure",
			"q=chat":              "action",
			"q=alice":             "action",
			"q=00-" + testTrace + "-00f067aa0ba902b7-01": "wait failure",
			seconds(20, 30):   "outage",
			seconds(125, 130): "wait",
			seconds(70, 110):  "",
		} {
			if got := w.topics(query); got != want {
				t.Errorf("%s: got %q, want %q", query, got, want)
			}
		}
		for _, query := range []string{"kind=x", "from=x", "to=5", "from=5&to=5", "from=1&to=9999999999999999", "from=1&since=1h", "key=a+b", "limit=0"} {
			if code := w.as(access.Viewer, http.MethodGet, "/activity?"+query, "").Code; code != http.StatusBadRequest {
				t.Errorf("%s: status %d", query, code)
			}
		}

		var f apitypes.Activity
		w.get("/activity?kind=failure", &f)
		if len(f.Counts) != 6 || !f.Entries[0].Run || f.Buckets[56]["failure"] != 1 || f.Outages[0].To-f.Outages[0].From != 60_000 {
			t.Errorf("got %+v", f)
		}
		var found apitypes.Search
		w.get("/search?q="+strings.ToUpper(testTrace), &found)
		if len(found.Traces) != 2 || found.Traces[0].Key != "billing/Payroll" || !found.Traces[0].Run || found.Traces[1].Key != "web/cart" {
			t.Errorf("got %+v", found.Traces)
		}

		d := readDescription(t)
		for _, path := range []string{"/activity", "/timeline", "/history"} {
			var got any
			w.get(path, &got)
			for _, fault := range d.check(path, d.Paths[path]["get"].Responses["200"].Content["application/json"].Schema, got) {
				t.Error(fault)
			}
		}
	})
}

func TestOnlyOperatorsSeeWhoActed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.eventful()
		var f apitypes.Activity
		w.get("/activity?kind=action", &f)
		if got := *f.Entries[0].Action; got != (apitypes.PastAction{Name: "force-release", Outcome: "rejected", Reason: "stuck, again: see chat", User: "alice", Target: "now 1, token 5"}) {
			t.Errorf("got %+v", got)
		}
		body := w.as(access.Operator, http.MethodGet, "/timeline", "").Body.String()
		if !strings.Contains(body, `"operator":{"user":"alice","target":"now 1, token 5","action":"force-release","outcome":"rejected","reason":"stuck, again: see chat"}`) {
			t.Errorf("an operator gets %s", body)
		}
		for path, hidden := range map[string]string{"/activity": "alice", "/timeline": "alice", "/activity?q=alice": "stuck"} {
			if body := w.as(access.Viewer, http.MethodGet, path, "").Body.String(); strings.Contains(body, hidden) {
				t.Errorf("a viewer gets %s", body)
			}
		}
	})
}

func TestActivityShowsTheCurrentOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.eventful()
		for st, want := range map[node.State]int{follower: 1, fullDisk: 2} {
			w.node.state = st
			var f apitypes.Activity
			w.get("/activity?local=1&kind=outage", &f)
			if len(f.Entries) != want || f.Entries[0].Ongoing != (want == 2) {
				t.Errorf("%+v: got %+v", st, f.Entries)
			}
		}
	})
}

func TestTotalsAreTrueForWhatTheyCover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for i := range 200 { // for 20 minutes
			c, token := w.startRun("k")
			outcome := uint64(wire.OutcomeSucceeded)
			if i%20 == 0 {
				outcome = wire.OutcomeFailed
			}
			w.endRun(c, "k", token, wire.Options{Outcome: outcome})
			time.Sleep(6 * time.Second)
		}
		time.Sleep(30 * time.Second)
		whole := apitypes.Totals{Since: 1230_000, Grants: 200, Succeeded: 190, Failed: 10}
		process := whole
		process.Program = "web"
		for query, want := range map[string]apitypes.Totals{
			"key=k": whole, "client=web": whole, "client=10.0.0.9": whole, "": whole, "client=web[7]": process,
			"key=k&since=15m": {Since: 930_000, WholeRange: true, Grants: 150, Succeeded: 143, Failed: 7},
			"client=other":    {Since: 1230_000},
		} {
			var f apitypes.Timeline
			w.get("/timeline?"+query, &f)
			if *f.Totals != want {
				t.Errorf("%s: got %+v, want %+v", query, *f.Totals, want)
			}
		}
	})
}

func TestANewServerHasLostNoHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f apitypes.Timeline
		newWorld(t).get("/timeline", &f)
		if !f.NothingLost {
			t.Errorf("got %+v", f)
		}
	})
}

func TestStoredActionsKeepTheirFormatAndAreDecoded(t *testing.T) {
	line := audit.Line{User: "alice", Action: "stop", Outcome: audit.Done, Reason: "a, b: c", Target: map[string]string{"key": "k", "token": "5", "pause_ms": "120000"}}
	event := actionEvent(&line)
	want := apitypes.PastAction{Name: "stop", Outcome: "done", Reason: "a, b: c", User: "alice", Target: "pause_ms 120000, token 5", Pause: 120000, Token: "5"}
	stored := history.Event{Text: "stop, done: a, b: c", Operator: &events.Operator{User: "alice", Target: want.Target}}
	if event.Text != stored.Text || *event.Operator != *stored.Operator {
		t.Errorf("the history's format has changed: got %q, %+v", event.Text, event.Operator)
	}
	for source, e := range map[string]history.Event{
		"today": {Text: event.Text, Operator: event.Operator},
		"0.3.0": stored,
	} {
		if got := pastActionOf(&e, true); *got != want {
			t.Errorf("%s: got %+v", source, got)
		}
	}
	if got := pastActionOf(&history.Event{Text: "drain, done: old"}, true); *got != (apitypes.PastAction{Name: "drain", Outcome: "done", Reason: "old"}) {
		t.Errorf("without an operator: got %+v", got)
	}
}

func TestTrimmedChartsCoverOnlyTheKnownTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		began, now, hour := w.eventful().UnixMilli(), time.Now().UnixMilli(), time.Hour.Milliseconds()
		between := func(from, to int64) string { return fmt.Sprintf("trim=1&from=%d&to=%d", from, to) }
		for query, want := range map[string][2]int64{
			"since=24h":                       {now - 24*hour, now},
			"since=24h&trim=1":                {began, now},
			between(now-60000, now):           {now - 60000, now},
			between(began-hour, now+hour):     {began, now},
			between(began-2*hour, began-hour): {began - 2*hour, began - hour},
		} {
			var a apitypes.Activity
			w.get("/activity?"+query, &a)
			if got := [2]int64{int64(a.BucketsFrom), int64(a.BucketsTo)}; got != want {
				t.Errorf("activity, %s: got %v, want %v", query, got, want)
			}
			var c apitypes.Contention
			w.get("/contention?"+query, &c)
			if got := [2]int64{int64(c.From), int64(c.To)}; got != want {
				t.Errorf("contention, %s: got %v, want %v", query, got, want)
			}
		}

		var a apitypes.Activity
		w.get("/activity?since=24h&trim=1&kind=failure", &a)
		if fifth := a.Buckets[history.Buckets/5]; fifth[history.TopicFailure] != 1 {
			t.Errorf("got %v, want the failure after one of the five minutes", a.Buckets)
		}
	})
}
