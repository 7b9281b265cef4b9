package service

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func (m *machine) askToDeclare(key string, x wire.Fields, want Outcome) Answer {
	m.w.t.Helper()
	m.w.s.Declare(m.session, 1, key, &x)
	m.Flush()
	synctest.Wait()
	m.w.commitAll()
	return m.answer(want)
}

// declare replaces what a file has declared by the job "k", or without a schedule, by nothing. It returns the withdrawn key.
func (m *machine) declare(file, schedule string) string {
	m.w.t.Helper()
	m.sent++
	x := wire.Fields{Declaration: wire.Declaration{File: file}, Options: wire.Options{Version: m.sent}}
	if schedule != "" {
		job := x
		job.Schedule, job.Zone = schedule, "UTC"
		m.askToDeclare("k", job, Declared)
	}
	return m.askToDeclare("", x, Declared).Ext.Withdrawn
}

func TestADeclaredJobThatNeverStartsIsLateFromItsNextTick(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		w.pass(30 * time.Minute)
		a.declare("crontab", "@hourly")
		w.pass(35 * time.Minute)
		w.wantJob(jobs.Idle, "")
		w.pass(time.Second)
		w.wantJob(jobs.Late, "not_asked")
		if withdrawn := a.declare("crontab", "0 * * * *"); withdrawn != "" {
			t.Errorf("withdrew %q", withdrawn)
		}
		if j := w.wantJob(jobs.Late, "not_asked"); len(j.Machines) != 1 || !j.Machines[0].Silent || !j.Machines[0].LastAsked.IsZero() {
			t.Errorf("got %+v", j.Machines)
		}
		a.succeed(cron("@hourly"))
		w.wantJob(jobs.Succeeded, "succeeded")
	})
}

func TestADeclarationReplacesChangedLinesWithoutAConflict(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		for _, schedule := range []string{"10 * * * *", "20 * * * *", "10 * * * *", "30 * * * *"} {
			a.declare("crontab", schedule)
			w.wantJob(jobs.Idle, "")
		}
		w.pass(30 * time.Minute)
		a.succeed(cron("30 * * * *"))
		w.wantJob(jobs.Succeeded, "succeeded")
	})
}

func TestARemovedLineIsNoLongerExpectedAndKeepsItsSuccess(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		a.declare("crontab", "@yearly")
		a.succeed(cron("@yearly"))
		if got := a.declare("other file", "") + b.declare("crontab", ""); got != "" {
			t.Errorf("withdrew %q", got)
		}
		if got := a.declare("crontab", ""); got != "k" {
			t.Errorf("withdrew %q", got)
		}
		if j := w.wantJob(jobs.Idle, "succeeded"); j.Schedule != nil {
			t.Errorf("got %+v", j)
		}
		a.ask(cron("@yearly"), Skipped)
		w.wantJob(jobs.Succeeded, "succeeded")
	})
	withMachines(t, func(w *world, a, _ *machine) {
		a.declare("crontab", "@hourly")
		a.declare("crontab", "")
		if j := w.s.Job("k"); j != nil {
			t.Errorf("a job that never ran has left %+v", j)
		}
	})
}

func TestAJobStaysExpectedWhileAnotherMachineHasIt(t *testing.T) {
	for _, declares := range []bool{false, true} {
		withMachines(t, func(w *world, a, b *machine) {
			a.declare("crontab", "@hourly")
			if declares {
				b.declare("crontab", "@hourly")
			}
			a.succeed(cron("@hourly"))
			b.ask(cron("@hourly"), Skipped)
			a.declare("crontab", "")
			w.pass(66 * time.Minute)
			w.wantJob(jobs.Late, "succeeded not_asked")
		})
	}
}

func TestTwoDeclaredLinesHaveTheTicksOfBothAndNoConflict(t *testing.T) {
	for _, files := range []map[string]string{{"crontab": "0 * * * *; 20 * * * *"}, {"one": "0 * * * *", "two": "20 * * * *"}} {
		withMachines(t, func(w *world, a, _ *machine) {
			for file, schedule := range files {
				a.declare(file, schedule)
			}
			for range 3 {
				a.succeed(unattended("0 * * * *"))
				w.pass(20 * time.Minute)
				a.succeed(unattended("20 * * * *"))
				w.pass(40 * time.Minute)
				w.wantJob(jobs.Succeeded, "*")
			}
			a.succeed(unattended("0 * * * *"))
			w.pass(26 * time.Minute)
			w.wantJob(jobs.Late, "*")
		})
	}
}

func TestMachinesThatDeclareOtherTimesAreInConflict(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		a.declare("crontab", "@hourly")
		b.declare("crontab", "20 * * * *")
		a.succeed(cron("@hourly"))
		w.wantJob(jobs.Conflict, "succeeded")
	})
}

func TestABrokenStandbyIsSilent(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		for period := range 4 {
			a.succeed(cron("@hourly"))
			if period < 2 {
				b.ask(cron("@hourly"), Skipped)
			}
			w.pass(time.Hour)
		}
		got := w.wantJob(jobs.Succeeded, "*").Machines
		if len(got) != 2 || got[0].Silent || got[1].Host != "web-2" || !got[1].Silent || !got[1].LastAsked.Equal(midnight.Add(time.Hour)) {
			t.Errorf("got %+v", got)
		}
	})
}

func TestDeclarationsAndReportsNeedTheRightsOfAnAcquireAndAValidSchedule(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		x := wire.Fields{Declaration: wire.Declaration{File: "crontab"}, Options: wire.Options{Version: 1, Schedule: "61 * * * *", Zone: "UTC"}}
		if got := a.askToDeclare("k", x, Failed).Ext; got.Code != wire.CodeSchedule {
			t.Errorf("got %+v", got)
		}
		a.declare("crontab", "@hourly")

		w.s.SetNamespaces([]Namespace{{Prefix: "k", Clients: []string{"others"}}})
		x.Schedule = "@daily"
		a.askToDeclare("k", x, Failed)
		a.begin(wire.Fields{}).send(0)
		a.answer(Failed)
		if withdrawn := a.declare("crontab", ""); withdrawn != "" {
			t.Errorf("withdrew %q", withdrawn)
		}
	})
}

func TestTwoDeclarationsAtOnceDoNotWithdrawEachOthersJobs(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		of := func(version uint64, schedule string, waited time.Duration) wire.Fields {
			x := wire.Fields{Declaration: wire.Declaration{File: "crontab"}, Waited: waited}
			x.Version, x.Schedule, x.Zone = version, schedule, "UTC"
			return x
		}
		a.askToDeclare("k", of(1, "@hourly", 0), Declared)
		w.pass(time.Second)
		a.askToDeclare("k", of(2, "@hourly", 0), Declared)
		if got := a.askToDeclare("", of(1, "", time.Second), Declared).Ext.Withdrawn; got != "" {
			t.Errorf("withdrew %q", got)
		}
	})
}

func TestTheConflictOfARollingChangeEndsWhenAllDeclarationsAgree(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		a.declare("crontab", "0 2 * * *")
		b.declare("crontab", "0 2 * * *")
		a.declare("crontab", "0 3 * * *")
		b.declare("crontab", "0 2 * * *")
		w.wantJob(jobs.Conflict, "")
		b.declare("crontab", "0 3 * * *")
		w.wantJob(jobs.Idle, "")
	})
}

func TestALateJobNamesAWatchedRunWithoutItsSchedule(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		a.declare("crontab", "@hourly")
		w.pass(time.Hour)
		a.begin(cron("61 * * * *")).tell(wire.OutcomeSucceeded)
		w.pass(6 * time.Minute)
		if j := w.wantJob(jobs.Late, "*"); !strings.Contains(j.Advice, "no valid --schedule") || strings.Contains(j.Advice, "--scheduled-at") {
			t.Errorf("got %q", j.Advice)
		}
	})
}
