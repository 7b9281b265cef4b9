package board

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// beforeTheHour returns machines with ten hourly jobs and one that runs every minute, a minute before the full hour.
func beforeTheHour(t *testing.T, machines int) *fleet {
	f := newFleet(t)
	for i := range 10 {
		f.add(fmt.Sprint("hourly", i), hourly, 1, machines)
	}
	f.add("ping", everyMinute, 1, machines)
	f.want(time.Duration(59-f.time().Minute()) * time.Minute)
	return f
}

// reboot keeps the lines that match a text from starting for a time.
func (f *fleet) reboot(text string, d time.Duration) {
	f.each(text, kill)
	f.pass(d)
	f.each(text, repair)
}

func TestARebootIsOneIncidentUntilEachJobHasSucceeded(t *testing.T) {
	for downtime, want := range map[time.Duration]string{
		time.Minute:      "host web-1 has 10 late jobs",
		12 * time.Minute: "host web-1 is silent",
	} {
		f := beforeTheHour(t, 1)
		f.add("last", ticksOf("10 * * * *"), 1, 1) // it becomes late after the longer reboot has ended
		f.reboot("web-1 ", downtime)
		f.want(30*time.Minute, want)
		f.wantOpen("late jobs")
		f.want(time.Hour)
		f.wantOpen()
	}
}

func TestARebootOfManyMachinesIsOneIncident(t *testing.T) {
	f := beforeTheHour(t, 8)
	f.reboot("web-", time.Minute)
	f.want(10*time.Minute, "8 of 8 hosts have 80 late jobs")
	f.each("web-3 ", kill)
	f.want(10*time.Minute, `job "ping@web-3" is late`)
}

func TestAMachineThatDiesDuringATickAlertsForTheTickAndForItsSilence(t *testing.T) {
	f := beforeTheHour(t, 1)
	f.each("hourly", kill)
	f.pass(time.Minute)
	f.each("ping", kill)
	f.want(3*time.Hour, "host web-1 has 10 late jobs", `job "ping@web-1" is late`)
	f.wantOpen("host web-1 is silent: 11 jobs are late")
}

func TestADeathAlertsAlthoughAllFrequentJobsAreLateAlready(t *testing.T) {
	f := newFleet(t)
	f.add("backup", nightly, 1, 1)
	f.add("sync", hourly, 1, 1)
	f.add("sweep", hourly, 1, 1)
	f.each("web-1 ", kill)
	f.pass(61 * time.Minute)
	f.run(f.lines[0].job, lock.Succeeded)
	f.want(time.Hour, "host web-1 has 2 late jobs")
	f.want(5*time.Minute, "host web-1 is silent: 2 jobs are late")
	f.want(4 * time.Hour)
	f.wantOpen("host web-1 is silent: 3 jobs are late")
}

func TestTheIncidentOfARebootHidesNothingLater(t *testing.T) {
	for want, then := range map[string]func(*fleet){
		"host web-1 is silent: 2 jobs":   func(f *fleet) { f.each("web-1 ", kill) },
		`job "ping@web-1" is failing`:    func(f *fleet) { f.each("ping", spoil) },
		`job "hourly0@web-1" is failing`: func(f *fleet) { f.run(f.lines[0].job, lock.Failed) },
		`job "backup@web-1" is failing`:  func(f *fleet) { f.run(f.lines[11].job, lock.Lost) },
		`job "pong@web-1" is late`: func(f *fleet) {
			f.each("hourly", kill)
			f.pass(time.Hour)
			f.each("pong", kill)
		},
	} {
		t.Run(want, func(t *testing.T) {
			f := beforeTheHour(t, 1)
			f.add("backup", nightly, 1, 1)
			f.add("pong", everyMinute, 1, 1)
			f.reboot("web-1 ", time.Minute)
			f.want(10*time.Minute, "host web-1 has 10 late jobs")
			then(f)
			f.want(10*time.Minute, want)
		})
	}
}

func TestARebootDoesNotHideTheDeathOfAMachineWithTheSameJobs(t *testing.T) {
	f := beforeTheHour(t, 2)
	f.each("web-2 ", kill)
	f.reboot("web-1 ", time.Minute)
	f.want(10*time.Minute, "host web-1 has 10 late jobs", "host web-2 is silent: 11 jobs are late")
}

func TestAMachineThatJoinsTheLateJobsOfAnotherIsAnnounced(t *testing.T) {
	f := beforeTheHour(t, 2)
	f.add("sync", everyTen, 1, 2)
	f.add("sweep", everyTen, 1, 1)
	f.each("sync@web-1", kill)
	f.each("sweep", kill)
	f.want(10*time.Minute, "host web-1 has 2 late jobs")
	f.each("sync@web-2", kill)
	f.want(time.Hour, "2 of 2 hosts have 3 late jobs")
}

func TestAJobThatJoinsAnEndedSilenceStillShowsALaterDeath(t *testing.T) {
	f := newFleet(t)
	f.add("backup", nightly, 1, 1)
	f.add("sweep", hourly, 1, 1)
	f.add("sync", ticksOf("10 * * * *"), 1, 1)
	f.pass(59 * time.Minute)
	f.each("web-1 ", kill)
	f.want(12*time.Minute, `job "sweep@web-1" is late`)
	f.run(f.lines[0].job, lock.Succeeded)
	f.want(time.Hour)
	f.want(5*time.Minute, `job "sync@web-1" is late`)
}

func TestASingleLateJobShowsItsMachinesDeathOnce(t *testing.T) {
	f := newFleet(t)
	f.add("backup", nightly, 1, 1)
	f.add("sync", hourly, 1, 1)
	f.each("web-1 ", kill)
	f.pass(61 * time.Minute)
	f.run(f.lines[0].job, lock.Succeeded)
	f.want(time.Hour, `job "sync@web-1" is late`)
	f.want(5*time.Minute, `job "sync@web-1" is late`)

	f.run(f.lines[0].job, lock.Succeeded)
	f.each("backup", repair)
	f.want(3 * time.Hour)
}

func TestAJobThatJoinsDoesNotExtendTheHourThatAnAlertCovers(t *testing.T) {
	f := newFleet(t)
	for _, name := range []string{"ping", "first", "second", "third"} {
		f.add(name, everyMinute, 1, 1)
	}
	f.each("first", kill)
	f.want(40*time.Minute, `job "first@web-1" is late`)
	f.each("second", kill)
	f.want(40 * time.Minute)
	f.each("third", kill)
	f.want(10*time.Minute, `job "third@web-1" is late`)
}

func TestAFailureAlertsAtTheMomentWhenItsJobsEarlierGroupEnds(t *testing.T) {
	f := newFleet(t)
	f.add("export", everyTen, 1, 1)
	f.add("sweep", everyTen, 1, 1)
	f.each("web-1 ", kill)
	f.want(20*time.Minute, "host web-1 is silent")
	f.each("export", repair)
	f.want(12 * time.Minute)

	f.run(f.lines[0].job, lock.Failed)
	f.run(f.lines[1].job, lock.Succeeded)
	f.wall += time.Minute // so that one look sees both changes
	f.want(time.Minute, `job "export@web-1" is failing`)
}
