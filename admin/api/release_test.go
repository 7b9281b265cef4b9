package api

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/service"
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
