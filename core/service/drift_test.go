package service

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// unattended returns the fields that "ticketing run" sends under cron.
func unattended(schedule string) wire.Fields {
	x := cron(schedule)
	x.Unattended = true
	return x
}

// start asks without a wait, and lets a run succeed at once. It returns the answer to the acquire.
func (m *machine) start(x wire.Fields) Answer {
	m.w.t.Helper()
	m.sent++
	m.send(m.sent, "k", x)
	m.w.commitAll()
	got := m.take()
	if len(got) != 1 {
		m.w.t.Fatalf("got %v", got)
	}
	if got[0].Outcome == Granted {
		m.report(got[0].Token, wire.OutcomeSucceeded, 0)
		m.answer(Released)
	}
	return got[0].Answer
}

func (m *machine) skipsInSilence(x wire.Fields) {
	m.w.t.Helper()
	if got := m.ask(x, Skipped).Ext; !got.Expected || got.Needless {
		m.w.t.Fatalf("at %v: got %+v", time.Since(midnight), got.JobInfo)
	}
}

func TestCronThatStartsAJobMoreOftenThanItsScheduleIsAConflict(t *testing.T) {
	for schedule, step := range map[string]time.Duration{"*/5 * * * *": time.Minute, "* * * * *": 30 * time.Second} {
		withMachines(t, func(w *world, a, _ *machine) {
			for periods := 0; periods < 2; w.pass(step) {
				if periods > 0 {
					w.wantJob(jobs.Succeeded, "*")
				}
				got := a.start(unattended(schedule))
				if got.Outcome == Granted {
					periods++
				} else if !got.Ext.Needless || got.Ext.Expected {
					t.Fatalf("got %+v", got.Ext.JobInfo)
				}
			}
			a.ask(unattended(schedule), Skipped)
			j := w.wantJob(jobs.Conflict, "succeeded succeeded")
			if !strings.Contains(j.Text, "web-1 starts it more often than '"+schedule) || !strings.Contains(j.Advice, "crontab check") {
				t.Errorf("got %q, %q", j.Text, j.Advice)
			}
		})
	}
}

func TestTheConflictOfADriftEndsWhenTheLineOrTheFlagIsCorrected(t *testing.T) {
	drift := func(w *world, a *machine) {
		for range 4 {
			a.start(unattended("@hourly"))
			w.pass(30 * time.Minute)
		}
		w.wantJob(jobs.Conflict, "*")
	}
	withMachines(t, func(w *world, a, _ *machine) {
		drift(w, a)
		a.succeed(unattended("0,30 * * * *"))
		w.wantJob(jobs.Succeeded, "*")
	})
	withMachines(t, func(w *world, a, _ *machine) {
		drift(w, a)
		a.succeed(unattended("@hourly"))
		w.pass(time.Hour)
		w.wantJob(jobs.Conflict, "*")
		a.succeed(unattended("@hourly"))
		w.wantJob(jobs.Succeeded, "*")
	})
}

func TestADriftInOnlySomePeriodsIsAConflictToo(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		for range 16 {
			a.start(unattended("0,10,20,30,40 * * * *"))
			w.pass(10 * time.Minute)
			if time.Since(midnight) == 2*time.Hour {
				w.wantJob(jobs.Conflict, "*")
			}
		}
	})
}

func TestAStartThatWaitsForTheRunOfItsMachineIsNeedlessToo(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		token := a.ask(unattended("@hourly"), Granted).Token
		for range 3 {
			w.pass(9 * time.Second)
			a.renew("k", token, 10*time.Second)
			w.commitAll()
			a.answer(Renewed)
		}
		second, x := w.machine("web-1 job[2]"), unattended("@hourly")
		x.Wait = time.Hour
		second.ask(x, Queued)
		a.report(token, wire.OutcomeSucceeded, 0)
		if got := second.answer(Skipped).Ext; !got.Needless {
			t.Errorf("got %+v", got.JobInfo)
		}
	})
}

func TestAWatchedJobDriftsToo(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		for i := range 7 {
			run := a.begin(unattended("*/5 * * * *"))
			if got := run.tell(0).Ext; got.Needless != (i%5 != 0) {
				t.Errorf("start %d: got %+v", i, got.JobInfo)
			}
			run.tell(wire.OutcomeSucceeded)
			w.pass(time.Minute)
		}
		if j := w.wantJob(jobs.Conflict, "*"); !strings.Contains(j.Text, "would be skipped") {
			t.Errorf("got %q", j.Text)
		}
	})
}

func TestStaggeredMachinesAndNewPodsAreSilent(t *testing.T) {
	for _, newPods := range []bool{false, true} {
		withMachines(t, func(w *world, _, _ *machine) {
			var sent uint64
			for period := range 3 {
				for i := range 10 {
					name := fmt.Sprint("web-", (i+period)%10)
					if newPods {
						name += fmt.Sprint("-", period)
					}
					m := w.machine(name)
					sent++
					m.sent = sent
					if i == 0 {
						m.succeed(unattended("@hourly"))
					} else {
						m.skipsInSilence(unattended("@hourly"))
					}
					w.pass(30 * time.Second)
				}
				w.pass(55 * time.Minute)
			}
			for _, m := range w.wantJob(jobs.Succeeded, "succeeded succeeded succeeded").Machines {
				if m.Silent {
					t.Errorf("got %+v", m)
				}
			}
		})
	}
}

// Neither a library nor a run with --late-after is unattended.
func TestRetriesWithinTheLateAfterOfTheAuthorAreSilent(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		for i := range 18 {
			x := cron("@hourly")
			x.LateAfter = time.Hour
			if i%6 == 0 {
				a.succeed(x)
			} else {
				a.skipsInSilence(x)
			}
			w.pass(10 * time.Minute)
		}
		w.wantJob(jobs.Succeeded, "succeeded succeeded succeeded")
	})
}

func TestOneStartByHandRaisesNoAlert(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		a.succeed(unattended("@hourly"))
		w.pass(19 * time.Second)
		a.skipsInSilence(unattended("@hourly")) // the same start, from two lines
		for range 2 {
			w.pass(time.Second)
			if got := a.ask(unattended("@hourly"), Skipped).Ext; got.Expected { // over ssh, without a terminal
				t.Errorf("got %+v", got.JobInfo)
			}
		}
		w.wantJob(jobs.Succeeded, "succeeded")
	})
}

func TestTwoSchedulesHaveTheTicksOfBoth(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		for range 3 {
			a.succeed(unattended("0 * * * *; 20 * * * *"))
			w.pass(20 * time.Minute)
			a.succeed(unattended("20 * * * *; 0 * * * *"))
			w.pass(40 * time.Minute)
			w.wantJob(jobs.Succeeded, "*")
		}
	})
}

// work keeps a lock for a time.
func (m *machine) work(token uint64, d time.Duration) {
	for range d / (5 * time.Second) {
		m.w.pass(5 * time.Second)
		m.renew("k", token, 10*time.Second)
		m.w.commitAll()
		m.answer(Renewed)
	}
}

func TestATryBehindTheLastRunRaisesNoAlertUntilThatIsSlow(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		overlap := func(state jobs.State) {
			token := a.ask(unattended("* * * * *"), Granted).Token
			for minute := range 3 {
				if got := b.ask(unattended("* * * * *"), TimedOut).Ext; !got.BehindRun {
					t.Fatalf("minute %d: got %+v", minute, got.JobInfo)
				}
				a.work(token, min(time.Minute, 150*time.Second-time.Duration(minute)*time.Minute))
			}
			w.wantJob(state, "*")
			a.report(token, wire.OutcomeSucceeded, 0)
			a.answer(Released)
			w.pass(30 * time.Second)
			w.wantJob(jobs.Succeeded, "*")
		}
		overlap(jobs.Slow) // no run has taken that long yet
		w.wantJob(jobs.Succeeded, "succeeded overlapped overlapped")
		overlap(jobs.Running) // this confirms the first duration
		for range 25 {        // these displace both from the record
			a.succeed(unattended("* * * * *"))
			w.pass(time.Minute)
		}
		overlap(jobs.Running)
		status, _ := jobs.Evaluate(w.s.Job("k"), jobs.Memory{}, &jobs.Leader{}, jobs.At(time.Now()))
		setback := status.FailureOrMiss
		if setback.Ending != 0 {
			t.Errorf("got %+v", setback)
		}
	})
}

func TestALongOverlapHidesNoFailureAndInventsNoGap(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		x := func() wire.Fields {
			x := unattended("* * * * *")
			x.WarnAfter = time.Hour
			return x
		}
		token := a.ask(x(), Granted).Token
		for range 25 {
			a.work(token, time.Minute)
			b.ask(x(), TimedOut)
		}
		w.wantJob(jobs.Running, "running"+strings.Repeat(" overlapped", 20))
		a.report(token, wire.OutcomeFailed, 0)
		w.wantJob(jobs.Failing, "*")
	})
}

func TestATryBehindAnotherHolderStillMissesItsTick(t *testing.T) {
	repeat := wire.Fields{Options: wire.Options{Schedule: "* * * * *", Zone: "UTC", Start: at(-time.Hour), Clock: at(0), Again: true}}
	for _, holder := range []wire.Fields{{}, repeat} {
		withMachines(t, func(w *world, a, b *machine) {
			token := a.ask(holder, Granted).Token
			if got := b.ask(unattended("* * * * *"), TimedOut).Ext; got.BehindRun {
				t.Errorf("got %+v", got.JobInfo)
			}
			a.report(token, wire.OutcomeSucceeded, 0)
			w.pass(time.Minute)
			w.wantJob(jobs.Missed, "*")
		})
	}
}

func TestOneLostTickOfAMinuteIsNoted(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		a.succeed(unattended("* * * * *"))
		w.pass(2 * time.Minute)
		a.succeed(unattended("* * * * *"))
		if got := w.s.Job("k").Unasked; got != unix(at(time.Minute)) {
			t.Errorf("got %v", got)
		}
	})
}

func TestADayThatOnlyKubernetesHasIsAConflictAtOnce(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		const schedule = "0 0 */2 * 6" // for cron, the Saturdays with an odd date
		a.succeed(unattended(schedule))
		w.sleep(48 * time.Hour)
		w.commitAll()
		b.ask(unattended(schedule), Skipped)
		if j := w.wantJob(jobs.Conflict, "succeeded"); !strings.Contains(j.Advice, "--schedule '0 0 1-31/2 * 6'") {
			t.Errorf("got %q, %q", j.Text, j.Advice)
		}
	})
}

func TestARandomDelayUsesUpNoLaterTick(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		random := rand.New(rand.NewPCG(1, 1))
		for minute := range 60 {
			tick := time.Duration(minute) * time.Minute
			seconds := []int{random.IntN(58), 54 + random.IntN(4)}
			if minute == 0 { // a machine that the record doesn't know may be early
				seconds = []int{0, 30}
			}
			slices.Sort(seconds)
			for i, second := range seconds {
				w.pass(tick + time.Duration(second)*time.Second - time.Since(midnight))
				x := cron("* * * * *")
				x.LateAfter = time.Minute
				got := []*machine{a, b}[(minute+i)%2].start(x)
				if got.Outcome != []Outcome{Granted, Skipped}[i] || got.Ext.Tick != at(tick) {
					t.Fatalf("minute %d, second %d: got %+v", minute, second, got)
				}
			}
		}
	})
}

func TestAClockThatIsAlwaysEarlyKeepsItsTicksDespiteALongLateAfter(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		for hour := time.Duration(1); hour < 4; hour++ {
			w.pass(hour*time.Hour - time.Second - time.Since(midnight))
			x := cron("@hourly")
			x.LateAfter = 2 * time.Hour
			if got := a.succeed(x).Tick; got != at(hour*time.Hour) {
				t.Errorf("hour %d: got %v", hour, time.UnixMilli(int64(got)))
			}
		}
	})
}

func TestTheDefaultLateAfterCoversTheDelayOfAFrequentTimer(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		for i, delay := range []time.Duration{0, 280 * time.Second, 100 * time.Second, 290 * time.Second, 285 * time.Second, 0} {
			tick := time.Duration(i) * 5 * time.Minute
			w.pass(tick + delay - time.Since(midnight))
			if got := a.succeed(unattended("*/5 * * * *")).Tick; got != at(tick) {
				t.Errorf("start %d: got %v", i, time.UnixMilli(int64(got)))
			}
		}
	})
}

func TestAWatchedStartIsNeedlessAlsoWhileTheFirstRunWorks(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		for range 2 {
			first := a.begin(unattended("* * * * *"))
			w.pass(30 * time.Second)
			second := a.begin(unattended("* * * * *"))
			second.tell(0)
			w.pass(5 * time.Second)
			first.tell(wire.OutcomeSucceeded)
			if got := second.tell(wire.OutcomeSucceeded).Ext; !got.Needless {
				t.Errorf("got %+v", got.JobInfo)
			}
			w.pass(25 * time.Second)
		}
		w.wantJob(jobs.Conflict, "*")
	})
}

func TestAStartOnADayThatOnlyKubernetesSchedulesIsADriftOnlyIfItIsSkipped(t *testing.T) {
	const schedule = "0 0 */2 * 1" // Mondays with an odd date in cron, but all Mondays and all odd dates in Kubernetes
	withMachines(t, func(w *world, a, b *machine) {
		a.succeed(unattended(schedule))
		if j := w.s.Job("k"); j.Drifts() {
			t.Errorf("after a start that ran: got %+v", j.Drifted)
		}
		b.ask(unattended(schedule), Skipped)
		if !w.s.Job("k").Drifts() {
			t.Error("the skipped start went unnoticed")
		}
	})
}
