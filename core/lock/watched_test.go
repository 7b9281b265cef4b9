package lock

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// minutely returns the options of a start at a Unix time, of a job that runs each minute.
func minutely(planID uint64, at time.Duration) *Options {
	tick := at.Truncate(time.Minute)
	plan := Plan{ID: planID, Text: fmt.Sprint(planID), Zone: "UTC", Since: at, Tick: tick, Next: tick + time.Minute, LateAt: tick + 2*time.Minute}
	return &Options{Job: true, Schedule: Schedule{Plan: plan, Start: at, Tick: tick, End: plan.Next, Earliest: tick - 6*time.Second}}
}

func watchOf(id uint64, at time.Duration, ending Ending) Command {
	return Command{
		Kind: KindWatch, Key: "k", Holder: Holder{Name: "web-1 job[1]"}, Wall: at, Lease: 15 * time.Second,
		Options: minutely(1, at), Notice: &Notice{Watch: id}, Report: Report{Ending: ending},
	}
}

func TestFormatsOfWatchedRunsAreStable(t *testing.T) {
	const at = 1000 * time.Hour
	declaration := &Declaration{Host: "web-2", File: "crontab", Schedule: "* * * * *", Zone: "UTC", LateAfter: time.Minute, Watched: true, Version: 3}
	commands := []Command{
		watchOf(1, at, Succeeded), watchOf(2, at, 0),
		{Kind: KindNotice, Key: "k", Holder: Holder{Addr: "[::1]:99"}, Wall: at,
			Options: minutely(1, at+time.Minute), Notice: &Notice{Drift: Needless, Yields: true}},
		{Kind: KindDeclare, Key: "k", Wall: at, Options: minutely(1, at), Declaration: declaration},
		{Kind: KindWithdraw, Key: "other", Wall: at, Options: new(Options), Declaration: declaration},
	}
	entry := AppendEntry(nil, &Entry{First: 1, Commands: commands})
	for name, got := range map[string][]byte{"entry_v9.hex": entry, "snapshot_v9.hex": encoded(t, startedAt(1, commands...))} {
		if !bytes.Equal(got, golden(t, name)) {
			t.Errorf("%s: got %x", name, got)
		}
	}
}

func TestAWatchedRunThatEndsDuringAnOutageHasAnUnknownResult(t *testing.T) {
	m := startedAt(1, watchOf(1, time.Hour, 0))
	m.Apply(&Entry{First: 2}, new(Outcome))
	m.Apply(&Entry{Epoch: m.Epoch(), Elapsed: 15 * time.Second}, new(Outcome))
	if j := m.Job("k"); j.InProgress() || j.Runs[0].Ending != Finished || j.Failing() || j.Done().Token != 0 {
		t.Errorf("got %+v", j)
	}
}

func TestWatchedRunsDoNotKeepABackupOut(t *testing.T) {
	if m := startedAt(1, watchOf(1, time.Hour, Succeeded)); m.HasGranted() {
		t.Error("a watched run counts as a grant")
	}
}

func TestAFullListOfMachinesKeepsThoseThatHaveDeclaredTheJob(t *testing.T) {
	standby := &Declaration{Host: "standby", File: "crontab"}
	m := startedAt(1, Command{Kind: KindDeclare, Key: "k", Wall: time.Hour, Options: minutely(1, time.Hour), Declaration: standby})
	for i := range 2 * MaxAskers {
		name := fmt.Sprint("pod-", i)
		if i == 0 {
			name = standby.Host
		}
		statuses(m, Command{Kind: KindNotice, Key: "k", Holder: Holder{Name: name}, Wall: time.Hour, Options: new(Options), Notice: new(Notice)})
	}
	if j := m.Job("k"); len(j.Askers) != MaxAskers || j.Asker("standby").At == 0 {
		t.Errorf("got %+v", j.Askers)
	}
}

func TestTheLargestRecordCanBeRead(t *testing.T) {
	text := func(n int) string { return strings.Repeat("x", n) }
	run := Run{Holder: text(MaxHolderName), Stopped: Stop{By: text(MaxBy), Reason: text(MaxReason)}}
	plan := Plan{ID: 1, Text: text(MaxPlanText), Zone: text(MaxZone), Holder: run.Holder}
	m := startedAt(1, Command{Kind: KindLevel, Level: Level})
	m.putJob(&Job{
		Key: text(MaxKey), Zone: plan.Zone, Running: run, LastSuccess: run, LastFailure: run, done: run, Runs: slices.Repeat([]Run{run}, MaxRuns),
		Plan: plan, Replaced: slices.Repeat([]Plan{plan}, MaxReplaced), Outages: make([]Outage, MaxOutages),
		Pause: Pause{By: run.Stopped.By, Reason: run.Stopped.Reason}, Drifted: Drifted{Host: run.Holder},
		Watched: slices.Repeat([]WatchedRun{{Run: run}}, MaxWatched), Askers: slices.Repeat([]Asker{{Host: run.Holder}}, MaxAskers),
		Description:  Description{Label: text(MaxLabel), Caveat: text(MaxCaveat)},
		Declarations: slices.Repeat([]Declaration{{Host: run.Holder, File: text(MaxFile), Schedule: plan.Text, Zone: plan.Zone}}, MaxDeclarations),
	})
	if Digest(decoded(t, encoded(t, m))) != Digest(m) {
		t.Error("it has changed")
	}
}

// randomJobCommand returns a command for one of two jobs.
func randomJobCommand(r *rand.Rand, m *Machine, wall time.Duration) Command {
	c := Command{Key: fmt.Sprint("k", r.IntN(2)), Holder: Holder{Name: fmt.Sprint("web-", r.IntN(3))}, Wall: wall, Lease: 15 * time.Second}
	c.Options = minutely(1+uint64(r.IntN(8)/7), wall)
	var token uint64
	if current := m.Job(c.Key).Current(); len(current) > 0 {
		token = current[r.IntN(len(current))].Token
	}
	switch r.IntN(14) {
	case 0, 1:
		c.Kind, c.Attempt = KindRun, 1
		c.Claim[0], c.Claim[1] = byte(r.Uint32()), 1
	case 2:
		c = Command{Kind: KindFinish, Key: c.Key, Token: token, Wall: wall, Report: Report{Ending: Succeeded + Ending(r.IntN(2))}}
	case 3:
		c.Kind, c.Notice = KindNotice, &Notice{Drift: Drift(r.IntN(3)), Yields: r.IntN(2) == 0}
	case 4, 5:
		c.Kind, c.Declaration = KindDeclare+Kind(r.IntN(2)), &Declaration{Host: c.Holder.Name, File: fmt.Sprint(r.IntN(2))}
	case 6:
		c = Command{Kind: KindStop, Key: c.Key, Token: token, Wall: wall, Cause: new(Cause), Cooldown: time.Duration(r.IntN(2)) * time.Second}
	case 7:
		c.Kind = []Kind{KindClear, KindForget, KindRemove, KindLeave}[r.IntN(4)]
		c.Declaration = &Declaration{Host: c.Holder.Name, Watched: r.IntN(2) == 0}
	case 8:
		silent := &Notice{Watch: 1 + uint64(wall/time.Minute) + r.Uint64N(4), Ran: time.Second}
		c = Command{Kind: KindGiveUp, Key: c.Key, Notice: silent, Report: Report{Ending: Finished + Ending(r.IntN(2))}}
	default:
		c.Kind, c.Notice = KindWatch, &Notice{Watch: 1 + uint64(wall/time.Minute) + r.Uint64N(4), Ran: time.Duration(r.IntN(9)) * time.Second}
		c.Report.Ending = Ending(r.IntN(5) % 3)
		if r.IntN(3) > 0 {
			c.Kind, c.Notice.Ago, c.Notice.Resent = KindReport, time.Duration(r.IntN(2)*r.IntN(600))*time.Second, r.IntN(2) == 0
		}
	}
	return c
}

// A replica that applies the encoded entries, and starts from a snapshot before each, stays equal. No record ever changes in place.
func TestReplicasAgreeAboutWatchedRunsAndDeclarations(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	m := startedAt(1, Command{Kind: KindLevel, Level: Level})
	wall := 1000 * time.Hour
	for step := range 3000 {
		passed := time.Duration(r.IntN(8000)) * time.Millisecond
		wall += passed
		e := Entry{Epoch: m.Epoch(), Elapsed: m.Elapsed() + passed, Commands: []Command{randomJobCommand(r, m, wall)}}
		if r.IntN(50) == 0 {
			e.First = uint64(wall / time.Microsecond)
		}
		before, shared := encoded(t, m), m.Snapshot()
		replica := decoded(t, before)
		var sent Entry
		if err := DecodeEntry(AppendEntry(nil, &e), &sent); err != nil {
			t.Fatal(err)
		}

		m.Apply(&e, new(Outcome))
		replica.Apply(&sent, new(Outcome))
		var after bytes.Buffer
		shared.WriteTo(&after)
		if Digest(m) != Digest(replica) || m.Hash() != replica.Hash() || !bytes.Equal(before, after.Bytes()) {
			t.Fatalf("step %d, %+v: the replicas differ, or an earlier snapshot has changed", step, e.Commands[0])
		}
		for _, j := range m.Jobs() {
			runs := slices.DeleteFunc(slices.Concat(j.Runs, j.Current()), func(r Run) bool { return r.Token == 0 })
			slices.SortFunc(runs, func(a, b Run) int { return int(a.Token) - int(b.Token) })
			if unique := slices.CompactFunc(slices.Clone(runs), func(a, b Run) bool { return a.Token == b.Token }); len(unique) != len(runs) {
				t.Fatalf("step %d: a run is listed twice: %+v", step, j)
			}
		}
	}
}

func TestRunsInProgressAreListedWithAndWithoutTheLock(t *testing.T) {
	m := machineAt(t, Level)
	statuses(m, watchOf(1, time.Hour, 0), advisory("k", time.Hour+time.Second), watchOf(2, time.Hour+2*time.Second, 0))
	var got []uint64
	for _, r := range m.Job("k").Current() {
		got = append(got, r.Watch)
	}
	if want := []uint64{1, 0, 2}; !slices.Equal(got, want) {
		t.Errorf("got the run IDs %v, want %v", got, want)
	}
}

func TestOneQuickRunDoesNotLowerTheUsualDuration(t *testing.T) {
	m := machineAt(t, Level)
	for i, took := range []time.Duration{20 * time.Second, 30 * time.Second, time.Second} {
		run := watchOf(uint64(i+1), time.Duration(i+1)*time.Hour, Succeeded)
		run.Notice.Ran = took
		run.Wall += took
		wantStatus(t, m, Done, run)
	}
	if got := m.Job("k").UsualDuration(); got != 30*time.Second {
		t.Errorf("got %v, want 30s", got)
	}
}

func TestALateSuccessCompletesOnlyAPeriodOfThePresentSchedule(t *testing.T) {
	const tick = 30 * day
	for gap, want := range map[time.Duration]Status{day: Skipped, 30 * day: Granted} {
		m, daily := machineAt(t, Level), ticking("k", day, tick)
		daily.Wall += time.Hour
		wantRun(t, m, daily, Failed)

		late := watchOf(1, tick+2*time.Hour, Succeeded)
		late.Kind, late.Options, late.Notice.Ago = KindReport, ticking("k", gap, tick).Options, 2*time.Hour
		wantStatus(t, m, Done, late)
		if plan := m.Job("k").Plan; plan.ID != uint64(day) {
			t.Errorf("the late result has changed the schedule to %+v", plan)
		}
		daily.Wall = late.Wall
		wantStatus(t, m, want, daily)
	}
}
