package main

import (
	"fmt"
	"math"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/input"
)

const (
	// waitForever is the default of --wait, as with flock(1): a command that was started should run.
	// Meanwhile, run prints why it is waiting. Scheduled jobs should use --try, so that they don't
	// pile up.
	waitForever = time.Duration(math.MaxInt64)
	// defaultKillAfter is the time that a stopped command has to clean up, between TERM and KILL.
	defaultKillAfter = 10 * time.Second
	// maxLease also limits the cooldown on a server without cooldowns, where it is a renewal.
	maxLease = wire.MaxLease * time.Second
)

// runFlags are the flags of run.
type runFlags struct {
	client       clientFlags
	lease        time.Duration
	wait         time.Duration // 0 means one attempt
	try          bool
	cooldown     time.Duration
	minimum      time.Duration
	timeout      time.Duration
	killAfter    time.Duration
	waitChildren bool
}

func (f *runFlags) add(cmd *cobra.Command) {
	f.wait = waitForever
	fs := cmd.Flags()
	durationVar(fs, &f.lease, "lease", client.DefaultHoldLease, "time until another client can take over if this machine fails, 1s to 250s")
	fs.Var(waitFlag{&f.wait}, "wait", "longest wait for the lock, or \"forever\"")
	fs.BoolVar(&f.try, "try", false, "don't wait if the lock is held")
	durationVar(fs, &f.cooldown, "cooldown", 0, "keep the key unavailable for this time after a success, up to 7d; requires --try or a short --wait")
	durationVar(fs, &f.minimum, "minimum", 0, "keep the key unavailable for this time after the start, even after a failure or crash, up to 7d")
	durationVar(fs, &f.timeout, "timeout", 0, "stop the command after this time (default no limit)")
	durationVar(fs, &f.killAfter, "kill-after", defaultKillAfter, "time for children to finish after the command, and between TERM and KILL")
	fs.BoolVar(&f.waitChildren, "wait-children", false, "wait without limit for the children of a finished command")
	notBoth(cmd, "try", "wait")
	f.client.add(cmd)
}

// check returns an error for invalid durations. It also sets the wait to 0 for --try.
func (f *runFlags) check() error {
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
	case f.cooldown > 0 && f.wait > f.cooldown/2:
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
