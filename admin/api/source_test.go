package api

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/wire"
)

func TestAdminsSeeWhichLineHoldsALock(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		c := w.client("api-1 reindex[7]")
		w.acquire(c, "stock", 0)
		w.acquire(w.client("api-1 checkout[8]"), "stock", time.Minute)
		w.deadlock("a", "b")
		for _, key := range []string{"stock", "a", "b"} {
			w.service.RenewWith(c, 1, key, w.service.Key(key).Token, &wire.Fields{Lease: time.Minute, Source: key + ".py:7"})
		}
		time.Sleep(longQueueWait)
		synctest.Wait()

		var details apitypes.KeyDetails
		w.get("/key?key=stock", &details)
		got := []string{details.Row.Source, details.Holders[0].Source}
		for _, item := range w.attention().Items {
			for _, s := range item.Sources {
				got = append(got, item.Kind+" "+s.Source)
			}
		}
		want := []string{"stock.py:7", "stock.py:7", "deadlock b.py:7", "deadlock a.py:7", "queue stock.py:7"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
