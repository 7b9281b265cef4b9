package problems

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// This file says how a lock was lost, or why a job's run failed.

func (c *Cause) lossText() string {
	var text string
	who := cmp.Or(c.Client, c.Program, "one holder")
	switch {
	case c.Kind == NoLock:
		return fmt.Sprintf("%s started a run while one on %s was going on, and at least one of them had no lock",
			who, hostOf(c.OtherClient))
	case c.Kind == ByAdmin:
		text = AnAdmin + " released the lock of " + who + " by force" + reasonText(c.Reason)
	case c.Why == ReachedMaximum:
		text = who + " reached its maximum hold time" + c.lastedText(" after ") + ", and lost its lock"
	case c.Why == GotNoAnswer:
		text = who + " lost its lock, because no server answered its renewals" + c.lastedText(" for ")
	case c.Why == StoodStill:
		text = who + " lost its lock, because its process stood still" + c.lastedText(" for ")
	case c.Why == WasRefused:
		text = who + " lost its lock, because the server refused its client token"
	case c.Why == EndedInTime:
		text = who + " finished its work in time, but its release arrived only after the lock had expired"
	case c.Kind == GaveUp:
		text = who + " gave up its lock, because it couldn't renew it or had reached its maximum hold time"
	case c.isReservation():
		text = who + " neither released nor extended its reservation, so it ended after " + spoken(c.Lease)
	case c.Kind == NoRenewal:
		text = who + " didn't renew in time, so its lease" + c.leaseText() + " expired"
		if c.Renewals > 0 {
			text = fmt.Sprintf("%s renewed %s, but then the renewals stopped and its lease%s expired",
				who, timesText(c.Renewals), c.leaseText())
		}
		if c.Why == CameLate && c.OtherClient == "" {
			text += ", although it was still running"
		}
	default:
		text = who + " lost its lock"
	}
	if c.Why != "" && c.Why != CameLate && c.Measure == LeaseTime {
		text += ", with a lease" + c.leaseText()
	}
	if c.OtherClient == "" {
		return text
	}
	other := c.OtherClient
	switch {
	case c.IsOtherItself:
		other = "a later request of the same process"
	case other == c.Client:
		other = "a process of the same name"
	}
	if c.LateBy <= 1 {
		return text + "; its code may still have been running when " + other + " got the lock"
	}
	// The server can't tell for how much of that time the process stood still.
	return fmt.Sprintf("%s; it was still alive %s after its lock had ended, and %s had the lock meanwhile",
		text, spoken(c.LateBy), other)
}

func (c *Cause) isReservation() bool {
	return c.Kind == NoRenewal && service.IsReservation(c.Lease.Duration())
}

func (l Loss) lastedText(preposition string) string {
	if l.Lasted == 0 {
		return ""
	}
	return preposition + spoken(l.Lasted)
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

func (e *Episode) jobText() string {
	c := &e.Cause
	host := cmp.Or(c.Host(), "several hosts")
	switch {
	case c.Kind == NotStarted && c.Client == "":
		return "no host started the job"
	case c.Kind == NotStarted:
		return "no host started the job, which had last run on " + host
	case c.Kind == Drift:
		return "the job was started on " + host + ", but skipped as already done"
	case c.Kind == Exit:
		text := e.failedHostText() + "the last run " + c.endingText() + " after " + spoken(c.Is) + c.signalNote()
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

// failedHostText says on which host the runs failed, if one stands out. It is the start of a sentence.
func (e *Episode) failedHostText() string {
	if len(e.Clients) == 0 {
		return ""
	}
	host := hostOf(e.Clients[0])
	isOfOneHost := !slices.ContainsFunc(e.Clients, func(client string) bool { return hostOf(client) != host })
	switch {
	case isOfOneHost && e.size() <= 1:
		return "on " + host + ", "
	case isOfOneHost && e.AtLeast:
		return "all recorded failures were on " + host + ", and "
	case isOfOneHost:
		return "all failures were on " + host + ", and "
	case e.Cause.Client != "":
		return "most failures were on " + e.Cause.Host() + ", and "
	}
	return ""
}

// shellSignalBase is what a shell adds to the number of a signal that has ended a command, to get an exit code.
const shellSignalBase = 128

// signalNames has the usual signals whose numbers are the same on Linux, macOS and the BSDs.
var signalNames = map[int64]string{
	1: "SIGHUP", 2: "SIGINT", 3: "SIGQUIT", 4: "SIGILL", 6: "SIGABRT", 8: "SIGFPE", 9: "SIGKILL", 11: "SIGSEGV",
	13: "SIGPIPE", 15: "SIGTERM",
}

// signalName returns the signal that ended a run, or that its exit code suggests, or "".
func (c *Cause) signalName() string {
	switch c.Reason {
	case lock.Signalled.String():
		return signalNames[c.Code]
	case lock.Failed.String():
		return signalNames[c.Code-shellSignalBase]
	}
	return ""
}

// signalNote explains an exit code. Any program can choose such a code itself, so the signal isn't certain.
func (c *Cause) signalNote() string {
	if c.Reason != lock.Failed.String() || c.signalName() == "" {
		return ""
	}
	return ", which usually means that a process got " + c.signalName()
}

func (c *Cause) endingText() string {
	switch {
	case c.Reason == lock.TimedOut.String():
		return "was stopped at its time limit"
	case c.Reason == lock.Lost.String():
		return "stopped reporting"
	case c.Reason == lock.Signalled.String() && c.signalName() != "":
		return fmt.Sprintf("was ended by %s (signal %d)", c.signalName(), c.Code)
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
	return Counted(int(n), "time")
}

var adviceByLoss = map[LossReason]string{
	ReachedMaximum: "Find out why the work took so long, or raise the holder's maximum hold time.",
	GotNoAnswer:    "Check the network between the holder and the servers. A longer lease outlasts a short break.",
	StoodStill: "Find out what stopped the holder's process, such as a CPU limit, garbage collection or a blocked " +
		"event loop. A longer lease outlasts a short pause.",
	WasRefused: "Give the holder a valid client token. Replace a token on all clients before you revoke it.",
	CameLate: "Check whether the holder was paused, or doesn't renew its lock. If it doesn't, its lease must " +
		"outlast its work.",
	EndedInTime: "Check the network between the holder and the servers.",
}

// endingAdvice returns the advice that the record of a lost lock or a failed run allows, or "".
func (c *Cause) endingAdvice() string {
	switch {
	case c.isReservation():
		return "Check whether the pipeline died before its release, or needed a longer reservation."
	case c.Kind == NoRenewal, c.Kind == GaveUp:
		return adviceByLoss[c.Why]
	case c.Kind != Exit:
		return ""
	case c.Reason == lock.Lost.String():
		return "Check whether the host crashed or lost its network."
	case c.signalName() == "SIGKILL":
		return "Check the kernel's log and the memory limit on the host, because the kernel sends SIGKILL when " +
			"memory runs out. So do service managers and container runtimes if a process doesn't stop in time."
	case c.HasOutput:
		return "Read the run's output."
	}
	return "Read the job's log on its host. The run printed nothing, or it was started without --keep-output."
}
