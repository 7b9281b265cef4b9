package jobs

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/lock"
)

// table is a real lock table with one job. Its times are in January 2027, written as "DAY HH:MM" in UTC.
type table struct {
	t       testing.TB
	machine *lock.Machine
}

func newTable(t testing.TB) *table {
	m := lock.New()
	m.Apply(&lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}}, &lock.Outcome{})
	return &table{t, m}
}

func (w *table) time(text string) time.Time {
	at, err := time.Parse("2006-01 2 15:04", "2027-01 "+text)
	if err != nil {
		w.t.Fatal(err)
	}
	return at
}

// request is an acquire that a leader would make of a start. Without a text, it is once per day.
type request struct {
	host, text string
	repeats    string // the time that a run with --again is for
}

// command returns the acquire of a request.
func (w *table) command(q request, at string) lock.Command {
	now := w.time(at)
	start := now
	if q.repeats != "" {
		start = w.time(q.repeats)
	}
	s := lock.Schedule{Start: unix(start), Again: q.repeats != "", Chosen: q.repeats != ""}
	if q.text == "" {
		s.Period, s.End, s.Zone = day, unix(start.Truncate(day))+day, "UTC +00:00/+00:00"
	} else {
		w.addTick(&s, q, now)
	}
	return lock.Command{Kind: lock.KindRun, Lease: time.Second, Wall: unix(now), Holder: lock.Holder{Name: q.host + " job[1]"}, Options: &lock.Options{Job: true, Schedule: s}}
}

// ask notes a request that doesn't get the key.
func (w *table) ask(q request, at string) {
	c := w.command(q, at)
	c.Kind = lock.KindAsk
	w.apply(c)
}

func (w *table) run(q request, at string, ending lock.Ending) {
	w.end(w.apply(w.command(q, at)), at, ending)
}

func (w *table) end(token uint64, at string, ending lock.Ending) {
	now := w.time(at)
	end := lock.Command{Kind: lock.KindFinish, Token: token, Report: lock.Report{Ending: ending}, Wall: unix(now) + time.Second}
	if ending == lock.Finished {
		end = lock.Command{Kind: lock.KindRelease, Token: token}
	}
	w.apply(end)
}

func (w *table) addTick(s *lock.Schedule, q request, now time.Time) {
	ticks, err := schedule.Parse(q.text, "UTC")
	if err != nil {
		w.t.Fatal(err)
	}
	period, err := ticks.PeriodOfStart(Time(s.Start))
	if err != nil {
		w.t.Fatal(err)
	}
	s.Tick, s.End, s.Earliest = unix(period.Tick), unix(period.Next), unix(ticks.Earliest(period.Tick))
	s.Plan = lock.Plan{
		ID: ticks.ID(), Text: q.text, Zone: "UTC", LateAfter: 5 * time.Minute, Holder: q.host + " job[1]", Since: unix(now),
		Tick: s.Tick, Next: s.End, LateAt: min(s.End+5*time.Minute, unix(ticks.Next(period.Next))),
	}
}

func (w *table) apply(c lock.Command) (token uint64) {
	var out lock.Outcome
	c.Key = "job"
	w.machine.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{c}}, &out)
	return out.Results[0].Token
}

func (w *table) record() *lock.Job { return new(*w.machine.Job("job")) }

func (w *table) want(at string, state State, runs, text string) Job {
	w.t.Helper()
	return w.wantOf(w.record(), at, state, runs, text)
}

func (w *table) wantOf(record *lock.Job, at string, state State, runs, text string) Job {
	w.t.Helper()
	j := Explained(record, w.time(at), nil)
	var outcomes []string
	for _, r := range j.Runs {
		outcomes = append(outcomes, r.Outcome)
	}
	if j.State != state || runs != "" && strings.Join(outcomes, " ") != runs || !strings.HasPrefix(j.Text, text) {
		w.t.Errorf("at %s: got %s %v %q, want %s [%s] %q", at, j.State, outcomes, j.Text, state, runs, text)
	}
	checkDetails(w.t, &j)
	return j
}

// checkDetails checks that a text has a detail exactly if its heading is the state or the outcome.
func checkDetails(t testing.TB, j *Job) {
	t.Helper()
	check := func(name State, text, detail string) {
		t.Helper()
		heading := name.Words() + ": "
		if name == Paused {
			heading = "paused "
		}
		want, hasHeading := strings.CutPrefix(text, heading)
		if !hasHeading {
			want = ""
		}
		if detail != want {
			t.Errorf("%q has the detail %q, want %q", text, detail, want)
		}
	}
	check(j.State, j.Text, j.Detail)
	for _, r := range j.Runs {
		check(State(r.Outcome), r.Text, r.Detail)
	}
}

var (
	nightly  = request{host: "a", text: "0 2 * * *"}
	weekdays = request{host: "a", text: "0 2 * * 1-5"}
	oncePer  = request{host: "old"}
)

func (q request) again(at string) request {
	q.repeats = at
	return q
}

func TestAJobIsLateOnlyAfterATick(t *testing.T) {
	w := newTable(t)
	w.run(weekdays, "1 02:00", lock.Succeeded) // a Friday
	j := w.want("3 12:00", Succeeded, "succeeded", "succeeded")
	if s := j.Schedule; s.Words != "at 02:00 on Monday to Friday" || !s.NextTick.Equal(w.time("4 02:00")) || !j.LastRun.Tick.Equal(w.time("1 02:00")) {
		t.Errorf("got %+v and %+v", s, j.LastRun)
	}
	w.want("4 02:05", Succeeded, "succeeded", "no new run since its last success")
	w.want("4 02:06", Late, "succeeded not_asked", "no host started the run scheduled for 2027-01-04 02:00 UTC")
	w.want("6 02:04", Late, "succeeded not_asked", "no host started the 2 runs scheduled since 2027-01-04 02:00 UTC")
	w.run(weekdays, "6 09:00", lock.Succeeded)
	j = w.want("6 12:00", Succeeded, "succeeded not_asked succeeded", "started 7 h after its scheduled time")
	if j.Runs[1].Periods != 2 || UnaskedReason(statusAt(w.record(), j.Now), j.Now, nil) != j.Runs[1].Text {
		t.Errorf("got %+v", j.Runs[1])
	}
}

func TestATickWhoseMachineGaveUpIsMissedBeforeItsPeriodEnds(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "1 02:00", lock.Succeeded)
	w.ask(nightly, "2 02:03")
	w.want("2 02:08", Succeeded, "succeeded waiting", "no new run since")
	j := w.want("2 02:09", Missed, "succeeded missed", "missed")
	if statusAt(w.record(), j.Now).State != Missed || statusAt(w.record(), j.Now).FailureOrMiss.Ending != lock.Missed {
		t.Error("the metrics or the webhook don't see the missed tick")
	}
	w.want("2 02:08", Succeeded, "succeeded waiting", "") // the record is unchanged
	w.run(nightly, "2 09:00", lock.Succeeded)
	w.want("2 09:01", Succeeded, "succeeded succeeded", "")
}

func TestATickMayWaitForTheRunOfAnEarlierOne(t *testing.T) {
	w := newTable(t)
	token := w.apply(w.command(nightly, "1 02:00"))
	w.ask(nightly, "2 02:00")
	w.want("2 03:00", Slow, "running waiting", "")
	w.end(token, "2 03:00", lock.Succeeded)
	w.want("2 03:01", Missed, "succeeded missed", "missed: the lock was held by a job[1] when the job was started")
}

func TestAFrequentJobIsLateByItsNextTick(t *testing.T) {
	w := newTable(t)
	w.run(request{host: "a", text: "* * * * *"}, "1 10:00", lock.Succeeded)
	w.want("1 10:02", Succeeded, "succeeded", "")
	w.want("1 10:03", Late, "succeeded not_asked", "no host started the 2 runs")
	w.want("31 10:03", Late, "succeeded not_asked", "no host started the 100 or more runs")
}

func TestAnOutageExplainsOnlyItsOwnTicks(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "1 02:00", lock.Succeeded)
	j := w.record()
	outage := func(from, to string) {
		j.Outages = append(j.Outages, lock.Outage{From: unix(w.time(from)), To: unix(w.time(to))})
	}
	outage("2 01:50", "2 02:30")
	const text = "no request arrived for the run scheduled for 2027-01-02 02:00 UTC: the server was unavailable from about 2027-01-02 01:50 UTC to 2027-01-02 02:30 UTC"
	w.wantOf(j, "2 02:30", Late, "succeeded not_asked", text)
	got := w.wantOf(j, "3 02:30", Late, "succeeded not_asked not_asked", "no host started the run scheduled for 2027-01-03")
	if !got.Runs[1].Outage || got.Runs[2].Outage {
		t.Errorf("got %+v", got.Runs)
	}

	outage("5 02:03", "6 09:00")
	w.wantOf(j, "6 09:00", Late, "succeeded not_asked not_asked not_asked", "no request arrived for the 2 runs scheduled since 2027-01-05 02:00 UTC: the server")
	outage("7 02:06", "7 09:00")
	w.wantOf(j, "7 09:00", Late, "succeeded not_asked not_asked not_asked not_asked",
		"no host started the run scheduled for 2027-01-07 02:00 UTC; in total, 6 runs are missing since 2027-01-02 02:00 UTC")
}

func TestAMachineWithoutTheScheduleCountsAsAsking(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "1 02:00", lock.Succeeded)
	w.run(oncePer, "2 02:00", lock.Succeeded)
	w.want("3 02:04", Succeeded, "succeeded succeeded", "")
	w.want("3 02:06", Late, "succeeded succeeded not_asked", "no host started the run scheduled for 2027-01-03")
}

func TestANewScheduleHasNoUnaskedPast(t *testing.T) {
	w := newTable(t)
	w.run(request{host: "a", text: "@monthly"}, "1 00:00", lock.Succeeded)
	w.run(nightly, "9 02:00", lock.Succeeded)
	j := w.want("9 12:00", Succeeded, "succeeded succeeded", "")
	if !j.DoneUntil.Equal(w.time("10 02:00")) {
		t.Errorf("done until %v", j.DoneUntil)
	}
}

func TestAConflictNamesBothMachinesAndEndsByItself(t *testing.T) {
	w, other := newTable(t), request{host: "b", text: "0 5 * * *"}
	w.run(nightly, "1 02:00", lock.Succeeded)
	w.run(other, "1 05:00", lock.Succeeded)
	w.want("1 12:00", Succeeded, "", "")
	w.run(nightly, "2 02:00", lock.Succeeded)
	w.want("2 03:00", Conflict, "succeeded succeeded succeeded", "a has '0 2 * * *' in UTC, but b has '0 5 * * *' in UTC")
	w.want("2 05:06", Succeeded, "", "")

	other.host = nightly.host
	w.run(other, "2 05:07", lock.Succeeded)
	w.want("2 06:00", Conflict, "", "a has started it with '0 5 * * *' in UTC, then with '0 2 * * *' in UTC, then with the first again")
}

func TestARepeatOfAnEarlierPeriodDoesNotChangeTheState(t *testing.T) {
	for _, q := range []request{nightly, oncePer} {
		w := newTable(t)
		w.run(q, "20 02:00", lock.Succeeded)
		w.run(q.again("3 02:00"), "20 09:00", lock.Failed)
		j := w.want("20 12:00", Succeeded, "succeeded failed", "a run for an earlier scheduled time didn't succeed: failed")
		if !j.LastRun.Again {
			t.Errorf("the last run is %+v", j.LastRun)
		}
		w.run(q, "21 02:00", lock.Interrupted)
		for range lock.MaxRuns + 1 {
			w.run(q.again("3 02:00"), "21 09:00", lock.Succeeded)
			w.want("21 12:00", Failing, "", "interrupted")
		}
		w.run(q.again("21 02:00"), "21 13:00", lock.Succeeded)
		w.want("21 14:00", Succeeded, "", "")
	}
}

func TestARepeatFillsTheGapThatItMakesUpFor(t *testing.T) {
	for _, q := range []request{nightly, oncePer} {
		w := newTable(t)
		w.run(q, "1 02:00", lock.Succeeded)
		w.run(q, "3 02:00", lock.Succeeded)
		w.want("3 12:00", Succeeded, "succeeded not_asked succeeded", "")
		w.run(q.again("2 02:00"), "3 13:00", lock.Succeeded)
		w.want("3 14:00", Succeeded, "succeeded succeeded succeeded", "")
	}
}

func TestARunWithoutAnOutcomeCuresNoFailure(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "1 02:00", lock.Finished)
	w.want("1 12:00", Finished, "finished", "result unknown")
	w.run(nightly, "2 02:00", lock.Failed)
	w.run(nightly, "3 02:00", lock.Finished)
	w.want("3 12:00", Failing, "finished failed finished", "failed; a later run didn't report its result")
}

func TestASuccessInTheFutureIsABadState(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "20 02:00", lock.Succeeded)
	j := w.want("1 12:00", Impossible, "succeeded", "its history contains a time in the future, 2027-01-20 02:00 UTC")
	if !j.State.Bad() || !j.DoneUntil.IsZero() {
		t.Errorf("got %+v, want a bad state that promises no skips", j)
	}
}

func TestAScheduleThatThisNodeCannotReadIsStillWatched(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "1 02:00", lock.Succeeded)
	j := w.record()
	j.Plan.Zone = "Europe/Future"
	w.wantOf(j, "2 02:04", Succeeded, "succeeded", "")
	w.wantOf(j, "9 02:06", Late, "succeeded not_asked", "no host started the run scheduled for 2027-01-02")
}

func TestAMissedStartDoesNotHideTheFailureBeforeIt(t *testing.T) {
	w := newTable(t)
	w.run(request{host: "a", text: "0 2 * * *"}, "1 02:00", lock.Failed)
	late := w.want("2 03:00", Late, "failed not_asked", "no host started")
	record := w.record()
	record.Overdue = day
	overdue := w.wantOf(record, "2 03:00", Overdue, "failed not_asked", "no success")
	for _, j := range []Job{late, overdue} {
		if !strings.HasSuffix(j.Text, "; before that: "+j.LastFailure.Text) {
			t.Errorf("%s: got %q", j.State, j.Text)
		}
	}
}

func TestTheListOfFailingJobsCountsTheLateOnesThatHaveFailed(t *testing.T) {
	var all []*Status
	var now time.Time
	for _, ending := range []lock.Ending{lock.Failed, lock.Succeeded} {
		w := newTable(t)
		w.run(request{host: "a", text: "0 2 * * *"}, "1 02:00", ending)
		now = w.time("2 03:00")
		all = append(all, &Status{Job: w.record(), State: Late})
	}
	if got := (Filter{State: Failing}).apply(all, now); got.matched != 0 || !maps.Equal(got.failed, Counts{Late: 1}) {
		t.Errorf("got %d matches and the other failures %v, want only one late job", got.matched, got.failed)
	}
	if got := (Filter{State: Failing, Text: "other"}).apply(all, now); len(got.failed) != 0 {
		t.Errorf("the search finds no job, but got %v", got.failed)
	}
}

func TestOnlyATickThatWasExpectedMakesLatenessTheCauseOfAFailure(t *testing.T) {
	w := newTable(t)
	q := request{host: "a", text: "0 2 * * *"}
	wantCause := func(at string, want State) {
		t.Helper()
		if got := statusAt(w.record(), w.time(at)).Verdict.Cause; got != want {
			t.Errorf("at %s: got the cause %q, want %q", at, got, want)
		}
	}
	w.run(q, "1 13:00", lock.Failed) // by hand, right after the job was set up
	wantCause("1 14:00", Failing)
	w.run(q, "1 15:00", lock.Succeeded)
	w.run(q, "2 13:00", lock.Failed)
	wantCause("2 14:00", Late)
}

func TestAHostsLastStartIncludesAQuickRetry(t *testing.T) {
	w := newTable(t)
	q := request{host: "a", text: "0 2 * * *"}
	w.run(q, "1 02:00", lock.Failed)
	retry := w.command(q, "1 02:00")
	retry.Wall += 4 * time.Second
	w.apply(retry)
	j := w.want("1 02:01", Failing, "failed running", "")
	if got := j.Machines[0].LastAsked; !got.Equal(Time(retry.Wall)) {
		t.Errorf("got %s, want %s", got, Time(retry.Wall))
	}

	waited := w.record()
	waited.Askers = []lock.Asker{{Host: "a", At: retry.Wall - time.Hour}}
	if got, want := machinesOf(waited)[0].LastAsked, Time(retry.Wall-time.Hour); !got.Equal(want) {
		t.Errorf("after a wait for the lock: got %s, want %s", got, want)
	}
}
