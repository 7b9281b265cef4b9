package runcmd

import (
	"cmp"
	"context"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/calendar/period"
)

// recordTime is how long run tries to record that its command can't be started.
const recordTime = 5 * time.Second

// jobOptions returns the options that say when the job should succeed.
func (r *runner) jobOptions() client.HoldOptions {
	f := &r.flags
	o := client.HoldOptions{
		Schedule: f.Schedule, LateAfter: f.LateAfter, OncePer: f.OncePer, Location: f.Zone,
		ScheduledAt: f.ScheduledAt, Again: f.Again, Overdue: f.Overdue, NoOverdue: f.NoOverdue,
		WarnAfter: f.WarnAfter, AlertAfter: f.AlertAfter, KeepOutput: f.KeepOutput,
	}
	if f.Periodic() {
		o.StartedAt = r.startedAt
	}
	return o
}

// periodIsOver reports whether it is too late to start a run that has waited.
func (r *runner) periodIsOver() bool {
	f := &r.flags
	if !f.Periodic() || f.Again {
		return false
	}
	end := r.period.Next
	if f.OncePer > 0 {
		end = period.End(f.OncePer, cmp.Or(f.ScheduledAt, r.startedAt), cmp.Or(f.Zone, time.Local))
	}
	return !time.Now().Before(end)
}

// recordNotStarted enters a failed run, so that a job with a wrong path appears among the jobs. That takes
// the lock for a moment, so it does nothing if the job's other machines would not wait.
func (r *runner) recordNotStarted(ctx context.Context, why error) {
	if !r.flags.Scheduled() || r.flags.Wait == 0 {
		return
	}
	broker, err := r.flags.Client.Connect(r.p, func(c *client.Config) { c.Name = r.processName() })
	if err != nil {
		return
	}
	defer broker.Close()
	ctx, cancel := context.WithTimeout(ctx, recordTime)
	defer cancel()
	o := r.jobOptions()
	o.Try = true
	_ = broker.Hold(ctx, []string{r.key}, o, func(ctx context.Context, locks []*client.Ticket) error { // run fails anyway
		return locks[0].ReleaseWith(ctx, client.ReleaseOptions{Outcome: client.Failed, Code: exitcode.RunNotStarted, Output: r.keptOutput(nil, why)})
	})
}
