package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/period"
)

// recordTime is how long run tries to record that its command can't be started.
const recordTime = 5 * time.Second

// recordNotStarted enters a failed run, so that a job with a wrong path appears among the jobs. That takes
// the lock for a moment, so it does nothing if the job's other machines would not wait.
func (r *runner) recordNotStarted(ctx context.Context) {
	if r.flags.oncePer == 0 && r.flags.overdue == 0 || r.flags.wait == 0 {
		return
	}
	broker, err := r.flags.client.connect(r.p, func(c *client.Config) { c.Name = client.ProcessName(filepath.Base(r.argv[0])) })
	if err != nil {
		return
	}
	defer broker.Close()
	ctx, cancel := context.WithTimeout(ctx, recordTime)
	defer cancel()
	o := client.HoldOptions{Try: true, OncePer: r.flags.oncePer, ScheduledAt: r.flags.scheduledAt, Overdue: r.flags.overdue}
	_ = broker.Hold(ctx, []string{r.key}, o, func(ctx context.Context, locks []*client.Ticket) error { // run fails anyway
		return locks[0].ReleaseWith(ctx, client.ReleaseOptions{Outcome: client.Failed, Code: runNotStarted})
	})
}

// warnOfLongerPeriod reports a skip that no success with this period can explain.
func (r *runner) warnOfLongerPeriod(err error) {
	done, ok := errors.AsType[client.DoneError](err)
	if ok && done.Until.After(period.End(r.flags.oncePer, time.Now().Add(2*lock.MaxSkew), time.Local)) {
		r.warn(fmt.Errorf("skipped: %q has succeeded with a longer --once-per, whose period ends at %s", r.key, done.Until.Format(time.RFC3339)),
			advice{"All runs are skipped until then.", `To use the shorter period now, run "ticketing jobs reset KEY".`})
	}
}
