package api

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
)

func TestUnusualKeysAreReturnedUnchanged(t *testing.T) {
	w := newWorld(t)
	c, _ := w.session()
	for _, key := range []string{
		"<script>alert(1)</script>", "\u202egnp", "🎫", "a\rb", "e\u0301", strings.Repeat("k", 128), "../..", "a/b?c=d&e#f%20", "\x00\x1b[31m", `"\`,
	} {
		w.acquire(c, key, 0)
		var one struct {
			Row struct {
				Key, Token, Owner string
				Held              bool
			}
			Holder struct{ Client, Address, Subject, Connection string }
		}
		w.get("/key?key="+url.QueryEscape(key), &one)
		if one.Row.Key != key || !one.Row.Held || one.Row.Owner != "7" || one.Row.Token == "" {
			t.Errorf("%q: got %+v", key, one.Row)
		}
		if one.Holder.Client != "web" || one.Holder.Address != "10.0.0.9:4711" || one.Holder.Subject != "CN=web" || one.Holder.Connection != w.api.locks.idOf(12) {
			t.Errorf("holder: got %+v", one.Holder)
		}
		var page struct{ Rows []struct{ Key string } }
		w.get("/keys?match=prefix&q="+url.QueryEscape(key), &page)
		if len(page.Rows) != 1 || page.Rows[0].Key != key {
			t.Errorf("search for %q: got %+v", key, page.Rows)
		}
	}
}

func TestPagesContainEachKeyOnce(t *testing.T) {
	w := newWorld(t)
	c, _ := w.session()
	for i := range 25 {
		w.acquire(c, fmt.Sprintf("key-%02d", i), 0)
	}
	for _, order := range []string{"asc", "desc"} {
		var seen []string
		after := ""
		for {
			var page struct {
				Rows           []struct{ Key string }
				Total, Matched int
				Next           string
			}
			w.get("/keys?limit=10&sort=token&order="+order+"&after="+after, &page)
			if page.Total != 25 || page.Matched != 25 {
				t.Errorf("got %+v", page)
			}
			for _, r := range page.Rows {
				seen = append(seen, r.Key)
			}
			if after = page.Next; after == "" {
				break
			}
		}
		if len(seen) != 25 || seen[0] == seen[24] || (order == "asc") != (seen[0] == "key-00") {
			t.Errorf("%s: got %v", order, seen)
		}
	}
}

func TestInvalidQueries(t *testing.T) {
	w := newWorld(t)
	for _, path := range []string{
		"/keys?hold=1", "/keys?held=yes", "/keys?held=1&held=1", "/keys?sort=name", "/keys?order=up", "/keys?match=regexp", "/keys?limit=0", "/keys?limit=501",
		"/keys?limit=x", "/keys?expiring_ms=-1", "/keys?expiring_ms=9999999", "/keys?after=x", "/keys?q=" + strings.Repeat("x", 129), "/keys?q=%ff", "/keys?%zz",
		"/keys?q=" + strings.Repeat("x", maxQuery), "/key", "/key?key=", "/key?key=a+b", "/history?span=1h", "/traces?limit=101", "/traces?slowest=1",
		"/traces?slowest=2", "/audit?limit=999", "/events?key=a+b", "/events?renewals=1", "/events?key=a&renewals=yes", "/node?x=1",
		"/timeline?key=a&match=a*", "/timeline?client=a&program=a*", "/traces?match=a+*", "/activity?q=a&search=a", "/search?recent=2",
	} {
		if answer := w.as(access.Admin, http.MethodGet, path, ""); answer.Code != http.StatusBadRequest || !strings.Contains(answer.Body.String(), `"code":"bad_request"`) {
			t.Errorf("%.60s got %d %s", path, answer.Code, answer.Body)
		}
	}
	for path, status := range map[string]int{"/nothing": 404, "/traces/dead": 404, "/keys/": 404, "/actions/nothing": 404} {
		if answer := w.as(access.Admin, http.MethodGet, path, ""); answer.Code != status || !strings.Contains(answer.Body.String(), `"error"`) {
			t.Errorf("%s: got %d %s", path, answer.Code, answer.Body)
		}
	}
}

// Renewals don't create a new grant.
func TestRenewedLockIsOneGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c, _ := w.session()
		w.acquire(c, "short", 0)
		w.acquire(c, "scheduler", 0)
		w.service.Release(c, "short", 100)
		for range 3 {
			w.service.Renew(c, "scheduler", 101, 2*time.Minute)
		}
		type row struct {
			Key      string
			Client   string
			Address  string
			Token    string
			Renewals int
			Lease    int `json:"lease_ms"`
			Expires  int `json:"expires_in_ms"`
		}
		check := func(where string, r row) {
			t.Helper()
			if r.Expires <= 110_000 || r.Expires > 120_000 {
				t.Errorf("%s: expires in %d ms", where, r.Expires)
			}
			r.Expires = 0
			if want := (row{"scheduler", "web", "10.0.0.9:4711", "101", 3, 120_000, 0}); r != want {
				t.Errorf("%s: got %+v, want %+v", where, r, want)
			}
		}
		var one struct{ Row row }
		w.get("/key?key=scheduler", &one)
		check("the key", one.Row)
		var all struct {
			LongestHeld []row `json:"longest_held"`
		}
		w.get("/overview", &all)
		if len(all.LongestHeld) != 1 {
			t.Fatalf("longest held: got %+v", all)
		}
		check("the overview", all.LongestHeld[0])
		w.service.Release(c, "scheduler", 101)
		if past := w.past("scheduler"); past.Renewed != 3 {
			t.Errorf("last grant: got %+v", past)
		}
	})
}

func TestEventStream(t *testing.T) {
	w := newWorld(t)
	server := httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		w.mux.ServeHTTP(to, r.WithContext(access.WithUser(r.Context(), access.User{Name: "alice", Role: access.Viewer})))
	}))
	defer server.Close()
	answer, err := http.Get(server.URL + prefix + "/events?key=k")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if kind := answer.Header.Get("Content-Type"); kind != "application/x-ndjson" {
		t.Errorf("Content-Type: got %q", kind)
	}
	lines := bufio.NewScanner(answer.Body)
	next := func() (e struct{ Kind, Key, Token, Client string }) {
		if !lines.Scan() {
			t.Fatal("the stream has ended")
		}
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			t.Fatal(err)
		}
		return e
	}
	if first := next(); first.Kind != "heartbeat" {
		t.Errorf("first line: got %+v", first)
	}
	c, _ := w.session()
	w.acquire(c, "other", 0)
	w.acquire(c, "k", 0)
	if e := next(); e.Kind != "granted" || e.Key != "k" || e.Token != "101" || e.Client != "web" {
		t.Errorf("got %+v", e)
	}
	w.service.Release(c, "k", 101)
	if e := next(); e.Kind != "released" {
		t.Errorf("got %+v", e)
	}
	w.api.Stop()
	if lines.Scan() {
		t.Errorf("after Stop: got %s", lines.Text())
	}
}

func TestNodeThatIsNotReady(t *testing.T) {
	w := newWorld(t)
	w.node.ready = errDisk
	var n struct {
		Ready  bool
		Reason string
		Uptime int64 `json:"uptime_ms"`
	}
	w.get("/node", &n)
	if n.Ready || n.Reason != errDisk.Error() || n.Uptime > time.Hour.Milliseconds() {
		t.Errorf("got %+v", n)
	}
}

func FuzzQueries(f *testing.F) {
	for _, seed := range []string{"q=a&match=glob", "sort=token&order=desc&after=eyJrIjoiYSIsInMiOiJ0b2tlbiJ9", "expiring_ms=5&held=1", "%zz", "limit=500&contended=1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, query string) {
		w := newWorld(t)
		c, _ := w.session()
		w.acquire(c, "a", 0)
		r := httptest.NewRequest(http.MethodGet, "http://localhost"+prefix+"/keys", nil)
		r.URL.RawQuery = query
		r = r.WithContext(access.WithUser(r.Context(), access.User{Role: access.Viewer}))
		answer := httptest.NewRecorder()
		w.mux.ServeHTTP(answer, r)
		if answer.Code != http.StatusOK && answer.Code != http.StatusBadRequest || !json.Valid(answer.Body.Bytes()) {
			t.Errorf("%q: got %d %q", query, answer.Code, answer.Body)
		}
	})
}

// The requests of a caller's trace have the same ID.
func TestSpanSelectsARequestOfATrace(t *testing.T) {
	w := newWorld(t)
	w.api.Traces = callerTraces{}
	for query, want := range map[string]string{"": "b", "?span=a": "a", "?span=c": "c"} {
		var f traceForm
		if w.get("/traces/1"+query, &f); f.Spans[0].ID != want {
			t.Errorf("%q: got span %s, want %s", query, f.Spans[0].ID, want)
		}
	}
}

type callerTraces struct{ fakeTraces }

func (callerTraces) Recent() []Trace {
	return []Trace{{ID: "1", Spans: []Span{{ID: "c"}}}, {ID: "1", Outcome: "granted", Spans: []Span{{ID: "b"}}}, {ID: "1", Outcome: "timeout", Spans: []Span{{ID: "a"}}}}
}

// The key's page finds the trace of a bar by its fencing token, also when only the list of slow acquires still has it.
func TestTokenSelectsTheTracesOfAGrant(t *testing.T) {
	w := newWorld(t)
	w.api.Traces = grantTraces{}
	for token, want := range map[string]string{"1": "[slow]", "2": "[both]", "3": "[recent]", "4": "[]"} {
		var f tracesForm
		w.get("/traces?token="+token, &f)
		ids := []string{}
		for _, row := range f.Traces {
			ids = append(ids, row.ID)
		}
		if got := fmt.Sprint(ids); got != want {
			t.Errorf("token %s: got traces %s, want %s", token, got, want)
		}
	}
}

type grantTraces struct{}

func traceOfGrant(id, token string) Trace {
	return Trace{ID: id, Outcome: "granted", Spans: []Span{{ID: id, Attributes: map[string]string{tokenAttribute: token}}}}
}

func (grantTraces) Recent() []Trace {
	return []Trace{traceOfGrant("recent", "3"), traceOfGrant("both", "2")}
}

func (grantTraces) Slowest(string) []Trace {
	return []Trace{traceOfGrant("slow", "1"), traceOfGrant("both", "2")}
}
