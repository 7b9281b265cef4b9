package jobs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	endsWithSuccess = "The next success ends this state."
	ifRetired       = "If the job was retired: ticketing jobs forget KEY"
)

// advice says how a bad state ends, one step per line. It is "" for other states.
func advice(j *lock.Job, state State, now time.Time) string {
	text := stateAdvice(j, state, now)
	if state.Bad() && state != Impossible && IsSlow(j, now) {
		return strings.TrimSuffix(slowAdvice(j)+"\n"+text, "\n")
	}
	return text
}

func slowAdvice(j *lock.Job) string {
	if j.Running.Stopped.At != 0 {
		return "The run was asked to stop. If it doesn't, end its process on " + hostOf(j.Running.Holder) + "."
	}
	return "If the run hangs, stop it and keep other machines from taking over: ticketing locks stop KEY --pause 2h\n" +
		"If runs may take this long, give the run command a longer --warn-after."
}

func stateAdvice(j *lock.Job, state State, now time.Time) string {
	ran, missed := lastRuns(j, now)
	switch state {
	case Impossible:
		return "If the clocks are right now: ticketing jobs reset KEY"
	case Overdue:
		if missed.Paused {
			return missedAdvice(j, missed, now)
		}
		return endsWithSuccess + "\n" + ifRetired
	case Late:
		return lateAdvice(j, now)
	case Failing:
		canMakeUp := missed.Ending != 0 && j.Running.Token == 0 // that period is later than the failure
		if missed.Paused || canMakeUp {
			return missedAdvice(j, missed, now)
		}
		return failingAdvice(j, ran, now)
	case Missed:
		return missedAdvice(j, missed, now)
	case Conflict:
		return conflictAdvice(j.Rival(unix(now)))
	}
	return ""
}

func missedAdvice(j *lock.Job, missed lock.Run, now time.Time) string {
	if missed.Paused {
		return "To run the last period that the pause has skipped, " + howToRun(j, missed, now) + "\n" + endsWithSuccess
	}
	return "To make up for it, " + howToRun(j, missed, now)
}

// UncountedAdvice explains why a successful run that is not in the job's record has not ended its state.
func UncountedAdvice(client string, end time.Time) string {
	return fmt.Sprintf("A run on %s succeeded at %s, but it doesn't count: it lacked the job's flags, such as --schedule or --once-per.",
		hostOf(client), end.UTC().Format(timeLayout))
}

func lateAdvice(j *lock.Job, now time.Time) string {
	p := parsePlan(&j.Plan)
	tick := p.lastDue(now)
	due := lock.Run{PlanID: p.ID, For: unix(tick)}
	if p.ticks != nil {
		due.PeriodEnd = unix(p.ticks.Next(tick))
	}
	return "Cron's mail or log may say why no request arrived.\nTo make up for the latest tick, " + howToRun(j, due, now) + "\n" + ifRetired
}

func failingAdvice(j *lock.Job, failure lock.Run, now time.Time) string {
	finished := func(r lock.Run) bool { return r.Ending == lock.Finished }
	neverReports := !j.HasReported() && slices.ContainsFunc(j.Runs, finished)
	switch {
	case !j.NeedsSuccess():
		return "The next run that releases its lock ends this state."
	case neverReports || finished(lastRun(j)):
		return "Runs that report no outcome don't end this state.\n" +
			"Check that the work was done, then remove the record between two runs: ticketing jobs forget KEY"
	case failure.PeriodEnd == 0 || j.Running.Token != 0:
		return endsWithSuccess
	case failure.Again && isDone(j, failure):
		return "A repeat has failed, but its period stays done. " + endsWithSuccess + "\nTo try again now, " + howToRun(j, failure, now)
	}
	return endsWithSuccess + "\nTo try again now, " + howToRun(j, failure, now)
}

func conflictAdvice(rival *lock.Plan) string {
	return "Give every start the same schedule and zone, or give two different jobs their own keys.\n" +
		fmt.Sprintf("If nothing starts it with '%s' in %s any more, the conflict ends by itself at %s.\n", rival.Text, rival.Zone, parsePlan(rival).format(Time(rival.LateAt))) +
		"To end it now, which also lets the job run again in a period that is done: ticketing jobs reset KEY"
}

// howToRun names the flags that run the period of an entry.
//
// It leaves out --again while another machine can still do that period, so that the work is not done twice.
// It names the zone, because an operator's shell lacks the crontab's CRON_TZ.
func howToRun(j *lock.Job, r lock.Run, now time.Time) string {
	flags := "--scheduled-at " + Time(cmp.Or(r.For, r.Start)).Format(time.RFC3339)
	if unix(now) >= r.PeriodEnd || isDone(j, r) {
		flags = "--again " + flags
	}
	if r.PlanID != 0 && r.PlanID == j.Plan.ID {
		flags += " --zone " + j.Plan.Zone
	}
	return "add these flags to its run command: " + flags
}

// isDone reports whether the period of an entry, or a later one, has a success.
func isDone(j *lock.Job, r lock.Run) bool {
	if r.PlanID == 0 {
		return r.PeriodEnd <= j.PeriodEnd
	}
	return r.For <= j.Done().For
}
