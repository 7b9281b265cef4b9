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
	"github.com/ticketing-io/ticketing/core/wire"
)

func TestTimelineNamesTheHolderOfAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		nightly := w.service.Open(&sink{}, lock.Holder{Name: "nightly", Addr: "10.0.0.1:1"})
		defer w.service.Leave(nightly)
		web, _ := w.session()
		w.acquire(nightly, "report", 0)
		w.acquire(web, "report", 20*time.Millisecond)
		time.Sleep(time.Second)
		synctest.Wait()
		for _, query := range []string{"key=report", "client=web", "client=10.0.0.9&since=15m", "key=report&client=web&since=1d&sample=1"} {
			var f apitypes.Timeline
			w.get("/timeline?"+query, &f)
			if len(f.Events) == 0 {
				t.Fatalf("%s: no events", query)
			}
			e := f.Events[0]
			if want := (apitypes.Holder{Client: "nightly", Address: "10.0.0.1:1", Token: "100"}); e.Holder == nil || *e.Holder != want || e.Client != "web" || e.Waited < 20 || e.Key != "report" {
				t.Errorf("%s: got %+v, holder %+v", query, e, e.Holder)
			}
		}
		var f apitypes.Timeline
		w.get("/timeline?key=report", &f)
		if last := f.Events[len(f.Events)-1]; len(f.Events) != 2 || last.Kind != "granted" || last.Client != "nightly" {
			t.Errorf("the current grant is missing: got %+v", f.Events)
		}
		for _, query := range []string{"since=31d", "sample=2", "sample=1&before=5", "result=x", "key=a+b", "before=x", "before=-1"} {
			if code := w.as(access.Viewer, http.MethodGet, "/timeline?"+query, "").Code; code != http.StatusBadRequest {
				t.Errorf("%s: status %d", query, code)
			}
		}
	})
}

func TestFindClientByNameOrAddress(t *testing.T) {
	w := newWorld(t)
	web, _ := w.session()
	w.acquire(web, "a", 0)
	w.acquire(web, "a", time.Minute)
	for name, connections := range map[string]int{"web": 1, "10.0.0.9": 1, "10.0.0": 0} {
		var f clientForm
		w.get("/client?name="+name, &f)
		if len(f.Connections) != connections || len(f.Held) != connections || len(f.Waiting) != connections {
			t.Errorf("%s: got %+v", name, f)
		}
		if connections > 0 && (f.Held[0].Key != "a" || f.Waiting[0].Key != "a" || fmt.Sprint(f.Tokens, f.Addresses) != "[web] [10.0.0.9]") {
			t.Errorf("%s: got %+v", name, f)
		}
	}
}

func TestALateReleaseNamesTheClientThatStillHoldsTheLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		frozen := w.service.Open(&sink{}, lock.Holder{Name: "frozen", Addr: "10.0.0.1:1"})
		defer w.service.Leave(frozen)
		web, _ := w.session()
		w.acquire(frozen, "k", 0)
		w.acquire(web, "k", 0)
		time.Sleep(65 * time.Second)
		w.acquire(web, "k", 0)
		time.Sleep(5 * time.Second)
		w.endRun(frozen, "k", 100, wire.Options{})
		time.Sleep(time.Second)

		var lost apitypes.Activity
		w.get("/activity?kind=lost", &lost)
		late := lost.Entries[0].Event.Late
		if late == nil || late.Text != "Its release arrived 10 s after the lease had expired. Meanwhile, web had the lock, so their work may have overlapped." {
			t.Errorf("got %+v", late)
		}
		for _, query := range []string{"key=k", "client=web", ""} {
			var f apitypes.Timeline
			w.get("/timeline?"+query, &f)
			if f.Totals.FailedTries != 1 {
				t.Errorf("%s: got %+v", query, f.Totals)
			}
		}
	})
}
