package api

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// pileUp records that 300 clients have waited in vain, while reindex held a key for 22 s.
func (w *world) pileUp() {
	reindex := lock.Holder{Name: "reindex", Addr: "10.0.0.1:1"}
	cause := &events.Cause{Kind: events.CauseHolder, Explains: 20_000, Client: reindex.Name, Address: reindex.Addr, Token: 7, Held: 21_000}
	var batch []events.Event
	for i := range 300 {
		holder := lock.Holder{Name: fmt.Sprintf("checkout[%d]", i), Addr: "10.0.0.2:1"}
		batch = append(batch, events.Event{
			At: time.Now(), Kind: events.Timeout, Key: "shop/stock", Holder: holder, Waited: 20 * time.Second, Cause: cause, Unusual: true,
		})
	}
	batch = append(batch, events.Event{At: time.Now(), Kind: events.Released, Key: "shop/stock", Token: 7, Holder: reindex, Held: 22 * time.Second})
	w.api.Memory.History.Add(batch, 0)
}

func TestAPileUpOpensToItsWaiters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		time.Sleep(time.Minute)
		at := units.UnixMillis(time.Now())
		w.pileUp()
		time.Sleep(2 * time.Hour)
		then := fmt.Sprintf("from=%d&to=%d", at-5000, at+60_000)

		var a apitypes.Activity
		w.get("/activity?group=1&q=checkout&"+then, &a)
		e := a.Entries[0].Event
		want := apitypes.PileUp{Waiters: 300, Timeouts: 300, Longest: 20_000, Listed: 250, From: at - 20_000}
		if a.Counts["wait"] != 1 || a.Cases["wait"] != 300 {
			t.Errorf("got the counts %v and the cases %v", a.Counts, a.Cases)
		}
		if len(a.Entries) != 1 || e.Text != "reindex held shop/stock for 22 s, and 300 waited" || *e.PileUp != want || e.At != at {
			t.Fatalf("got %+v, %+v", a.Entries, e.PileUp)
		}

		waiters := map[string]bool{}
		for next := ""; ; {
			var page apitypes.Timeline
			w.get("/timeline?in="+e.ID+"&before="+next, &page)
			for _, wait := range page.Events {
				waiters[wait.Client] = true
				if wait.PileUpID != e.ID || wait.Holder.Client != "reindex" || wait.Cause.Text != "reindex held the lock" {
					t.Fatalf("got %+v", wait)
				}
			}
			next = page.Next
			if next == "" {
				break
			}
		}
		if len(waiters) != want.Listed {
			t.Errorf("got %d waiters", len(waiters))
		}

		for query, want := range map[string]string{
			"":                               "0 events, 0 omitted, 0 timeouts",
			"id=" + e.ID:                     "1 events, 0 omitted, 0 timeouts",
			"id=unknown":                     "0 events, 0 omitted, 0 timeouts",
			then:                             "200 events, 50 omitted, 300 timeouts",
			then + "&group=1":                "1 events, 0 omitted, 300 timeouts",
			then + "&group=1&key=shop/stock": "2 events, 0 omitted, 300 timeouts",
			then + "&client=checkout":        "200 events, 50 omitted, 300 timeouts",
			fmt.Sprintf("key=shop/stock&from=%d&to=%d", at-21_500, at-21_000): "1 events, 0 omitted, 0 timeouts", // who held it then
		} {
			var f apitypes.Timeline
			w.get("/timeline?"+query, &f)
			if got := fmt.Sprintf("%d events, %d omitted, %d timeouts", len(f.Events), f.Omitted, f.Totals.Timeout); got != want {
				t.Errorf("%s: got %s, want %s", query, got, want)
			}
		}

		d := readDescription(t)
		for _, path := range []string{"/activity", "/timeline"} {
			for _, query := range []string{"?id=" + e.ID, "?in=" + e.ID} {
				var got any
				w.get(path+query, &got)
				for _, fault := range d.check(path, d.Paths[path]["get"].Responses["200"].Content["application/json"].Schema, got) {
					t.Error(fault)
				}
			}
			for _, query := range []string{"group=yes", "id=1&in=2", "to=5", fmt.Sprintf("id=%0201d", 0)} {
				if code := w.as(access.Viewer, http.MethodGet, path+"?"+query, "").Code; code != http.StatusBadRequest {
					t.Errorf("%s?%s: status %d", path, query, code)
				}
			}
		}
	})
}

func TestAGroupedTimelineListsANodesAbsenceOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for _, kind := range []events.Kind{events.NodeDown, events.NodeDown, events.NodeUp, events.NodeUp} {
			time.Sleep(time.Second)
			w.api.Memory.History.Add([]events.Event{{At: time.Now(), Kind: kind, Holder: lock.Holder{Name: "a"}, Unusual: true}}, 0)
		}
		var f apitypes.Timeline
		w.get("/timeline?group=1", &f)
		if len(f.Events) != 2 || f.Events[1].Kind != "node_down" || f.Events[1].HeldFor != 2000 {
			t.Errorf("got %+v", f.Events)
		}
	})
}
