package service

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func TestSkipsAfterAShorterPeriodAreAConflict(t *testing.T) {
	for name, before := range map[string]func() wire.Fields{
		"period":   func() wire.Fields { return oncePer(24 * time.Hour) },
		"schedule": func() wire.Fields { return cron("@daily") },
	} {
		t.Run(name, func(t *testing.T) {
			withMachines(t, func(w *world, a, b *machine) {
				a.succeed(before())
				b.ask(oncePer(time.Hour), Skipped) // this hour has its success
				w.commitAll()
				w.wantJob(jobs.Succeeded, "succeeded")

				w.pass(time.Hour + time.Minute)
				b.ask(before(), Skipped)
				w.commitAll()
				w.wantJob(jobs.Succeeded, "succeeded")

				b.ask(oncePer(time.Hour), Skipped)
				w.commitAll()
				j := w.wantJob(jobs.Conflict, "succeeded")
				namesCause := strings.Contains(j.Text, "web-2 starts it with a shorter period")
				if !namesCause || !strings.Contains(j.Advice, "ticketing jobs reset k") {
					t.Errorf("got %q, %q", j.Text, j.Advice)
				}

				w.s.ResetJob("k", false, func(error) {})
				w.commitAll()
				b.succeed(oncePer(time.Hour))
				w.wantJob(jobs.Succeeded, "succeeded succeeded")
			})
		})
	}
}

func TestTheConflictOfAShorterPeriodEndsWithTheOldPeriod(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		a.succeed(oncePer(24 * time.Hour))
		w.pass(23*time.Hour + time.Minute)
		a.ask(oncePer(time.Hour), Skipped) // both periods have the same end
		w.commitAll()
		w.wantJob(jobs.Conflict, "succeeded")

		w.pass(time.Hour)
		w.wantJob(jobs.Succeeded, "succeeded")
		a.succeed(oncePer(time.Hour))
		w.wantJob(jobs.Succeeded, "succeeded succeeded")
	})
}
