// Package runflags defines the flags of "ticketing run". The crontab commands use it too, so that they interpret a crontab entry
// exactly as "ticketing run" will.
package runflags

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/core/calendar/period"
	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// WaitForever is the default of --wait, as with flock(1): a command that was started should run.
	// Meanwhile, run prints why it is waiting. Scheduled jobs should use --schedule or --try, so that they don't
	// pile up.
	WaitForever = time.Duration(math.MaxInt64)
	// DefaultKillAfter is the time that a stopped command has to clean up, between TERM and KILL.
	DefaultKillAfter = 10 * time.Second
	maxLease         = wire.MaxLease * time.Second
)

// Flags are the flags of run.
type Flags struct {
	Client         lockcli.Flags
	WatchOnly      bool
	SuccessCodes   []int
	Lease          time.Duration
	LeaseGiven     bool
	Wait           time.Duration // 0 means one attempt
	WaitGiven      bool
	try            bool
	Cooldown       time.Duration
	Minimum        time.Duration
	Timeout        time.Duration
	KillAfter      time.Duration
	KillAfterGiven bool
	WaitChildren   bool
	FinishesOnTerm bool
	Schedule       string
	LateAfter      time.Duration
	Zone           *time.Location // nil without --zone
	Again          bool
	OncePer        time.Duration
	ScheduledAt    time.Time
	NoOverdue      bool // --overdue 0s
	Overdue        time.Duration
	WarnAfter      time.Duration
	AlertAfter     int
	KeepOutput     bool
	Slots          int
	Shared         bool
	Note           string
}

// Add adds the flags to a command, including the client flags.
func (f *Flags) Add(cmd *cobra.Command) {
	f.Wait = WaitForever
	fs := cmd.Flags()
	// "run --help" has one line for each flag, so it shows a usage only up to its line break.
	fs.BoolVar(&f.WatchOnly, WatchOnlyFlag, false, "run without a lock, and only report the result")
	cli.DurationVar(fs, &f.Lease, "lease", client.DefaultHoldLease, "how long a dead host keeps the lock\n"+
		"1s to 250s; with --schedule or --once-per, the default is a quarter of the time between runs, from 15s to 2m")
	fs.Var(waitFlag{&f.Wait}, "wait", "how long to wait for the lock")
	fs.BoolVar(&f.try, "try", false, "give up at once if the lock is held")
	cli.DurationVar(fs, &f.Cooldown, "cooldown", 0, "after a success, skip further runs for this long\n"+
		"up to 7d; without --schedule or --once-per, you must add either --try or a --wait of at most half this time")
	cli.DurationVar(fs, &f.Minimum, "minimum", 0, "block other runs for this long after this one starts\n"+
		"this applies even if the command fails or crashes; up to 7d")
	cli.DurationVar(fs, &f.Timeout, "timeout", 0, "stop the command after this time (default no limit)")
	cli.DurationVar(fs, &f.KillAfter, "kill-after", DefaultKillAfter, "time between SIGTERM and SIGKILL\n"+
		"if you set it, child processes get only this long after the command exits, and the run can still succeed")
	fs.BoolVar(&f.WaitChildren, "wait-children", false, "wait for child processes without a time limit\n"+
		"without it, they are stopped at the next scheduled time, or else after an hour")
	fs.BoolVar(&f.FinishesOnTerm, "finishes-on-term", false, "count exit code 0 as a success even after SIGTERM\n"+
		"use this if your command always finishes its work")
	fs.Func("success-codes", "exit `CODES` besides 0 that mean success, such as 1,24", f.addSuccessCodes)
	fs.Func("schedule", "run the job once at each time in this cron `SCHEDULE`\n"+
		"a failed run can be retried; use five fields or a name such as @daily; can be repeated", f.addSchedule)
	cli.DurationVar(fs, &f.LateAfter, "late-after", 0, "alert if not started within this time (default 5m)\n"+
		"counted from the scheduled time, so it needs --schedule; up to 365d")
	fs.Func("zone", "`NAME` of the job's time zone, such as Europe/Berlin\n"+
		"the default comes from CRON_TZ (only with --schedule), then TZ, then the host's time zone", f.setZone)
	fs.BoolVar(&f.Again, "again", false, "repeat a scheduled run that has already succeeded")
	fs.Func("once-per", "run once per `PERIOD`: minute, hour, day or week\n"+
		"a failed run can be retried; you can also pass a duration that divides a day evenly, such as 6h", f.setOncePer)
	fs.Func("scheduled-at", "make up for the run that was due at this `TIME`\n"+
		"use RFC 3339 format or @UNIX-SECONDS; the default is now", f.setScheduledAt)
	cli.DurationVar(fs, &f.Overdue, "overdue", 0, "alert if the job hasn't succeeded for this long\n"+
		"up to 400d; 0s removes the limit")
	cli.DurationVar(fs, &f.WarnAfter, "warn-after", 0, "report a run as slow after this long, but let it run\n"+
		"up to 365d; the default is based on recent successful runs")
	fs.IntVar(&f.AlertAfter, "alert-after", 0, "alert only after `N` failures in a row (default 1)\nretries of one scheduled run count once; up to 1000")
	fs.BoolVar(&f.KeepOutput, "keep-output", false, "send the end of a failed run's output to the server\n"+
		"that is the last 4 KiB of stdout and stderr")
	fs.IntVar(&f.Slots, "slots", 1, "allow up to `N` holders at once\n"+
		"with several holders, you can't use fencing, in which your storage rejects writes from a former holder")
	fs.BoolVar(&f.Shared, "shared", false, "share the lock with other --shared holders\n"+
		"this works like the read side of a read-write lock; as with --slots, you can't use fencing")
	cli.TextVar(fs, &f.Note, "note", "TEXT", "label to show in the job list and \"ticketing holder\"\nup to 256 bytes")
	cli.NotBoth(cmd, "slots", "shared")
	cli.NotBoth(cmd, "schedule", "once-per")
	cli.NotBoth(cmd, "try", "wait")
	f.Client.Add(cmd)
}

// addSchedule leaves the syntax to run. An empty text, as from an unset variable, must not turn the
// job into a plain lock.
func (f *Flags) addSchedule(text string) error {
	text = input.Trim(text)
	if strings.Trim(text, "; \t") == "" {
		return errors.New(`use the five fields of the crontab line in quotes, such as '0 2 * * 1-5', or a name such as @daily`)
	}
	if f.Schedule != "" {
		text = schedule.Join(f.Schedule, text)
	}
	f.Schedule = text
	return nil
}

// LacksQuotes reports whether the value of --schedule is only the first of its fields.
func LacksQuotes(text string) bool {
	return len(strings.Fields(text)) == 1 && !strings.HasPrefix(text, "@")
}

func (f *Flags) addSuccessCodes(text string) error {
	for part := range strings.SplitSeq(text, ",") {
		code, err := strconv.ParseUint(input.Trim(part), 10, 8)
		if err != nil {
			return errors.New("use exit codes up to 255, separated by commas, such as 1,24")
		}
		f.SuccessCodes = append(f.SuccessCodes, int(code))
	}
	return nil
}

// DropPeriod removes the schedule or the period, and the flags that need one.
func (f *Flags) DropPeriod() {
	f.Schedule, f.LateAfter, f.OncePer = "", 0, 0
	f.Zone, f.Again, f.ScheduledAt = nil, false, time.Time{}
}

func (f *Flags) setZone(name string) (err error) {
	f.Zone, err = period.Load(input.Trim(name))
	return err
}

func (f *Flags) setOncePer(text string) (err error) {
	f.OncePer, err = input.Duration(text)
	if err != nil || period.Check(f.OncePer) != nil {
		f.OncePer, err = period.Parse(input.Trim(text))
	}
	if err != nil {
		return fmt.Errorf("%w, in --schedule", err)
	}
	return nil
}

func (f *Flags) setScheduledAt(text string) (err error) {
	if digits, ok := strings.CutPrefix(input.Trim(text), "@"); ok {
		var unix int64
		unix, err = strconv.ParseInt(digits, 10, 64)
		f.ScheduledAt = time.Unix(unix, 0)
	} else {
		f.ScheduledAt, err = time.Parse(time.RFC3339, strings.Replace(input.Trim(text), " ", "T", 1))
	}
	if err != nil || f.ScheduledAt.Unix() <= 0 {
		return errors.New("use a time with its offset, such as 2026-03-01T02:00:00+01:00, or Unix seconds, such as @1772326800")
	}
	return nil
}

// Periodic reports whether the job succeeds once in each period.
func (f *Flags) Periodic() bool { return f.Schedule != "" || f.OncePer > 0 }

// Scheduled reports whether the job depends on the record of its success.
func (f *Flags) Scheduled() bool { return f.Periodic() || f.Overdue > 0 }

// IsJob reports whether a success has consequences: it ends a period, starts a cooldown, or is watched.
func (f *Flags) IsJob() bool { return f.Scheduled() || f.Cooldown > 0 }

// HasAlerts reports whether the server keeps the job's history, and alerts if a run fails.
func (f *Flags) HasAlerts() bool { return f.IsJob() || f.WarnAfter > 0 || f.AlertAfter > 0 }

// WaitsSilently reports whether a held lock is normal, because several machines start the job together.
func (f *Flags) WaitsSilently() bool { return f.Periodic() || f.Cooldown > 0 }

// Exclusive reports whether the lock has one holder at most.
func (f *Flags) Exclusive() bool { return !f.Shared && f.Slots <= 1 }

// SkipsIfHeld reports whether a held lock means that another machine does the job.
func (f *Flags) SkipsIfHeld() bool { return f.Cooldown > 0 && !f.Periodic() }

// Check returns an error for invalid values. It also derives the values that depend on which flags were given.
func (f *Flags) Check(given func(flag string) bool) error {
	f.WaitGiven, f.LeaseGiven, f.KillAfterGiven = given("wait"), given("lease"), given("kill-after")
	if !f.LeaseGiven {
		f.Lease = period.Lease(f.Schedule, f.OncePer)
	}
	f.NoOverdue = given("overdue") && f.Overdue == 0 && f.Exclusive()
	if f.try {
		f.Wait = 0
	}
	switch {
	case f.Lease <= 0 || f.Lease > maxLease:
		return fmt.Errorf("invalid --lease %s: must be 1s to 250s. It does not limit the command, because the lock is renewed", f.Lease)
	case f.Timeout < 0:
		return fmt.Errorf("invalid --timeout %s: must not be negative", f.Timeout)
	case f.KillAfter < 0:
		return fmt.Errorf("invalid --kill-after %s: must not be negative", f.KillAfter)
	case lockcli.CheckCooldown("cooldown", f.Cooldown) != nil:
		return lockcli.CheckCooldown("cooldown", f.Cooldown)
	case f.Overdue < 0 || f.Overdue > wire.MaxOverdue:
		return fmt.Errorf("invalid --overdue %s: must be 0s to 400d", f.Overdue)
	case !f.Periodic() && !f.ScheduledAt.IsZero():
		return errors.New("--scheduled-at requires --once-per or --schedule")
	case !f.Periodic() && f.Zone != nil:
		return errors.New("--zone requires --schedule or --once-per")
	case !f.Periodic() && f.Again:
		return errors.New("--again requires --schedule or --once-per")
	case given("late-after") && f.Schedule == "":
		return errors.New("--late-after requires --schedule")
	case given("late-after") && (f.LateAfter <= 0 || f.LateAfter > wire.MaxLateAfter):
		return fmt.Errorf("invalid --late-after %s: must be more than 0s, and at most 365d", f.LateAfter)
	case given("warn-after") && (f.WarnAfter <= 0 || f.WarnAfter > wire.MaxWarnAfter):
		return fmt.Errorf("invalid --warn-after %s: must be more than 0s, and at most 365d", f.WarnAfter)
	case given("alert-after") && (f.AlertAfter < 1 || f.AlertAfter > wire.MaxAlertAfter):
		return fmt.Errorf("invalid --alert-after %d: must be 1 to %d", f.AlertAfter, wire.MaxAlertAfter)
	case !f.Exclusive() && (f.WarnAfter > 0 || f.AlertAfter > 0):
		return errors.New("--warn-after and --alert-after require an exclusive lock: remove --slots or --shared")
	case f.Slots < 1 || uint64(f.Slots) >= wire.Unlimited:
		return fmt.Errorf("invalid --slots %d: must be 1 to %d. For no limit, use --shared", f.Slots, uint32(wire.Unlimited-1))
	case !f.Exclusive() && (f.Scheduled() || f.Cooldown > 0 || f.Minimum > 0):
		return errors.New("--schedule, --once-per, --overdue, --cooldown and --minimum require an exclusive lock: remove --slots or --shared")
	case f.SkipsIfHeld() && f.Wait > f.Cooldown/2:
		// A late machine could wait until the cooldown ends, and then get the lock.
		return fmt.Errorf("--cooldown %s requires --try or a --wait of at most %s: otherwise a host whose clock is behind could run the job again",
			f.Cooldown, f.Cooldown/2)
	}
	return lockcli.CheckCooldown("minimum", f.Minimum)
}

// waitFlag is a duration, or "forever".
type waitFlag struct{ to *time.Duration }

// String returns the value.
func (w waitFlag) String() string {
	if *w.to == WaitForever {
		return "forever"
	}
	return w.to.String()
}

// Set parses the value.
func (w waitFlag) Set(s string) error {
	if s == "forever" {
		*w.to = WaitForever
		return nil
	}
	d, err := input.Duration(s)
	if err != nil || d < 0 {
		return fmt.Errorf(`use a duration such as 30s or 10m, or "forever"`)
	}
	*w.to = d
	return nil
}

// Type returns the placeholder for the help.
func (w waitFlag) Type() string { return "duration" }

// With --watch-only, nothing that concerns Ticketing may keep the command from running, delay it, or change its result.
// So all that can fail or block happens beside the command, in a reporter, and at worst costs one line after its end.

// WatchOnlyFlag is the name of the flag with which run takes no lock.
const WatchOnlyFlag = "watch-only"
