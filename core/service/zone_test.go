package service

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

const newYork = "America/New_York"

func cronIn(zone, schedule string) wire.Fields {
	x := cron(schedule)
	x.Zone = zone
	return x
}

func TestASecondZoneRepeatsNoRunAndLosesNone(t *testing.T) {
	type start struct {
		at         time.Duration // after midnight in UTC
		host, zone string
		want       Outcome
	}
	const h, day, daily = time.Hour, 24 * time.Hour, "0 2 * * *"
	const jump = 92 * day // April 2, when New York skips 02:00
	for name, test := range map[string]struct {
		schedule string
		starts   []start
	}{
		"two zones": {daily, []start{
			{2 * h, "a", "UTC", Granted}, {7 * h, "b", newYork, Failed},
			{day + 2*h, "a", "UTC", Granted}, {day + 7*h, "b", newYork, Failed},
		}},
		"the second zone is ahead": {daily, []start{
			{7 * h, "b", newYork, Granted}, {8 * h, "a", "UTC", Failed},
			{day + 2*h, "a", "UTC", Granted}, {day + 7*h, "b", newYork, Failed},
		}},
		"one host moves": {daily, []start{{2 * h, "a", "UTC", Granted}, {7 * h, "a", newYork, Granted}}},
		"new hosts in the west": {daily, []start{
			{2 * h, "a", "UTC", Granted}, {7 * h, "b", newYork, Failed}, {day + 7*h, "c", newYork, Granted},
		}},
		"new hosts in the east": {daily, []start{
			{7 * h, "a", newYork, Granted}, {day + 2*h, "b", "UTC", Granted}, {2*day + 2*h, "c", "UTC", Granted},
		}},
		"another name": {daily, []start{{2 * h, "a", "UTC", Granted}, {2 * h, "b", "Europe/London", Skipped}}},
		"the same ticks": {"@hourly", []start{
			{h, "a", "UTC", Granted}, {h, "b", newYork, Skipped}, {2 * h, "b", newYork, Granted},
		}},
		"a skipped time": {daily, []start{{jump + 2*h, "a", "UTC", Granted}, {jump + 7*h, "b", newYork, Failed}}},
	} {
		t.Run(name, func(t *testing.T) {
			withMachines(t, func(w *world, _, _ *machine) {
				hosts := map[string]*machine{"a": w.machine("a"), "b": w.machine("b"), "c": w.machine("c")}
				for _, s := range test.starts {
					w.sleepUntil(s.at)
					w.commitAll()
					x := cronIn(s.zone, test.schedule)
					if s.want == Granted {
						hosts[s.host].succeed(x)
						continue
					}
					got := hosts[s.host].ask(x, s.want)
					if s.want == Failed {
						w.wantZoneConflict(got, s.zone)
					}
				}
			})
		})
	}
}

func (w *world) wantZoneConflict(got Answer, refusedZone string) {
	w.t.Helper()
	w.sleep(0)
	w.commitAll()
	j := w.s.Job("k")
	rival := j.Rival(unixOf(time.Now()))
	if got.Ext.Code != wire.CodeZone || rival == nil || rival.Zone != refusedZone {
		w.t.Errorf("got the code %q and the rival %+v", got.Ext.Code, rival)
	}
	for _, run := range j.Runs {
		if run.Ending == lock.Missed {
			w.t.Errorf("the refusal has entered a missed tick: %+v", run)
		}
	}
}

func TestASecondZoneMayMakeUpForAFailure(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		const daily = "0 2 * * *"
		w.sleep(7 * time.Hour)
		running := a.ask(cronIn("UTC", daily), Granted)
		w.wantZoneConflict(b.ask(cronIn(newYork, daily), Failed), newYork)
		a.report(running.Token, wire.OutcomeFailed, 0)
		a.answer(Released)
		b.succeed(cronIn(newYork, daily))

		again := cronIn("UTC", daily)
		again.Again = true
		a.succeed(again)
	})
}

func TestASecondZoneDoesNotTakeOverAStoppedRun(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		const daily = "0 2 * * *"
		w.sleep(2 * time.Hour)
		a.ask(cronIn("UTC", daily), Granted)
		a.stop(wire.OutcomeTimedOut, wire.ExitRemoteWork)
		w.commitAll()
		a.answer(Released)
		w.sleepUntil(7 * time.Hour)
		w.commitAll()
		w.wantZoneConflict(b.ask(cronIn(newYork, daily), Failed), newYork)
		w.sleepUntil(31 * time.Hour)
		w.commitAll()
		b.succeed(cronIn(newYork, daily))
	})
}

func TestOnlyOneOfTwoZonesThatArriveTogetherRuns(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		w.sleep(8 * time.Hour)
		inUTC, inNewYork := cronIn("UTC", "0 2 * * *"), cronIn(newYork, "0 2 * * *")
		inUTC.Wait, inNewYork.Wait = time.Hour, time.Hour
		a.send(1, "k", inUTC) // in flight, so the record doesn't have it yet
		b.send(2, "k", inNewYork)
		b.send(3, "k", inUTC)
		w.commitAll()
		b.wantBrief("F2:zone")
		a.report(1, wire.OutcomeSucceeded, 0)
		a.wantBrief("A1 R0")
		b.wantBrief("D3")
		if w.s.Job("k").Rival(unixOf(time.Now())) == nil {
			t.Error("the job is not in conflict")
		}
		w.check()
	})
}

func TestARepeatByHandDoesNotRefuseASecondZone(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		w.sleep(7 * time.Hour)
		inUTC, inNewYork := cronIn("UTC", "0 2 * * *"), cronIn(newYork, "0 2 * * *")
		a.report(a.ask(inUTC, Granted).Token, wire.OutcomeFailed, 0)
		a.answer(Released)
		inUTC.Again, inNewYork.Wait = true, time.Hour
		repeat := a.ask(inUTC, Granted)
		b.send(9, "k", inNewYork)
		w.commitAll()
		a.report(repeat.Token, wire.OutcomeFailed, 0)
		a.answer(Released)
		b.wantBrief("A9")
	})
}
