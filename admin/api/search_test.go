package api

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	firstPod  = "shop-7d9f8b6c5d-x2k9p app"
	secondPod = "shop-7d9f8b6c5d-qj7wb app"
)

// shop has 700 released orders, which is more than get an entry in the history, an expired one with a failed try and a timeout,
// a job, and a lock that is still held.
func shop(t *testing.T) *world {
	w := newWorld(t)
	first, second := w.client(firstPod+"[1]"), w.client(secondPod+"[1]")
	for i := range 700 {
		key := fmt.Sprint("order:", i)
		w.acquire(first, key, 0)
		w.service.ReleaseWith(first, 1, key, w.service.Key(key).Token, &wire.Fields{})
	}
	w.service.Acquire(first, service.Acquire{Key: "order:late", Lease: 3 * time.Second})
	w.acquire(second, "order:late", 0)
	w.acquire(second, "order:late", time.Second)
	time.Sleep(5 * time.Second)
	w.runJob("reorder", lock.Failed)
	w.acquire(w.client("mailer[7]"), "Inbox", 0)
	time.Sleep(2 * time.Second)
	synctest.Wait()
	return w
}

func TestOneSearchFindsEverythingWithTheBestFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := shop(t)
		w.acquire(w.client("mailer[8]"), "glob*key", 0)
		time.Sleep(time.Second)
		for text, want := range map[string]string{
			"glob*key": "key glob*key", "glob*": "pattern glob*",
			"order": "pattern order:*", "ord*": "pattern ord*", "order:69": "key order:69", " ORDER:699 ": "key order:699",
			"reord": "job reorder", "Inbox": "key Inbox", "inb": "key Inbox", "shop": "program shop-* app", "shop-* app": "program shop-* app",
			"qj7wb": "client " + secondPod, firstPod + "[1]": "client " + firstPod, "cart:*": "", "cart": "",
		} {
			var found searchAnswer
			w.get("/search?q="+url.QueryEscape(text), &found)
			got := ""
			if len(found.Results) > 0 {
				got = found.Results[0].Kind + " " + found.Results[0].Name
			}
			if got != want || found.Results == nil {
				t.Errorf("%q: got %q, want %q", text, got, want)
			}
		}
		if got := w.asTeam(nil, "/search?q=order&limit=8", "").Body.String(); !strings.Contains(got, `"kind":"job"`) {
			t.Errorf("the keys hide the job: %s", got)
		}
		var recent apitypes.Search
		w.get("/search?recent=1&limit=2", &recent)
		if len(recent.Keys) != 2 || !recent.Keys[0].Job || recent.Keys[1].Key != "order:late" || recent.Keys[1].Last.End != "expired" {
			t.Errorf("the last keys are %+v", recent.Keys)
		}
		w.wantAnswerDescribed("/search", "?q=r")
	})
}

func TestSearchFindsAKeyByTheNameThatKeyForGot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		importer := w.client("importer[1]")
		names := []string{"Nightly Import 2", "Nightly Import", strings.Repeat("long name ", 11) + "end"}
		for _, name := range names {
			w.acquire(importer, client.KeyFor(name), 0)
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		for _, name := range names {
			for _, text := range []string{name, strings.ToLower(name)} {
				var found searchAnswer
				w.get("/search?q="+url.QueryEscape(text), &found)
				if len(found.Results) == 0 {
					t.Fatalf("%q: found nothing", text)
				}
				if got := found.Results[0].Name; got != client.KeyFor(name) {
					t.Errorf("%q: got %s", text, got)
				}
			}
		}
	})
}

func TestAPatternAddsUpItsKeysAndAProgramItsClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := shop(t)
		for query, want := range map[string][5]uint64{ // events, grants, expired, failed tries and timeouts
			"match=order:*": {1404, 701, 1, 1, 1}, "match=*:69*": {22, 11}, "program=shop-*+app": {1404, 701, 1, 1, 1},
			"program=*qj7wb*": {2, 0, 0, 1, 1}, "key=order:*": {}, "client=shop-*+app": {},
		} {
			var f apitypes.Timeline
			w.get("/timeline?limit=2000&"+query, &f)
			if got := [5]uint64{uint64(len(f.Events)), f.Totals.Grants, f.Totals.Expired, f.Totals.FailedTries, f.Totals.Timeout}; got != want {
				t.Errorf("/timeline?%s: got %v, want %v", query, got, want)
			}
		}
		for query, want := range map[string]int{"match=order:*": 2, "search=Order:*": 2, "search=shop-*+app": 2, "search=order": 3, "q=order:*": 0} {
			var f apitypes.Activity
			w.get("/activity?"+query, &f)
			if len(f.Entries) != want {
				t.Errorf("/activity?%s: got %d entries, want %d", query, len(f.Entries), want)
			}
		}
		for query, want := range map[string]bool{"match=*": true, "match=cart:*": false, "key=*": false} {
			var f tracesForm
			w.get("/traces?"+query, &f)
			if found := len(f.Traces) > 0; found != want {
				t.Errorf("/traces?%s: got %+v", query, f.Traces)
			}
		}
	})
}
