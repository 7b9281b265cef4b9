package service

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const watchedLease = 15 * time.Second

// watchedRun is a run that holds no lock, as its client knows it.
type watchedRun struct {
	*machine
	fields wire.Fields
	began  time.Time
}

// begin starts a watched run, and sends nothing.
func (m *machine) begin(x wire.Fields) *watchedRun {
	m.sent++
	x.Run, x.Lease = m.sent, watchedLease
	return &watchedRun{m, x, time.Now()}
}

func (r *watchedRun) send(outcome uint64) {
	x := r.fields
	x.Outcome, x.Waited = outcome, time.Since(r.began)
	if x.Clock != 0 {
		x.Clock += uint64(x.Waited.Milliseconds())
	}
	r.w.s.ReportRun(r.session, 1, "k", &x)
	r.Flush()
	synctest.Wait()
}

// tell sends a report, and returns its answer. The outcome 0 says that the run goes on.
func (r *watchedRun) tell(outcome uint64) Answer {
	r.w.t.Helper()
	r.send(outcome)
	r.w.commitAll()
	return r.answer(Watched)
}

// pass lets time pass, in which the leader commits.
func (w *world) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); w.commitAll() {
		step := time.Second
		if j := w.s.Job("k"); j == nil || !j.InProgress() {
			step = lock.Beat
		}
		w.sleep(min(step, time.Until(end)))
	}
}

// wantJob checks the job as operators see it. outcomes are those of its runs, oldest first.
func (w *world) wantJob(state jobs.State, outcomes string) jobs.Job {
	w.t.Helper()
	j := jobs.Explained(w.s.Job("k"), time.Now(), nil)
	var got []string
	for _, r := range j.Runs {
		got = append(got, r.Outcome)
	}
	if j.State != state || j.Alerting != state.Bad() || outcomes != "*" && strings.Join(got, " ") != outcomes {
		w.t.Fatalf("at %v: got %s (%s) with %q, want %s with %q", time.Since(midnight), j.State, j.Text, got, state, outcomes)
	}
	return j
}

func TestAWatchedRunBlocksNobodyAndItsSuccessCounts(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		run := a.begin(cron("@daily"))
		run.tell(0)
		if j := w.wantJob(jobs.Running, "running"); !j.Watched || w.s.Key("k").Held || w.slow.Len() != 0 {
			t.Errorf("got %+v", j)
		}

		x := cron("@daily")
		x.Wait = time.Hour
		token := b.ask(x, Granted).Token
		waiter := w.machine("web-3")
		waiter.ask(x, Queued)
		run.tell(wire.OutcomeSucceeded)
		waiter.answer(Skipped)

		b.report(token, wire.OutcomeSucceeded, 0)
		b.answer(Released)
		if j := w.wantJob(jobs.Succeeded, "succeeded succeeded"); j.Watched {
			t.Error("the job is only watched after a run with the lock")
		}
	})
}

func TestTheNumberOfAWatchedRunIsNoToken(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		number := a.begin(wire.Fields{}).tell(0).Token
		a.renew("k", number, time.Second)
		w.commitAll()
		a.answer(NotCurrent)
		if token := a.ask(wire.Fields{}, Granted).Token; token <= number {
			t.Errorf("got the token %d after the number %d", token, number)
		}
	})
}

func TestOverlappingWatchedRunsAreEachRecordedAndHideNoFailure(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		var runs []*watchedRun
		for range 3 {
			runs = append(runs, a.begin(wire.Fields{}))
			runs[len(runs)-1].tell(0)
			w.pass(time.Second)
		}
		runs[1].tell(wire.OutcomeFailed)
		w.wantJob(jobs.Failing, "running failed running")
		runs[0].tell(wire.OutcomeSucceeded)
		w.wantJob(jobs.Failing, "succeeded failed running")
		for range 2 {
			runs[2].tell(wire.OutcomeSucceeded)
			runs[2].tell(0) // it was delayed
		}
		w.wantJob(jobs.Failing, "succeeded failed succeeded")
		a.begin(wire.Fields{}).tell(wire.OutcomeSucceeded)
		w.wantJob(jobs.Succeeded, "succeeded failed succeeded succeeded")
	})
}

func TestWatchedRunsCountByTheirTimesWhateverTheOrderOfTheirReports(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		older := a.begin(wire.Fields{})
		w.pass(time.Minute)
		a.begin(wire.Fields{}).tell(wire.OutcomeFailed)
		older.tell(wire.OutcomeSucceeded)
		w.wantJob(jobs.Failing, "succeeded failed")
	})
}

func TestMoreWatchedRunsThanFitAreRecordedAtTheirEnd(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		var runs []*watchedRun
		for i := range lock.MaxWatched + 2 {
			runs = append(runs, a.begin(wire.Fields{}))
			runs[i].tell(0)
		}
		for _, r := range runs {
			r.tell(wire.OutcomeFailed)
		}
		w.wantJob(jobs.Failing, strings.TrimSpace(strings.Repeat("failed ", len(runs))))
	})
}

func TestTheLastReportAloneRecordsAWatchedRun(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		run := a.begin(cron("@daily"))
		w.pass(time.Hour)
		run.tell(wire.OutcomeSucceeded)
		got := w.wantJob(jobs.Succeeded, "succeeded").LastRun
		if !got.Start.Equal(midnight) || !got.Tick.Equal(midnight) || got.Duration != time.Hour.Milliseconds() {
			t.Errorf("got %+v", got)
		}
	})
}

func TestAWatchedRunWhoseMachineFallsSilentIsLostUntilItReports(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		run := a.begin(cron("@daily"))
		number := run.tell(0).Token
		for range 2 {
			w.pass(watchedLease)
			w.wantJob(jobs.Failing, "lost")
			if again := run.tell(0).Token; again != number {
				t.Errorf("got the number %d, then %d", number, again)
			}
			w.wantJob(jobs.Running, "running")
		}
		if j := w.s.Job("k"); j.FailedPeriods != 0 || j.LastFailure.Token != 0 {
			t.Errorf("the run still counts as a failure: %+v", j)
		}

		w.pass(watchedLease)
		run.tell(wire.OutcomeSucceeded)
		w.wantJob(jobs.Succeeded, "succeeded")
	})
}

func TestAWatchedRunThatEndsWhileTheLeaderIsSuspendedHasAnUnknownResult(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		a.begin(cron("@daily")).tell(0)
		b.send(1, "other", wire.Fields{}) // its entry stays in flight
		w.sleep(2 * watchedLease)
		w.commitAll()
		w.wantJob(jobs.Running, "running")
		w.pass(watchedLease)
		w.wantJob(jobs.Finished, "finished")
	})
}

func TestAWatchedSuccessThatAnAcquireCouldNotHaveCompletesNoTick(t *testing.T) {
	ahead := func(x *wire.Fields) { x.Start, x.Clock = at(25*time.Hour), at(25*time.Hour) }
	for code, spoil := range map[string]func(*wire.Fields){
		wire.CodeClock:    ahead,
		wire.CodeSchedule: func(x *wire.Fields) { x.Zone = "Mars/Olympus" },
	} {
		withMachines(t, func(w *world, a, b *machine) {
			x := cron("@daily")
			spoil(&x)
			if got := a.begin(x).tell(wire.OutcomeSucceeded).Ext; got.Code != code || got.Tick != 0 {
				t.Errorf("got %+v, want %s", got, code)
			}
			w.wantJob(jobs.Succeeded, "succeeded")
			b.ask(cron("@daily"), Granted)
		})
	}
}

func TestAWatchedRunLearnsOfAPauseADonePeriodAndAStop(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		b.succeed(cron("@daily"))
		w.pause(time.Hour, nil)
		run := a.begin(cron("@daily"))
		first := run.tell(0)
		if x := first.Ext; x.PausedUntil != at(time.Hour) || x.SucceededBy != "web-2" || x.Stop {
			t.Errorf("got %+v", x)
		}
		if j := w.wantJob(jobs.Paused, "succeeded running"); !strings.Contains(j.Text, "still runs") {
			t.Errorf("got %q", j.Text)
		}

		w.stop(first.Token, 0, nil)
		if x := run.tell(0).Ext; !x.Stop {
			t.Errorf("got %+v", x)
		}
		run.tell(wire.OutcomeInterrupted)
		w.stop(first.Token, 0, ErrNotCurrent)
		if got := w.s.Job("k").LastFailure; got.Stopped.At == 0 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestAWatchedJobIsSlowAndLateLikeAnyOther(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		x := cron("@hourly")
		x.WarnAfter = 5 * time.Second
		run := a.begin(x)
		run.tell(0)
		w.pass(6 * time.Second)
		w.wantJob(jobs.Slow, "running")
		run.tell(wire.OutcomeSucceeded)
		w.pass(time.Hour + 5*time.Minute)
		w.wantJob(jobs.Late, "succeeded not_asked")
	})
}

func TestAReportWithoutAnOutcomeIsBusyAndItsSessionGoesOn(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		run := a.begin(wire.Fields{})
		run.send(wire.OutcomeFailed)
		w.lose(true)
		run.answer(Busy)
		run.tell(wire.OutcomeFailed)
		w.wantJob(jobs.Failing, "failed")
	})
}
