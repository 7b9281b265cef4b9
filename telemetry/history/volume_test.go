//go:build e2e && !race

// These long tests have only one goroutine, so the race detector could find nothing.

package history

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// The leader grants 300 locks per second on 10,000 keys for an hour, with one slow wait per minute.
// A follower copies its history. After a change of leader, it must know every slow wait and its
// holder.
func TestSlowWaitsAreKeptAndCopied(t *testing.T) {
	const (
		keys      = 10_000
		perSecond = 300
		minutes   = 60
	)
	synctest.Test(t, func(t *testing.T) {
		leader, follower := locks{Store: New(64 * mib)}, New(64*mib)
		var copied Cursor
		names := make([]string, keys)
		for i := range names {
			names[i] = fmt.Sprintf("order-%d", i)
		}
		next := 0
		for second := range minutes * 60 {
			for range perSecond {
				key := names[next%keys]
				next++
				leader.end(events.Released, key, "web", leader.grant(key, "web", 0), time.Millisecond)
			}
			if second%60 == 30 {
				key, slow := fmt.Sprintf("report-%d", second/60), 5*time.Second
				holder := leader.grant(key, "nightly", 0)
				time.Sleep(slow)
				leader.end(events.Released, key, "nightly", holder, slow)
				leader.end(events.Released, key, "web", leader.grantAfter(key, "web", slow, heldBy("nightly", holder, slow)), 0)
			}
			time.Sleep(time.Second)
			for more := true; more; {
				p := leader.Part(copied)
				copied, more = p.Next, p.More
				follower.Merge(&p)
			}
		}
		for minute := range minutes {
			got := follower.Timeline(Query{Key: fmt.Sprintf("report-%d", minute), Limit: 10})
			want(t, got, "released web", "granted web waited 5s behind nightly", "released nightly", "granted nightly")
		}
		all := follower.Timeline(Query{Limit: 1000})
		if len(all.Events) != minutes || all.Since != units.UnixMicros(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)) {
			t.Errorf("got %d unusual events, complete since %v", len(all.Events), all.Since.Time())
		}
		if m := all.Minutes[10]; m.Granted < 55*perSecond || m.MaxWait != 5000 {
			t.Errorf("counts of a minute: got %+v", m)
		}
	})
}

// The limit must hold for any number of events and for the longest names. With usual names, 64 MiB
// fit the last 16 holders of 8,000 keys. This test uses a quarter of that.
func TestMemoryLimit(t *testing.T) {
	const limit = 16 * mib
	heap := func() int {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	for _, test := range []struct{ name, keys, minutes, least int }{{40, 2000, keyMinutes, 2000}, {128, 15_000, 4, 0}} {
		synctest.Test(t, func(t *testing.T) {
			before := heap()
			l := locks{Store: New(limit)}
			for range test.minutes {
				for i := range test.keys {
					// Use separate strings, as with separate connections.
					key, name := fmt.Sprintf("key-%0*d", test.name/2, i), fmt.Sprintf("%0*d", test.name, i)
					l.end(events.Expired, key, name, l.grant(key, name, time.Minute), time.Second)
				}
				time.Sleep(time.Minute)
			}
			l.journal = nil // it has its own limit and test
			used, full := heap()-before, 0
			for _, k := range l.keys {
				if len(k.holders) == holdersMax {
					full++
				}
			}
			if used > limit || used < limit/2 || full < test.least {
				t.Errorf("names of %d bytes: %d MiB used, %d of %d keys have all holders, %d events", test.name, used/mib, full, len(l.keys), len(l.log.byTime))
			}
			runtime.KeepAlive(l.Store)
		})
	}
}
