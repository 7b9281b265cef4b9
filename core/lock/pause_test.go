package lock

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

var alice = &Cause{By: "alice", Reason: "migration"}

func pausing(key string, wall, d time.Duration) Command {
	return Command{Kind: KindPause, Key: key, Wall: wall, Cooldown: d, Cause: alice}
}

func stopping(key string, token uint64, pause time.Duration) Command {
	return Command{Kind: KindStop, Key: key, Token: token, Wall: time.Hour, Cooldown: pause, Cause: alice}
}

func stoppable(c Command) Command {
	c.Kind, c.Stoppable = KindHold, true
	return c
}

// pausedJob returns a machine whose job "a" has succeeded in hour 1, and is paused from hour 2 to hour 4.
func pausedJob(t *testing.T) *Machine {
	m := machineAt(t, Level)
	wantRun(t, m, hourly("a", 1), Succeeded)
	wantStatus(t, m, Done, pausing("a", 2*time.Hour, 2*time.Hour))
	return m
}

func pass(m *Machine, d time.Duration) (out Outcome) {
	m.Apply(&Entry{Epoch: m.Epoch(), Elapsed: m.Elapsed() + d}, &out)
	return out
}

func TestAPausedKeyIsHeldForEveryKindOfAcquire(t *testing.T) {
	m := decoded(t, encoded(t, pausedJob(t)))
	plain := Command{Kind: KindGrant, Key: "a", Lease: time.Second}
	for _, c := range []Command{plain, claimOf("a", 1), sharing("a", 2), hourly("a", 2), again(hourly("a", 1)), advisory("a", 2*time.Hour)} {
		wantStatus(t, m, Held, c)
	}
	wantStatus(t, m, Skipped, hourly("a", 1)) // it was done before
	wantStatus(t, m, Granted, hourly("other", 2))
	wantStatus(t, m, NoRecord, pausing("unknown", 1, 1))
}

func TestAPauseEndsByTheFirstOfItsClocks(t *testing.T) {
	m := pausedJob(t)
	pass(m, 2*time.Hour-1)
	wantStatus(t, m, Held, Command{Kind: KindOverdue, Wall: 4*time.Hour - 1}, hourly("a", 99)) // no run's clock counts
	if next, _ := m.NextDeadline(); next != 2*time.Hour || m.Summary().WallEnd != 4*time.Hour || !m.Summary().OnlyCooling {
		t.Errorf("got the deadline %v, and %+v", next, m.Summary())
	}
	if out := pass(m, 1); len(out.Intervened) != 1 || m.Job("a").Paused() {
		t.Errorf("got %+v", out)
	}

	wantStatus(t, pausedJob(t), Granted, Command{Kind: KindOverdue, Wall: 4 * time.Hour}, hourly("a", 4))

	m = pausedJob(t)
	resume := Command{Kind: KindResume, Key: "a", Wall: 3 * time.Hour}
	wantStatus(t, m, Granted, pausing("a", 150*time.Minute, day), resume, hourly("a", 3))
	wantStatus(t, m, NotCurrent, resume)
	if p := m.Job("a").Pause; p.Since != 2*time.Hour || p.Until != 3*time.Hour || p.By != "alice" {
		t.Errorf("got %+v", p)
	}
}

func TestMorePausesThanAnEntryEndsAreOverAllTheSame(t *testing.T) {
	m := machineAt(t, Level)
	for i := range MaxEnded + 2 {
		wantRun(t, m, advisory(fmt.Sprint(i), 1), Succeeded)
		statuses(m, pausing(fmt.Sprint(i), 1, time.Hour))
	}
	var out Outcome
	m.Apply(&Entry{Epoch: 1, Elapsed: time.Hour, Commands: []Command{advisory(fmt.Sprint(MaxEnded+1), 2)}}, &out)
	if out.Results[0].Status != Granted || m.Summary().Paused != 1 {
		t.Errorf("got %+v, and %d pauses", out.Results[0], m.Summary().Paused)
	}
}

func TestAPauseFromAFastClockHidesNothingAfterItsEnd(t *testing.T) {
	m := pausedJob(t)
	statuses(m, Command{Kind: KindResume, Key: "a", Wall: 2 * time.Hour}, pausing("a", 99*day, time.Hour))
	pass(m, time.Hour)
	wantStatus(t, m, Granted, hourly("a", 3))
	if p := m.Job("a").Pause; p.Since > 3*time.Hour || p.Until > 3*time.Hour {
		t.Errorf("got %+v", p)
	}
}

func TestTheRecordShowsWhichPeriodsAPauseHasSkipped(t *testing.T) {
	m := machineAt(t, Level)
	long := hourly("a", 1)
	long.Lease = day
	statuses(m, long, awaiting("a", 2), awaiting("a", 3), pausing("a", 3*time.Hour+time.Minute, day), finish("a", 1, Succeeded))
	statuses(m, hourly("a", 4), Command{Kind: KindResume, Key: "a", Wall: 5*time.Hour + time.Second})
	statuses(m, awaiting("a", 5)) // it was turned away just before the resume
	wantRun(t, m, hourly("a", 6), Succeeded)
	wantEndings(t, m.Job("a"), Succeeded, Missed, Missed, Missed, Missed, Succeeded)
	for i, want := range []bool{false, false, true, true, true, false} {
		if r := m.Job("a").Runs[i]; r.Paused != want || want && r.Holder != "" {
			t.Errorf("hour %d: got %+v", i+1, r)
		}
	}
}

func TestAPauseEndsNoGrantAndAResendGetsItsOwn(t *testing.T) {
	m, run := machineAt(t, Level), hourly("a", 1)
	run.Claim, run.Attempt = Claim{1}, 1
	statuses(m, run, pausing("a", time.Hour, day))
	run.Attempt++
	wantStatus(t, m, Reclaimed, run)
	wantStatus(t, m, Renewed, Command{Kind: KindRenew, Key: "a", Token: 1, Lease: time.Minute})
	wantStatus(t, m, Released, finish("a", 1, Succeeded))
}

func TestOnlyAResumeLiftsAPause(t *testing.T) {
	m := pausedJob(t)
	wantStatus(t, m, Refused, Command{Kind: KindForget, Key: "a"})
	wantStatus(t, m, Held, Command{Kind: KindClear, Key: "a", Wall: 2 * time.Hour, Options: &Options{}}, hourly("a", 1))

	restored := machineAt(t, Level)
	wantStatus(t, restored, Done, Command{Kind: KindStage, Part: string(encoded(t, m))}, Command{Kind: KindRestore, Recovery: &Recovery{}})
	wantStatus(t, restored, Held, hourly("a", 2))
	pass(restored, 2*time.Hour)
	wantStatus(t, restored, Granted, hourly("a", 4))
}

func TestAPausedRecordNeverMakesRoom(t *testing.T) {
	m := machineAt(t, Level)
	wantRun(t, m, advisory("paused", 1), Succeeded)
	statuses(m, pausing("paused", 1, day))
	for i := range MaxJobs {
		wantRun(t, m, hourly(fmt.Sprint(i), time.Duration(1+i/(MaxJobs-1)*2)), Succeeded)
	}
	if !m.Job("paused").Paused() || m.Job("0") != nil {
		t.Error("another record than the oldest that is not paused has made room")
	}
}

func TestAStopStaysWithItsGrantAndEndsNothing(t *testing.T) {
	m, run := machineAt(t, Level), stoppable(hourly("a", 1))
	run.Claim, run.Attempt, run.Cooldown = Claim{1}, 1, time.Minute
	later := stopping("a", 1, 0)
	later.Cause = &Cause{By: "bob"}
	wantStatus(t, m, Done, run, stopping("a", 1, 0), later)

	m = decoded(t, encoded(t, m))
	run.Attempt++
	want := Stop{By: "alice", Reason: "migration", At: time.Hour}
	var out Outcome
	interrupt := Command{Kind: KindInterrupt, Key: "a", Token: 1, Report: Report{Ending: Interrupted}}
	m.Apply(&Entry{Epoch: 1, Commands: []Command{run, {Kind: KindRenew, Key: "a", Token: 1, Lease: 1}, interrupt}}, &out)
	for i, status := range []Status{Reclaimed, Renewed, Released} {
		if r := out.Results[i]; r.Status != status || r.Stop == nil || *r.Stop != want {
			t.Errorf("command %d: got %+v", i, r)
		}
	}
	if cooling, _ := m.Current("a"); m.Job("a").LastFailure.Stopped != want || cooling.Stop != nil {
		t.Errorf("got %+v and %+v", m.Job("a").LastFailure, cooling)
	}
	wantStatus(t, decoded(t, encoded(t, m)), NotCurrent, stopping("a", 1, 0))
}

func TestAStopHitsOneSlot(t *testing.T) {
	m := machineAt(t, Level)
	wantStatus(t, m, Done, stoppable(sharing("a", 3)), stoppable(sharing("a", 3)), sharing("a", 3), stopping("a", 2, 0))
	wantStatus(t, m, Refused, stopping("a", 3, 0))
	for g := range m.Holders("a") {
		if stopped := g.Stop != nil; stopped != (g.Token == 2) {
			t.Errorf("got %+v", g)
		}
	}
}

func TestAStopWithAPauseDoesBothOrNothing(t *testing.T) {
	m := machineAt(t, Level)
	statuses(m, stoppable(hourly("job", 1)), hourly("old", 1), stoppable(claimOf("lock", 1)))
	before := Digest(m)
	wantStatus(t, m, NotCurrent, stopping("job", 2, day))
	wantStatus(t, m, Refused, stopping("old", 2, day))
	wantStatus(t, m, NoRecord, stopping("lock", 3, day))
	if Digest(m) != before {
		t.Error("a stop that failed has changed the state")
	}
	wantStatus(t, m, Held, stopping("job", 1, day), stopping("job", 1, time.Minute), finish("job", 1, Failed), hourly("job", 1))
	if p := m.Job("job").Pause; p.Until != time.Hour+day {
		t.Errorf("a stop has shortened the pause: %+v", p)
	}
}

func TestEachRunButARepeatSetsTheAlerts(t *testing.T) {
	m, alerts := machineAt(t, Level), Alerts{WarnAfter: time.Minute, AlertAfter: 3}
	first := stoppable(hourly("a", 1))
	first.Options.Alerts = alerts
	wantRun(t, m, first, Succeeded)
	wantRun(t, m, again(hourly("a", 1)), Succeeded)
	if got := m.Job("a").Alerts; got != alerts {
		t.Errorf("got %+v", got)
	}
	wantRun(t, m, hourly("a", 2), Succeeded)
	if got := m.Job("a").Alerts; got != (Alerts{}) {
		t.Errorf("got %+v", got)
	}
}

func TestFailedPeriodsCountEachPeriodOnce(t *testing.T) {
	m := machineAt(t, Level)
	for i, step := range []struct {
		run    Command
		ending Ending
		want   uint32
	}{
		{hourly("a", 1), Failed, 1}, {hourly("a", 1), Interrupted, 1}, {hourly("a", 2), Finished, 1}, {hourly("a", 3), TimedOut, 2},
		{again(hourly("a", 1)), Failed, 2}, {again(hourly("a", 2)), Succeeded, 2}, {hourly("a", 3), Succeeded, 0},
		{again(hourly("a", 1)), Failed, 0}, {hourly("a", 4), Failed, 1},
		{advisory("b", 1), Failed, 1}, {advisory("b", 1), Failed, 2}, {advisory("b", 1), CutShort, 0},
	} {
		wantRun(t, m, step.run, step.ending)
		if got := m.Job(step.run.Key).FailedPeriods; got != step.want {
			t.Fatalf("step %d: got %d, want %d", i, got, step.want)
		}
	}
	for range 2 * MaxRuns {
		wantRun(t, m, advisory("b", 1), Failed)
	}
	if got := m.Job("b").FailedPeriods; got != 2*MaxRuns {
		t.Errorf("got %d, want more than the record has runs", got)
	}
}

func TestNobodyIsInTheWayOfARunDuringACooldown(t *testing.T) {
	for level, want := range map[uint32]string{ScheduleLevel: "host", PauseLevel: ""} {
		m := machineAt(t, level)
		statuses(m, hourly("a", 1), Command{Kind: KindCool, Key: "a", Token: 1, Cooldown: day}, awaiting("a", 2))
		if got := m.Job("a").Runs[1].Holder; got != want {
			t.Errorf("level %d: got %q, want %q", level, got, want)
		}
	}
}

func TestTheLongestStopsFitIntoASnapshot(t *testing.T) {
	m := machineAt(t, Level)
	for hour := range time.Duration(MaxRuns + 1) {
		stop := stopping("a", m.NextToken(), 0)
		stop.Cause = &Cause{strings.Repeat("b", MaxBy), strings.Repeat("r", MaxReason)}
		wantStatus(t, m, Released, stoppable(hourly("a", 1+hour)), stop, finish("a", stop.Token, Failed))
	}
	if Digest(decoded(t, encoded(t, m))) != Digest(m) {
		t.Error("the snapshot has another state")
	}
}

// Nodes that support only level 6 compare their hashes with those of this version.
func TestTheHashOfALevel6StateIsStable(t *testing.T) {
	if got, want := decoded(t, golden(t, "snapshot_v6.hex")).Hash(), uint64(0x443f353b65059462); got != want {
		t.Errorf("got %#x, want %#x", got, want)
	}
}

func pauseEntry() *Entry {
	watched := stoppable(ticking("a", day, day))
	watched.Options.Alerts = Alerts{WarnAfter: time.Minute, AlertAfter: 3}
	return &Entry{First: 1, Commands: []Command{
		watched, stopping("a", 1, 2*day), finish("a", 1, Failed), ticking("a", day, 2*day),
		stoppable(claimOf("b", 1)), stopping("b", 2, 0), stoppable(sharing("c", 2)),
		hourly("d", 1), pausing("d", 5, 6), {Kind: KindResume, Key: "d", Wall: 7},
	}}
}

func TestFormatsOfPausesAreStable(t *testing.T) {
	m, e := New(), pauseEntry()
	m.Apply(e, &Outcome{})
	for name, got := range map[string][]byte{"entry_v7.hex": AppendEntry(nil, e), "snapshot_v7.hex": encoded(t, m)} {
		if !bytes.Equal(got, golden(t, name)) {
			t.Errorf("%s: got %x", name, got)
		}
	}
	var read Entry
	err := DecodeEntry(golden(t, "entry_v7.hex"), &read)
	if err != nil || !reflect.DeepEqual(&read, e) {
		t.Errorf("got %+v, %v", read, err)
	}
	if got := decoded(t, golden(t, "snapshot_v7.hex")).Job("a"); !reflect.DeepEqual(got, m.Job("a")) {
		t.Errorf("got %+v, want %+v", got, m.Job("a"))
	}
}
