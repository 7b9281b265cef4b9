package api

import (
	"math"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// claim sends an attempt for the key k in a new session.
func (w *world) claim(x wire.Fields) *service.Session {
	c, _ := w.session()
	w.service.Acquire(c, service.Acquire{Key: "k", Wait: x.Wait, Lease: time.Minute, Ext: &x})
	return c
}

// wantTimeline checks the kinds of the events of the key k, in any order.
func (w *world) wantTimeline(want ...string) (t apitypes.Timeline) {
	w.t.Helper()
	time.Sleep(time.Second)
	synctest.Wait()
	w.get("/timeline?key=k", &t)
	var got []string
	for _, e := range t.Events {
		got = append(got, e.Kind)
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		w.t.Fatalf("got events %q, want %q", got, want)
	}
	return t
}

// The lease of a crashed holder expires once. The rest of its minimum is a cooldown.
func TestCoolingKeyHasNoHolderAndDoesNotExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c := w.claim(wire.Fields{Claim: wire.Claim{1}, Attempt: 1, Minimum: 3 * time.Minute})
		time.Sleep(2 * time.Minute)
		w.acquire(c, "held", 0)
		var list apitypes.KeyList
		w.get("/keys?cooling=1", &list)
		if want := []table.Form{{Key: "k", Cooldown: 60_000, CooldownToken: "100"}}; !slices.Equal(list.Rows, want) {
			t.Errorf("got %+v, want %+v", list.Rows, want)
		}
		if got := w.api.Stats().Locks; got.Held != 1 || got.Cooling != 1 {
			t.Errorf("got %+v", got)
		}
		w.acquire(c, "k", 2*time.Minute)
		time.Sleep(time.Minute)
		got := w.wantTimeline("granted", "expired", "granted").Events
		if h := got[0].CooldownAfter; h == nil || got[0].Holder != nil || h.Token != "100" || got[1].Cooldown != 120_000 || got[1].Lease != 60_000 {
			t.Errorf("got %+v, behind %+v", got, h)
		}
	})
}

func TestOnlyEndCooldownEndsACooldownAndNothingElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		act := func(name, token string, want int) {
			t.Helper()
			if status, code := w.act(name, `{"key":"k","token":"`+token+`","reason":"why"}`); status != want {
				t.Errorf("%s with token %q: got %d %s, want %d", name, token, status, code, want)
			}
		}
		c, _ := w.session()
		w.acquire(c, "k", 0)
		act("end-cooldown", "", http.StatusConflict)
		act("end-cooldown", "100", http.StatusConflict)
		w.service.ReleaseWith(c, 1, "k", 100, &wire.Fields{Cooldown: time.Hour})
		act("force-release", "100", http.StatusConflict)
		act("end-cooldown", "99", http.StatusConflict)
		act("end-cooldown", "x", http.StatusBadRequest)
		act("end-cooldown", "100", http.StatusOK)
		if k := w.service.Key("k"); k.Active() {
			t.Errorf("got %+v, want a free key", k)
		}
		w.wantTimeline("granted", "released", "cooldown_ended", "action", "action", "action", "action", "action")
	})
}

// A standby is replaced by its own attempt, loses a connection, steps out of the queue, and gets its grant twice.
func TestAllAttemptsOfAClaimAreOneWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const months = 100 * 24 * time.Hour
		w := newWorld(t)
		holder, _ := w.session()
		w.acquire(holder, "k", 0)
		first := time.Now().Add(-months)
		attempt := func(n uint64) *service.Session {
			defer time.Sleep(5 * time.Second)
			return w.claim(wire.Fields{Claim: wire.Claim{1}, Attempt: n, Wait: wire.MaxLongWait, Waited: time.Since(first)})
		}
		attempt(2)
		w.service.Leave(attempt(3))
		w.service.Cancel(attempt(4), "k", 0)
		attempt(5)
		waited := units.MillisOf(time.Since(first))
		var k apitypes.KeyDetails
		if w.get("/key?key=k", &k); len(k.Queue) != 1 || !k.Queue[0].Unlimited || units.Millis(k.Queue[0].Waited) != waited {
			t.Errorf("got the queue %+v", k.Queue)
		}
		w.service.Release(holder, "k", 100)
		attempt(6)
		got := w.wantTimeline("granted", "released", "granted")
		if got.Events[0].Waited != waited || got.Minutes[0].MaxWait != math.MaxUint32 {
			t.Errorf("got %+v", got)
		}
	})
}
