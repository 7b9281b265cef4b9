package lock

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/ticketing-io/ticketing/core/calendar/period"
)

const day = 24 * time.Hour

// ticking starts the run of a schedule whose ticks are gap apart. It arrives at its tick.
func ticking(key string, gap, tick time.Duration) Command {
	plan := Plan{
		ID: uint64(gap), Text: gap.String(), Zone: "UTC", LateAfter: 5 * time.Minute, Holder: "every " + gap.String(),
		Since: tick, Tick: tick, Next: tick + gap, LateAt: tick + gap + 5*time.Minute,
	}
	s := Schedule{Start: tick, End: tick + gap, Plan: plan, Tick: tick, Earliest: tick - time.Minute}
	return Command{Kind: KindRun, Key: key, Lease: time.Second, Holder: Holder{Name: "host"}, Wall: tick, Options: &Options{Job: true, Schedule: s}}
}

func asking(c Command) Command {
	return Command{Kind: KindAsk, Key: c.Key, Wall: c.Wall, Options: c.Options}
}

func again(c Command) Command {
	c.Kind, c.Options.Again = KindRun, true
	return c
}

// advisory is the run of a job that only wishes for a record.
func advisory(key string, wall time.Duration) Command {
	return Command{Kind: KindStart, Key: key, Lease: time.Second, Wall: wall, Options: &Options{Job: true}}
}

func machineAt(t *testing.T, level uint32) *Machine {
	m := startedMachine(t, 1)
	statuses(m, Command{Kind: KindLevel, Level: level})
	return m
}

// wantRun fails unless a run is granted, and then ends it.
func wantRun(t *testing.T, m *Machine, c Command, e Ending) {
	t.Helper()
	end := finish(c.Key, m.NextToken(), e)
	switch e {
	case Interrupted:
		end.Kind = KindInterrupt
	case Finished:
		end = Command{Kind: KindRelease, Key: c.Key, Token: end.Token}
	}
	wantStatus(t, m, Granted, c)
	wantStatus(t, m, Released, end)
}

func TestATickIsDoneOnlyByItsOwnSuccessOrALaterOne(t *testing.T) {
	m := machineAt(t, Level)
	wantRun(t, m, ticking("a", 30*day, 30*day), Succeeded)
	wantStatus(t, m, Skipped, ticking("a", day, 29*day))
	wantStatus(t, m, Skipped, ticking("a", day, 30*day))
	wantRun(t, m, ticking("a", day, 31*day), Failed) // the monthly period lasts until day 60
	wantRun(t, m, ticking("a", day, 31*day), Interrupted)
	wantRun(t, m, ticking("a", day, 31*day), Succeeded)
	wantStatus(t, decoded(t, encoded(t, m)), Skipped, ticking("a", day, 31*day))
}

func TestASuccessWithAPeriodCountsByItsStart(t *testing.T) {
	for _, c := range []struct {
		level  uint32
		before time.Duration // the tick
		chosen bool
		want   Status
	}{
		{Level, 0, false, Skipped}, {Level, time.Minute, false, Skipped}, {Level, 61 * time.Second, false, Granted}, {Level, time.Second, true, Granted},
		{ShareLevel, 0, false, Skipped}, {ShareLevel, time.Minute, false, Skipped}, {ShareLevel, 61 * time.Second, false, Granted},
	} {
		m, daily := machineAt(t, c.level), hourly("a", 2)
		daily.Wall -= c.before
		daily.Options.Schedule = Schedule{Period: day, Start: daily.Wall, End: day, Zone: berlin, Chosen: c.chosen}
		wantRun(t, m, daily, Succeeded)
		if got := statuses(m, ticking("a", day, 2*time.Hour))[0]; got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestAnOldRepeatOfYesterdayDoesNotCountForToday(t *testing.T) {
	m, yesterday := machineAt(t, ShareLevel), hourly("a", 34)
	yesterday.Options.Schedule = Schedule{Period: day, Start: 2 * time.Hour, End: day, Zone: berlin}
	wantRun(t, m, yesterday, Succeeded)
	wantStatus(t, m, Granted, ticking("a", day, day))
}

func TestARequestWithoutAScheduleKeepsItsRuleAndErasesNothing(t *testing.T) {
	m := machineAt(t, Level)
	wantRun(t, m, ticking("a", day, day), Succeeded)
	plan := m.Job("a").Plan
	wantStatus(t, m, Skipped, hourly("a", 47))
	wantRun(t, m, hourly("a", 48), Succeeded)
	wantRun(t, m, advisory("a", 49*time.Hour), Succeeded)
	wantStatus(t, m, Done, Command{Kind: KindReset, Key: "a"})
	if got := m.Job("a").Plan; got != plan {
		t.Errorf("got %+v, want %+v", got, plan)
	}
}

func TestAScheduleThatComesBackIsAConflictUntilItsRivalStaysAway(t *testing.T) {
	m := machineAt(t, Level)
	wantRun(t, m, ticking("a", time.Hour, day-time.Hour), Succeeded)
	wantRun(t, m, ticking("a", day, day), Succeeded)
	if rival := m.Job("a").Rival(day); rival != nil {
		t.Fatalf("a change is in conflict with %+v", rival)
	}
	wantStatus(t, m, Skipped, ticking("a", time.Hour, day))
	wantRun(t, m, ticking("a", time.Hour, day+time.Hour), Succeeded)

	j, end := m.Job("a"), 2*day+5*time.Minute
	if rival := j.Rival(end); rival == nil || rival.Holder != "every 24h0m0s" || j.Plan.Holder != "every 1h0m0s" || j.Rival(end+1) != nil {
		t.Errorf("got %+v", j)
	}
	wantStatus(t, m, Done, Command{Kind: KindReset, Key: "a"})
	if rival := m.Job("a").Rival(day); rival != nil {
		t.Errorf("after a reset: got %+v", rival)
	}
}

func TestThreeSchedulesThatTakeTurnsAreAConflict(t *testing.T) {
	m := machineAt(t, Level)
	for i := range time.Duration(4) {
		wantRun(t, m, ticking("a", day+i%3, day+i*time.Hour), Succeeded)
	}
	if m.Job("a").Rival(day+3*time.Hour) == nil {
		t.Errorf("got %+v", m.Job("a"))
	}
}

func TestAWaiterFromBeforeAChangeIsNoConflict(t *testing.T) {
	m, old, changed := machineAt(t, Level), ticking("a", day, day), ticking("a", time.Hour, day+time.Hour)
	statuses(m, old, asking(changed), finish("a", 1, Failed))
	wantRun(t, m, old, Succeeded)
	if j := m.Job("a"); j.Plan.ID != uint64(time.Hour) || j.Rival(day+time.Hour) != nil {
		t.Errorf("got %+v", j)
	}
}

func TestEveryRequestCountsAsAsking(t *testing.T) {
	m := machineAt(t, Level)
	want := func(tick, unasked time.Duration) {
		t.Helper()
		if j := m.Job("a"); j.Plan.Tick != tick || j.Plan.LateAt != tick+day+5*time.Minute || j.Unasked != unasked {
			t.Fatalf("got %+v, unasked %v", j.Plan, j.Unasked)
		}
	}
	wantRun(t, m, hourly("a", 24), Succeeded)
	wantStatus(t, m, Skipped, ticking("a", day, day))
	want(day, 0)
	wantStatus(t, m, Done, ticking("a", day, 2*day), asking(ticking("a", day, 3*day)))
	want(3*day, 0)
	wantStatus(t, m, Done, asking(ticking("a", day, 6*day)))
	want(6*day, 4*day)
	wantStatus(t, m, Refused, asking(ticking("a", day, 3*day)))
	want(6*day, 4*day)
}

func TestAWaiterThatAnotherSchedulesSuccessSkipsMissesNothing(t *testing.T) {
	m := machineAt(t, Level)
	statuses(m, ticking("a", time.Hour, day+time.Hour), asking(ticking("a", day, day)))
	wantEndings(t, m.Job("a"), Missed)
	statuses(m, finish("a", 1, Succeeded))
	wantEndings(t, m.Job("a"), Succeeded)
}

func TestARepeatIsRecordedAndChangesNoOtherPeriod(t *testing.T) {
	m := machineAt(t, Level)
	wantRun(t, m, ticking("a", day, 5*day), Succeeded)
	before := m.Job("a")
	weekly := hourly("a", 121)
	weekly.Options.Period, weekly.Options.End = 7*day, 7*day
	for _, c := range []Command{ticking("a", day, 5*day), ticking("a", day, 3*day), ticking("a", 30*day, 4*day), weekly} {
		wantRun(t, m, again(c), Succeeded)
		j := m.Job("a")
		if !j.LastSuccess.Again || j.Done() != before.Done() || j.PeriodEnd != 6*day || j.Plan != before.Plan || j.Period != 0 {
			t.Errorf("after %+v: got %+v", c.Options, j)
		}
	}
	wantRun(t, m, again(ticking("a", day, 5*day)), Failed)
	wantStatus(t, m, Skipped, ticking("a", day, 5*day))
	wantRun(t, m, again(ticking("a", day, 6*day)), Succeeded)
	wantStatus(t, m, Skipped, ticking("a", day, 6*day))
}

func TestOverdueCanBeRemovedByARunThatIsSkipped(t *testing.T) {
	m, watched, unwatched := machineAt(t, Level), hourly("a", 1), hourly("a", 1)
	watched.Options.Overdue, unwatched.Kind, unwatched.Options.NoOverdue = day, KindRun, true
	wantRun(t, m, watched, Succeeded)
	wantStatus(t, m, Skipped, unwatched)
	if got := m.Job("a").Overdue; got != 0 {
		t.Errorf("got %v", got)
	}
}

func TestARunWithoutAnOutcomeCountsOnlyIfTheJobNeverReports(t *testing.T) {
	m := machineAt(t, Level)
	lose := func(from time.Duration) {
		for i := range time.Duration(MaxRuns) {
			statuses(m, advisory("a", from+i), Command{Kind: KindRevoke, Key: "a", Token: m.NextToken()})
		}
	}
	wantRun(t, m, advisory("a", day), Finished)
	wantRun(t, m, advisory("a", 2*day), Finished)
	lose(3 * day)
	if j := m.Job("a"); j.Satisfied() != 2*day || j.HasReported() {
		t.Errorf("got %v", j.Satisfied())
	}
	wantRun(t, m, advisory("a", 4*day), Failed)
	lose(5 * day)
	wantRun(t, m, advisory("a", 6*day), Finished)
	if j := m.Job("a"); j.Satisfied() != day || !j.Failing() {
		t.Errorf("got %v, failing: %v", j.Satisfied(), j.Failing())
	}
}

func TestNamesWithoutOutcomesDisplaceNoFailingJob(t *testing.T) {
	m := machineAt(t, Level)
	wantRun(t, m, hourly("failing", 1), Failed)
	statuses(m, advisory("recovered", day), Command{Kind: KindRevoke, Key: "recovered", Token: m.NextToken()})
	if !m.Job("recovered").Failing() {
		t.Error("the job is not failing after it lost its lock")
	}
	wantRun(t, m, advisory("recovered", day), Finished)
	for i := range MaxJobs {
		wantRun(t, m, advisory(fmt.Sprint("order-", i), 100*day), Finished)
	}
	if m.Job("failing") == nil || m.Job("recovered") != nil {
		t.Errorf("got %v and %v, want only the failing record", m.Job("failing"), m.Job("recovered"))
	}
}

func TestRecordsThatMatterStay(t *testing.T) {
	m := machineAt(t, ShareLevel)
	wantRun(t, m, hourly("period", 1), Succeeded)
	wantRun(t, m, advisory("failing", day), Failed)
	wantRun(t, m, advisory("failing", day), Finished)
	wantRun(t, m, ticking("schedule", day, 2*day), Succeeded)
	wantRecords := func(want string) {
		t.Helper()
		if got := fmt.Sprint(m.Job("period") != nil, m.Job("failing") != nil, m.Job("schedule") != nil, len(m.Jobs())); got != want {
			t.Fatalf("got %s, want %s", got, want)
		}
	}

	for i := range MaxJobs + 1 {
		wantRun(t, m, advisory(fmt.Sprint("mail-", i), 100*day), Succeeded)
	}
	wantRecords("true true true 10000")
	m = decoded(t, encoded(t, m))
	for i := range MaxJobs - 3 {
		wantRun(t, m, ticking(fmt.Sprint(i), day, 101*day), Succeeded)
	}
	wantRun(t, m, advisory("mail", 102*day), Succeeded)
	wantRecords("true true true 10000")

	wantRun(t, m, ticking("one", day, 900*day), Succeeded)
	wantRun(t, m, ticking("two", day, 900*day), Succeeded)
	wantStatus(t, m, JobsFull, ticking("three", day, 900*day))
	wantRecords("false false true 10000")
}

// A node that supports only ShareLevel applies the same entries.
func TestBelowItsLevelAnyRecordMakesRoom(t *testing.T) {
	m := machineAt(t, ShareLevel)
	wantRun(t, m, hourly("period", 1), Succeeded)
	for i := range MaxJobs {
		wantRun(t, m, advisory(fmt.Sprint(i), day), Succeeded)
	}
	if m.Job("period") != nil {
		t.Error("the oldest record has stayed")
	}
}

func TestAResetErasesWhatAWrongClockHasStored(t *testing.T) {
	m, now := machineAt(t, Level), 10*day
	wantRun(t, m, ticking("a", day, 9*day), Succeeded)
	if got := m.Job("a").Impossible(9*day - 2*MaxSkew); got != 0 {
		t.Fatalf("an honest record has the impossible time %v", got)
	}
	wantRun(t, m, ticking("a", day, 900*day), Failed)
	wantRun(t, m, ticking("a", day, 900*day), Succeeded)
	if got := m.Job("a").Impossible(now); got != 900*day {
		t.Fatalf("got %v", got)
	}
	today := ticking("a", day, now)
	wantStatus(t, m, Done, Command{Kind: KindClear, Key: "a", Wall: now, Options: &Options{Schedule: Schedule{Plan: today.Options.Plan}}})
	if j := m.Job("a"); j.Impossible(now) != 0 || j.Satisfied() != 9*day || j.Failing() || j.Plan.Next != 11*day || len(j.Runs) != 1 {
		t.Errorf("got %+v", j)
	}
	wantStatus(t, m, Granted, today)
}

func TestAnOutageMarksTheJobsThatWereDue(t *testing.T) {
	m := machineAt(t, Level)
	wantRun(t, m, ticking("daily", day, day), Succeeded)
	wantRun(t, m, ticking("hourly", time.Hour, day), Succeeded)
	elect := func(served, at time.Duration) {
		for m.Elapsed() < served {
			m.Apply(&Entry{Epoch: m.Epoch(), Elapsed: min(m.Elapsed()+Beat, served)}, &Outcome{})
		}
		m = decoded(t, encoded(t, m))
		m.Apply(&Entry{First: uint64(at.Microseconds())}, &Outcome{})
	}
	elect(time.Hour-Beat, day+time.Hour+5*time.Second)
	wantOutages := func(key string, want ...Outage) {
		t.Helper()
		if got := m.Job(key).Outages; !slices.Equal(got, want) {
			t.Fatalf("%s: got %v, want %v", key, got, want)
		}
	}
	wantOutages("hourly") // that was a fail-over

	first, second := Outage{day + time.Hour + 15*time.Second, day + 3*time.Hour}, Outage{day + 4*time.Hour, day + 5*time.Hour}
	elect(10*time.Second, first.To)
	elect(time.Hour, second.To)
	wantOutages("hourly", first, second)
	wantOutages("daily")

	elect(0, 900*day) // by a wrong clock
	elect(0, day+6*time.Hour)
	wantRun(t, m, ticking("hourly", time.Hour, day+6*time.Hour), Succeeded)
	wantOutages("hourly", first, second)

	for i := range time.Duration(2 * MaxOutages) {
		elect(0, (2+i)*day)
	}
	if got := m.Job("hourly").Outages; len(got) != MaxOutages || got[MaxOutages-1].To != 9*day {
		t.Errorf("got %v", got)
	}
}

func TestASuspendedLeaderIsAnOutage(t *testing.T) {
	m := machineAt(t, Level)
	wantRun(t, m, ticking("a", time.Minute, day), Succeeded)
	for _, elapsed := range []time.Duration{Beat, 2 * Beat, 3 * Beat, 10 * Beat} {
		m.Apply(&Entry{Epoch: 1, Elapsed: elapsed}, &Outcome{})
	}
	if got := m.Job("a").Outages; !slices.Equal(got, []Outage{{day + 3*Beat, day + 10*Beat}}) {
		t.Errorf("got %v", got)
	}
}

var planEntry = Entry{First: 1, Commands: []Command{
	ticking("a", day, day), asking(ticking("a", time.Hour, 2*day)), {Kind: KindInterrupt, Key: "a", Token: 1, Wall: 3, Report: Report{Interrupted, 15}},
	ticking("a", day, 3*day), finish("a", 2, Succeeded), again(hourly("a", 4)),
	{Kind: KindClear, Key: "b", Wall: 5, Options: &Options{Schedule: Schedule{Plan: ticking("b", day, day).Options.Plan}}},
}}

func TestFormatsOfSchedulesAreStable(t *testing.T) {
	m := New()
	m.Apply(&planEntry, &Outcome{})
	for name, got := range map[string][]byte{"entry_v6.hex": AppendEntry(nil, &planEntry), "snapshot_v6.hex": encoded(t, m)} {
		if !bytes.Equal(got, golden(t, name)) {
			t.Errorf("%s: got %x", name, got)
		}
	}
	var read Entry
	err := DecodeEntry(golden(t, "entry_v6.hex"), &read)
	if err != nil || !reflect.DeepEqual(read, planEntry) {
		t.Errorf("got %+v, %v", read, err)
	}
}

// The replica decodes each entry, and starts from a snapshot before it. The level rises at some point.
func TestReplicasAgreeOnJobsWhileTheLevelRises(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := New()
		m.Apply(&Entry{First: 1}, &Outcome{})
		t.Repeat(map[string]func(*rapid.T){"apply": func(t *rapid.T) {
			key := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key")
			hour := time.Duration(rapid.IntRange(1, 9).Draw(t, "hour"))
			gap, tick := time.Duration(rapid.IntRange(1, 5).Draw(t, "gap"))*time.Hour, hour*time.Hour
			g, _ := m.Current(key)
			commands := []Command{
				hourly(key, hour), awaiting(key, hour), advisory(key, tick), finish(key, g.Token, Succeeded), finish(key, g.Token, Failed),
				{Kind: KindRelease, Key: key, Token: g.Token}, {Kind: KindRevoke, Key: key, Token: g.Token, Attempt: uint32(hour % 2)},
				{Kind: KindReset, Key: key}, {Kind: KindLevel, Level: min(uint32(hour)-1, Level)},
			}
			if m.Level() >= ScheduleLevel {
				commands = append(commands, ticking(key, gap, tick), asking(ticking(key, gap, tick)), again(ticking(key, gap, tick)), again(hourly(key, hour)),
					Command{Kind: KindInterrupt, Key: key, Token: g.Token, Report: Report{Ending: Interrupted}},
					Command{Kind: KindClear, Key: key, Wall: tick, Options: &Options{}})
			}
			if m.Level() >= PauseLevel {
				commands = append(commands, stoppable(hourly(key, hour)), stopping(key, g.Token, 0), stopping(key, g.Token, time.Second),
					pausing(key, tick, time.Second), Command{Kind: KindResume, Key: key, Wall: tick}, Command{Kind: KindOverdue, Wall: tick})
			}
			e := Entry{Epoch: m.Epoch(), Elapsed: m.Elapsed() + gap/time.Hour*100*time.Millisecond}
			e.Commands = rapid.SliceOfN(rapid.SampledFrom(commands), 0, 3).Draw(t, "commands")
			if rapid.IntRange(0, 9).Draw(t, "election") == 9 {
				e.First = uint64(tick.Microseconds())
			}

			replica := decoded(t, encoded(t, m))
			var read Entry
			if err := DecodeEntry(AppendEntry(nil, &e), &read); err != nil {
				t.Fatal(err)
			}
			m.Apply(&e, &Outcome{})
			replica.Apply(&read, &Outcome{})
			same := fmt.Sprint(m.Job("a"), m.Job("b")) == fmt.Sprint(replica.Job("a"), replica.Job("b"))
			if !same || m.Hash() != replica.Hash() || Digest(m) != Digest(replica) || m.Summary() != replica.Summary() {
				t.Fatalf("%+v\n%+v", m.Job(key), replica.Job(key))
			}
		}})
	})
}

func TestRuleForEarlyStartsIsFrozenAndShared(t *testing.T) {
	for gap, want := range map[time.Duration]time.Duration{
		0:                 0,
		time.Second:       100 * time.Millisecond,
		time.Minute:       6 * time.Second,
		599 * time.Second: 59900 * time.Millisecond,
		10 * time.Minute:  time.Minute,
		601 * time.Second: time.Minute,
		MaxTickPeriod:     time.Minute,
	} {
		if got := earlyBy(gap); got != want {
			t.Errorf("earlyBy(%s) = %s, but old logs need %s", gap, got, want)
		}
	}
	for gap := time.Duration(0); gap <= day; gap += time.Second {
		if table, shared := earlyBy(gap), period.EarlyBy(gap); table != shared {
			t.Fatalf("gap %s: the table allows %s, and period.EarlyBy %s: a new rule needs a feature level", gap, table, shared)
		}
	}
}

// The answer to a request warns of the conflict that this request causes.
func TestAConflictShowsBeforeTheRecordHasAdoptedItsRequest(t *testing.T) {
	m := machineAt(t, Level)
	wantRun(t, m, ticking("a", time.Hour, day-time.Hour), Succeeded)
	wantRun(t, m, ticking("a", day, day), Succeeded)

	j, returning := m.Job("a"), &ticking("a", time.Hour, day).Options.Schedule
	if rival := j.Adopted(returning).Rival(day); rival == nil || rival.ID != uint64(day) {
		t.Errorf("got the rival %+v, want the daily schedule", rival)
	}
	if j.Plan.ID != uint64(day) || j.Rival(day) != nil {
		t.Errorf("the record has changed to %+v", j)
	}
}

// Below that level, old logs must replay with their old result.
func TestAMinuteWithoutAStartIsNoticedFromWatchLevelOn(t *testing.T) {
	for level, want := range map[uint32]time.Duration{WatchLevel - 1: 0, WatchLevel: day + time.Minute, Level: day + time.Minute} {
		m := machineAt(t, level)
		wantRun(t, m, ticking("a", time.Minute, day), Succeeded)
		wantRun(t, m, ticking("a", time.Minute, day+2*time.Minute), Succeeded)
		if got := m.Job("a").Unasked; got != want {
			t.Errorf("level %d: got %v, want %v", level, got, want)
		}
	}
}
