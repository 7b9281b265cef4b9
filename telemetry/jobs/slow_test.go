package jobs

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// timeline is a table whose runs follow each other.
type timeline struct {
	*table
	now    time.Duration // Unix time
	period time.Duration
	alerts lock.Alerts
	token  uint64 // of the current run
}

func newTimeline(t *testing.T, level uint32, period time.Duration) *timeline {
	w := &timeline{table: &table{t, lock.New()}, period: period}
	w.machine.Apply(&lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindLevel, Level: level}}}, &lock.Outcome{})
	w.now = unix(w.time("1 00:00"))
	return w
}

// request returns the command of a run that starts now.
func (w *timeline) request(kind lock.Kind) lock.Command {
	options := &lock.Options{Job: true, Alerts: w.alerts}
	if w.period != 0 {
		options.Schedule = lock.Schedule{Period: w.period, Start: w.now, End: w.now.Truncate(w.period) + w.period, Zone: "UTC +00:00/+00:00"}
	}
	return lock.Command{Kind: kind, Lease: time.Second, Wall: w.now, Holder: lock.Holder{Name: "a job[1]"}, Options: options}
}

func (w *timeline) begin() {
	c := w.request(lock.KindHold)
	c.Claim = lock.Claim{1, byte(w.token)}
	w.token = w.apply(c)
	if w.token == 0 {
		w.t.Fatal("the run got no lock")
	}
}

func (w *timeline) finish(e lock.Ending) {
	kind := lock.KindFinish
	if e == lock.Interrupted {
		kind = lock.KindInterrupt
	}
	w.apply(lock.Command{Kind: kind, Token: w.token, Report: lock.Report{Ending: e}, Wall: w.now})
}

// succeed records a success of each duration, in a period of its own.
func (w *timeline) succeed(durations ...time.Duration) {
	for _, d := range durations {
		w.begin()
		w.now += d
		w.finish(lock.Succeeded)
		w.now = w.now.Truncate(w.period) + w.period
	}
}

func (w *timeline) succeedOften(d time.Duration) {
	for range lock.MaxRuns + 1 {
		w.succeed(d)
	}
}

func (w *timeline) reset() { w.apply(lock.Command{Kind: lock.KindReset, Wall: w.now}) }

func (w *timeline) wantLimit(want time.Duration) {
	w.t.Helper()
	got := WarnAfter(w.record())
	if got != want {
		w.t.Errorf("the limit is %s, want %s", got, want)
	}
}

func TestAHangAfterAStallAlertsAsSoonAsTheStall(t *testing.T) {
	w := newTimeline(t, lock.Level, time.Minute)
	w.succeed(time.Second)
	for range 3 {
		w.begin()
		w.now += 61 * time.Second
		j := Explained(w.record(), Time(w.now), nil)
		if j.State != Slow || j.Text != "still running for 1 min 1 s, normally 1 s" || j.Steps[1].Text != SlowHint {
			t.Fatalf("got %+v", j)
		}
		w.now += 8*time.Hour - 61*time.Second
		w.finish(lock.Succeeded)
		w.wantLimit(time.Minute)
	}
}

func TestWhichSuccessesRaiseTheLimit(t *testing.T) {
	const m = time.Minute
	for name, c := range map[string]struct {
		took []time.Duration // by an hourly job
		want time.Duration
	}{
		"one at the limit":             {[]time.Duration{m, 6 * m}, 18 * m},
		"none above it":                {[]time.Duration{m, 6*m + 1}, 6 * m},
		"none after an instant one":    {[]time.Duration{0, 6 * m}, 5*m + 1},
		"small steps":                  {[]time.Duration{20 * m, 60 * m, 72 * m}, 90 * m},
		"a slow first one":             {[]time.Duration{80 * m}, 100 * m},
		"not if the second is quick":   {[]time.Duration{80 * m, m}, 6 * m},
		"if the job outlasts its hour": {[]time.Duration{80 * m, 70 * m, m}, 100 * m},
		"no stall of such a job":       {[]time.Duration{80 * m, 500 * m}, 100 * m},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTimeline(t, lock.Level, time.Hour)
			w.succeed(c.took...)
			w.wantLimit(c.want)
		})
	}
}

func TestAJobThatHasGrownIsSlowUntilAReset(t *testing.T) {
	w := newTimeline(t, lock.Level, day)
	w.succeed(10 * time.Minute)
	w.succeedOften(time.Hour)
	w.wantLimit(30 * time.Minute)
	w.reset()
	w.wantLimit(3 * time.Hour)
	w.succeed(time.Minute, 4*time.Hour)
	w.wantLimit(3 * time.Hour)
}

func TestSuccessesWithinAnOwnLimitCountAfterItsRemoval(t *testing.T) {
	w := newTimeline(t, lock.Level, day)
	w.succeed(time.Minute)
	w.alerts.WarnAfter = 2 * time.Hour
	w.succeed(time.Hour, 5*time.Hour)
	w.alerts.WarnAfter = 0
	w.succeed(time.Minute)
	w.wantLimit(3 * time.Hour)
}

func TestALateResultOfAStallRaisesNoLimit(t *testing.T) {
	w := newTimeline(t, lock.Level, time.Hour)
	report := func(id uint64, hoursAgo, took time.Duration) {
		now := w.now
		w.now -= hoursAgo * time.Hour
		c := w.request(lock.KindReport)
		c.Wall, c.Report.Ending, c.Notice = now, lock.Succeeded, &lock.Notice{Watch: id, Ran: took, Ago: now - w.now - took}
		w.apply(c)
		w.now = now
	}
	report(1, 1, time.Minute)
	report(2, 2, 50*time.Minute)
	w.wantLimit(6 * time.Minute)
	report(3, 3, 4*time.Minute)
	w.wantLimit(12 * time.Minute)
}

func TestAWatchedJobThatStartsEveryMinuteMayRunForFiveMinutes(t *testing.T) {
	// Below the level, the table must learn exactly what a node without that level learns.
	for level, longest := range map[uint32]time.Duration{lock.FleetLevel: time.Second, lock.CorrectionLevel: 80 * time.Second} {
		w := newTimeline(t, level, time.Minute)
		for i, took := range []time.Duration{time.Second, 80 * time.Second, time.Hour} {
			c := w.request(lock.KindReport)
			w.now += took
			c.Wall, c.Report.Ending, c.Notice = w.now, lock.Succeeded, &lock.Notice{Watch: uint64(i + 1), Ran: took}
			w.apply(c)
			w.wantLimit(5 * time.Minute)
			w.now = w.now.Truncate(time.Minute) + time.Minute
		}

		c := w.request(lock.KindReport)
		c.Notice = &lock.Notice{Watch: 4}
		w.apply(c)
		j := w.record()
		if j.Longest != longest || IsSlow(j, Time(w.now+4*time.Minute)) || !IsSlow(j, Time(w.now+6*time.Minute)) {
			t.Errorf("level %d: the longest success is %s, and the run is slow at %s", level, j.Longest, SlowAt(j))
		}
	}

	locked := newTimeline(t, lock.Level, time.Minute)
	locked.succeed(time.Second)
	locked.wantLimit(time.Minute)
}

func TestAStallWithoutAnOutcomeRaisesNoLimit(t *testing.T) {
	w := newTimeline(t, lock.Level, 0)
	for _, took := range []time.Duration{time.Minute, time.Hour} {
		w.begin()
		w.now += took
		w.finish(lock.Finished)
	}
	w.wantLimit(6 * time.Minute)
}

func TestAStallFromALowerLevelCountsUntilAReset(t *testing.T) {
	w := newTimeline(t, lock.WatchLevel, time.Minute)
	w.succeed(time.Second, 8*time.Hour)
	w.wantLimit(10 * time.Hour)
	w.apply(lock.Command{Kind: lock.KindLevel, Level: lock.FleetLevel})
	w.succeedOften(time.Second)
	w.wantLimit(10 * time.Hour)
	w.reset()
	w.wantLimit(time.Minute)
}

func TestTheSuccessesOfALevelWithoutLongestKeepCounting(t *testing.T) {
	w := newTimeline(t, lock.PauseLevel, day)
	w.succeed(time.Minute, time.Hour)
	w.apply(lock.Command{Kind: lock.KindLevel, Level: lock.FleetLevel})
	w.succeed(time.Minute, 4*time.Hour)
	w.wantLimit(3 * time.Hour)
}
