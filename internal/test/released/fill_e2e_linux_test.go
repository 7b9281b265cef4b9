//go:build e2e

package released_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/packed"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
	"github.com/ticketing-io/ticketing/telemetry/requests"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
)

const (
	// historyMemory and outputMemory are the defaults of admin.history_memory and admin.output_memory.
	historyMemory, outputMemory = 64 << 20, 16 << 20
	// pastHolds is more than the journal keeps.
	pastHolds = 400_000
)

var historyFiles = []string{".history", ".journal", ".requests", ".profile", ".runs"}

// pastKey returns the key of a hold in a full history. It is a hash, so that it doesn't compress.
func pastKey(hold int) string { return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, hold))) }

// writeFullHistory returns a directory with historyFiles at their limits, which real requests would need days to reach.
func writeFullHistory(t testing.TB) (dir string) {
	dir = t.TempDir()
	save := func(table statefile.Table, spec statefile.Spec) {
		statefile.OpenTable(table, spec, dir, slog.Default()).Close(t.Context())
	}
	holds := fullHolds()
	history.Open(holds, dir, slog.Default()).Close(t.Context())
	journal, format, limit := holds.Journal()
	save(journal, statefile.Spec{Name: "journal", Format: format, Limit: limit})
	save(fullRequests(t), statefile.Spec{Name: "requests", Format: requests.Format, Limit: 3 * requests.MaxMemory})
	save(fullProfile(t), statefile.Spec{Name: "profile", Format: contention.Format, Limit: 3 * contention.MaxMemory})
	save(fullRuns(t), statefile.Spec{Name: "runs", Format: runs.Format, Minor: runs.Minor, Limit: 2 * outputMemory})
	return dir
}

func copyHistory(t testing.TB, from, to string) {
	for _, name := range historyFiles {
		data, err := os.ReadFile(filepath.Join(from, name))
		check(t, err)
		check(t, os.WriteFile(filepath.Join(to, name), data, 0o600))
	}
}

func merge(t testing.TB, table statefile.Table, rows any) {
	data, err := json.Marshal(rows)
	check(t, err)
	check(t, table.Merge(data))
}

// fullHolds returns two hours in which the client "importer" let each of its locks expire.
func fullHolds() *history.Store {
	const span = 2 * time.Hour
	store, at := history.New(historyMemory), time.Now().Add(-span)
	store.Merge(&history.Part{Began: units.UnixMicros(at)})
	holder := lock.Holder{Name: "importer", Addr: "127.0.0.1:4711"}
	for i := range pastHolds {
		at = at.Add(span / pastHolds)
		key, token := pastKey(i), uint64(i+1)
		store.Add([]events.Event{
			{At: at, Kind: events.Expired, Key: key, Holder: holder, Token: token, Held: time.Second, Unusual: true},
			{At: at, Kind: events.FailedTries, Key: key, Holder: lock.Holder{Name: "shop"}, Tries: 1},
		}, 0)
	}
	return store
}

// fullRequests repeats one bucket until each level has used its third of the memory.
func fullRequests(t testing.TB) *requests.Store {
	tables, store := requestTables(), requests.New()
	for level, step := range []time.Duration{10 * time.Second, time.Minute, time.Hour} {
		var w packed.Writer
		for end := time.Now().Truncate(step); len(w.Data) < requests.MaxMemory/3; end = end.Add(-step) {
			start := end.Add(-step).UnixMilli()
			w.Number(int64(level), start, 1, start, end.UnixMilli(), 1)
			for _, table := range tables {
				w.Bytes(table)
			}
		}
		merge(t, store, w.Data)
	}
	return store
}

// requestTables returns the packed tables of a bucket in which many clients of the program "billing" timed out.
func requestTables() (tables [3][]byte) {
	store := requests.New()
	for i := range 100 {
		holder := lock.Holder{Name: fmt.Sprintf("%0100d billing", i)}
		store.Acquired(&service.AcquireEvent{Key: "invoices", Result: service.AcquireTimedOut, Holder: holder})
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	store.Run(ended, nil)

	rows, _, _ := store.Changes(0)
	r := packed.Reader{Data: rows.([]byte)}
	for range 6 { // the bucket's level, times and version
		r.Number()
	}
	for i := range tables {
		tables[i] = r.Bytes(requests.MaxMemory)
	}
	return tables
}

// fullProfile has the most rows for each minute and hour that a profile keeps.
func fullProfile(t testing.TB) *contention.Store {
	const bucketBytes = 6000 // just below the limit
	var rows packed.Writer
	for i := 0; len(rows.Data) < bucketBytes; i++ {
		rows.Number(int64(contention.Held))
		rows.Names("", "stock", "restocker", fmt.Sprintf("%c%c", 'a'+i/26, 'a'+i%26))
		rows.Number(1e9, 1000, 0, 1e8, 1000)
	}

	store := new(contention.Store)
	spans := map[time.Duration]time.Duration{time.Minute: contention.MinuteSpan, time.Hour: contention.HourSpan}
	for step, span := range spans {
		for end := time.Now().Truncate(step); time.Since(end) < span; end = end.Add(-step) {
			var bucket packed.Writer
			start := end.Add(-step).UnixMicro()
			bucket.Number(step.Microseconds(), start, 1, 0, 1, start, end.UnixMicro())
			bucket.Bytes(rows.Data)
			bucket.Bytes(nil)
			merge(t, store, bucket.Data)
		}
	}
	return store
}

// fullRuns is what remains of twice as much output as fits.
func fullRuns(t testing.TB) statefile.Table {
	store, output := runs.New(outputMemory), make([]byte, 4000)
	for i := range 2 * outputMemory / len(output) {
		run := runs.Run{Key: fmt.Sprint("export-", i), Token: uint64(i + 1), Job: i%2 == 0, Output: output}
		merge(t, store, []runs.Run{run})
	}
	return store
}
