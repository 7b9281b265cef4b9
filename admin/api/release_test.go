package api

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

func TestAReleaseSucceedsOnlyOnceTheGrantIsGone(t *testing.T) {
	for action, test := range map[string]struct{ fields, waiting, done string }{
		"force-release": {`"key":"k","token":"100"`, `"code":"still_held"`, `{"done":true}`},
		"release-all":   {`"prefix":"k","up_to_token":"100"`, `"remaining":1`, `{"released":1,"remaining":0}`},
	} {
		t.Run(action, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				c, _ := w.session()
				w.service.Acquire(c, service.Acquire{Key: "k", Lease: 15 * time.Second})
				w.acquire(c, "k", time.Minute)
				request := func() string {
					return w.as(access.Admin, http.MethodPost, "/actions/"+action, `{"reason":"why",`+test.fields+`}`).Body.String()
				}

				start := time.Now()
				wantAll(t, request(), test.waiting, `"left_ms":14000`)
				wantAll(t, w.api.Audit.Last(1), "why pending")
				wantAll(t, request(), test.waiting, `"left_ms":4000`)
				wantAll(t, request(), test.done)
				wantAll(t, w.api.Audit.Last(1), "why done")
				if took, lines := time.Since(start), len(w.api.Audit.Last(9)); took != 15*time.Second || lines != 4 {
					t.Errorf("it took %v and %d audit entries, want the lease and 4", took, lines)
				}
				if past := w.past("k"); past.End != "forced" || w.service.Key("k").Token != 101 {
					t.Errorf("last grant: got %+v", past)
				}
			})
		})
	}
}

func TestReleaseAllSaysWhenOnlyAConnectionIdentifiesTheHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acquire(w.sessionOf("", "10.0.0.9:4711"), "k", time.Minute) // its connection has the client token "web"
		for client, want := range map[string]bool{"web": true, "10.0.0.9": false} {
			body := `{"reason":"why","up_to_token":"100","client":"` + client + `"}`
			got := w.as(access.Admin, http.MethodPost, "/actions/release-all", body).Body.String()
			wantAll(t, got, `"remaining":1`)
			if strings.Contains(got, `"by_client_token":true`) != want {
				t.Errorf("client %s: got %s, want by_client_token to be %t", client, got, want)
			}
		}
	})
}

func TestAKeyShowsAWaitingReleaseAndWhenItWasAbandoned(t *testing.T) {
	testAbandonedRelease(t, "force-release", `{"key":"k","token":"100","reason":"why"}`)
	testAbandonedRelease(t, "release-all", `{"prefix":"k","up_to_token":"100","reason":"why"}`)
}

func testAbandonedRelease(t *testing.T, action, body string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c, _ := w.session()
		w.acquire(c, "k", 0)
		var before, waiting, after, other apitypes.KeyDetails
		w.get("/key?key=k", &before)
		w.act(action, body)
		time.Sleep(time.Second)
		w.get("/key?key=k", &waiting)

		next := newWorld(t) // it has the grant and the history, but not the release
		c, _ = next.session()
		next.acquire(c, "k", 0)
		next.acquire(c, "k2", 0)
		next.api.Memory.History = w.stores.History
		now := time.Now()
		w.stores.History.Served(history.Term{Node: "b", From: units.UnixMicros(now), Until: units.UnixMicros(now)})
		next.get("/key?key=k", &after)
		next.get("/key?key=k2", &other)

		if before.Row.Releasing || !waiting.Row.Releasing || !waiting.Holders[0].Releasing || after.Row.Releasing {
			t.Errorf("got %+v, then %+v, and then %+v", before.Row, waiting.Row, after.Row)
		}
		got := [3]int64{waiting.Row.ReleaseAbandoned, after.Row.ReleaseAbandoned, other.Row.ReleaseAbandoned}
		if got != [3]int64{0, now.UnixMilli(), 0} {
			t.Errorf("%s was abandoned at %d", action, got)
		}
	})
}

func TestAGrantAgesDuringAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ago := func(d time.Duration) units.Micros { return units.UnixMicros(time.Now().Add(-d)) }
		w := newWorldOf(t, 1<<20, uint64(ago(6*time.Second)), func() bool { return true })
		w.api.Table.Age = w.stores.History.RealAge
		w.stores.History.Served(history.Term{From: ago(time.Hour), Until: ago(6 * time.Second)})
		w.stores.History.Served(history.Term{From: ago(0), Until: ago(0)})
		c, _ := w.session()
		w.acquire(c, "k", 0) // the table's clock has stood still since its token was issued
		for _, path := range []string{"/key?key=k", "/keys", "/overview"} {
			wantAll(t, w.as(access.Admin, http.MethodGet, path, "").Body.String(), `"held_for_ms":6000`)
		}
		wantAll(t, w.as(access.Admin, http.MethodGet, "/holds?key=k", "").Body.String(), `"held_ms":6000`)
	})
}
