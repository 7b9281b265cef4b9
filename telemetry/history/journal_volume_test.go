//go:build !race

// This long test shares nothing between goroutines that the other tests don't.

package history

import (
	"bytes"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
)

// shop lets twelve pods take 50 locks a second on orders, users and tenants, each from a new port.
func (l *locks) shop(random *rand.Rand, length time.Duration) {
	batch := make([]events.Event, 50)
	for range length / time.Second {
		for i := range batch {
			var key string
			l.token++
			switch l.token % 3 {
			case 0:
				key = fmt.Sprint("order:", 1_000_000+random.IntN(9_000_000))
			case 1:
				key = fmt.Sprintf("user:%08x-%04x-4a1b-%016x0", random.Uint32(), random.IntN(1<<16), random.Uint64())
			default:
				key = fmt.Sprintf("tenant/%d/sync", random.IntN(60))
			}
			pod := random.IntN(12)
			batch[i] = events.Event{
				At: time.Now().Add(time.Duration(i) * 20 * time.Millisecond), Kind: events.Released, Key: key, Token: l.token, Owner: l.token / 12,
				Held: time.Duration(20_000+random.IntN(80_000)) * time.Microsecond, PlainLease: 30_000,
				Holder: lock.Holder{
					Name: fmt.Sprintf("checkout-7d9f8b6c5d-%05d worker.py[1]", pod), Addr: fmt.Sprintf("10.244.17.%d:%d", 100+pod, 32768+random.IntN(28000)),
				},
			}
		}
		time.Sleep(time.Second)
		l.Add(batch, 0)
	}
}

func liveHeap() int {
	runtime.GC()
	runtime.GC() // the second one empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

// measuredTable notes the largest heap while a table is read.
type measuredTable struct {
	statefile.Table
	calls, peak int
}

func (m *measuredTable) Changes(after int64) (rows any, next int64, more bool) {
	rows, next, more = m.Table.Changes(after)
	m.calls++
	if m.calls%40 == 0 {
		m.peak = max(m.peak, liveHeap())
	}
	return rows, next, more
}

func TestTheDefaultJournalLastsFourHoursWithinItsMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 64 * mib
		before := liveHeap()
		l := locks{Store: New(limit), token: 1798723832468471}
		leadership := l.beginLeadership("a")
		l.shop(rand.New(rand.NewPCG(1, 2)), 4*time.Hour+40*time.Minute)
		l.extend(&leadership)
		gaps := l.Timeline(Query{Key: "order:1"}).Gaps
		if len(gaps) != 1 || gaps[0].To > ago(4*time.Hour) {
			t.Fatalf("got the gaps %v at %d", gaps, ago(0))
		}
		t.Logf("the journal lasts %v", time.Since(gaps[0].To.Time()))
		for i := range 50_000 {
			l.add(events.Event{Kind: events.FailedTries, Key: fmt.Sprintf("%0100d", i), Tries: 1})
		}

		// A copy for another node reads the same parts as the file does.
		table, format, fileLimit := l.Journal()
		l.Store = nil
		full, measured := liveHeap()-before, &measuredTable{Table: table}
		var log bytes.Buffer
		spec := statefile.Spec{Name: "journal", Format: format, Limit: fileLimit}
		statefile.OpenTable(measured, spec, t.TempDir(), slog.New(slog.NewTextHandler(&log, nil))).Close(t.Context())
		saving := measured.peak - before
		t.Logf("it takes %d KiB, and %d KiB while it is saved", full>>10, saving>>10)
		if full > limit/2+mib/2 || saving < full || saving > full+3*mib || log.Len() > 0 {
			t.Errorf("the journal exceeds its memory, or wasn't saved: %s", &log)
		}
	})
}
