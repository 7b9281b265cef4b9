package api

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

func TestTheSummaryOfHoldsShowsWhatANewPodDoesDifferently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const oldPod, newPod = "pay-7d9f8b6c5d-x2k9p app", "pay-796c54d4f4-2lltp app"
		w := newWorld(t)
		token := uint64(0)
		add := func(pod string, e events.Event) {
			time.Sleep(time.Second)
			token++
			e.At, e.Token, e.Holder = time.Now(), token, lock.Holder{Name: pod + "[1]", Addr: "10.0.0.1:1"}
			w.api.Memory.History.Add([]events.Event{e}, 0)
		}
		for i := range 5 {
			add(oldPod, events.Event{Kind: events.Released, Key: fmt.Sprint("balance:", i), Lease: time.Minute, Held: time.Duration(i%3) * time.Millisecond})
		}
		add(oldPod, events.Event{Kind: events.Timeout, Key: "balance:1", Unusual: true, Details: &events.Details{WaitLimit: 4987}})
		time.Sleep(time.Minute)
		details := &events.Details{Slots: 20, Errored: true}
		for range 3 {
			add(newPod, events.Event{Kind: events.Released, Key: "balance:1", Lease: time.Second, Details: details})
		}
		add(newPod, events.Event{Kind: events.FailedTries, Key: "balance:1", Tries: 1})
		add(newPod, events.Event{Kind: events.Released, Key: "courier:1:balance"})
		renamed := units.UnixMillis(time.Now())
		add("other", events.Event{Kind: events.Released, Key: "balance:2"})

		var got holdsForm
		w.get("/holds?program=pay-*+app", &got)
		if len(got.Rows) != 2 {
			t.Fatalf("got %d rows, want one for each pattern", len(got.Rows))
		}
		if row := got.Rows[1]; row.Pattern != "courier:*:balance" || row.Holds.From != renamed || row.Holds.Client != newPod {
			t.Errorf("the new pattern: got %+v", row)
		}
		row := got.Rows[0]
		if row.Holds.Count != 8 || row.Holds.Clients != 2 || row.Break.To-row.Break.From != 62_000 || row.Usual != 1000 {
			t.Errorf("the old pattern: got %+v", row)
		}
		if row.Errors.Count != 3 || row.Errors.Key != "balance:1" || row.Errors.KeyCount != 3 {
			t.Errorf("the errors: got %+v", row.Errors)
		}
		if row.Longest[0].Key != "balance:2" || row.Held != 4 {
			t.Errorf("got %d ms in all, and the longest hold %+v", row.Held, row.Longest)
		}
		settings := map[string][]string{}
		for _, s := range row.Settings {
			settings[s.Seen.Client] = append(settings[s.Seen.Client], fmt.Sprint(s.Name, " ", s.Number))
		}
		wanted := map[string][]string{oldPod: {"slots 0", "lease 60000", "wait 5000"}, newPod: {"slots 20", "lease 1000", "wait 0"}}
		for pod, want := range wanted {
			if !slices.Equal(settings[pod], want) {
				t.Errorf("%s: got %q, want %q", pod, settings[pod], want)
			}
		}

		for result, want := range map[string]int{"errored": 3, "released": 1} {
			var listed apitypes.Timeline
			w.get("/timeline?key=balance:1&result="+result, &listed)
			if len(listed.Events) != want {
				t.Errorf("result=%s: got %d events, want %d", result, len(listed.Events), want)
			}
		}
	})
}

func TestTheSummaryOfHoldsIncludesTheCurrentHolderAndItsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		oldPod, newPod := w.client("fees-0 app[1]"), w.client("fees-1 app[1]")
		w.acquire(oldPod, "primary", 0)
		w.acquire(oldPod, "primary-2", 0)
		time.Sleep(time.Second)
		w.acquire(newPod, "primary", time.Minute)
		time.Sleep(2 * time.Second)
		w.release(oldPod, "primary")
		time.Sleep(time.Second)

		check := func(query string, isCurrent bool) {
			t.Helper()
			var got holdsForm
			w.get("/holds?"+query, &got)
			if len(got.Rows) != 1 || got.Rows[0].Holds.Count != 2 {
				t.Fatalf("%s: got %+v, want one row with two holds", query, got.Rows)
			}
			c := got.Rows[0].Clients[0]
			if c.Holds.Client != "fees-1 app" || c.Held != 1000 || c.Wait.To-c.Wait.From != 2000 || (c.Holds.To == got.Now) != isCurrent {
				t.Errorf("%s: got %+v at %d", query, c, got.Now)
			}
		}
		check("key=primary", true)
		check("match=primary", true)
		w.wantAnswerDescribed("/holds", "")

		var other holdsForm
		w.get("/holds?program=other", &other)
		if len(other.Rows) != 0 {
			t.Errorf("another program: got %+v", other.Rows)
		}

		w.release(newPod, "primary")
		time.Sleep(time.Second)
		check("key=primary", false)
	})
}
