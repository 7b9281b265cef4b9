package problems

import (
	"cmp"
	"strings"

	"github.com/ticketing-io/ticketing/core/service"
)

// rejectionTexts explains the rejections by a limit or a rule. The others are part of a leader change, or an admin's
// action.
var rejectionTexts = map[string]string{
	service.RefusedAcquires.String():    "too many acquires were in progress",
	service.RefusedKeys.String():        "too many keys were in use",
	service.RefusedWaiters.String():     "the server had too many waiters",
	service.RefusedKeyWaiters.String():  "a key had too many waiters",
	service.RefusedCrowded.String():     "too few connections were free",
	service.RefusedGracePeriod.String(): "the grace period after a restore or a crash wasn't over",
	service.RefusedDenied.String():      "the namespace doesn't allow the client token",
	service.RefusedLockQuota.String():   "the namespace's lock quota was reached",
	service.RefusedWaiterQuota.String(): "the namespace's waiter quota was reached",
	service.RefusedZone.String():        "the host's time zone differed from the job's",
	service.RefusedClock.String():       "the server's clock disagreed with the host's, or with the job's record",
	service.RefusedJobs.String():        "all job records were in use",
	service.RefusedInMemory.String():    "scheduled jobs need a server that was started without --in-memory",
	service.RefusedSchedule.String():    "the job's schedule or time zone was invalid",
	service.RefusedTakeover.String():    "a run for the same scheduled time had been stopped, and must not be repeated",
	service.RefusedLevel.String():       "the cluster's feature level was too low",
}

// RefusalOf returns the cause of a rejection with some reason, or nil if such rejections do not count as a problem.
func RefusalOf(reason string) *Cause {
	switch {
	case rejectionTexts[reason] == "":
		return nil
	case reason == service.RefusedLockQuota.String():
		return &Cause{Kind: Quota, Reason: reason}
	case reason == service.RefusedWaiters.String(), reason == service.RefusedWaiterQuota.String():
		return &Cause{Kind: Crowd, Reason: reason}
	}
	return &Cause{Kind: Refusal, Reason: reason}
}

// RejectionText explains a reason for which the server rejects requests.
func RejectionText(reason string) string {
	return cmp.Or(rejectionTexts[reason], "a limit was reached")
}

var adviceByCause = map[CauseKind]string{
	Outage: "Read the log of the node that stopped. " +
		"A longer lease or wait limit outlasts a short failover.",
	LostMajority: "Find out why these nodes were down together. They shouldn't share a host, a disk or a network link.",
	NodeDown:     "Read that node's log, and check its host and its network.",
	SlowCommits:  "Check the disks and the CPU load of the nodes.",
	Deadlock:     "Make all programs acquire their keys in the same order.",
	LongHold:     "Find out what the holder was doing. A maximum hold time ends a hold that hangs.",
	Blocker:      "Let the holder work in smaller steps, give it keys of its own, or run it at another time.",
	InTurn:       "Check whether a queue delivered the task again while it was running, so that its work was done twice.",
	ShortLimit:   "Check the unit of the wait limit, or raise it.",
	Cooldown:     "Check the minimum hold time of the program that released the lock.",
	Paused:       "Resume the job if the pause is no longer needed.",
	OwnLock:      "Locks aren't reentrant. Pass the lock to the code that requests it again, or release it first.",
	Quota:        "Let that program hold fewer locks at once.",
	Crowd:        "Let that program wait with fewer requests at once.",
	NoRenewal:    "Check whether the holder crashed, was paused, or reached its maximum hold time.",
	GaveUp:       "Check the holder's connection and CPU limit, and its maximum hold time.",
	ByAdmin:      "Stop a holder's process before you release its lock by force.",
	ByClient:     "Check the data of that time, and stop that client from releasing locks that are still in use.",
	NoLock:       "Run the job without --watch-only, so that its runs exclude each other.",
	KeyChanged:   "To rename a key, let one version acquire both keys, or stop the old version first.",
	KeyDropped:   "Check that the new version still acquires this lock, if it still does the work.",
	Spelling:     "Case, separators and leading zeros all matter in a key. Use one spelling in all programs.",
	LateStart:    "Check that host's clock. A job with a schedule skips a late start, unless it has --again.",
	NotStarted:   "Check the host and its scheduler.",
	Drift:        "Check that the job's starts and their scheduled times match its schedule.",
}

// limitNames has what the page Settings calls the limit behind a rejection, if an admin can raise it.
var limitNames = map[string]string{
	service.RefusedWaiters.String():     `"Waiters in total"`,
	service.RefusedKeyWaiters.String():  `"Waiters per key"`,
	service.RefusedCrowded.String():     `"TCP connections"`,
	service.RefusedLockQuota.String():   "the namespace's lock quota",
	service.RefusedWaiterQuota.String(): "the namespace's waiter quota",
}

var adviceByMeasure = map[Measure]string{
	HoldTime:   "Find out what changed in the work under the lock.",
	Rate:       "Spread the requests over more keys, or let fewer clients ask at once.",
	ErrorShare: "Read the program's logs of that time.",
	SlotCount:  "Check whether the program meant to request the lock in that way.",
}

// Advice returns what to do about the problem, or "".
func (p *Problem) Advice() string {
	e := p.Main()
	advice := cmp.Or(e.Cause.endingAdvice(), adviceByCause[e.Cause.Kind], adviceByMeasure[e.Cause.Measure])
	switch {
	case e.IsHarmless(), e.Cause.Kind == "" && e.Symptom != Overlap:
		return ""
	case e.Symptom == Overlap:
		return "Check the data that both clients wrote, unless your database checks fencing tokens. " + advice
	case e.Symptom == Unprotected && e.Cause.Measure == HoldTime:
		return "Check that the program holds the lock until all of its work is done."
	case e.Symptom == Rejected && limitNames[e.Cause.Reason] != "":
		raise := "If you expect this load, raise " + limitNames[e.Cause.Reason] + " in Settings."
		return strings.TrimSpace(advice + " " + raise)
	case e.Cause.EndsWithWaits && e.Cause.Kind != OwnLock:
		return "Check whether the holder calls the waiting program while it has the lock."
	}
	return advice
}
