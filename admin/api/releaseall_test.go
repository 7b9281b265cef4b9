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
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// leak makes a client acquire n keys with a prefix.
func (w *world) leak(client, prefix string, n int) {
	c := w.service.Open(&sink{}, lock.Holder{Name: client, Addr: "10.0.0.8:1"})
	w.t.Cleanup(func() { w.service.Leave(c) })
	for i := range n {
		w.acquire(c, fmt.Sprint(prefix, i), time.Minute)
	}
}

// withLimits replaces the service.
func (w *world) withLimits(keys, waiters int) *world {
	limits := service.DefaultLimits()
	limits.Keys, limits.Waiters = keys, waiters
	w.service = service.New(local.New(100), service.Config{Limits: limits})
	w.api.Locks = w.service
	w.t.Cleanup(w.service.Close)
	return w
}

func (w *world) releaseAll(fields, token string) string {
	return w.as(access.Admin, http.MethodPost, "/actions/release-all?now=1", `{`+fields+`,"reason":"leak","up_to_token":"`+token+`"}`).Body.String()
}

func wantAll(t *testing.T, got any, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}

func TestTheAdviceForAFullTableFreesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t).withLimits(wire.MaxKeysCluster, 100)
		w.leak("h shop[1]", "shop/leader", 1)
		w.leak("h other[2]", "shop/cart/other", 1)
		w.leak("h shop[1]", "shop/cart/1", 30_000)
		w.leak("h shop[3]", "shop/cart/2", 30_000)
		wantAll(t, w.api.Findings().Health(), "keys limit reached (58983 of 65536)", "client 'h shop' has 58982; prefix 'shop/cart/' has 58982",
			"release-all --prefix 'shop/cart/' --client 'h shop'")
		problems := w.api.Findings().Health().Problems
		hidden := problems[len(problems)-1].WithoutKeys
		wantAll(t, hidden, "client 'h shop' has 58982; prefix '(removed)' has 58982", "--prefix '(removed)'")
		if strings.Contains(fmt.Sprint(hidden), "shop/") {
			t.Errorf("the form without keys has a prefix: %v", hidden)
		}
		var p apitypes.ReleasePreview
		if w.get("/release-preview?prefix=shop/cart/&client=h+shop", &p); p.Total != 58981 || w.service.Stats().Held != 58983 {
			t.Fatalf("got %+v", p)
		}
		wantAll(t, w.releaseAll(`"prefix":"shop/cart/","client":"h shop"`, p.UpToToken), `{"released":58981,"remaining":0}`)
		wantAll(t, w.api.Audit.Last(1), "alice", "release-all", "client:h shop now:1 prefix:shop/cart/ released:58981 up_to_token:"+p.UpToToken, "leak done")
		var u apitypes.Usage
		if w.get("/usage", &u); u.Locks.Total != 2 || strings.Contains(fmt.Sprint(w.api.Findings().Health()), "limit") {
			t.Errorf("got %+v, %+v", u, w.api.Findings().Health())
		}
	})
}

func TestFullQueuesAreNamedAndNamesNeverBecomeCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t).withLimits(100, 50)
		w.leak("it's\x1b", "a'b/", 60)
		w.leak("waiter", "a'b/", 60)
		w.leak("it's\x1b", "a'b/x", 60)
		wantAll(t, w.api.Findings().Health(), "client 'it?s?' has", "To find them: ticketing locks usage",
			"waiters limit reached (45 of 50)", "client 'waiter' has 45; prefix 'a?b/' has 45")
	})
}

// slowLocks takes time for each release, and fails after some.
type slowLocks struct {
	*service.Service
	left int
}

func (s *slowLocks) ForceRelease(key string, token uint64, done func(bool, error)) {
	time.Sleep((releaseTime + time.Second) / releaseBatch)
	if s.left--; s.left < 0 {
		done(false, service.ErrNotServing)
		return
	}
	s.Service.ForceRelease(key, token, done)
}

func TestAnInterruptedReleaseContinuesAndSparesNewerGrants(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.leak("old", "a/", releaseBatch+5)
		w.leak("waiter", "a/", 3)
		var p apitypes.ReleasePreview
		w.get("/release-preview?prefix=a/", &p)
		w.leak("old", "a/later", 1)
		w.api.Locks = &slowLocks{w.service, releaseBatch + 2}
		wantAll(t, w.releaseAll(`"prefix":"a/"`, p.UpToToken), `"remaining":5`)
		wantAll(t, w.releaseAll(`"prefix":"a/"`, p.UpToToken), "at least 2 of 5 locks")
		wantAll(t, w.api.Audit.Last(1), "released:2", "unknown")
		w.api.Locks = w.service
		wantAll(t, w.releaseAll(`"prefix":"a/"`, p.UpToToken), `{"released":3,"remaining":0}`)
		wantAll(t, w.releaseAll(`"prefix":""`, "999999"), "prefix or client must be set")
		wantAll(t, w.releaseAll(`"prefix":"a/"`, ""), "up_to_token must be")
		wantAll(t, w.api.locks.currentUsage().Locks.Clients, "[{waiter 3} {old 1}]")
	})
}

func TestReleaseAllSelectsEachSharedHolderAndCooldownsOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.claim(wire.Fields{Claim: wire.Claim{9}, Attempt: 1, Minimum: time.Hour})
		time.Sleep(2 * time.Minute) // k cools down
		for i, name := range []string{"a[1]", "b[2]", "b[3]", "b[4]"} {
			c := w.service.Open(&sink{}, lock.Holder{Name: name})
			defer w.service.Leave(c)
			x := wire.Fields{Claim: wire.Claim{1, byte(i)}, Attempt: 1}
			x.Slots = 5
			w.service.Acquire(c, service.Acquire{Key: "k-shared", Lease: time.Minute, Ext: &x})
		}
		wantAll(t, w.api.locks.currentUsage(), "{{5 [{b 3} {a 1}] [{k 5}]} 1 ")
		wantAll(t, w.releaseAll(`"client":"b"`, "103"), `"released":2`)
		wantAll(t, w.api.locks.currentUsage().Locks.Clients, "[{a 1} {b 1}]")
		wantAll(t, w.releaseAll(`"prefix":"k"`, "104"), `"released":2`)
		wantAll(t, w.releaseAll(`"prefix":"k","cooldowns":"1"`, "104"), `"released":1`)
	})
}
