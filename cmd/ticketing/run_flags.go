package main

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // time zones work also on machines without the database

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/input"
	"github.com/ticketing-io/ticketing/internal/period"
	"github.com/ticketing-io/ticketing/internal/schedule"
)

const (
	// waitForever is the default of --wait, as with flock(1): a command that was started should run.
	// Meanwhile, run prints why it is waiting. Scheduled jobs should use --schedule or --try, so that they don't
	// pile up.
	waitForever = time.Duration(math.MaxInt64)
	// defaultKillAfter is the time that a stopped command has to clean up, between TERM and KILL.
	defaultKillAfter = 10 * time.Second
	// maxLease also limits the cooldown on a server without cooldowns, where it is a renewal.
	maxLease = wire.MaxLease * time.Second
)

// runFlags are the flags of run.
type runFlags struct {
	client         clientFlags
	watchOnly      bool
	successCodes   []int
	lease          time.Duration
	wait           time.Duration // 0 means one attempt
	waitGiven      bool
	try            bool
	cooldown       time.Duration
	minimum        time.Duration
	timeout        time.Duration
	killAfter      time.Duration
	waitChildren   bool
	finishesOnTerm bool
	schedule       string
	lateAfter      time.Duration
	zone           *time.Location // nil without --zone
	again          bool
	oncePer        time.Duration
	scheduledAt    time.Time
	noOverdue      bool // --overdue 0s
	overdue        time.Duration
	warnAfter      time.Duration
	alertAfter     int
	keepOutput     bool
	slots          int
	shared         bool
	note           string
}

func (f *runFlags) add(cmd *cobra.Command) {
	f.wait = waitForever
	fs := cmd.Flags()
	// "run --help" has one line for each flag, so it shows a usage only up to its line break.
	fs.BoolVar(&f.watchOnly, watchOnlyFlag, false, "take no lock: always run, and only record the run")
	durationVar(fs, &f.lease, "lease", client.DefaultHoldLease, "takeover time if this machine fails\n1s to 250s")
	fs.Var(waitFlag{&f.wait}, "wait", "longest wait for the lock")
	fs.BoolVar(&f.try, "try", false, "don't wait if the lock is held")
	durationVar(fs, &f.cooldown, "cooldown", 0, "keep the key unavailable this long after a success\n"+
		"up to 7d; without a schedule or period, it requires --try or a short --wait")
	durationVar(fs, &f.minimum, "minimum", 0, "keep the key unavailable this long after the start\n"+
		"this holds even after a failure or crash; up to 7d")
	durationVar(fs, &f.timeout, "timeout", 0, "stop the command after this time (default no limit)")
	durationVar(fs, &f.killAfter, "kill-after", defaultKillAfter, "time between TERM and KILL\n"+
		"also the time for children to finish after the command")
	fs.BoolVar(&f.waitChildren, "wait-children", false, "wait without limit for the command's children")
	fs.BoolVar(&f.finishesOnTerm, "finishes-on-term", false, "the command completes its work after TERM\n"+
		"exit code 0 is then still a success")
	fs.Func("success-codes", "exit `CODES` besides 0 that mean success, such as 1,24", f.addSuccessCodes)
	fs.Func("schedule", "succeed once per tick of this cron `SCHEDULE`\n"+
		"five fields, or a name such as @daily; can be repeated", f.addSchedule)
	durationVar(fs, &f.lateAfter, "late-after", 0, "late if not started this soon after a tick (default 5m)\n"+
		"needs --schedule; up to 365d")
	fs.Func("zone", "`NAME` of the time zone, such as Europe/Berlin\n"+
		"by default CRON_TZ with --schedule, then TZ, then the machine's", f.setZone)
	fs.BoolVar(&f.again, "again", false, "run although the period has a success")
	fs.Func("once-per", "succeed once per `PERIOD`: minute, hour, day or week\n"+
		"also a duration that divides a day", f.setOncePer)
	fs.Func("scheduled-at", "the `TIME` that chooses the period (default now)\n"+
		"RFC 3339 or @UNIX-SECONDS", f.setScheduledAt)
	durationVar(fs, &f.overdue, "overdue", 0, "overdue after this time without a success\n"+
		"up to 400d; 0s removes the limit")
	durationVar(fs, &f.warnAfter, "warn-after", 0, "mark a run as slow after this time, but let it go on\n"+
		"up to 365d; by default from the recent successes")
	fs.IntVar(&f.alertAfter, "alert-after", 0, "alert only after `N` failed periods in a row (default 1)\nup to 1000")
	fs.BoolVar(&f.keepOutput, "keep-output", false, "send the last output to the server unless it succeeds\n"+
		"4 KiB of stdout and stderr")
	fs.IntVar(&f.slots, "slots", 1, "let up to `N` hold the lock at once\nabove 1, fencing doesn't work")
	fs.BoolVar(&f.shared, "shared", false, "hold the lock together with other shared holders\nfencing doesn't work then")
	textVar(fs, &f.note, "note", "TEXT", "text for \"ticketing holder\", such as an address\nup to 256 bytes")
	notBoth(cmd, "slots", "shared")
	notBoth(cmd, "schedule", "once-per")
	notBoth(cmd, "try", "wait")
	f.client.add(cmd)
}

// addSchedule leaves the syntax to findTick. An empty text, as from an unset variable, must not turn the
// job into a plain lock.
func (f *runFlags) addSchedule(text string) error {
	text = input.Trim(text)
	if strings.Trim(text, "; \t") == "" {
		return errors.New(`use the five fields of the crontab line in quotes, such as '0 2 * * 1-5', or a name such as @daily`)
	}
	if f.schedule != "" {
		text = schedule.Join(f.schedule, text)
	}
	f.schedule = text
	return nil
}

// lacksQuotes reports whether the value of --schedule is only the first of its fields.
func lacksQuotes(text string) bool {
	return len(strings.Fields(text)) == 1 && !strings.HasPrefix(text, "@")
}

func (f *runFlags) addSuccessCodes(text string) error {
	for part := range strings.SplitSeq(text, ",") {
		code, err := strconv.ParseUint(input.Trim(part), 10, 8)
		if err != nil {
			return errors.New("use exit codes up to 255, separated by commas, such as 1,24")
		}
		f.successCodes = append(f.successCodes, int(code))
	}
	return nil
}

// dropPeriod removes the schedule or the period, and the flags that need one.
func (f *runFlags) dropPeriod() {
	f.schedule, f.lateAfter, f.oncePer = "", 0, 0
	f.zone, f.again, f.scheduledAt = nil, false, time.Time{}
}

func (f *runFlags) setZone(name string) (err error) {
	f.zone, err = period.Load(input.Trim(name))
	return err
}

func (f *runFlags) setOncePer(text string) (err error) {
	if f.oncePer, err = input.Duration(text); err != nil || period.Check(f.oncePer) != nil {
		f.oncePer, err = period.Parse(input.Trim(text))
	}
	if err != nil {
		return fmt.Errorf("%w, in --schedule", err)
	}
	return nil
}

func (f *runFlags) setScheduledAt(text string) (err error) {
	if digits, ok := strings.CutPrefix(input.Trim(text), "@"); ok {
		var unix int64
		unix, err = strconv.ParseInt(digits, 10, 64)
		f.scheduledAt = time.Unix(unix, 0)
	} else {
		f.scheduledAt, err = time.Parse(time.RFC3339, strings.Replace(input.Trim(text), " ", "T", 1))
	}
	if err != nil || f.scheduledAt.Unix() <= 0 {
		return errors.New("use a time with its offset, such as 2026-03-01T02:00:00+01:00, or Unix seconds, such as @1772326800")
	}
	return nil
}

// periodic reports whether the job succeeds once in each period.
func (f *runFlags) periodic() bool { return f.schedule != "" || f.oncePer > 0 }

// scheduled reports whether the job depends on the record of its success.
func (f *runFlags) scheduled() bool { return f.periodic() || f.overdue > 0 }

// isJob reports whether a success has consequences: it ends a period, starts a cooldown, or is watched.
func (f *runFlags) isJob() bool { return f.scheduled() || f.cooldown > 0 }

// waitsSilently reports whether a held lock is normal, because several machines start the job together.
func (f *runFlags) waitsSilently() bool { return f.periodic() || f.cooldown > 0 }

func (f *runFlags) exclusive() bool { return !f.shared && f.slots <= 1 }

// skipsIfHeld reports whether a held lock means that another machine does the job.
func (f *runFlags) skipsIfHeld() bool { return f.cooldown > 0 && !f.periodic() }

// check returns an error for invalid values. It also derives the values that depend on which flags were given.
func (f *runFlags) check(given func(flag string) bool) error {
	f.waitGiven = given("wait")
	f.noOverdue = given("overdue") && f.overdue == 0 && f.exclusive()
	if f.try {
		f.wait = 0
	}
	switch {
	case f.lease <= 0 || f.lease > maxLease:
		return fmt.Errorf("invalid --lease %s: must be 1s to 250s. It does not limit the command, because the lock is renewed", f.lease)
	case f.timeout < 0:
		return fmt.Errorf("invalid --timeout %s: must not be negative", f.timeout)
	case f.killAfter < 0:
		return fmt.Errorf("invalid --kill-after %s: must not be negative", f.killAfter)
	case checkCooldown("cooldown", f.cooldown) != nil:
		return checkCooldown("cooldown", f.cooldown)
	case f.overdue < 0 || f.overdue > wire.MaxOverdue:
		return fmt.Errorf("invalid --overdue %s: must be 0s to 400d", f.overdue)
	case !f.periodic() && !f.scheduledAt.IsZero():
		return errors.New("--scheduled-at requires --once-per or --schedule")
	case !f.periodic() && f.zone != nil:
		return errors.New("--zone requires --schedule or --once-per")
	case !f.periodic() && f.again:
		return errors.New("--again requires --schedule or --once-per")
	case given("late-after") && f.schedule == "":
		return errors.New("--late-after requires --schedule")
	case given("late-after") && (f.lateAfter <= 0 || f.lateAfter > wire.MaxLateAfter):
		return fmt.Errorf("invalid --late-after %s: must be more than 0s, and at most 365d", f.lateAfter)
	case given("warn-after") && (f.warnAfter <= 0 || f.warnAfter > wire.MaxWarnAfter):
		return fmt.Errorf("invalid --warn-after %s: must be more than 0s, and at most 365d", f.warnAfter)
	case given("alert-after") && (f.alertAfter < 1 || f.alertAfter > wire.MaxAlertAfter):
		return fmt.Errorf("invalid --alert-after %d: must be 1 to %d", f.alertAfter, wire.MaxAlertAfter)
	case !f.exclusive() && (f.warnAfter > 0 || f.alertAfter > 0):
		return errors.New("--warn-after and --alert-after require an exclusive lock: remove --slots or --shared")
	case f.slots < 1 || uint64(f.slots) >= wire.Unlimited:
		return fmt.Errorf("invalid --slots %d: must be 1 to %d. For no limit, use --shared", f.slots, uint32(wire.Unlimited-1))
	case !f.exclusive() && (f.scheduled() || f.cooldown > 0 || f.minimum > 0):
		return errors.New("--schedule, --once-per, --overdue, --cooldown and --minimum require an exclusive lock: remove --slots or --shared")
	case f.skipsIfHeld() && f.wait > f.cooldown/2:
		// A late machine could wait until the cooldown ends, and then get the lock.
		return fmt.Errorf("--cooldown %s requires --try or a --wait of at most %s: otherwise a machine with a late clock could run the job again", f.cooldown, f.cooldown/2)
	}
	return checkCooldown("minimum", f.minimum)
}

// checkCooldown checks the value of --cooldown or --minimum.
func checkCooldown(flag string, d time.Duration) error {
	if d < 0 || d > wire.MaxCooldown {
		return fmt.Errorf("invalid --%s %s: must be 0s to 7d", flag, d)
	}
	return nil
}

// waitFlag is a duration, or "forever".
type waitFlag struct{ to *time.Duration }

// String returns the value.
func (w waitFlag) String() string {
	if *w.to == waitForever {
		return "forever"
	}
	return w.to.String()
}

// Set parses the value.
func (w waitFlag) Set(s string) error {
	if s == "forever" {
		*w.to = waitForever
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
