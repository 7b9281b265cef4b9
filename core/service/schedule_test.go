package service

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// A bubble's time begins at this Saturday.
var midnight = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// at returns the wire's form of a time after midnight.
func at(d time.Duration) uint64 { return uint64(midnight.Add(d).UnixMilli()) }

// cron returns the fields of a run with a schedule that starts now.
func cron(schedule string) wire.Fields {
	now := uint64(time.Now().UnixMilli())
	return wire.Fields{Options: wire.Options{Schedule: schedule, Zone: "UTC", Start: now, Clock: now}}
}

func oncePer(period time.Duration) wire.Fields {
	x := cron("")
	x.Period, x.PeriodEnd = period, uint64(time.Now().Truncate(period).Add(period).UnixMilli())
	return x
}

// machine sends one run after the other.
type machine struct {
	*client
	sent uint64
}

// machine opens a session. The end of its name keeps its claims apart from those of others.
func (w *world) machine(name string) *machine {
	c := w.open()
	w.s.Identify(c.session, name)
	return &machine{client: c, sent: uint64(name[len(name)-1]) << 8}
}

// ask sends a run, and returns its first answer.
func (m *machine) ask(x wire.Fields, want Outcome) Answer {
	m.w.t.Helper()
	m.sent++
	m.send(m.sent, "k", x)
	m.w.commitAll()
	return m.answer(want)
}

func (m *machine) answer(want Outcome) Answer {
	m.w.t.Helper()
	got := m.take()
	if len(got) != 1 || got[0].Outcome != want {
		m.w.t.Fatalf("got %v, want %s", got, letter[want])
	}
	return got[0].Answer
}

// succeed returns the fields of the grant.
func (m *machine) succeed(x wire.Fields) *wire.Fields {
	m.w.t.Helper()
	a := m.ask(x, Granted)
	m.report(a.Token, wire.OutcomeSucceeded, 0)
	m.answer(Released)
	return a.Ext
}

func withMachines(t *testing.T, test func(w *world, a, b *machine)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		test(w, w.machine("web-1"), w.machine("web-2"))
	})
}

func TestAStartBelongsToTheLatestTickUnlessItIsEarly(t *testing.T) {
	for _, c := range []struct {
		schedule, zone   string
		start, tick, end time.Duration
		scheduled        bool
	}{
		{"@daily", "UTC", -time.Minute, 0, 24 * time.Hour, false},
		{"@daily", "UTC", -time.Minute - time.Millisecond, -24 * time.Hour, 0, false},
		{"@daily", "UTC", -time.Millisecond, -24 * time.Hour, 0, true},
		{"* * * * *", "UTC", -6 * time.Second, 0, time.Minute, false},
		{"* * * * *", "UTC", -7 * time.Second, -time.Minute, 0, false},
		{"57 23 * * *", "UTC", time.Minute, -3 * time.Minute, 24*time.Hour - 3*time.Minute, false},
		{"0 2 * * 1-5", "Europe/Berlin +01:00/+02:00", 0, -23 * time.Hour, 49 * time.Hour, false},
		{"@yearly", "UTC", 0, 0, 366 * 24 * time.Hour, false},
	} {
		withMachines(t, func(_ *world, a, _ *machine) {
			x := cron(c.schedule)
			x.Zone, x.Start, x.Scheduled = c.zone, at(c.start), c.scheduled
			if got := a.succeed(x); got.Tick != at(c.tick) || got.PeriodEnd != at(c.end) {
				t.Errorf("%+v: got the period %v to %v", c, time.UnixMilli(int64(got.Tick)), time.UnixMilli(int64(got.PeriodEnd)))
			}
			a.ask(x, Skipped)
		})
	}
}

func TestTheNextTickEndsTheWait(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		w.sleep(52 * time.Second)
		x := cron("* * * * *")
		x.Wait = time.Hour
		a.ask(x, Granted)
		queued := b.ask(x, Queued).Ext
		w.sleep(8 * time.Second)
		if over := b.answer(TimedOut).Ext; queued.PeriodEnd != at(time.Minute) || over.PeriodEnd != at(time.Minute) {
			t.Errorf("got %+v, then %+v", queued, over)
		}
		x.Clock = at(time.Minute)
		b.ask(x, TimedOut)
		x.Again = true
		b.ask(x, Queued)
	})
}

func TestAStandbyTakesOverAnInterruptedRun(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		x := cron("@daily")
		x.Wait = time.Hour
		token := a.ask(x, Granted).Token
		b.ask(x, Queued)
		for range 2 { // a repeated report is confirmed
			a.report(token, wire.OutcomeInterrupted, 0)
			a.answer(Released)
		}
		b.answer(Granted)
		if j := w.s.Job("k"); j.LastFailure.Ending != lock.Interrupted || j.PeriodEnd != 0 {
			t.Errorf("got %+v", j)
		}
	})
}

func TestASkipSaysWhatSucceededAndWhetherItWasExpected(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		w.sleep(time.Second)
		a.succeed(cron("0 0 * * *"))
		want := wire.JobInfo{Tick: at(0), SucceededAt: at(time.Second), SucceededBy: "web-1", SucceededFor: at(0), Expected: true}
		respelled := cron("@daily")
		respelled.Zone = "Etc/UTC"
		if got := b.ask(respelled, Skipped).Ext.JobInfo; got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}

		w.sleep(wire.DefaultLateAfter)
		staggered, yesterday := cron("@daily"), cron("@daily")
		staggered.LateAfter = 6 * time.Minute
		yesterday.Start, yesterday.Scheduled = at(-24*time.Hour), true
		for i, c := range []struct {
			run      wire.Fields
			expected bool
		}{{cron("@daily"), false}, {staggered, true}, {yesterday, false}, {oncePer(24 * time.Hour), false}, {cron("0 0 * * 6"), false}} {
			if got := b.ask(c.run, Skipped).Ext; got.Expected != c.expected || got.SucceededBy != "web-1" {
				t.Errorf("run %d: got %+v", i, got.JobInfo)
			}
		}
	})
}

func TestARunLearnsThatTheRecordHasAnotherPeriod(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		w.sleep(22 * time.Hour)
		a.succeed(oncePer(time.Hour))
		w.sleep(time.Hour)
		if got := b.succeed(oncePer(24 * time.Hour)); got.OtherPeriod != time.Hour {
			t.Errorf("got %+v", got.JobInfo)
		}
		if got := a.ask(oncePer(time.Hour), Skipped).Ext; got.OtherPeriod != 24*time.Hour || got.Expected { // both end at midnight
			t.Errorf("got %+v", got.JobInfo)
		}
		if got := a.ask(oncePer(24*time.Hour), Skipped).Ext; got.OtherPeriod != 0 || !got.Expected {
			t.Errorf("got %+v", got.JobInfo)
		}
	})
}

func TestBothMachinesOfAConflictAreWarned(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		w.sleep(time.Second)
		berlin := func() wire.Fields {
			x := cron("30 0 * * *")
			x.Zone = "Europe/Berlin"
			return x
		}
		a.succeed(cron("@daily"))
		if got := b.ask(berlin(), Skipped).Ext; got.Conflict {
			t.Errorf("a change: got %+v", got.JobInfo)
		}
		for range 2 {
			if got := a.ask(cron("@daily"), Skipped).Ext; !got.Conflict || got.OtherHolder != "web-2" || got.OtherZone != "Europe/Berlin" {
				t.Errorf("got %+v", got.JobInfo)
			}
		}
		if got := b.ask(berlin(), Skipped).Ext; !got.Conflict || got.OtherHolder != "web-1" || got.OtherZone != "UTC" {
			t.Errorf("got %+v", got.JobInfo)
		}
	})
}

func TestASkipBehindAHolderStillReachesTheRecord(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		watched := oncePer(time.Hour)
		watched.Overdue = time.Hour
		a.succeed(watched)
		a.ask(wire.Fields{}, Granted)
		x := cron("@hourly")
		x.NoOverdue = true
		b.ask(x, Skipped)
		if j := w.s.Job("k"); j.Plan.Text != "@hourly" || j.Plan.Holder != "web-2" || j.Overdue != 0 || len(j.Runs) != 1 {
			t.Errorf("got %+v", j)
		}
	})
}

func TestAJobIsLateAfterItsLimitOrAtTheNextTick(t *testing.T) {
	for _, c := range []struct {
		schedule                 string
		start, lateAfter, lateAt time.Duration
	}{
		{"@hourly", 0, 0, 65 * time.Minute},
		{"@hourly", 0, 30 * time.Minute, 90 * time.Minute},
		{"* * * * *", 0, 0, 2 * time.Minute},
		{"@hourly", -48 * time.Hour, 0, 65 * time.Minute}, // nobody had to ask before the schedule was known
	} {
		withMachines(t, func(w *world, a, _ *machine) {
			x := cron(c.schedule)
			x.Start, x.LateAfter = at(c.start), c.lateAfter
			a.succeed(x)
			if got := w.s.Job("k").Plan.LateAt; milliseconds(got) != at(c.lateAt) {
				t.Errorf("%+v: got %v", c, got-unixOf(midnight))
			}
		})
	}
}

func TestAnInvalidScheduleIsExplained(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		abroad := cron("@daily")
		abroad.Zone = "Europe/Atlantis"
		for want, x := range map[string]wire.Fields{"@reboot names no time": cron("@reboot"), "invalid hour": cron("0 24 * * *"), "unknown time zone": abroad} {
			if got := a.ask(x, Failed).Ext; got.Code != wire.CodeSchedule || !strings.Contains(got.Message, want) {
				t.Errorf("got %s: %s, want %s", got.Code, got.Message, want)
			}
		}
		if j := w.s.Job("k"); j != nil {
			t.Errorf("got %+v", j)
		}
	})
}

func TestASuccessInTheFutureIsAnErrorUntilAReset(t *testing.T) {
	for _, run := range []func() wire.Fields{func() wire.Fields { return cron("@daily") }, func() wire.Fields { return oncePer(24 * time.Hour) }} {
		var table *slowProposer
		withMachines(t, func(w *world, a, _ *machine) {
			table = w.slow
			w.sleep(5 * 365 * 24 * time.Hour)
			a.succeed(run())
		})
		synctest.Test(t, func(t *testing.T) { // the clock is right again
			w := startWorld(t, table, table, DefaultLimits(), nil)
			a := w.machine("web-3")
			if got := a.ask(run(), Failed).Ext; got.Code != wire.CodeClock || !strings.Contains(got.Message, "2004-12-30") || !strings.HasSuffix(got.Message, `jobs reset"`) {
				t.Errorf("got %s: %s", got.Code, got.Message)
			}
			w.s.ResetJob("k", false, func(error) {})
			w.commitAll()
			if j := w.s.Job("k"); j.Impossible(unixOf(midnight)) != 0 || j.Plan.Text != run().Schedule {
				t.Errorf("got %+v", j)
			}
			a.succeed(run())
			a.ask(run(), Skipped)
		})
	}
}

func TestAnIdleLeaderCommitsItsTimeOnlyForSchedules(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		entriesIn := func(d time.Duration) (n int) {
			w.slow.proposed = func(*lock.Entry) { n++ }
			for range d / time.Second {
				w.sleep(time.Second)
				w.commitAll()
			}
			return n
		}
		a.succeed(oncePer(time.Minute))
		without := entriesIn(4 * lock.Beat)
		a.succeed(cron("* * * * *"))
		if with := entriesIn(4 * lock.Beat); without != 0 || with != 4 {
			t.Errorf("got %d and %d entries", without, with)
		}
	})
}

func TestARepeatLosesNoLaterRunInSilence(t *testing.T) {
	repeated := func(x wire.Fields) wire.Fields {
		x.Again = true
		return x
	}
	withMachines(t, func(w *world, a, b *machine) { // meant for yesterday
		b.succeed(repeated(oncePer(24 * time.Hour)))
		if got := a.ask(oncePer(24*time.Hour), Skipped).Ext; got.Expected || !got.SucceededAgain {
			t.Errorf("got %+v", got.JobInfo)
		}
	})
	withMachines(t, func(w *world, a, b *machine) { // with another period
		a.succeed(oncePer(time.Hour))
		w.sleep(time.Hour)
		b.succeed(repeated(oncePer(24 * time.Hour)))
		b.succeed(repeated(cron("@monthly")))
		a.succeed(oncePer(time.Hour))
	})
	withMachines(t, func(w *world, a, b *machine) { // moments before a tick
		w.sleep(57 * time.Second)
		b.succeed(repeated(cron("* * * * *")))
		a.succeed(cron("* * * * *"))
	})
}

func TestARepeatLeavesTheWatchAsItIs(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		staggered := cron("*/2 * * * *")
		staggered.LateAfter = time.Minute
		a.succeed(staggered)
		for _, tick := range []time.Duration{0, 2 * time.Minute} {
			x := cron("*/2 * * * *")
			x.Again, x.Start = true, at(tick)
			b.succeed(x)
			if p := w.s.Job("k").Plan; p.LateAfter != time.Minute || p.Holder != "web-1" || milliseconds(p.LateAt) != at(tick+3*time.Minute) {
				t.Errorf("got %+v", p)
			}
		}
	})
}
