package board

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestASilentMachinePagesOnceAndStaysUntilEachJobHasSucceeded(t *testing.T) {
	f := newFleet(t)
	f.add("sync", everyTen, 1, 2)
	f.add("sweep", everyTen, 1, 2)
	f.add("backup", nightly, 1, 2)
	f.each("web-1 ", kill)
	f.want(20*time.Minute, "host web-1 is silent: 2 jobs are late")
	f.want(4 * time.Hour)
	f.wantOpen("host web-1 is silent: 3 jobs are late")

	f.each("web-1 ", repair)
	f.want(time.Hour)
	f.wantOpen("host web-1 has 1 late job")
	f.run(f.lines[4].job, lock.Succeeded)
	f.wantOpen()
}

func TestTheIncidentOfTheFirstLateJobBecomesThatOfItsMachine(t *testing.T) {
	f := newFleet(t)
	f.add("sync", everyTen, 1, 1)
	f.add("backup", nightly, 1, 1)
	f.each("web-1 ", kill)
	f.want(20*time.Minute, `job "sync@web-1" is late`)
	f.want(4 * time.Hour)
	f.wantOpen("host web-1 is silent: 2 jobs are late")

	// The founder's ID is still in use, and must not hide its next incident.
	f.each("web-1 ", repair)
	f.want(time.Hour)
	f.each("sync", spoil)
	f.want(20*time.Minute, `job "sync@web-1" is failing`)
	f.wantOpen("is failing", "has 1 late job")
}

func TestANewSilenceOrAReportedFailurePagesAnew(t *testing.T) {
	f := newFleet(t)
	f.add("sync", everyTen, 1, 1)
	f.add("sweep", everyTen, 1, 1)
	f.add("backup", nightly, 1, 1)
	f.each("web-1 ", kill)
	f.want(4*time.Hour, "is silent")
	f.each("web-1 ", repair)
	f.want(20 * time.Minute)
	f.each("web-1 ", kill)
	f.want(20*time.Minute, "host web-1 is silent: 2 jobs are late")
	f.wantOpen("is silent", "has 1 late job")

	f.each("web-1 ", repair)
	f.want(20 * time.Minute)
	f.run(f.lines[2].job, lock.Failed)
	f.want(time.Minute, `job "backup@web-1" is failing`)
	f.wantOpen("is failing")
}

func TestLateJobsOfManyMachinesThatAreHeardAreNoSilence(t *testing.T) {
	const machines = 6
	f := newFleet(t)
	f.add("ping", everyMinute, 1, machines)
	var want []string
	for i := 1; i <= machines; i++ {
		f.add(fmt.Sprint("own", i), everyTen, i, i)
		want = append(want, "is late")
	}
	f.each("own", kill)
	f.want(20*time.Minute, want...)
	f.wantOpen(want...)
}

func TestAnOldIncidentDoesNotStandInForALaterSilence(t *testing.T) {
	f := newFleet(t)
	f.add("removed", everyTen, 1, 1)
	f.add("sync", everyTen, 1, 1)
	f.add("sweep", everyTen, 1, 1)
	f.each("removed", kill)
	f.want(2*time.Hour, `job "removed@web-1" is late`)
	f.each("web-1 ", kill)
	f.want(20*time.Minute, "host web-1 is silent: 3 jobs are late")
}

func TestRunsThatAreLostWithTheirMachineAreOneIncident(t *testing.T) {
	f := newFleet(t)
	f.add("export", nightly, 1, 1)
	f.add("backup", nightly, 1, 1)
	for _, l := range f.lines {
		f.run(l.job, lock.Lost)
	}
	f.want(10*time.Minute, "host web-1 is silent")
}

func TestMachinesThatJoinALineAreAnnouncedWithinAnHour(t *testing.T) {
	f := newFleet(t)
	f.add("certbot", everyTen, 1, 9)
	f.each("web-1 ", spoil)
	f.each("web-2 ", spoil)
	f.want(12*time.Minute, `"certbot" fails on 2 of 9 hosts`)
	f.each("web-3 ", spoil)
	f.want(57 * time.Minute)
	f.wantOpen("fails on 3 of 9")
	f.want(3*time.Minute, "fails on 3 of 9")
	f.want(3 * time.Hour)
	f.each("certbot", repair)
	f.want(10 * time.Minute)
	f.wantOpen()
}

func TestAFailureThatSpreadsToManyMachinesAlertsAgain(t *testing.T) {
	for _, after := range []time.Duration{10 * time.Minute, 5 * time.Hour} {
		f := newFleet(t)
		f.add("queue", everyTen, 1, 14)
		f.each("web-1 ", spoil)
		f.want(2*time.Minute+after, `job "queue@web-1" is failing`)
		f.each("queue", spoil)
		f.want(10*time.Minute, "of 14 hosts")
		f.want(3 * time.Hour)
	}
}

func TestAMachineThatJoinedIsAnnouncedOnceTheOthersHaveRecovered(t *testing.T) {
	f := newFleet(t)
	f.add("certbot", nightly, 1, 2)
	f.run(f.lines[0].job, lock.Failed)
	f.want(time.Minute, `job "certbot@web-1" is failing`)
	f.run(f.lines[1].job, lock.Failed)
	f.want(time.Minute)
	f.run(f.lines[0].job, lock.Succeeded)
	f.want(2*time.Minute, "fails on 1 of 2")
}

func TestMachinesThatRecoverSecondsApartRaiseNoAlert(t *testing.T) {
	f := newFleet(t)
	f.add("certbot", nightly, 1, 3)
	for _, l := range f.lines {
		f.run(l.job, lock.Failed)
		f.pass(time.Minute)
	}
	for _, l := range f.lines {
		f.run(l.job, lock.Succeeded)
		f.look()
		f.wall += 20 * time.Second
	}
	f.want(time.Minute, `job "certbot@web-1" is failing`)
	f.wantOpen()
}

// afterPowerCut returns six machines that have been silent since before their hourly job, and db, the name of a seventh.
func afterPowerCut(t *testing.T) (f *fleet, db string) {
	f = newFleet(t)
	for _, machines := range [][2]int{{10, 15}, {20, 20}} {
		f.add("a", everyTen, machines[0], machines[1])
		f.add("b", everyTen, machines[0], machines[1])
	}
	f.add("backup", hourly, 10, 15)
	f.pass(55 * time.Minute)
	f.each("web-1", kill)
	f.want(11*time.Minute, "6 of 7 hosts are silent")
	return f, "web-20"
}

func TestSilentMachinesThatAreBackTakeNoFurtherMachine(t *testing.T) {
	f, db := afterPowerCut(t)
	f.each("web-1", repair)
	f.each(db, kill)
	f.want(10*time.Minute, "host web-20 is silent")
}

func TestAMachineThatDiesDuringAPowerCutIsAnnouncedWhenTheOthersAreBack(t *testing.T) {
	f, db := afterPowerCut(t)
	f.each(db, kill)
	f.want(10 * time.Minute)
	f.each("web-1", repair)
	f.want(6*time.Minute, "1 of 7 hosts are silent")
}

func TestAnEntryThatIsRemovedEverywhereIsOneAlertAboutTheEntry(t *testing.T) {
	for _, other := range []*plan{everyMinute, everyTen, nightly} {
		f := newFleet(t)
		f.add("removed", everyTen, 1, 8)
		f.add("other", other, 1, 8)
		f.each("removed", kill)
		f.want(2*time.Hour, `"removed" is late on 8 of 8 hosts`)
	}
}

func TestManySilentMachinesAreAHandfulOfIncidents(t *testing.T) {
	const machines = 30
	for name, c := range map[string]struct {
		lines  func(*fleet)
		spread time.Duration
	}{
		"at once":           {func(f *fleet) { f.add("a", everyTen, 1, machines); f.add("b", everyTen, 1, machines) }, 0},
		"one after another": {func(f *fleet) { f.add("a", everyMinute, 1, machines); f.add("b", everyMinute, 1, machines) }, time.Minute},
		"one frequent line": {func(f *fleet) { f.add("a", everyTen, 1, machines); f.add("b", hourly, 1, machines) }, 0},
		"no line in common": {func(f *fleet) {
			for i := 1; i <= machines; i++ {
				f.add(fmt.Sprint("own", i), everyTen, i, i)
			}
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFleet(t)
			c.lines(f)
			for i := 1; i <= machines; i++ {
				f.each(fmt.Sprint("web-", i, " "), kill)
				f.pass(c.spread)
			}
			f.pass(150 * time.Minute)
			most, open := 1+6*int(c.spread.Minutes()), 1+4*int(c.spread.Minutes()) // the first four machines alert by themselves
			if len(f.pages) > most {
				t.Errorf("more than %d pages: %q", most, f.pages)
			}
			if len(f.open) != open {
				t.Errorf("open are %v, want %d", f.open, open)
			}
		})
	}
}

func TestAMachineThatDiesLongAfterManyOthersGetsItsOwnIncident(t *testing.T) {
	f := newFleet(t)
	f.add("a", everyTen, 10, 20)
	f.add("b", everyTen, 10, 20)
	f.each("web-1", kill)
	f.want(2*time.Hour, "10 of 11 hosts are silent")
	f.each("web-20", kill)
	f.want(20*time.Minute, "host web-20 is silent")
}

func TestNoGroupCrossesANamespace(t *testing.T) {
	f := newFleet(t)
	prefixes := []string{"billing/"}
	f.source.Prefixes = func() []string { return prefixes }
	for _, name := range []string{"billing/a", "billing/b", "data/a", "data/b", "c"} {
		f.add(name, everyTen, 1, 1)
	}
	f.each("web-1 ", kill)
	f.want(20*time.Minute, "2 jobs are late", "3 jobs are late")
	prefixes = []string{"billing/", "data/"}
	f.pass(time.Minute)
	if len(f.open) != 3 {
		t.Errorf("open are %v, want one incident in each namespace", f.open)
	}
}

func TestALockedJobHasItsOwnIncident(t *testing.T) {
	f := newFleet(t)
	f.add("a", everyTen, 1, 1)
	f.add("b", everyTen, 1, 1)
	f.add("locked", everyTen, 1, 1)
	f.lines[2].watched = false
	f.pass(10 * time.Minute)
	f.each("web-1 ", kill)
	f.want(20*time.Minute, "host web-1 is silent: 2 jobs", `job "locked@web-1" is late`)
}
