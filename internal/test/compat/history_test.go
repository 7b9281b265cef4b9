package compat

import (
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs/incidents"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
	"github.com/ticketing-io/ticketing/telemetry/requests"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
)

// savedRecords returns the content of each record in a file of package statefile, and their format.
func savedRecords[T any](t *testing.T, dir, name string) (list []T, format int) {
	records := json.NewDecoder(must(gzip.NewReader(strings.NewReader(read(t, dir, "."+name)))))
	for records.More() {
		var record map[string]json.RawMessage
		var content T
		check(t, records.Decode(&record))
		check(t, json.Unmarshal(record["format"], &format))
		check(t, json.Unmarshal(record[name], &content))
		list = append(list, content)
	}
	return list, format
}

// withKeptFile runs a test for a file of each recording, a minute after it was written.
func withKeptFile(t *testing.T, since, name string, test func(t *testing.T, rec released.Recording, dir string)) {
	for _, rec := range released.Since(since) {
		t.Run(rec.Name, func(t *testing.T) {
			dir := filepath.Join(released.Files(t, rec.Name, "single/."+name), "single")
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(must(os.Stat(filepath.Join(dir, "."+name))).ModTime().Add(time.Minute)))
				test(t, rec, dir)
			})
		})
	}
}

func logTo(t *testing.T) *slog.Logger { return slog.New(slog.NewTextHandler(t.Output(), nil)) }

// reencoded returns the JSON of a value, without today's types.
func reencoded[T any](t *testing.T, value any) (plain T) {
	check(t, json.Unmarshal(must(json.Marshal(value)), &plain))
	return plain
}

func wantAll(t *testing.T, got, want []object) {
	t.Helper()
	for _, fact := range want {
		if !slices.ContainsFunc(got, func(o object) bool { return released.Includes(o, fact) }) {
			t.Errorf("missing: %v", fact)
		}
	}
}

type object = map[string]any

// savedHistory is a part of a history.
type savedHistory struct {
	Events, Background, Watched []object
	Keys, Clients               []savedKey
	WatchedKeys                 []savedKey `json:"watched_keys"`
	Minutes, Terms              []object
}

// savedKey is the history of a key or a client.
type savedKey struct {
	Key                     string
	Holders, Waits, Minutes []object
}

// facts returns the events, the causes of waits, and the holders whose grant has ended: these never change.
func (h savedHistory) facts() []object {
	list := slices.Concat(h.Events, h.Background, h.Watched)
	for _, key := range h.Keys {
		list = append(list, key.Waits...)
		for _, holder := range key.Holders {
			if holder["end"] != nil {
				holder["key"] = key.Key
				list = append(list, holder)
			}
		}
	}
	for _, fact := range list {
		if fact["cause"] != nil { // up to 0.10.0, these repeat it
			delete(fact, "behind")
			delete(fact, "cooling")
		}
	}
	return list
}

// addCounts replaces the earlier counts and terms by those of this part.
func (h savedHistory) addCounts(to map[string]object) {
	for _, minute := range h.Minutes {
		to[fmt.Sprint("minute ", minute["minute"], minute["writer"])] = minute
	}
	for _, client := range h.Clients {
		for _, minute := range client.Minutes {
			to[fmt.Sprint("client ", client.Key, minute["minute"], minute["writer"])] = minute
		}
	}
	for _, key := range slices.Concat(h.WatchedKeys, h.Keys) { // an admin's action moves a key to the second list
		for _, minute := range key.Minutes {
			to[fmt.Sprint("key ", key.Key, minute["minute"], minute["writer"])] = minute
		}
	}
	for _, term := range h.Terms {
		to[fmt.Sprint("term ", term["from"])] = term
	}
}

func TestHistoriesOpenWhole(t *testing.T) {
	withKeptFile(t, released.V0_2, "history", func(t *testing.T, rec released.Recording, dir string) {
		parts, format := savedRecords[savedHistory](t, dir, "history")
		store := history.New(64 << 20)
		history.Open(store, dir, logTo(t)).Close(t.Context())
		loaded := reencoded[savedHistory](t, store.Part(history.Cursor{}))

		var facts []object
		want, got := map[string]object{}, map[string]object{}
		for _, part := range parts {
			facts = append(facts, part.facts()...)
			part.addCounts(want)
		}
		if len(facts) < 3 {
			t.Fatalf("the recording has only %v", facts)
		}
		wantAll(t, loaded.facts(), facts)

		if format >= 3 {
			wantAll(t, loaded.facts(), []object{{"key": "held-1", "kind": "timeout", "cause": object{"kind": "holder"}}})
		}
		if rec.Level >= lock.FleetLevel {
			wantAll(t, loaded.Watched, []object{{"key": "fleet@web-1"}})
			if len(loaded.WatchedKeys) == 0 {
				t.Error("got no counts of watched runs")
			}
		}
		if format < 2 {
			return
		}
		if len(loaded.Minutes) == 0 || len(loaded.Clients) == 0 || len(loaded.Terms) == 0 {
			t.Errorf("got %d minutes, %d clients and %d terms", len(loaded.Minutes), len(loaded.Clients), len(loaded.Terms))
		}
		loaded.addCounts(got)
		for name, counts := range want {
			if !released.Includes(got[name], counts) {
				t.Errorf("%s: got %v, want %v", name, got[name], counts)
			}
		}
	})
}

func openRuns(t *testing.T, dir string) []object {
	store := runs.New(64 << 20)
	statefile.OpenTable(store, statefile.Spec{Name: "runs", Format: runs.Format, Limit: 1 << 20}, dir, logTo(t)).Close(t.Context())
	rows, _, _ := store.Changes(0)
	return reencoded[[]object](t, rows)
}

func TestRunsOpenWhole(t *testing.T) {
	withKeptFile(t, released.V0_3+"-level4", "runs", func(t *testing.T, rec released.Recording, dir string) {
		parts, _ := savedRecords[[]object](t, dir, "runs")
		got := openRuns(t, dir)
		if len(got) == 0 {
			t.Fatal("got no runs")
		}
		last := map[string]object{} // a run that was saved while it ran has a second row, which replaces the first
		for _, row := range slices.Concat(parts...) {
			last[fmt.Sprint(row["key"], row["token"], row["start"])] = row
		}
		wantAll(t, got, slices.Collect(maps.Values(last)))
		if rec.Level >= lock.PauseLevel {
			wantAll(t, got, []object{{"key": "alerting", "code": 2.0, "output": base64.StdEncoding.EncodeToString([]byte("disk full"))}})
		}
		if rec.Level >= lock.FleetLevel {
			wantAll(t, got, []object{{"key": "fleet@web-1", "code": 3.0, "watched": true}})
		}
	})
}

// lastVersions returns the rows of a file of incidents that no later row has replaced.
func lastVersions(rows []object) []object {
	last := map[string]object{}
	for _, row := range rows {
		incident, _ := row["incident"].(object) // nil in a note and in the horizon
		last[fmt.Sprint(row["key"], incident["key"], incident["start"])] = row
	}
	return slices.Collect(maps.Values(last))
}

func TestIncidentsOpenWhole(t *testing.T) {
	withKeptFile(t, released.V0_5+"-level4", "incidents", func(t *testing.T, rec released.Recording, dir string) {
		parts, _ := savedRecords[[]object](t, dir, "incidents")
		store := incidents.New()
		spec := statefile.Spec{Name: "incidents", Format: incidents.Format, Limit: incidents.MaxFile}
		statefile.OpenTable(store, spec, dir, logTo(t)).Close(t.Context())
		rows, _, _ := store.Changes(0)
		got := reencoded[[]object](t, rows)
		wantAll(t, got, lastVersions(slices.Concat(parts...)))
		wantAll(t, got, []object{{"incident": object{"key": "failing"}}})
		if rec.Level >= lock.CorrectionLevel {
			wantAll(t, got, []object{{"incident": object{"group": object{"kind": "cloned_machine", "name": "db-1"}}}})
		}
	})
}

// idleServer is a contention.Source without locks.
type idleServer struct{}

func (idleServer) CollectContention(func(*contention.Batch, time.Duration)) {}
func (idleServer) MeasureKey(string)                                        {}

func (idleServer) AttendContention(time.Time) <-chan struct{} { return nil }

// From level 4 on, a recording has an acquire of the key "running" that waits in vain for a second.
func TestProfilesOpen(t *testing.T) {
	withKeptFile(t, released.V0_3+"-level4", "profile", func(t *testing.T, _ released.Recording, dir string) {
		parts, _ := savedRecords[json.RawMessage](t, dir, "profile")
		for _, part := range parts {
			check(t, new(contention.Store).Merge(part))
		}
		var store contention.Store
		statefile.OpenTable(&store, statefile.Spec{Name: "profile", Format: contention.Format, Limit: 1 << 20}, dir, logTo(t)).Close(t.Context())

		profile := contention.New(&store, idleServer{}, func(time.Time) time.Time { return time.Time{} })
		rows := profile.Report(time.Now().Add(-time.Hour), time.Now(), scope.Scope{}).Rows
		waitedInVain := func(r contention.Row) bool {
			waited := time.Duration(r.Wait) * time.Microsecond
			return r.Pattern == "running" && r.Holder == "recorder" && r.Timeouts == 1 && waited.Round(time.Second) == time.Second
		}
		if !slices.ContainsFunc(rows, waitedInVain) {
			t.Errorf("got %+v", rows)
		}
	})
}

func TestRequestCountsOpen(t *testing.T) {
	withKeptFile(t, released.V0_7+"-level11", requests.Name, func(t *testing.T, _ released.Recording, dir string) {
		parts, _ := savedRecords[json.RawMessage](t, dir, requests.Name)
		for _, part := range parts {
			check(t, requests.New().Merge(part))
		}
		store := requests.New()
		statefile.OpenTable(store, statefile.Spec{Name: requests.Name, Format: requests.Format, Limit: 1 << 20}, dir, logTo(t)).Close(t.Context())

		for pattern, want := range map[string]requests.Outcomes{
			"errored":  {Requests: 4, Granted: 1, FailedTries: 3},
			"outlived": {Requests: 1, Granted: 1, Expired: 1},
			"held-1":   {Requests: 4, Granted: 1, Timeouts: 3},
		} {
			report := store.Report(requests.Query{From: time.Now().Add(-time.Hour), To: time.Now(), Pattern: pattern})
			if report.Total.Outcomes != want {
				t.Errorf("%s: got %+v, want %+v", pattern, report.Total.Outcomes, want)
			}
		}
	})
}

func TestHistoriesKeepLostLocksWaitLimitsAndQueuedWriters(t *testing.T) {
	withKeptFile(t, released.V0_8+"-level11", "history", func(t *testing.T, _ released.Recording, dir string) {
		store := history.New(64 << 20)
		history.Open(store, dir, logTo(t)).Close(t.Context())
		facts := reencoded[savedHistory](t, store.Part(history.Cursor{})).facts()
		wantAll(t, facts, []object{
			{"key": "doubted", "kind": "released", "details": object{"gave_up": true, "still_running": true}},
			{"key": "dropped", "kind": "not_current", "details": object{"gave_up": true}},
			{"key": "readers", "kind": "timeout", "details": object{"wait_limit_ms": 2000.0}},
		})
		namesWriter := func(fact object) bool {
			cause, _ := fact["cause"].(object)
			return fact["key"] == "readers" && cause["writer"] != nil
		}
		if !slices.ContainsFunc(facts, namesWriter) {
			t.Error("no wait names the writer ahead of it")
		}
	})
}

func TestHistoriesKeepWhyALockWasLost(t *testing.T) {
	withKeptFile(t, released.V0_10+"-level11", "history", func(t *testing.T, _ released.Recording, dir string) {
		store := history.New(64 << 20)
		history.Open(store, dir, logTo(t)).Close(t.Context())
		facts := reencoded[savedHistory](t, store.Part(history.Cursor{})).facts()
		wantAll(t, facts, []object{{"key": "doubted", "details": object{"loss": "stalled", "loss_ms": 31000.0}}})
	})
}

func TestRunsKeepTheirScheduledTime(t *testing.T) {
	withKeptFile(t, released.V0_8+"-level11", "runs", func(t *testing.T, _ released.Recording, dir string) {
		isRepeated := func(run object) bool {
			return run["key"] == "nightly" && run["again"] == true && run["scheduled"] != nil
		}
		if got := openRuns(t, dir); !slices.ContainsFunc(got, isRepeated) {
			t.Errorf("got %v", got)
		}
	})
}
