package replica

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

func forRecordings(t *testing.T, test func(t *testing.T, rec released.Recording)) {
	for _, rec := range released.Recordings {
		t.Run(rec.Name, func(t *testing.T) { test(t, rec) })
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func contentOf(t *testing.T, path ...string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	noError(t, err)
	return data
}

// below makes each node of a mesh use the real data directory dir/ID.
func below(dir string) func(*Options) {
	return func(o *Options) { o.Stores, o.Notes, o.DataDir = nil, nil, filepath.Join(dir, o.NodeID) }
}

// singleIn makes a node of a mesh a single server with a real data directory.
func singleIn(dir string) func(*Options) {
	return func(o *Options) { *o = Options{Single: true, DataDir: dir} }
}

// rightAfterTheCrash gives a node's recorded data a recent sign of life, because most recordings end with kill -9.
func rightAfterTheCrash(t *testing.T, change func(*Options)) func(*Options) {
	return func(o *Options) {
		change(o)
		record := aliveRecord{Format: aliveFormat, At: time.Now(), Term: math.MaxUint64}
		noError(t, aliveIn(o.DataDir).Write(record.encode()))
	}
}

// checkRecordedLocks checks that a node has exactly the locks in a list of released.Files, and these features.
func checkRecordedLocks(t *testing.T, n *meshNode, list []byte, want []string) {
	t.Helper()
	n.view(func(m *lock.Machine) {
		for line := range strings.Lines(string(list)) {
			key, token, _ := strings.Cut(strings.TrimSpace(line), " ")
			g, _ := m.Current(key)
			if fmt.Sprint(g.Token) != token || g.Lease != 250*time.Second || g.Holder.Name == "" || !g.Holder.Is("127.0.0.1") {
				t.Errorf("%s: got %+v for %s", n.opts.NodeID, g, line)
			}
		}
		if got := featuresOf(m); !slices.Equal(got, want) {
			t.Errorf("%s: got\n%s\nwant\n%s", n.opts.NodeID, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		exclusive := slices.DeleteFunc(m.Grants(), func(g lock.Grant) bool { return g.Cooling || g.Slots > 1 })
		if len(exclusive) != bytes.Count(list, []byte("\n")) {
			t.Errorf("%s: got locks %v, want\n%s", n.opts.NodeID, m.Oldest(100), list)
		}
	})
}

// recordedFeatures is what use_level in internal/test/released/testdata/record.sh adds at each level, in the words
// of featuresOf.
var recordedFeatures = [][]string{
	lock.ClaimLevel: {
		"claimed: has the claim",
		"claimed: has a minimum",
		"cooling: cools down for 7 days",
		"crashed: cools down for 7 days",
	},
	lock.JobLevel: {
		fmt.Sprintf("daily: period 24h0m0s Europe/Berlin +01:00/+02:00, done true, overdue 48h0m0s, running false, ends [{%d 0}]", lock.Succeeded),
		fmt.Sprintf("failing: period 0s , done false, overdue 0s, running false, ends [{%d 3}]", lock.Failed),
		fmt.Sprintf("reset: period 24h0m0s , done false, overdue 0s, running false, ends [{%d 0}]", lock.Succeeded),
		"running: period 24h0m0s Europe/Berlin +01:00/+02:00, done false, overdue 0s, running true, ends []",
	},
	lock.ShareLevel: {
		`noted: 1 slots, note "web-3:8080"`,
		`pool: 3 slots, note "first"`,
		`pool: 2 slots, note "second"`,
		`readers: 4294967295 slots, note ""`,
	},
	lock.ScheduleLevel: {
		fmt.Sprintf("chosen: period 24h0m0s Europe/Berlin +01:00/+02:00, done true, overdue 0s, running false, ends [{%d 0}]", lock.Succeeded),
		"chosen: run 0: chosen true, again false",
		fmt.Sprintf("cleared: period 0s , done false, overdue 0s, running false, ends [{%d 0}]", lock.Succeeded),
		`cleared: schedule "0 2 * * *" in Europe/Berlin, late after 10m0s, tick done false`,
		"minutely: has an outage",
		fmt.Sprintf("minutely: period 0s , done true, overdue 0s, running false, ends [{%d 0}]", lock.Succeeded),
		`minutely: schedule "* * * * *" in UTC, late after 5m0s, tick done true`,
		fmt.Sprintf("moved: period 0s , done false, overdue 0s, running true, ends [{%d 1}]", lock.Failed),
		`moved: replaced "0 3 * * *" in UTC`,
		`moved: schedule "0 2 * * *" in Europe/Berlin, late after 10m0s, tick done false`,
		fmt.Sprintf("nightly: period 0s , done true, overdue 0s, running false, ends [{%d 0} {%d 0}]", lock.Succeeded, lock.Succeeded),
		"nightly: run 1: chosen false, again true",
		`nightly: schedule "0 2 * * *" in Europe/Berlin, late after 10m0s, tick done true`,
		fmt.Sprintf("unlimited: period 0s , done false, overdue 0s, running false, ends [{%d 0} {%d 0}]", lock.Succeeded, lock.Interrupted),
	},
	lock.PauseLevel: {
		"alerting: 1 failed periods",
		fmt.Sprintf("alerting: period 0s , done false, overdue 0s, running false, ends [{%d 2}]", lock.Failed),
		"alerting: warn after 1h0m0s, alert after 3",
		"failing: 1 failed periods",
		"moved: 1 failed periods",
		fmt.Sprintf("resumed: period 0s , done false, overdue 0s, running false, ends [{%d 0}]", lock.Succeeded),
		"resumed: recorder has paused it: holiday, in effect false",
		"stoppable: can be stopped",
		"stopped: 1 failed periods",
		fmt.Sprintf("stopped: period 0s , done false, overdue 0s, running false, ends [{%d 0}]", lock.Interrupted),
		"stopped: recorder has paused it: migration, in effect true",
		"stopped: run 0: recorder has stopped it: migration",
		"stopping: can be stopped",
		"stopping: recorder asks it to stop: hangs",
		"unlimited: 1 failed periods",
	},
	lock.IdentityLevel: {"the cluster has an identity"},
	lock.WatchLevel: {
		"declared: only watched, 0 in progress, retired false",
		"declared: period 0s , done false, overdue 0s, running false, ends []",
		`declared: recorder declares "0 4 * * *"`,
		`declared: schedule "0 4 * * *" in UTC, late after 5m0s, tick done false`,
		"drifting: needless start on recorder, which returns true, has a longest success true",
		fmt.Sprintf("drifting: period 0s , done true, overdue 0s, running false, ends [{%d 0}]", lock.Succeeded),
		`drifting: schedule "0 2 * * *" in UTC, late after 5m0s, tick done true`,
		"overlong: has an outage",
		fmt.Sprintf("overlong: period 0s , done false, overdue 0s, running true, ends [{%d 0}]", lock.Missed),
		"overlong: run 0: watched false, yielded true",
		`overlong: schedule "* * * * *" in UTC, late after 5m0s, tick done false`,
		"watched: only watched, 0 in progress, retired true",
		fmt.Sprintf("watched: period 0s , done false, overdue 0s, running false, ends [{%d 0}]", lock.Succeeded),
		"watched: run 0: watched true, yielded false",
		"watching: only watched, 1 in progress, retired false",
		"watching: period 0s , done false, overdue 0s, running false, ends []",
	},
	lock.FleetLevel: {
		"abandoned: 1 failed periods",
		"abandoned: only watched, 0 in progress, retired false",
		fmt.Sprintf("abandoned: period 0s , done false, overdue 0s, running false, ends [{%d 0}]", lock.Lost),
		"abandoned: run 0: watched true, yielded false",
		"fleet@web-1: 1 failed periods",
		`fleet@web-1: label "Send invoices", caveat ""`,
		"fleet@web-1: only watched, 0 in progress, retired false",
		fmt.Sprintf("fleet@web-1: period 0s , done false, overdue 0s, running false, ends [{%d 3}]", lock.Failed),
		"fleet@web-1: run 0: watched true, yielded false",
		"fleet@web-2: 1 failed periods",
		`fleet@web-2: label "Send invoices", caveat ""`,
		"fleet@web-2: only watched, 0 in progress, retired false",
		fmt.Sprintf("fleet@web-2: period 0s , done false, overdue 0s, running false, ends [{%d 3}]", lock.Failed),
		"fleet@web-2: run 0: watched true, yielded false",
		"fleet@web-3: 1 failed periods",
		`fleet@web-3: label "Send invoices", caveat ""`,
		"fleet@web-3: only watched, 0 in progress, retired false",
		fmt.Sprintf("fleet@web-3: period 0s , done false, overdue 0s, running false, ends [{%d 3}]", lock.Failed),
		"fleet@web-3: run 0: watched true, yielded false",
		"late: only watched, 0 in progress, retired false",
		fmt.Sprintf("late: period 0s , done false, overdue 0s, running false, ends [{%d 0}]", lock.Succeeded),
		"late: run 0: watched true, yielded false",
		"unlocked: only watched, 0 in progress, retired false",
		fmt.Sprintf("unlocked: period 0s , done false, overdue 0s, running false, ends [{%d 0} {%d 0}]", lock.Succeeded, lock.Succeeded),
		"unlocked: run 1: watched true, yielded false",
		"unlocked: was locked before",
		"watching: a watched run has a lease of 4m10s",
	},
	lock.CorrectionLevel: {
		"cloned-0123abcd@db-1: has an outage",
		"cloned-0123abcd@db-1: has learned from a run that outlasted its period",
		`cloned-0123abcd@db-1: label "sleep", caveat ""`,
		"cloned-0123abcd@db-1: only watched, 0 in progress, retired false",
		fmt.Sprintf("cloned-0123abcd@db-1: period 0s , done true, overdue 0s, running false, ends [{%[1]d 0} {%[1]d 0} {%[1]d 0} {%[1]d 0}]",
			lock.Succeeded),
		"cloned-0123abcd@db-1: run 0: watched true, yielded false",
		"cloned-0123abcd@db-1: run 1: watched true, yielded false",
		"cloned-0123abcd@db-1: run 2: watched true, yielded false",
		"cloned-0123abcd@db-1: run 3: watched true, yielded false",
		`cloned-0123abcd@db-1: schedule "* * * * *" in UTC, late after 5m0s, tick done true`,
	},
}

func featuresAt(level uint32) []string {
	return slices.Sorted(slices.Values(slices.Concat(recordedFeatures[:level+1]...)))
}

// featuresWithIdentity is featuresAt for a state that has since got an identity, if it lacked one.
func featuresWithIdentity(level uint32) []string {
	all := slices.Concat(featuresAt(level), recordedFeatures[lock.IdentityLevel])
	slices.Sort(all)
	return slices.Compact(all)
}

// featuresOf describes all that a machine has besides plain grants, in sorted lines.
func featuresOf(m *lock.Machine) (list []string) {
	add := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	// The HTTP API derives its secret from the request's claim and key.
	secret := sha256.Sum256([]byte("\x01\x02\x03\x04\x05\x06\x07\x08\x09\x0a\x0b\x0c\x0d\x0e\x0f\x10" + "claimed"))
	for _, g := range m.Grants() {
		if g.Cooling {
			const day = 24 * time.Hour
			add("%s: cools down for %d days", g.Key, (g.Deadline-m.Now()).Round(day)/day)
			continue
		}
		if g.Claim == lock.NewClaim(g.Key, [16]byte(secret[:])) {
			add("%s: has the claim", g.Key)
		}
		if g.WallEnd != 0 {
			add("%s: has a minimum", g.Key)
		}
		if g.Slots > 1 || g.Note != "" {
			add("%s: %d slots, note %q", g.Key, max(g.Slots, 1), g.Note)
		}
		if g.Stoppable {
			add("%s: can be stopped", g.Key)
		}
		if g.Stop != nil {
			add("%s: %s asks it to stop: %s", g.Key, g.Stop.By, g.Stop.Reason)
		}
	}
	if m.Identity() != (lock.Identity{}) {
		add("the cluster has an identity")
	}
	for _, j := range m.Jobs() {
		for _, detail := range slices.Concat(detailsOf(j), watchDetailsOf(j), fleetDetailsOf(j)) {
			add("%s: %s", j.Key, detail)
		}
		if j.OnlyWatched && j.Longest > time.Minute {
			add("%s: has learned from a run that outlasted its period", j.Key)
		}
		var ends []string
		for _, run := range j.Runs {
			ends = append(ends, fmt.Sprintf("{%d %d}", run.Ending, run.Code))
		}
		add("%s: period %v %s, done %t, overdue %v, running %t, ends %v",
			j.Key, j.Period, j.Zone, j.PeriodEnd != 0, j.Overdue, j.Running.Token != 0, ends)
	}
	slices.Sort(list)
	return list
}

// detailsOf describes what the levels from ScheduleLevel on add to a job's record.
func detailsOf(j *lock.Job) (list []string) {
	add := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	if p := j.Plan; p.ID != 0 {
		add("schedule %q in %s, late after %v, tick done %t", p.Text, p.Zone, p.LateAfter, j.Done().For == p.Tick)
	}
	for _, p := range j.Replaced {
		add("replaced %q in %s", p.Text, p.Zone)
	}
	if len(j.Outages) > 0 {
		add("has an outage")
	}
	for i, run := range j.Runs {
		if run.Chosen || run.Again {
			add("run %d: chosen %t, again %t", i, run.Chosen, run.Again)
		}
		if run.Stopped.At != 0 {
			add("run %d: %s has stopped it: %s", i, run.Stopped.By, run.Stopped.Reason)
		}
	}
	if j.Pause.Until != 0 {
		add("%s has paused it: %s, in effect %t", j.Pause.By, j.Pause.Reason, j.Paused())
	}
	if j.Alerts != (lock.Alerts{}) {
		add("warn after %v, alert after %d", j.WarnAfter, j.AlertAfter)
	}
	if j.FailedPeriods > 0 {
		add("%d failed periods", j.FailedPeriods)
	}
	return list
}

// watchDetailsOf describes what WatchLevel adds. All jobs have machines and durations, so one stands for them.
func watchDetailsOf(j *lock.Job) (list []string) {
	add := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	if j.OnlyWatched {
		add("only watched, %d in progress, retired %t", len(j.Watched), j.Retired)
	}
	for _, d := range j.Declarations {
		add("%s declares %q", d.Host, d.Schedule)
	}
	for i, run := range j.Runs {
		if run.Watch != 0 || run.Yielded {
			add("run %d: watched %t, yielded %t", i, run.Watch != 0, run.Yielded)
		}
	}
	if d := j.Drifted; d.Drift == lock.Needless {
		add("needless start on %s, which returns %t, has a longest success %t", d.Host, j.Asker(d.Host).Returns, j.Longest > 0)
	}
	return list
}

// fleetDetailsOf describes what FleetLevel adds.
func fleetDetailsOf(j *lock.Job) (list []string) {
	if j.Description != (lock.Description{}) {
		list = append(list, fmt.Sprintf("label %q, caveat %q", j.Description.Label, j.Description.Caveat))
	}
	for _, run := range j.Watched {
		if run.Lease != 0 {
			list = append(list, fmt.Sprintf("a watched run has a lease of %v", run.Lease))
		}
	}
	wasLocked := j.OnlyWatched && len(j.Askers) == 1 && !j.OnlyWatchedBy(j.Askers[0].Host)
	if wasLocked {
		list = append(list, "was locked before")
	}
	return list
}

func TestSingleServerOfAReleaseKeepsItsLocks(t *testing.T) {
	for _, rec := range released.Since(released.V0_1) {
		t.Run(rec.Name, func(t *testing.T) {
			dir := released.Files(t, rec.Name, "single", "single.held")
			inMesh(t, 1, rightAfterTheCrash(t, singleIn(filepath.Join(dir, "single"))), func(t *testing.T, m *mesh) {
				m.run(3 * askPause)
				checkRecordedLocks(t, m.leader(t), contentOf(t, dir, "single.held"), featuresWithIdentity(rec.Level))
				if level := string(contentOf(t, dir, "single", levelFile)); level != fmt.Sprintln(lock.BaseLevel) {
					t.Errorf("got level %q after the upgrade, want %d", level, lock.BaseLevel)
				}
			})
		})
	}
}

// The last sign of life is the log's last entry in 0.10.0, and in aliveFile after that.
func TestSingleServerOfAReleaseKeepsItsLocksLongAfterItsCrash(t *testing.T) {
	for _, rec := range released.Newest(released.V0_10) {
		dir := released.Files(t, rec.Name, "single", "single.held")
		inMesh(t, 1, singleIn(filepath.Join(dir, "single")), func(t *testing.T, m *mesh) {
			if st := m.leader(t).Status(); !st.AfterCrash || st.GracePeriod < GracePeriod-time.Minute {
				t.Errorf("%s: got status %+v", rec.Name, st)
			}
			isErased := func(line string) bool { return line == "claimed: has the claim" }
			want := slices.DeleteFunc(featuresAt(rec.Level), isErased)
			checkRecordedLocks(t, m.leader(t), contentOf(t, dir, "single.held"), want)
		})
	}
}

func TestSignsOfLifeOfReleasesOpenWhole(t *testing.T) {
	for _, rec := range released.Newest(released.V0_11) {
		for server, wasKilled := range map[string]bool{"a": true, "single": true, "lost/data": false} {
			dir := filepath.Join(released.Files(t, rec.Name, server+"/"+aliveFile), server)
			loaded := readAliveRecord(aliveIn(dir))
			wantFieldsOf(t, contentOf(t, dir, aliveFile), loaded)
			if loaded.At.IsZero() || loaded.Running != wasKilled || loaded.Longest != 250*time.Second {
				t.Errorf("%s, %s: got %+v", rec.Name, server, loaded)
			}
		}
	}
}

func TestBackupsOfReleasesRestore(t *testing.T) {
	forRecordings(t, func(t *testing.T, rec released.Recording) {
		dir := released.Files(t, rec.Name, "backup", "held")
		inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
			noError(t, m.leader(t).RestoreSnapshot(t.Context(), bytes.NewReader(contentOf(t, dir, "backup")), false))
			m.run(3 * time.Second)
			// A restore erases claims.
			want := slices.DeleteFunc(featuresWithIdentity(rec.Level), func(line string) bool { return line == "claimed: has the claim" })
			for _, n := range m.nodes {
				checkRecordedLocks(t, n, contentOf(t, dir, "held"), want)
			}
		})
	})
}

func TestLossThatAReleaseReportedIsStillReported(t *testing.T) {
	for _, rec := range released.Newest(released.V0_5) {
		dir := released.Files(t, rec.Name, "lost", "lost.backup")
		t.Run(rec.Name+"/data directory", func(t *testing.T) {
			inMesh(t, 1, singleIn(filepath.Join(dir, "lost", "data")), func(t *testing.T, m *mesh) { m.wantLoss(t, true) })
		})
		t.Run(rec.Name+"/backup", func(t *testing.T) {
			inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
				noError(t, m.leader(t).RestoreSnapshot(t.Context(), bytes.NewReader(contentOf(t, dir, "lost.backup")), false))
				m.wantLoss(t, true)
			})
		})
	}
}

// In format 2, the file also has the time that the tokens have reached.
func TestGrantedFilesOfReleasesOpenWhole(t *testing.T) {
	for _, rec := range released.Since(released.V0_5) {
		dir := filepath.Join(released.Files(t, rec.Name, "single/"+grantedFile), "single")
		var h hints
		noError(t, h.load(dir))
		got := fmt.Sprintf("%d reached=%d\n", *h.granted.value.Load(), h.granted.reached.Load())
		if want := string(contentOf(t, dir, grantedFile)); got != want {
			t.Errorf("%s: got %q, want %q", rec.Name, got, want)
		}
	}
}

// A rollback needs this version to write the same bytes as a release at its level. For 98929e1, this shows
// that converted entries lead to the converted snapshots.
func TestWritersReproduceTheFilesOfReleases(t *testing.T) {
	forRecordings(t, func(t *testing.T, rec released.Recording) {
		dir := filepath.Join(released.Files(t, rec.Name, "b"), "b")
		recordedNote := contentOf(t, dir, noteFile)
		r, err := New(Options{NodeID: "b", DataDir: dir})
		noError(t, err)
		defer r.Close(t.Context())
		stores, err := (&raftInstance{r: r}).openStores()
		noError(t, err)
		defer stores.Close()
		if rec.Name == released.Preview {
			noError(t, stores.convertLegacy())
		}
		snapshots, err := stores.Snapshots.List()
		noError(t, err)
		meta, file, err := stores.Snapshots.Open(snapshots[0].ID)
		noError(t, err)
		defer file.Close()
		want, err := io.ReadAll(file)
		noError(t, err)

		m := lock.New()
		for i := range meta.Index {
			var l raft.Log
			var e lock.Entry
			if noError(t, stores.Log.GetLog(i+1, &l)); l.Type != raft.LogCommand {
				continue
			}
			noError(t, lock.DecodeEntry(l.Data, &e))
			if got := lock.AppendEntry(nil, &e); !bytes.Equal(got, l.Data) {
				t.Fatalf("entry %d:\ngot  %x\nwant %x", l.Index, got, l.Data)
			}
			m.Apply(&e, new(lock.Outcome))
		}
		var got bytes.Buffer
		if size, _ := m.Snapshot().WriteTo(&got); size != meta.Size || !bytes.Equal(got.Bytes(), want) {
			t.Errorf("snapshot of %d bytes:\ngot  %x\nwant %x", meta.Size, got.Bytes(), want)
		}

		var before, after map[string]any
		noError(t, r.note.write(r.opts.Notes))
		noError(t, errors.Join(json.Unmarshal(recordedNote, &before), json.Unmarshal(contentOf(t, dir, noteFile), &after)))
		for name, value := range before {
			if !reflect.DeepEqual(after[name], value) {
				t.Errorf("%s in %s: got %v, want %v", name, noteFile, after[name], value)
			}
		}
	})
}

func TestLayoutOfALogIsNeverGuessed(t *testing.T) {
	entry := func(commands ...string) []byte {
		head := append([]byte{1}, make([]byte, 24)...)
		return append(binary.BigEndian.AppendUint32(head, uint32(len(commands))), strings.Join(commands, "")...)
	}
	grant := "\x01\x01k" + strings.Repeat("\x00", 16)
	kinds := map[rune][]byte{
		'O': entry(grant + "\x01x"),     // old
		'N': entry(grant + "\x01\x00x"), // new
		'=': entry(),                    // the same in both
		// In the new layout, the holder swallows the start of the release, whose key is another release.
		'?': entry(grant+"\x01\x01", "\x02\x03\x02\x01k12345678"),
	}
	const stops = -1
	for log, want := range map[string]int{
		"": 0, "==": 0, "=N": 0, "N?": 0, "?N": 0, "=O=": 2, "O?O": 3, "OO=N?": 2, "?": stops, "O?": stops, "O?N": stops,
	} {
		store := raft.NewInmemStore()
		for i, kind := range log {
			noError(t, store.StoreLog(&raft.Log{Index: uint64(i + 1), Data: kinds[kind]}))
		}
		got, err := lastLegacyEntry(store)
		if errors.Is(err, lock.ErrCorrupt) != (want == stops) || err == nil && int(got) != want {
			t.Errorf("log %q: got %d, %v; want %d", log, got, err, want)
		}
	}
}
