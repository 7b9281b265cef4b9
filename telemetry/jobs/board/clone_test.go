package board

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const cloneAlert = "host web-1 has a clone: web-15 uses the same job keys"

func withWrappedCrontab(t *testing.T) *fleet {
	f := newFleet(t)
	f.add("sync-0a1b2c3d", everyTen, 1, 1)
	f.add("sweep-0a1b2c3d", hourly, 1, 1)
	f.pass(10 * time.Minute)
	return f
}

// clone gives another machine the two entries of web-1.
func (f *fleet) clone(host string) []*line {
	for _, original := range f.lines[:2] {
		copied := *original.job
		copied.host = host
		f.lines = append(f.lines, &line{job: &copied})
	}
	return f.lines[len(f.lines)-2:]
}

func TestACloneIsOneAlertUntilItHasItsOwnKeys(t *testing.T) {
	f := withWrappedCrontab(t)
	clone := f.clone("web-15")
	spoil(clone[0])
	f.want(15 * time.Minute)
	f.want(6*time.Minute, cloneAlert)
	f.want(3 * time.Hour)
	if s := f.Look()[0]; s.State != jobs.Conflict || s.Incident == nil {
		t.Errorf("the hourly job is %s with %+v", s.State, s.Incident)
	}

	kill(clone[0])
	kill(clone[1])
	f.want(70 * time.Minute)
	f.wantOpen()
}

func TestTheIncidentOfACloneOutlastsItsOriginal(t *testing.T) {
	f := withWrappedCrontab(t)
	clone := f.clone("web-15")
	f.want(25*time.Minute, cloneAlert)
	kill(f.lines[0])
	kill(f.lines[1])
	f.want(6 * time.Hour)
	f.wantOpen(cloneAlert)

	spoil(clone[0])
	f.want(20*time.Minute, `job "sync-0a1b2c3d@web-1" is failing`)
}

func TestMoreClonesThanTheRecordHasRunsAreNoticed(t *testing.T) {
	f := withWrappedCrontab(t)
	for i := range lock.MaxRuns {
		f.clone(fmt.Sprint("clone-", i))
	}
	f.want(time.Hour, "(and 19 more) uses the same job keys")
}

func TestARenamedMachineIsNoClone(t *testing.T) {
	f := withWrappedCrontab(t)
	renamed := f.clone("web-15")
	f.run(renamed[0].job, lock.Succeeded) // by hand, for a tick that it has also reported under its old name
	kill(f.lines[0])
	kill(f.lines[1])
	f.want(4 * time.Hour)
}
