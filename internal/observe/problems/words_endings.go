package problems

import (
	"cmp"
	"fmt"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/observe/recent"
)

// This file says how a lock was lost, or why a job's run failed.

func (c *Cause) lossText() string {
	var text string
	who := cmp.Or(c.Client, c.Program, "the last holder")
	switch c.Kind {
	case NoLock:
		return fmt.Sprintf("%s started a run while one on %s was going on, and at least one of them had no lock",
			who, hostOf(c.OtherClient))
	case ByAdmin:
		text = recent.AnAdmin + " released the lock of " + who + " by force" + reasonText(c.Reason)
	case GaveUp:
		text = who + " gave up its lock, because it couldn't renew it or had reached its maximum hold time"
	case NoRenewal:
		text = who + " didn't renew in time, so its lease" + c.leaseText() + " expired"
		if c.Renewals > 0 {
			text = fmt.Sprintf("%s renewed %s, but then the renewals stopped and its lease%s expired",
				who, timesText(c.Renewals), c.leaseText())
		}
	default:
		text = who + " lost its lock"
	}
	if c.OtherClient == "" {
		return text
	}
	other := c.OtherClient
	if other == c.Client {
		other = "another process"
	}
	if c.LateBy <= 1 {
		return text + "; its code may still have been running when " + other + " got the lock"
	}
	return fmt.Sprintf("%s; its code ran for another %s, while %s had the lock", text, spoken(c.LateBy), other)
}

func (c *Cause) leaseText() string {
	switch {
	case c.Lease == 0:
		return ""
	case c.Measure == LeaseTime:
		return fmt.Sprintf(" of %s (instead of %s)", spoken(c.Lease), spoken(c.Was))
	}
	return " of " + spoken(c.Lease)
}

func (c *Cause) jobText() string {
	host := cmp.Or(c.Host(), "several hosts")
	switch {
	case c.Kind == NotStarted:
		return "no host started the job, which had last run on " + host
	case c.Kind == Drift:
		return "the job was started on " + host + ", but skipped as already done"
	case c.Kind == Exit:
		text := "the last run " + c.endingText() + " after " + spoken(c.Is)
		if c.Client != "" {
			text = "on " + host + ", " + text
		}
		if c.OtherClient != "" {
			text += "; " + hostOf(c.OtherClient) + " then ran the job again, and succeeded"
		}
		return text
	case c.Reason == string(jobs.Slow):
		return "a run on " + host + " took " + spoken(c.Is) + insteadOf(c.Was, c.Is)
	case c.Reason == string(jobs.CutShort):
		return "its command succeeded, but left child processes behind, which were stopped"
	case c.Reason == string(jobs.Overdue):
		return "no success was reported within the job's --overdue limit"
	case c.Reason == string(jobs.Conflict):
		return "the job's hosts disagreed about its schedule"
	}
	return fmt.Sprintf("the job had the state %q", jobs.State(c.Reason).Words())
}

func (c *Cause) endingText() string {
	switch {
	case c.Reason == lock.TimedOut.String():
		return "was stopped at its time limit"
	case c.Reason == lock.Lost.String():
		return "stopped reporting"
	case c.Reason == lock.Signalled.String():
		return fmt.Sprintf("was ended by signal %d", c.Code)
	case c.Code != 0:
		return fmt.Sprintf("ended with exit code %d", c.Code)
	}
	return "reported a failure"
}

func timesText(n int64) string {
	if n == 1 {
		return "once"
	}
	return recent.Count(int(n), "time")
}
