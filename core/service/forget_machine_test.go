package service

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func (w *world) forgetMachine(host string, want error) {
	w.t.Helper()
	result := make(chan error, 1)
	w.s.ForgetMachine("k", host, true, func(err error) { result <- err })
	synctest.Wait()
	w.commitAll()
	err := <-result
	if !errors.Is(err, want) {
		w.t.Errorf("%s: got %v, want %v", host, err, want)
	}
}

func TestAForgottenMachineTakesItsScheduleAlongButNotTheJob(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		w.forgetMachine("web-1", ErrNoJob)
		a.declare("crontab", "@hourly")
		a.succeed(cron("@hourly"))
		b.declare("crontab", "20 * * * *")

		w.forgetMachine("web-2", nil)
		w.forgetMachine("web-2", ErrNoMachine)
		w.pass(30 * time.Minute)
		j := w.wantJob(jobs.Succeeded, "succeeded")
		if len(j.Machines) != 1 || j.Machines[0].Host != "web-1" {
			t.Errorf("got %+v", j.Machines)
		}

		w.forgetMachine("web-1", nil)
		w.pass(time.Hour)
		w.wantJob(jobs.Late, "*")
	})
}
