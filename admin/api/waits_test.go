package api

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

func TestATeamsCycleOrChainNamesNoKeyOfOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		first, second := w.pod("web-1 billing[1]"), w.pod("web-2 shop[1]")
		w.service.Acquire(first, service.Acquire{Key: "billing/a", Lease: time.Hour})
		w.service.Acquire(second, service.Acquire{Key: "shop/b", Lease: time.Hour})
		w.acquire(first, "shop/b", time.Hour)
		w.acquire(second, "billing/a", time.Hour)
		for _, title := range []string{"Long waits", "Possible deadlock"} {
			w.pass(100 * time.Second)
			got := w.asTeam(billing, "/problems?mine=1", "").Body.String()
			namesOther := strings.Contains(got, "has held shop/b") || strings.Contains(got, `holds \"shop/b`)
			if !strings.Contains(got, title) || namesOther {
				t.Errorf("want %q, got %s", title, got)
			}
		}
	})
}

func TestLongWaitsBehindManyStandbysAreFoundAndLimited(t *testing.T) {
	const keys = 1100
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		holder, spare, waiter := w.pod("db-1 hoarder[1]"), w.pod("db-2 hoarder[1]"), w.pod("web-1 checkout[1]")
		for i := range keys {
			key := fmt.Sprint("order:", i)
			w.service.Acquire(holder, service.Acquire{Key: key, Lease: time.Hour})
			x := &wire.Fields{Attempt: 1, Claim: newClaim(), Options: wire.Options{Note: "spare"}}
			w.service.Acquire(spare, service.Acquire{Key: key, Wait: wire.MaxLongWait, Lease: time.Hour, Ext: x})
		}
		time.Sleep(time.Second)
		for i := range keys {
			w.acquire(waiter, fmt.Sprint("order:", i), time.Hour)
		}
		time.Sleep(longQueueWait)
		rows := w.problemsNow()
		if len(rows) == 0 || len(rows) > maxCurrentRows || rows[0].Title != "Long waits" {
			t.Errorf("got %q", convertAll(rows, problemRow.line))
		}
		items := queuesOf(w.attention().Items)
		if last := items[len(items)-1]; len(items) != 6 || last.Label != fmt.Sprint(keys-5, " more") {
			t.Errorf("got %+v", items)
		}
	})
}
