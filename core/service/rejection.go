package service

import (
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// The fields of Failed answers: a code for programs, and a message for people.

var supersededFields = &wire.Fields{
	Code:    wire.CodeSuperseded,
	Message: "the claim was cancelled or released, or sent with the same or a later attempt or with other slots",
}

var sharedCooldownFields = &wire.Fields{
	Code:    wire.CodeInvalid,
	Message: "only an exclusive lock can cool down: release this one without a cooldown",
}

var jobsFullFields = failure(wire.CodeJobsFull, "all %d job records are in use: "+
	`remove those of former jobs with "ticketing jobs forget"`, lock.MaxJobs)

var watchedJobsFullFields = failure(wire.CodeJobsFull, "all %d records for watched jobs are in use: "+
	`remove those of former jobs with "ticketing jobs forget", or give some machines their own server`, lock.MaxWatchedJobs)

var removedJobFields = failure(wire.CodeOutdated, "the job was forgotten or withdrawn after this run began, so the run is not recorded")

var displacedRunFields = failure(wire.CodeOutdated, "this result was sent before, and many runs have followed: "+
	"it is left out, because it may be recorded already")

// jobsFull explains why a report or a declaration got no record.
func jobsFull(cmd *lock.Command) *wire.Fields {
	locks := cmd.Declaration != nil && !cmd.Declaration.Watched
	if locks {
		return jobsFullFields
	}
	return watchedJobsFullFields
}

var droppedFields = failure(wire.CodeDropped, "an admin removed this request: ask why before you repeat it")

func failure(code, format string, args ...any) *wire.Fields {
	return &wire.Fields{Code: code, Message: input.Truncate(fmt.Sprintf(format, args...), wire.MaxMessage)}
}

func denied(c *Session, rules *Namespace) *wire.Fields {
	return failure(wire.CodeDenied, "client token %q is not among the clients of namespace %q: "+
		"use another key or token, or ask an admin to add it", c.identity, rules.Prefix)
}

// rejection explains a Final refusal of an acquire.
func (t *table) rejection(w *waiter, why Refusal) *wire.Fields {
	rules := w.namespace()
	switch why {
	case RefusedDenied:
		return denied(w.session, rules)
	case RefusedLockQuota:
		return failure(wire.CodeOverQuota, "namespace %q has reached max_locks = %d: "+
			"release locks, or ask an admin to raise it", rules.Prefix, rules.MaxLocks)
	case RefusedWaiterQuota:
		return failure(wire.CodeOverQuota, "namespace %q has reached max_waiters = %d: "+
			"try later, or ask an admin to raise it", rules.Prefix, rules.MaxWaiters)
	case RefusedZone, RefusedClock, RefusedSchedule:
		return t.explainPeriodRefusal(w.key, w.options, why)
	case RefusedTakeover:
		return t.noTakeover(w)
	case RefusedJobs:
		return jobsFullFields
	case RefusedInMemory:
		return failure(wire.CodeInMemory, "this server keeps its locks in memory, so a restart would repeat the job: "+
			"start it without --in-memory")
	case RefusedLevel:
		return t.levelTooLow(w.level())
	}
	return &wire.Fields{Code: why.String()}
}

// levelTooLow explains that a request needs a higher feature level.
func (t *table) levelTooLow(needed uint32) *wire.Fields {
	return failure(wire.CodeLevel, "this request needs feature level %d, but the server is at level %d: "+
		`ask an admin to finish the upgrade with "ticketing upgrade finalize"`, needed, t.summary.Level)
}

// explainPeriodRefusal explains a result of periodRefusal.
func (t *table) explainPeriodRefusal(key string, o *options, why Refusal) *wire.Fields {
	switch why {
	case RefusedClock:
		return t.wrongClock(key, o)
	case RefusedSchedule:
		return failure(wire.CodeSchedule, "%v", o.run.invalid)
	}
	if o.run.inOtherZone != nil {
		return o.run.inOtherZone.explain(o.Plan.Zone)
	}
	stored := "another one"
	if j := t.job(key); j != nil {
		stored = j.Zone
	}
	return failure(wire.CodeZone, "this machine's time zone is %s, but the job's is %s: "+
		`set TZ or the zone option to that, or run "ticketing jobs reset" to change the job's`,
		strings.TrimSpace(o.Zone), strings.TrimSpace(stored))
}

// wrongClock says which clock is wrong, or was.
func (t *table) wrongClock(key string, o *options) *wire.Fields {
	if !t.clockIsOff(o) {
		stored := time.Unix(0, int64(t.impossibleTime(t.job(key)))).UTC().Format(time.RFC3339)
		return failure(wire.CodeClock, "the job's record has a time in the future, %s, so runs would be skipped until then: "+
			`check the server's clock; if it is right, run "ticketing jobs reset"`, stored)
	}
	what, off := "this machine's clock", o.clock-t.clock.wall()
	if off.Abs() <= lock.MaxSkew {
		what, off = "the scheduled start", t.startAheadBy(o)
	}
	side := "ahead of"
	if off < 0 {
		side = "behind"
	}
	return failure(wire.CodeClock, "%s is %v %s the server's clock, so the job could run in the wrong period: "+
		"correct the one that is wrong", what, off.Abs().Round(time.Second), side)
}
