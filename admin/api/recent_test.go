package api

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/listing"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// wantFacts checks that each fact contains its text.
func (w *world) wantFacts(query string, want ...string) listing.Recent {
	w.t.Helper()
	var got listing.Recent
	w.get("/recent"+query, &got)
	if len(got.Facts) != len(want) {
		w.t.Fatalf("got %+v, want %q", got.Facts, want)
	}
	for i, f := range got.Facts {
		if !strings.Contains(f.Headline+". "+f.Detail, want[i]) {
			w.t.Errorf("got %+v, want %q", f, want[i])
		}
	}
	return got
}

func TestExpiriesAreOneFactFor15Minutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c, _ := w.session()
		for i := range 9 {
			w.acquire(c, fmt.Sprint("order:", i), 0)
		}
		time.Sleep(11 * time.Minute)
		got := w.wantFacts("", "order:*. 9 locks ended")
		w.wantFacts("?mine=1") // the user manages none of the keys
		if len(got.Gaps) == 0 {
			t.Error("the node has measured nothing, but the report has no gap")
		}

		var linked apitypes.Activity
		asTheConsole := strings.NewReplacer("history", "/activity", "&q=", "&search=")
		w.get(asTheConsole.Replace(got.Facts[0].Link.Page), &linked)
		if len(linked.Entries) != 9 || linked.Entries[0].At < linked.From || linked.Entries[0].At > linked.To {
			t.Errorf("the link leads to %+v", linked)
		}
		var o apitypes.Overview
		w.get("/overview", &o)
		if strings.Contains(fmt.Sprint(o.Attention.Items, o.Health), "order:") {
			t.Errorf("the past has changed the attention or the health: %+v", o)
		}
		time.Sleep(6 * time.Minute)
		w.wantFacts("")
	})
}

func TestAForcedReleaseLinksToTheAdminsAction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.Events.Add(events.Event{Kind: events.Forced, Key: "import/1", Token: 1})
		w.api.Events.Add(events.Event{Kind: events.Action, Text: "force-release, done: cleanup"})
		time.Sleep(time.Minute)
		got := w.wantFacts("", "1 lock ended by force")

		var linked apitypes.Activity
		w.get(strings.Replace(got.Facts[0].Link.Page, "history", "/activity", 1), &linked)
		if len(linked.Entries) != 2 {
			t.Errorf("got %+v, want the lost lock and the action", linked.Entries)
		}
	})
}

func TestOnlyUnplannedLeaderChangesAreFacts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		serve := func(id, why string, pause time.Duration) {
			time.Sleep(pause)
			from := time.Now()
			time.Sleep(time.Minute)
			w.api.Memory.History.Served(history.Term{Node: id, From: units.UnixMicros(from), Until: units.UnixMicros(time.Now()), Why: why})
		}
		serve("a", history.WhyDrained, 0)
		serve("b", "it was no longer the leader", 2*time.Second)
		w.api.Events.Add(events.Event{Kind: events.Action, Text: "transfer, done: maintenance"})
		serve("c", "", 100*time.Millisecond)
		w.wantFacts("")
		serve("a", "", 500*time.Millisecond)
		w.wantFacts("", "Node a took over from c.")
		serve("b", "", 3*time.Second)
		w.wantFacts("", "2 times. Node a took over from c. Later, node a stopped serving without notice, and b took over. No locks were granted for 3 s")
		serve("c", history.WhySlowDisk, 0)
		serve("a", "", 0)
		w.wantFacts("", "node a took over from c, whose disk was slow.")
	})
}

func TestNodeThatWasCutOffDoesNotBlameTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		from := time.Now()
		for _, kind := range []events.Kind{events.NodeDown, events.NodeUp, events.NodeDown, events.NodeUp} {
			time.Sleep(20 * time.Second)
			for id, witness := range map[string]string{"c": "a", "a": "c", "b": "c"} {
				w.api.Events.Add(events.Event{Kind: kind, Holder: lock.Holder{Name: id}, Text: history.UnreachableFrom + witness})
			}
		}
		time.Sleep(time.Minute)
		w.api.Memory.History.Served(history.Term{Node: "a", From: units.UnixMicros(from), Until: units.UnixMicros(time.Now())})
		w.wantFacts("", "Node c went down 2 times. For up to 20 s, it was unreachable from a.")
	})
}

func TestPossibleOverlapIsNotHiddenAmongOtherExpiries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		frozen, _ := w.session()
		w.acquire(frozen, "order:1", 0)
		token := w.service.Key("order:1").Token
		time.Sleep(time.Second)
		for i := range 20 {
			pod := w.service.Open(&sink{}, lock.Holder{Name: fmt.Sprint("pod-", i)})
			w.acquire(pod, fmt.Sprint("user:", i), 0)
		}
		w.acquire(w.service.Open(&sink{}, lock.Holder{Name: "successor"}), "order:1", 2*time.Minute)
		time.Sleep(69 * time.Second)
		w.service.Release(frozen, "order:1", token)
		time.Sleep(5 * time.Second)
		got := w.wantFacts("", "and successor had the lock meanwhile", "user:*. 20 locks ended", "Locks lost: order:1", "Long waits")
		if !got.Facts[0].Severe || got.Facts[1].Severe {
			t.Errorf("got %+v, want only the overlap to be severe", got.Facts)
		}
	})
}

func TestFailedTriesAreAFactOnlyIfTheyAreNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		go w.api.Requests.Run(t.Context(), func() bool { return true })
		holder := w.service.Open(&sink{}, lock.Holder{Name: "syncd"})
		w.service.Acquire(holder, service.Acquire{Key: "poll:1", Lease: time.Hour})
		c, _ := w.session()
		for second := range 30 * 60 {
			w.acquire(c, "poll:1", 0)
			if second == 19*60 {
				w.service.Acquire(holder, service.Acquire{Key: "cart:1", Lease: time.Hour})
			}
			if second < 20*60 {
				w.acquire(c, "cart:1", 0)
			}
			if second < 19*60 {
				w.release(c, "cart:1")
			}
			time.Sleep(time.Second)
		}
		w.wantFacts("", "Tries failed: cart:1")
		w.wantFacts("?mine=1")
	})
}

func TestLongWaitIsRememberedWithItsCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		slow := w.service.Open(&sink{}, lock.Holder{Name: "reindex"})
		w.acquire(slow, "stock", 0)
		c, _ := w.session()
		w.acquire(c, "stock", time.Minute)
		time.Sleep(50 * time.Second)
		w.service.Release(slow, "stock", w.service.Key("stock").Token)
		w.service.Release(c, "stock", w.service.Key("stock").Token)
		time.Sleep(10 * time.Minute)
		w.wantFacts("", "waited for 50 s. reindex kept one hold on stock")
	})
}

func TestPlannedRestartIsAFactOnlyIfTheNodeStaysAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var vitals recent.Store
		w.api.Vitals = &vitals
		record := func(kind events.Kind, id string) {
			time.Sleep(time.Second)
			w.api.Events.Add(events.Event{Kind: kind, Holder: lock.Holder{Name: id}, Text: history.UnreachableFrom + "a"})
		}
		for _, id := range []string{"b", "c"} {
			now := units.UnixMillis(time.Now())
			vitals.Add(recent.Slot{Node: id, From: now, To: now, ShutDown: true})
			record(events.NodeDown, id)
		}
		record(events.NodeUp, "b")
		time.Sleep(time.Minute)
		w.wantFacts("")
		record(events.NodeDown, "b")
		record(events.NodeUp, "b")
		time.Sleep(recent.MaxRestart)
		w.wantFacts("", "It had been stopped on purpose. It isn't back yet.", "Node b went down. For 1 s")
	})
}
