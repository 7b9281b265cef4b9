package runcmd

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/calendar/period"
	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/wire"
)

// shortestTickWait is the least that must be left of a period to wait in it. A run that starts later tries
// without waiting, so that it has the time to reach a server.
const shortestTickWait = 250 * time.Millisecond

// findTick sets the period of a run with a schedule, by the server's rules. The server's result decides
// which run is done. This one is known without a server.
func (r *runner) findTick() error {
	f := &r.flags
	if f.Schedule == "" {
		return nil
	}
	const notStarted = "The command was not started."
	start := cmp.Or(f.ScheduledAt, r.startedAt)
	zone, err := period.OfSchedule(f.Zone, start)
	if err != nil {
		return cli.NewFault(exitcode.RunError, err, notStarted, "Pass the name of your scheduler's time zone to --zone, such as Europe/Berlin.")
	}
	zoneName, _, _ := strings.Cut(period.Zone(start, zone), " ")
	ticks, err := schedule.Parse(f.Schedule, zoneName)
	if err != nil {
		return cli.NewFault(exitcode.RunError, err, notStarted, "")
	}

	r.ticks, r.cronDiffers = ticks, ticks.InKubernetes()

	canBeEarly := f.ScheduledAt.IsZero() && !f.Again
	if canBeEarly {
		r.period, err = ticks.PeriodOfStart(start)
	} else {
		r.period, err = ticks.PeriodAt(start)
	}
	if err != nil {
		return cli.NewFault(exitcode.RunError, err, notStarted, "")
	}
	return nil
}

// adoptTick takes the server's tick, which can depend on the job's record.
func (r *runner) adoptTick() {
	if tick := r.start.Answer.Tick; tick != 0 {
		r.period.Tick = time.UnixMilli(int64(tick)).In(r.period.Tick.Location())
	}
}

// isUnattended reports whether a further start for a tick can only be a mistake: no person has made it, and the
// author has not allowed for retries.
func (r *runner) isUnattended() bool {
	return r.flags.Schedule != "" && r.flags.LateAfter == 0 && !r.flags.Again && !r.p.OnTerminal()
}

// offScheduleCure returns the advice for a start that is far from its tick.
func (r *runner) offScheduleCure() string {
	if r.cronDiffers != nil {
		return fmt.Sprintf("Kubernetes reads this schedule differently than cron. If it started the job, use --schedule '%s'.", r.cronDiffers)
	}
	return cures[client.WarnOffSchedule]
}

// wireTime returns a time of an answer in RFC 3339.
func (r *runner) wireTime(unixMilli uint64) string {
	return time.UnixMilli(int64(unixMilli)).In(cmp.Or(r.flags.Zone, time.Local)).Format(time.RFC3339)
}

// waitEndsAtTick reports whether the next tick ends the wait.
func (r *runner) waitEndsAtTick() bool { return r.flags.Schedule != "" && !r.flags.Again }

// limitWait ends the wait at the next tick. Hold learns that tick from a server, so during an outage the
// runs of many periods would pile up, and all start afterwards.
func (r *runner) limitWait(o *client.HoldOptions) {
	if !r.waitEndsAtTick() {
		return
	}
	left := time.Until(r.period.Next)
	if left < shortestTickWait {
		o.Try = true
		return
	}
	o.Wait = min(o.Wait, left)
}

// tick returns the run's tick in RFC 3339, with the offset of the schedule's zone.
func (r *runner) tick() string { return r.period.Tick.Format(time.RFC3339) }

// tickLine returns a line that names the run's tick, or "" if that is certainly the intended one. It goes
// by the start of run, not of the command, so a standby that takes over is silent.
func (r *runner) tickLine() string {
	f := &r.flags
	if f.Schedule == "" {
		return ""
	}
	line := fmt.Sprintf("this run of %q counts for the scheduled time %s", r.key, r.tick())
	chosen := !f.ScheduledAt.IsZero()
	inTime := r.startedAt.Sub(r.period.Tick) <= cmp.Or(f.LateAfter, wire.DefaultLateAfter)
	switch {
	case chosen && f.ScheduledAt.Equal(r.period.Tick):
		return ""
	case chosen:
		given := f.ScheduledAt.In(r.period.Tick.Location()).Format(time.RFC3339)
		return fmt.Sprintf("%s, because --scheduled-at %s is not one of the scheduled times. "+
			"If you meant a different run, check the UTC offset and --zone.", line, given)
	case inTime:
		return ""
	case f.Again || r.p.OnTerminal(): // started by hand
		return line + "."
	}
	started := r.startedAt.In(r.period.Tick.Location()).Format(time.RFC3339)
	return fmt.Sprintf("%s, but started at %s. %s", line, started, r.offScheduleCure())
}

// reportTick prints the tickLine, if there is one.
func (r *runner) reportTick() {
	if line := r.tickLine(); line != "" {
		fmt.Fprintf(r.p.Stderr, "ticketing run: %s\n", cli.Printable(line))
	}
}
