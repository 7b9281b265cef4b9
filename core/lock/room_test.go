package lock

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

const someDay = 1000 * time.Hour

func reportOf(key string, at time.Duration, ending Ending) Command {
	c := watchOf(uint64(at), at, ending)
	c.Kind, c.Key = KindReport, key
	return c
}

func lockedRunOf(key string, at time.Duration) Command {
	return Command{Kind: KindRun, Key: key, Attempt: 1, Claim: Claim{1}, Lease: time.Second, Wall: at, Options: minutely(1, at)}
}

func (m *Machine) wantStatus(t *testing.T, c Command, want Status) {
	t.Helper()
	got := statuses(m, c)[0]
	if got != want {
		t.Fatalf("kind %d for %q: got the status %d, want %d", c.Kind, c.Key, got, want)
	}
}

func (m *Machine) wantRooms(t *testing.T, locked, watched int) {
	t.Helper()
	for _, s := range []Summary{m.Summary(), decoded(t, encoded(t, m)).Summary()} {
		if s.Jobs != locked || s.WatchedJobs != watched {
			t.Fatalf("got %d locked and %d watched jobs, want %d and %d", s.Jobs, s.WatchedJobs, locked, watched)
		}
	}
}

// withFullWatchedRoom returns a table whose watched jobs w0, w1 and so on have last run on someDay.
func withFullWatchedRoom() *Machine {
	m := startedAt(1)
	for i := range MaxWatchedJobs {
		statuses(m, reportOf(fmt.Sprint("w", i), someDay, Succeeded))
	}
	return m
}

func TestWatchedAndLockedJobsNeverTakeEachOthersRoom(t *testing.T) {
	m := withFullWatchedRoom()
	spare := Command{Kind: KindAwait, Key: "spare", Wall: someDay, Options: &Options{Job: true}}
	spare.Options.Schedule = Schedule{Period: time.Hour, Start: someDay, End: someDay + time.Hour}
	m.wantStatus(t, spare, Done)
	later := someDay + 24*time.Hour
	m.wantStatus(t, reportOf("new", later, Succeeded), JobsFull)
	m.wantStatus(t, Command{Kind: KindDeclare, Key: "new", Wall: later, Options: new(Options), Declaration: &Declaration{Watched: true}}, JobsFull)

	for i := range MaxJobs {
		if m.Job("spare") == nil {
			t.Fatalf("the spare record has gone before job %d", i)
		}
		m.wantStatus(t, lockedRunOf(fmt.Sprint("l", i), later), Granted)
	}
	m.wantStatus(t, lockedRunOf("new", later+2*staleAfter), JobsFull)
	m.wantRooms(t, MaxJobs, MaxWatchedJobs)

	m.wantStatus(t, lockedRunOf("w0", later), Granted)
	m.wantStatus(t, reportOf("new", later, Succeeded), JobsFull)
	m.wantRooms(t, MaxJobs+1, MaxWatchedJobs-1)
}

func TestOnlyWatchedJobsThatHaveBeenLateForThirtyDaysMakeRoom(t *testing.T) {
	m := withFullWatchedRoom()
	yearly := reportOf("w3", someDay+1, Succeeded)
	yearly.Options.Overdue = 366 * 24 * time.Hour
	statuses(m, Command{Kind: KindPause, Key: "w0", Wall: someDay, Cooldown: MaxPause, Cause: new(Cause)}, reportOf("w1", someDay+1, 0), yearly)
	statuses(m, reportOf("w2", someDay+time.Hour, Failed))

	staleAt := m.Job("w4").Plan.LateAt + 30*24*time.Hour
	m.wantStatus(t, reportOf("new", staleAt-1, Succeeded), JobsFull)
	var out Outcome
	var dropped []string
	for i := range MaxWatchedJobs {
		m.Apply(&Entry{Commands: []Command{reportOf(fmt.Sprint("new", i), staleAt, Succeeded)}}, &out)
		dropped = append(dropped, out.Dropped...)
	}
	if len(dropped) != MaxWatchedJobs-4 || dropped[0] != "w4" || slices.Contains([]*Job{m.Job("w0"), m.Job("w1"), m.Job("w2"), m.Job("w3")}, nil) {
		t.Errorf("dropped %d, first %q", len(dropped), dropped[:5])
	}
}

func TestAJobThatWasEverLockedStaysInTheRoomOfLockedJobs(t *testing.T) {
	m := startedAt(1, Command{Kind: KindLevel, Level: FleetLevel})
	declaration := Command{Kind: KindDeclare, Key: "k", Wall: someDay, Options: new(Options), Declaration: new(Declaration)}
	statuses(m, declaration, reportOf("k", someDay+1, Succeeded))
	declaration.Kind = KindWithdraw
	statuses(m, declaration, reportOf("k", someDay+2, Succeeded))
	m.wantRooms(t, 1, 0)
}

func TestTheWatchedJobsOfTheLevelBeforeMoveToTheirRoom(t *testing.T) {
	old := func() *Machine {
		return startedAt(1, watchOf(1, someDay, Succeeded), lockedRunOf("locked", someDay))
	}
	raised, restored := old(), startedAt(1, Command{Kind: KindLevel, Level: FleetLevel})
	raised.wantRooms(t, 2, 0)
	raised.Hash()
	statuses(raised, Command{Kind: KindLevel, Level: FleetLevel})
	restored.Adopt(decoded(t, encoded(t, old())))
	for _, m := range []*Machine{raised, restored} {
		m.wantRooms(t, 1, 1)
		if m.Hash() != decoded(t, encoded(t, m)).Hash() {
			t.Error("a replica that starts from a snapshot has another hash")
		}
	}
}

// Its jobs have the longest keys, names and schedules, all their runs, and a declaration.
func TestAFullTableFitsIntoABackup(t *testing.T) {
	text := func(n int) string { return strings.Repeat("x", n) }
	run := Run{Holder: text(MaxHolderName)}
	j := &Job{
		Key: text(MaxKey), Running: run, LastSuccess: run, LastFailure: run, done: run, Runs: slices.Repeat([]Run{run}, MaxRuns),
		Plan: Plan{ID: 1, Text: text(MaxPlanText), Zone: text(MaxZone), Holder: run.Holder}, Outages: make([]Outage, MaxOutages),
		Description:  Description{Label: text(MaxLabel), Caveat: text(MaxCaveat)},
		Askers:       slices.Repeat([]Asker{{Host: run.Holder}}, 3),
		Declarations: slices.Repeat([]Declaration{{Host: run.Holder, File: text(MaxFile), Schedule: text(MaxPlanText), Zone: text(MaxZone)}}, 3),
	}
	m := startedAt(1, Command{Kind: KindLevel, Level: Level})
	m.putJob(j)
	const roomForGrants = 64 << 20
	size := len(encoded(t, m))*maxRecords(Level) + roomForGrants
	if size > MaxBackup {
		t.Errorf("it needs %d MiB", size>>20)
	}
}

func TestAReportFromBeforeTheRememberedRemovalsCreatesNoRecord(t *testing.T) {
	m := startedAt(1, reportOf("kept", someDay, Succeeded))
	m.Hash()
	for i := range maxRemovals + 1 {
		key, at := fmt.Sprint(i), someDay+time.Duration(1+i)*time.Minute
		statuses(m, reportOf(key, at, Succeeded), Command{Kind: KindRemove, Key: key, Wall: at})
	}
	replica := decoded(t, encoded(t, m))
	if replica.Hash() != m.Hash() {
		t.Error("a replica that starts from a snapshot has another hash")
	}
	for key, want := range map[string]Status{"0": NoRecord, "7": NoRecord, "kept": Done} {
		late := reportOf(key, 2*someDay, Failed)
		late.Notice.Ago = someDay
		replica.wantStatus(t, late, want)
	}
}

func TestAClockThatWasAheadKeepsNoRunOut(t *testing.T) {
	m := startedAt(1, reportOf("gone", someDay, Succeeded), Command{Kind: KindRemove, Key: "gone", Wall: 2 * someDay})
	m.wantStatus(t, reportOf("gone", someDay, Failed), Done)

	statuses(m, reportOf("k", 2*someDay, Succeeded))
	changed := reportOf("k", someDay, Failed)
	changed.Options.Overdue = time.Hour
	statuses(m, changed)
	if m.Job("k").Overdue != time.Hour {
		t.Error("the report counts as overtaken")
	}
}

func TestFormatsOfLateResultsAreStable(t *testing.T) {
	late := reportOf("k", someDay, Failed)
	late.Notice = &Notice{Watch: 1, Ran: time.Second, Ago: time.Minute, Resent: true}
	commands := []Command{
		late, reportOf("k", someDay, 0), reportOf("k", someDay+1, 0),
		{Kind: KindGiveUp, Key: "k", Notice: &Notice{Watch: uint64(someDay), Ran: time.Second}, Report: Report{Ending: Lost}},
		reportOf("gone", someDay, Succeeded), {Kind: KindRemove, Key: "gone", Wall: someDay},
		lockedRunOf("locked", someDay), {Kind: KindLoss, Wall: time.Hour}, leaveOf("unknown", "web-1", true),
	}
	entry := AppendEntry(nil, &Entry{First: 1, Commands: commands})
	for name, got := range map[string][]byte{"entry_v10.hex": entry, "snapshot_v10.hex": encoded(t, startedAt(1, commands...))} {
		if !bytes.Equal(got, golden(t, name)) {
			t.Errorf("%s: got %x", name, got)
		}
	}
}
