//go:build e2e

package servecmd

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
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

// historyMemory is the default of admin.history_memory.
const historyMemory = 64 << 20

// fillHistory writes a full history and a full journal into the data directory. Each key has had one holder.
func (s *sizedServer) fillHistory() {
	s.fillHistoryWith(400_000, func(i uint64, at time.Time) []events.Event {
		key, holder := fmt.Sprintf("%032x%032x", rand.Uint64(), rand.Uint64()), lock.Holder{Name: "shop", Addr: "10.0.0.7:4711"}
		return []events.Event{
			{At: at, Kind: events.Expired, Key: key, Holder: holder, Token: i + 1, Held: time.Second, Unusual: true},
			{At: at, Kind: events.FailedTries, Key: key, Holder: holder, Tries: 1},
		}
	})
}

// fillHistoryWith is like fillHistory, with the events that a function returns for each round.
func (s *sizedServer) fillHistoryWith(rounds uint64, eventsOf func(round uint64, at time.Time) []events.Event) {
	const span = 8000 * time.Second
	past, at := history.New(historyMemory), time.Now().Add(-span)
	past.Merge(&history.Part{Began: units.UnixMicros(at)})
	for i := range rounds {
		at = at.Add(span / time.Duration(rounds))
		past.Add(eventsOf(i, at), 0)
	}
	history.Open(past, s.DataDir, slog.Default()).Close(s.b.Context())
	journal, format, fileLimit := past.Journal()
	s.saveFull(journal, statefile.Spec{Name: "journal", Format: format, Limit: fileLimit}, historyMemory/2)
}

// fillRequests writes full request counts into the data directory. Counting them would take days, so it repeats one bucket.
func (s *sizedServer) fillRequests() {
	tables, counts := largeBucket(), requests.New()
	for level, step := range []time.Duration{10 * time.Second, time.Minute, time.Hour} {
		var w packed.Writer
		for end := time.Now().Truncate(step); len(w.Data) < requests.MaxMemory/3; end = end.Add(-step) {
			start := end.Add(-step).UnixMilli()
			w.Number(int64(level), start, 1, start, end.UnixMilli(), 1)
			for _, table := range tables {
				w.Bytes(table)
			}
		}
		if err := counts.Merge(s.asJSON(w.Data)); err != nil {
			s.b.Fatal(err)
		}
	}
	s.saveFull(counts, statefile.Spec{Name: requests.Name, Format: requests.Format, Limit: 3 * requests.MaxMemory}, requests.MaxMemory)
}

// largeBucket returns the packed tables of a bucket with many clients.
func largeBucket() (tables [3][]byte) {
	counts := requests.New()
	for i := range 100 {
		counts.Acquired(&service.AcquireEvent{Key: "k", Result: service.AcquireTimedOut, Holder: lock.Holder{Name: fmt.Sprintf("%0100d shop", i)}})
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	counts.Run(ended, nil)
	rows, _, _ := counts.Changes(0)
	r := packed.Reader{Data: rows.([]byte)}
	for range 6 { // the bucket's level, times and version
		r.Number()
	}
	for i := range tables {
		tables[i] = r.Bytes(requests.MaxMemory)
	}
	return tables
}

// fillProfile writes a contention profile with the most rows for each minute and hour into the data directory.
func (s *sizedServer) fillProfile() {
	const rowBytes = 6000 // just below the limit of a bucket
	letters := func(n int) string { return fmt.Sprintf("%c%c", 'a'+n/26, 'a'+n%26) }
	profile := new(contention.Store)
	for step, span := range map[time.Duration]time.Duration{time.Minute: contention.MinuteSpan, time.Hour: contention.HourSpan} {
		for end := time.Now().Truncate(step); time.Since(end) < span; end = end.Add(-step) {
			var rows, bucket packed.Writer
			for len(rows.Data) < rowBytes {
				rows.Number(int64(contention.Held))
				rows.Names("", "stock/"+letters(rand.IntN(30)), letters(rand.IntN(40)), letters(rand.IntN(40)))
				rows.Number(rand.Int64N(1e9), 1000, 0, 1e8, 1000)
			}
			start := end.Add(-step).UnixMicro()
			bucket.Number(step.Microseconds(), start, 1, 0, 1, start, end.UnixMicro())
			bucket.Bytes(rows.Data)
			bucket.Bytes(nil)
			if err := profile.Merge(s.asJSON(bucket.Data)); err != nil {
				s.b.Fatal(err)
			}
		}
	}
	spec := statefile.Spec{Name: "profile", Format: contention.Format, Limit: 3 * contention.MaxMemory}
	s.saveFull(profile, spec, contention.MaxMemory*3/4) // the rest is for single keys, and for other leaders
}

// keyWithOutput has a run with output after fillOutputs, whose token is 1.
const keyWithOutput = "export"

// fillOutputs writes as many runs with output as the server keeps into the data directory.
func (s *sizedServer) fillOutputs() {
	const memory, outputBytes = 16 << 20, 4000 // the default of admin.output_memory
	kept := runs.New(memory)
	for token := uint64(2 * memory / outputBytes); token > 0; token-- {
		run := runs.Run{Key: fmt.Sprint("export-", token), Token: token, Job: token%2 == 1, Output: make([]byte, outputBytes)}
		if token == 1 {
			run.Key = keyWithOutput
		}
		if err := kept.Merge(s.asJSON([]runs.Run{run})); err != nil {
			s.b.Fatal(err)
		}
	}
	spec := statefile.Spec{Name: "runs", Format: runs.Format, Minor: runs.Minor, Limit: 2 * memory}
	s.saveFull(kept, spec, memory*5/8) // the rest is for runs without output
}

func (s *sizedServer) asJSON(rows any) []byte {
	data, err := json.Marshal(rows)
	if err != nil {
		s.b.Fatal(err)
	}
	return data
}

// saveFull saves a table, after checking that it fills its memory.
func (s *sizedServer) saveFull(table statefile.Table, spec statefile.Spec, memory int) {
	size := 0
	for after, more := int64(0), true; more; {
		var rows any
		rows, after, more = table.Changes(after)
		size += len(s.asJSON(rows)) * 3 / 4 // without base64
	}
	if size < memory*8/10 {
		s.b.Fatalf("the table %s has only %d of %d bytes", spec.Name, size, memory)
	}
	statefile.OpenTable(table, spec, s.DataDir, slog.Default()).Close(s.b.Context())
}

// startAndLoad is like timedStart, but also waits until the server has read its past. It then replaces each file.
func (s *sizedServer) startAndLoad() (toServe time.Duration) {
	files := map[string]os.FileInfo{}
	for _, name := range []string{".history", ".journal", ".requests", ".profile", ".runs"} {
		path := filepath.Join(s.DataDir, name)
		if info, err := os.Stat(path); err == nil {
			files[path] = info
		}
	}
	toServe = s.timedStart()
	deadline := time.Now().Add(5 * time.Minute)
	for path, before := range files {
		for now := before; os.SameFile(now, before); now, _ = os.Stat(path) {
			if time.Now().After(deadline) {
				s.b.Fatalf("the server hasn't loaded %s", path)
			}
			time.Sleep(50 * time.Millisecond)
		}
	}
	return toServe
}
