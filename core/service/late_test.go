package service

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/race"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// storedResult is the result of a watched run that no server has heard of.
type storedResult struct {
	*watchedRun
	outcome uint64
	ended   time.Time
}

// store ends the run now.
func (r *watchedRun) store(outcome uint64) *storedResult {
	return &storedResult{r, outcome, time.Now()}
}

// deliver sends the result. Its later copies are marked as resent.
func (r *storedResult) deliver() Answer {
	x := r.fields
	x.Outcome, x.Waited, x.Ago = r.outcome, r.ended.Sub(r.began), max(time.Since(r.ended), time.Millisecond)
	if x.Clock != 0 {
		x.Clock = uint64(time.Now().UnixMilli())
	}
	r.fields.Resent = true
	r.w.s.ReportRun(r.session, 1, "k", &x)
	r.Flush()
	synctest.Wait()
	r.w.commitAll()
	return r.take()[0].Answer
}

func (r *storedResult) wantCode(code string) {
	r.w.t.Helper()
	got := r.deliver()
	if got.Ext.Code != code || (got.Outcome == Watched) != (code == "") {
		r.w.t.Fatalf("got %s %+v, want the code %q", letter[got.Outcome], got.Ext, code)
	}
}

func (w *world) forget() {
	w.t.Helper()
	w.operate(nil, func(done func(error)) { w.s.ResetJob("k", true, done) })
}

func TestALateResultHasItsTrueTimesAndCountsOnceForItsOwnTick(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		a.declare("crontab", "@hourly")
		w.pass(time.Hour)
		run := a.begin(cron("@hourly"))
		w.pass(time.Minute)
		result := run.store(wire.OutcomeSucceeded)
		w.pass(time.Hour)
		result.wantCode("")
		result.wantCode("")

		got := w.wantJob(jobs.Succeeded, "succeeded").LastRun
		start := midnight.Add(time.Hour)
		if !got.Start.Equal(start) || !got.Tick.Equal(start) || !got.End.Equal(start.Add(time.Minute)) {
			t.Errorf("got %+v", got)
		}
		b.ask(cron("@hourly"), Granted)
	})
}

func TestALateResultOverridesNoNewerOne(t *testing.T) {
	for newer, want := range map[uint64]jobs.State{wire.OutcomeSucceeded: jobs.Succeeded, wire.OutcomeFailed: jobs.Failing} {
		withMachines(t, func(w *world, a, _ *machine) {
			x := cron("@hourly")
			x.Overdue, x.LateAfter, x.AlertAfter = 48*time.Hour, time.Minute, 7
			older := a.begin(x).store(wire.OutcomeSucceeded + wire.OutcomeFailed - newer)
			w.pass(time.Hour)
			a.begin(cron("@hourly")).tell(newer)
			before := w.s.Job("k")
			w.pass(time.Minute)
			older.wantCode("")

			w.wantJob(want, "*")
			j := w.s.Job("k")
			hasSameSettings := j.Plan == before.Plan && j.Overdue == 0 && j.AlertAfter == 0
			if !hasSameSettings || len(j.Runs) != 2 || j.FailedPeriods != before.FailedPeriods || j.Asker("web-1").At != before.Asker("web-1").At {
				t.Errorf("got %+v after %+v", j, before)
			}
		})
	}
}

func TestALateResultChangesNoScheduleAndCompletesNoPeriodOfAnother(t *testing.T) {
	for name, change := range map[string]func(*machine){
		"a declaration": func(m *machine) { m.declare("crontab", "@hourly") },
		"a run":         func(m *machine) { m.begin(cron("@hourly")).tell(wire.OutcomeFailed) },
	} {
		withMachines(t, func(w *world, a, b *machine) {
			a.begin(cron("@daily")).tell(wire.OutcomeFailed)
			daily, weekly := a.begin(cron("@daily")), a.begin(oncePer(7*24*time.Hour))
			results := []*storedResult{daily.store(wire.OutcomeSucceeded), weekly.store(wire.OutcomeSucceeded)}
			w.pass(time.Second)
			change(a)
			for _, r := range results {
				if x := r.deliver().Ext; x.Conflict || x.Code != "" {
					t.Errorf("%s: got %+v", name, x)
				}
			}
			if j := w.s.Job("k"); j.Plan.Text != "@hourly" || j.Period != 0 || j.Rival(unixOf(time.Now())) != nil {
				t.Errorf("%s: got %+v", name, j)
			}
			b.ask(oncePer(time.Hour), Granted)
		})
	}
}

func TestAMachineWhoseResultsAreAllLateStillSetsItsJobUp(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		first := a.begin(cron("@daily")).store(wire.OutcomeSucceeded)
		w.pass(time.Hour)
		second := a.begin(cron("@hourly")).store(wire.OutcomeSucceeded)
		w.pass(time.Hour)
		x := cron("@hourly")
		x.Overdue, x.WarnAfter = 3*time.Hour, time.Minute
		third := a.begin(x).store(wire.OutcomeSucceeded)
		w.pass(time.Second)

		first.wantCode("")
		second.wantCode("")
		if got := w.s.Job("k").Plan.Text; got != "@hourly" {
			t.Errorf("got the schedule %q", got)
		}
		a.declare("crontab", "@hourly")
		third.wantCode("")
		if j := w.s.Job("k"); j.Overdue != x.Overdue || j.WarnAfter != x.WarnAfter || j.Done().For != 2*time.Hour+unixOf(midnight) {
			t.Errorf("got %+v", j)
		}
	})
}

func TestALateResultRevivesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		hasRun bool
		end    func(*machine)
		code   string
	}{
		"forgotten":               {true, func(m *machine) { m.w.forget() }, wire.CodeOutdated},
		"withdrawn without a run": {false, func(m *machine) { m.declare("crontab", "") }, wire.CodeOutdated},
		"withdrawn":               {true, func(m *machine) { m.declare("crontab", "") }, ""},
	} {
		withMachines(t, func(w *world, a, _ *machine) {
			a.declare("crontab", "@hourly")
			if c.hasRun {
				a.begin(cron("@hourly")).tell(wire.OutcomeSucceeded)
			}
			w.pass(time.Hour)
			x := cron("@hourly")
			x.Overdue = time.Hour
			result := a.begin(x).store(wire.OutcomeFailed)
			w.pass(time.Second)
			c.end(a)
			w.pass(time.Second)
			result.wantCode(c.code)

			j := w.s.Job("k")
			if j != nil && (!j.Retired || j.Plan.ID != 0 || j.Overdue != 0 || len(j.Askers) > 0 || len(j.Runs) != 2) {
				t.Errorf("%s: got %+v", name, j)
			}
			if (j == nil) != (c.code != "") {
				t.Errorf("%s: got %+v", name, j)
			}

			next := a.begin(cron("@hourly")).store(wire.OutcomeFailed)
			w.pass(time.Second)
			next.wantCode("")
			w.wantJob(jobs.Failing, "*")
		})
	}
}

func TestALateResultBringsNoOverdueLimitBackToAWithdrawnJob(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		a.declare("crontab", "@hourly")
		a.begin(cron("@hourly")).tell(wire.OutcomeSucceeded)
		w.pass(time.Minute)
		result := a.begin(wire.Fields{Options: wire.Options{Overdue: time.Hour}}).store(wire.OutcomeSucceeded)
		w.pass(time.Second)
		a.declare("crontab", "")
		result.wantCode("")
		if j := w.s.Job("k"); !j.Retired || j.Overdue != 0 {
			t.Errorf("got %+v", j)
		}
	})
}

// The machine's clock was an hour ahead at the start, and was corrected during the run.
func TestALateResultCompletesNoTickThatCameAfterItsRun(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		x := cron("@hourly")
		x.Start += uint64(time.Hour.Milliseconds())
		result := a.begin(x).store(wire.OutcomeSucceeded)
		w.pass(time.Hour)
		got := result.deliver()
		if got.Outcome != Watched || got.Ext.Code != wire.CodeClock || !strings.Contains(got.Ext.Message, "1h0m0s ahead") {
			t.Errorf("got %+v", got.Ext)
		}
		b.ask(cron("@hourly"), Granted)
	})
}

func TestALateSignOfLifeDoesNotMoveItsRunToTheNextTick(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		const schedule = "*/5 * * * *"
		w.pass(5*time.Minute - 20*time.Second)
		delayed := a.begin(cron(schedule))
		w.pass(21 * time.Second)
		b.begin(cron(schedule)).tell(wire.OutcomeFailed)
		delayed.tell(0)
		delayed.tell(wire.OutcomeSucceeded)
		b.ask(cron(schedule), Granted)
	})
}

func TestAResentResultIsNotCountedAgainAfterItHasLeftTheRecord(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		var rec recorder
		w.reportTo(&rec)
		sent, unsent := a.begin(wire.Fields{}).store(wire.OutcomeTimedOut), a.begin(wire.Fields{}).store(wire.OutcomeFailed)
		sent.wantCode("")
		for range lock.MaxRuns {
			w.pass(time.Minute)
			a.begin(wire.Fields{}).tell(wire.OutcomeFailed)
		}
		runs := w.s.Job("k").Runs
		sent.wantCode(wire.CodeOutdated)
		unsent.wantCode("")
		if len(rec.runs) != lock.MaxRuns+2 || !slices.Equal(runs, w.s.Job("k").Runs) {
			t.Errorf("got %d ends, and %+v", len(rec.runs), w.s.Job("k").Runs)
		}
	})
}

// Two machines watch a job, and one locks it. The results of the first two arrive at any time, in any order, and several times.
func TestNoLateResultSkipsATickWithoutASuccess(t *testing.T) {
	for seed := range race.Fewer[uint64](40, 4) {
		withMachines(t, func(w *world, a, b *machine) {
			f := &lateFleet{w: w, random: rand.New(rand.NewPCG(seed, 70)), watchers: []*machine{a, b}, locker: w.machine("db-3")}
			w.reportTo(&f.events)
			for range 60 {
				f.playTick()
			}
			if f.skips == 0 || f.grants == 0 {
				t.Fatalf("seed %d: %d skips and %d grants show nothing", seed, f.skips, f.grants)
			}
			if f.fault != "" {
				t.Fatalf("seed %d: %s", seed, f.fault)
			}
		})
	}
}

type lateFleet struct {
	w        *world
	random   *rand.Rand
	watchers []*machine
	locker   *machine
	events   recorder

	stored        []*storedResult
	succeeded     bool // a run that began in the current tick has
	skips, grants int
	fault         string
}

// playTick plays one period of five minutes. Watchers can start so late in it that they seem early for the next.
func (f *lateFleet) playTick() {
	const schedule, gap = "*/5 * * * *", 5 * time.Minute
	tick := time.Now()
	f.succeeded = false
	idle := slices.Clone(f.watchers)
	for _, offset := range []time.Duration{time.Second, time.Minute, 4 * time.Minute, gap - 20*time.Second} {
		f.w.pass(time.Until(tick.Add(offset)))
		if len(idle) > 0 && f.random.IntN(3) == 0 {
			i := f.random.IntN(len(idle))
			outcome := wire.OutcomeSucceeded + f.random.Uint64N(2)
			f.stored = append(f.stored, idle[i].begin(cron(schedule)).store(outcome))
			f.succeeded = f.succeeded || outcome == wire.OutcomeSucceeded
			idle = slices.Delete(idle, i, i+1)
		}
		f.deliverSome()
		if offset <= 4*time.Minute && f.random.IntN(2) == 0 {
			f.runLocked(schedule)
		}
	}
	f.w.pass(time.Until(tick.Add(gap)))
	f.disturb()

	ended := map[uint64]bool{}
	for _, e := range f.events.runs {
		if e.Run.Watch != 0 && ended[e.Run.Watch] {
			f.fault = fmt.Sprintf("a run counts twice: %+v", e.Run)
		}
		ended[e.Run.Watch] = true
	}
}

func (f *lateFleet) deliverSome() {
	for range min(f.random.IntN(3), len(f.stored)) {
		i := len(f.stored) - 1 - f.random.IntN(1+f.random.IntN(len(f.stored)))
		f.stored[i].deliver()
		if f.random.IntN(3) == 0 {
			f.stored = slices.Delete(f.stored, i, i+1)
		}
	}
}

func (f *lateFleet) runLocked(schedule string) {
	m := f.locker
	m.sent++
	m.send(m.sent, "k", cron(schedule))
	f.w.commitAll()
	got := m.take()[0].Answer
	if got.Outcome == Skipped {
		f.skips++
		if !f.succeeded {
			f.fault = fmt.Sprintf("skipped at %v because of %+v", time.Since(midnight), f.w.s.Job("k").Done())
		}
		return
	}
	f.grants++
	outcome := wire.OutcomeSucceeded + min(f.random.Uint64N(4), 1)
	m.report(got.Token, outcome, 0)
	m.answer(Released)
	f.succeeded = f.succeeded || outcome == wire.OutcomeSucceeded
}

func (f *lateFleet) disturb() {
	switch f.random.IntN(12) {
	case 0:
		f.watchers[0].declare("crontab", "*/5 * * * *")
	case 1:
		f.watchers[0].declare("crontab", "")
	case 2:
		f.w.s.ResetJob("k", true, func(error) {})
		f.w.commitAll()
	}
}

func TestAFullRoomNamesItselfAndTheJobThatMakesRoom(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		var seen overloads
		w.s.overload = &seen
		x := &wire.Fields{Lease: time.Second, Options: wire.Options{Run: 1, Outcome: wire.OutcomeSucceeded}}
		for i := range lock.MaxWatchedJobs {
			w.s.ReportRun(a.session, 1, fmt.Sprint(i), x)
			if i%maxRound == 0 {
				w.commitAll()
			}
		}
		w.commitAll()
		a.Flush()
		a.take()

		result := a.begin(wire.Fields{}).store(wire.OutcomeFailed)
		if got := result.deliver().Ext; got != watchedJobsFullFields {
			t.Errorf("got %+v", got)
		}
		w.sleep(31 * 24 * time.Hour)
		result.wantCode("")
		if !slices.Equal(seen.dropped, []string{"0"}) {
			t.Errorf("dropped %q", seen.dropped)
		}
	})
}
