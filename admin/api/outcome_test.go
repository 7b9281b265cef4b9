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
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

func (w *world) sessionOf(name, address string) *service.Session {
	c := w.service.Open(&sink{}, lock.Holder{Name: name, Addr: address})
	w.t.Cleanup(func() { w.service.Leave(c) })
	return c
}

// acquireAs acquires the key k for a new client.
func (w *world) acquireAs(name string, o wire.Options) *service.Session {
	c, x := w.sessionOf(name, "10.0.0.1:1"), &wire.Fields{Attempt: 1, Wait: time.Hour, Options: o}
	copy(x.Claim[:], name)
	w.service.Acquire(c, service.Acquire{Key: "k", Wait: x.Wait, Lease: time.Minute, Ext: x})
	return c
}

// wantDescribed checks the answers about the key k against openapi.yaml.
func (w *world) wantDescribed() {
	w.t.Helper()
	d := readDescription(w.t)
	for path, query := range map[string]string{"/key": "key=k", "/timeline": "key=k&since=30d", "/search": "q=k", "/client": "name=10.0.0.1"} {
		var got any
		w.get(path+"?"+query, &got)
		for _, fault := range d.check(path, d.Paths[path]["get"].Responses["200"].Content["application/json"].Schema, got) {
			w.t.Error(fault)
		}
	}
}

func TestOutcomesOfOneProgram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var x wire.Fields
		for i, want := range []events.Details{{Outcome: "succeeded"}, {Outcome: "failed", ExitCode: 3}, {Outcome: "signalled", Signal: 9}, {Outcome: "timed_out"}, {Outcome: "cut_short"}} {
			x.Outcome++
			x.Exit = uint64(want.ExitCode + want.Signal)
			w.service.ReleaseWith(w.acquireAs(fmt.Sprintf("db backup[%d]", i), wire.Options{Job: true}), 1, "k", uint64(100+i), &x)
			if got := w.past("k"); got.End != "released" || got.Details != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
		w.acquireAs("db backup[77]", wire.Options{})
		time.Sleep(48 * time.Hour)
		if got := w.past("k"); got.End != "expired" || got.Outcome != "lost" {
			t.Errorf("got %+v", got)
		}
		for query, want := range map[string]int{"": 5, "&client=db+backup": 12, "&client=db+backup[77]": 2, "&client=db": 0} {
			var got apitypes.Timeline
			if w.get("/timeline?since=7d"+query, &got); len(got.Events) != want {
				t.Errorf("%q: got %d events, want %d", query, len(got.Events), want)
			}
		}
		var found, job, none apitypes.Search
		if w.get("/search?q=k", &found); found.Matched != 1 || found.Keys[0].Last.Outcome != "lost" || fmt.Sprint(found.Programs) != "[{db backup 6}]" {
			t.Errorf("got %+v", found)
		}
		w.wantDescribed()
		w.api.Memory.History = history.New(1 << 20)
		w.get("/search?q=x", &none)
		if w.get("/search?q=*&match=glob", &job); job.Matched != 1 || !job.Keys[0].Job || none.Matched != 0 {
			t.Errorf("without a history: got %+v and %+v", job, none)
		}
	})
}

func TestHistoryNamesWhoElseReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for i, c := range []struct {
			holder, by, address string
			named               bool
		}{
			{"", "", "10.0.0.1:2", false}, {"web", "web", "10.0.0.1:2", false}, {"a web[1]", "a web[1]", "10.0.0.2:1", false},
			{"", "", "10.0.0.2:1", true}, {"web", "web", "10.0.0.2:1", true}, {"a web[1]", "a web[2]", "10.0.0.1:2", true},
		} {
			holder, releaser := w.sessionOf("", "10.0.0.1:1"), w.sessionOf("", c.address)
			w.service.Identify(holder, c.holder)
			w.service.Identify(releaser, c.by)
			w.acquire(holder, "k", 0)
			w.service.Release(releaser, "k", uint64(100+i))
			if got := w.past("k"); (got.ReleasedBy == events.Client{Client: c.by, Address: c.address}) != c.named {
				t.Errorf("%+v: got %+v", c, got)
			}
		}
		w.wantDescribed()
	})
}

func TestAllHoldersOfAKeyAreShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.get("/keys", new(apitypes.KeyList)) // the table now follows the changes
		for i := range holderRows {
			w.acquireAs(fmt.Sprint("reader-", i), wire.Options{Slots: lock.Unlimited, Note: fmt.Sprint("port ", i)})
		}
		w.acquireAs("strict", wire.Options{Slots: holderRows + 1})
		w.acquireAs("late", wire.Options{Slots: 2})
		var k, rest apitypes.KeyDetails
		w.get("/key?key=k", &k)
		w.get(fmt.Sprint("/key?key=k&skip_holders=", holderRows), &rest)
		if k.Row.Client != "strict" || k.Row.Holders != holderRows+1 || k.Holders[7].Note != "port 7" || k.Queue[0].Slots != 2 || len(rest.Holders) != 1 {
			t.Errorf("got %+v, queue %+v, second page %+v", k.Row, k.Queue, rest.Holders)
		}
		var c clientForm
		if w.get("/client?name=reader-99", &c); len(c.Held) != 1 || c.Held[0].Token != "199" || c.Held[0].Waiters != 1 {
			t.Errorf("got %+v", c.Held)
		}
		for _, want := range []string{"done", "others still hold"} {
			if got := w.as(access.Admin, http.MethodPost, "/actions/force-release?now=1", `{"key":"k","token":"199","reason":"why"}`).Body.String(); !strings.Contains(got, want) {
				t.Errorf("got %s, want %q", got, want)
			}
		}
		var list apitypes.KeyList
		w.get("/keys", &list)
		if got := w.past("k"); got.End != "forced" || got.Note != "port 99" || got.Slots != lock.Unlimited || list.Rows[0].Holders != holderRows {
			t.Errorf("got %+v and %+v", got, list.Rows)
		}
		w.wantDescribed()
	})
}
