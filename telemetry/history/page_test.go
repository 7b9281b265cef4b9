package history

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// withLastHolders returns a store in which each key has all its last holders, and the number of their events.
func withLastHolders(keys int) (l locks, count int) {
	l = locks{Store: New(16 * mib)}
	for round := range holdersMax {
		for i := range keys {
			key, name := fmt.Sprint("tenant:", i), fmt.Sprint("shop-", round%3)
			token := l.grant(key, name, 0)
			time.Sleep(time.Millisecond)
			l.end(events.Released, key, name, token, time.Millisecond)
		}
	}
	return l, 2 * keys * holdersMax
}

func TestWideTimelineDoesntCopyTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 50
		l, count := withLastHolders(2000)
		oneCopy := uint64(count) * uint64(unsafe.Sizeof(Event{}))
		for name, q := range map[string]Query{
			"the first page": {Match: "*", View: View{Group: true}},
			"a later page":   {Match: "*", Before: int64(ago(10 * time.Second))},
			"a sample":       {Match: "*", Sample: true},
			"all clients":    {Client: func(lock.Holder) bool { return true }},
		} {
			q.Limit = limit
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			got := l.Timeline(q)
			runtime.ReadMemStats(&after)
			allocated := after.TotalAlloc - before.TotalAlloc
			if allocated > oneCopy || len(got.Events) < limit/2 {
				t.Errorf("%s: %d events took %d bytes, and a copy of all has %d", name, len(got.Events), allocated, oneCopy)
			}
		}
	})
}

func TestPagesOfManyKeysHaveEachEventOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, count := withLastHolders(20)
		all := l.Timeline(Query{Match: "*", Limit: count})
		if len(all.Events) != count || all.More != 0 || !slices.IsSortedFunc(all.Events, newestFirst) {
			t.Fatalf("one page has %d of %d events, and continues at %d", len(all.Events), count, all.More)
		}
		for _, limit := range []int{1, 7, 100} {
			page := l.Timeline(Query{Match: "*", Limit: limit})
			paged := page.Events
			for page.More != 0 {
				page = l.Timeline(Query{Match: "*", Limit: limit, Before: int64(page.More)})
				paged = append(paged, page.Events...)
			}
			if !slices.EqualFunc(paged, all.Events, func(a, b Event) bool { return a.ID() == b.ID() }) {
				t.Errorf("pages of %d have %d events, which differ from the %d of one page", limit, len(paged), count)
			}
		}
	})
}
