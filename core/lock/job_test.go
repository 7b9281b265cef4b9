package lock

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"
)

const berlin = "Europe/Berlin +01:00/+02:00"

// hourly starts a job at the beginning of an hour.
func hourly(key string, hour time.Duration) Command {
	start := hour * time.Hour
	return Command{
		Kind: KindStart, Key: key, Lease: time.Second, Holder: Holder{Name: "host"}, Wall: start,
		Options: &Options{Job: true, Schedule: Schedule{Period: time.Hour, Start: start, End: start + time.Hour, Zone: berlin}},
	}
}

func awaiting(key string, hour time.Duration) Command {
	c := hourly(key, hour)
	return Command{Kind: KindAwait, Key: key, Wall: c.Wall, Options: c.Options}
}

func finish(key string, token uint64, e Ending) Command {
	return Command{Kind: KindFinish, Key: key, Token: token, Report: Report{Ending: e}}
}

func wantStatus(t *testing.T, m *Machine, want Status, commands ...Command) {
	t.Helper()
	if got := statuses(m, commands...); got[len(got)-1] != want {
		t.Fatalf("got %v, want %v at the end", got, want)
	}
}

func wantEndings(t *testing.T, j *Job, want ...Ending) {
	t.Helper()
	var got []Ending
	for _, r := range j.Runs {
		got = append(got, r.Ending)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestOnlyASuccessCompletesAPeriod(t *testing.T) {
	ends := map[Ending]Command{
		Finished: {Kind: KindRelease, Key: "a", Token: 1}, Revoked: {Kind: KindRevoke, Key: "a", Token: 1}, Lost: finish("a", 9, Succeeded),
	}
	for e := Succeeded; e <= CutShort; e++ {
		ends[e] = finish("a", 1, e)
	}
	for ending, end := range ends {
		m := startedMachine(t, 1)
		statuses(m, hourly("a", 1), end)
		m.Apply(&Entry{Epoch: 1, Elapsed: time.Second}, &Outcome{})
		wantEndings(t, m.Job("a"), ending)
		want := Granted
		if ending == Succeeded || ending == CutShort {
			want = Skipped
		}
		wantStatus(t, decoded(t, encoded(t, m)), want, hourly("a", 1))
		wantStatus(t, m, Granted, hourly("a", 2))
	}
}

func TestARepeatedReportIsConfirmed(t *testing.T) {
	m := startedMachine(t, 1)
	wantStatus(t, m, Cooling, hourly("a", 1), finish("a", 1, Succeeded), hourly("a", 2), finish("a", 1, Succeeded))
	wantStatus(t, m, NotCurrent, Command{Kind: KindRevoke, Key: "a", Token: 2}, finish("a", 2, Succeeded))
	wantStatus(t, m, NotCurrent, hourly("a", 2), Command{Kind: KindCool, Key: "a", Token: 3, Cooldown: time.Hour}, finish("a", 3, Succeeded))
}

func TestOnlyAResetLowersThePeriodsEnd(t *testing.T) {
	m, anyTime := startedMachine(t, 1), hourly("a", 0)
	anyTime.Options.Schedule = Schedule{}
	wantStatus(t, m, Skipped, hourly("a", 5), finish("a", 1, Succeeded), anyTime, finish("a", 2, Succeeded), hourly("a", 4))
	wantStatus(t, m, Granted, Command{Kind: KindReset, Key: "a"}, hourly("a", 5))
	wantStatus(t, m, Held, Command{Kind: KindForget, Key: "a"})
	wantStatus(t, m, NotCurrent, finish("a", 3, Failed), Command{Kind: KindForget, Key: "a"}, Command{Kind: KindReset, Key: "a"})
}

func TestAJobKeepsItsZone(t *testing.T) {
	for zone, want := range map[string]Status{
		"UTC +00:00/+00:00": OtherZone, " +01:00/+01:00": OtherZone, " +01:00/+02:00": Granted, "Europe/Berlin +02:00/+02:00": Granted,
	} {
		next := hourly("a", 2)
		next.Options.Zone = zone
		wantStatus(t, startedMachine(t, 1), want, hourly("a", 1), finish("a", 1, Succeeded), next)
	}
}

func TestAPeriodBehindALongRunIsMissed(t *testing.T) {
	m := startedMachine(t, 1)
	statuses(m, hourly("a", 1), awaiting("a", 1), awaiting("a", 2), awaiting("a", 2), awaiting("a", 3))
	statuses(m, finish("a", 1, Succeeded), hourly("a", 3), finish("a", 2, Failed))
	wantEndings(t, m.Job("a"), Succeeded, Missed, Failed)
	if r := m.Job("a").Runs[1]; r.Holder != "host" || r.End != 3*time.Hour {
		t.Errorf("got %+v", r)
	}
}

func TestAFullTableOfJobsKeepsWhatMatters(t *testing.T) {
	m := startedMachine(t, 1)
	watched, plain := hourly("watched", 0), hourly("cooldown", 2)
	watched.Options.Overdue, plain.Options.Schedule = time.Hour, Schedule{}
	statuses(m, watched, finish("watched", 1, Succeeded), hourly("running", 0))
	for i := range MaxJobs - 2 {
		statuses(m, hourly(fmt.Sprint(i), 1), finish(fmt.Sprint(i), m.NextToken(), Succeeded))
	}
	m = decoded(t, encoded(t, m))
	wantStatus(t, m, JobsFull, hourly("new", 2)) // a slow clock can still be in the first hour
	wantStatus(t, m, Granted, plain)
	wantStatus(t, m, Granted, hourly("0", 2))
	wantStatus(t, m, Granted, hourly("new", 3))
	for key, want := range map[string]bool{"watched": true, "running": true, "0": true, "1": false, "2": true, "new": true, "cooldown": false} {
		if got := m.Job(key) != nil; got != want {
			t.Errorf("%s has a record: got %v", key, got)
		}
	}
}

func TestARestoreKeepsJobsAndSharedLocks(t *testing.T) {
	old, m := startedMachine(t, 1), startedMachine(t, 1)
	statuses(old, hourly("a", 1), finish("a", 1, Succeeded), sharing("b", 2), sharing("b", 2))
	wantStatus(t, m, Done, Command{Kind: KindLevel, Level: Level}, Command{Kind: KindStage, Part: string(encoded(t, old))}, Command{Kind: KindRestore, Recovery: &Recovery{}})
	wantStatus(t, m, Skipped, hourly("a", 1))
	wantStatus(t, m, Held, sharing("b", Unlimited))
}

var jobEntry = Entry{First: 1, Commands: []Command{
	hourly("a", 1), awaiting("a", 2), {Kind: KindFinish, Key: "a", Token: 1, Wall: 3, Report: Report{Failed, 4}},
	hourly("a", 3), finish("a", 2, Succeeded), hourly("a", 4), {Kind: KindReset, Key: "b"}, {Kind: KindForget, Key: "c"},
}}

var shareEntry = Entry{First: 1, Commands: []Command{
	sharing("a", Unlimited), sharing("a", 2), claimOf("b", 1),
	{Kind: KindShare, Key: "c", Lease: 1, Options: &Options{Job: true, Schedule: Schedule{Overdue: 2}, Share: Share{Note: "n"}}},
}}

func TestFormatsOfJobsAndSharesAreStable(t *testing.T) {
	for version, e := range map[int]*Entry{JobLevel: &jobEntry, ShareLevel: &shareEntry} {
		m := New()
		m.Apply(e, &Outcome{})
		for name, got := range map[string][]byte{"entry": AppendEntry(nil, e), "snapshot": encoded(t, m)} {
			if name = fmt.Sprintf("%s_v%d.hex", name, version); !bytes.Equal(got, golden(t, name)) {
				t.Errorf("%s: got %x", name, got)
			}
		}
	}
}
