package jobs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Step is one line of advice.
type Step struct {
	Text    string `json:"text"`
	Command string `json:"command,omitempty"` // a command or flags to copy, which follow the text
}

var (
	endsWithSuccess = Step{Text: "The next success ends this state."}
	ifRetired       = Step{"If the job was retired:", "ticketing jobs forget KEY"}
)

// Advise puts steps before the job's advice. Their commands get the job's key.
func (f *Job) Advise(steps ...Step) {
	f.Steps = slices.Concat(steps, f.Steps)
	for i := range steps {
		f.Steps[i].Command = WithKey(steps[i].Command, f.Key)
	}
	var lines []string
	for _, s := range f.Steps {
		lines = append(lines, strings.TrimSpace(s.Text+" "+s.Command))
	}
	f.Advice = strings.Join(lines, "\n")
}

// advice says how a bad state ends. It is nil for other states.
func advice(j *lock.Job, state State, now time.Time) []Step {
	steps := stateAdvice(j, state, now)
	if state.Bad() && state != Impossible && IsSlow(j, now) {
		return append(slowAdvice(j), steps...)
	}
	return steps
}

func slowAdvice(j *lock.Job) []Step {
	run := OldestRun(j)
	if run.Stopped.At != 0 {
		return []Step{{Text: "The run was asked to stop. If it doesn't, end its process on " + hostOf(run.Holder) + "."}}
	}
	stop := Step{"If the run hangs, stop it and keep other machines from taking over:", "ticketing locks stop KEY --pause 2h"}
	if run.Watch != 0 {
		stop = Step{"If the run hangs, stop it:", fmt.Sprintf("ticketing locks stop KEY --token %d", run.Token)}
	}
	return []Step{stop, {Text: SlowHint}}
}

func stateAdvice(j *lock.Job, state State, now time.Time) []Step {
	ran, missed := lastRuns(j, At(now))
	switch state {
	case Impossible:
		return []Step{{"If the clocks are right now:", "ticketing jobs reset KEY"}}
	case Overdue:
		if missed.Paused {
			return missedAdvice(j, missed, now)
		}
		return []Step{endsWithSuccess, ifRetired}
	case Late:
		return lateAdvice(j, now)
	case Failing:
		canMakeUp := missed.Ending != 0 && !j.InProgress() // that period is later than the failure
		if missed.Paused || canMakeUp {
			return missedAdvice(j, missed, now)
		}
		return failingAdvice(j, ran, now)
	case Missed:
		return missedAdvice(j, missed, now)
	case Conflict:
		return conflictAdvice(j, now)
	}
	return nil
}

func missedAdvice(j *lock.Job, missed lock.Run, now time.Time) []Step {
	if missed.Paused {
		return []Step{howToRun("To run the last period that the pause has skipped", j, missed, now), endsWithSuccess}
	}
	return []Step{howToRun("To make up for it", j, missed, now)}
}

// UncountedAdvice explains why a successful run that is not in the job's record has not ended its state.
func UncountedAdvice(client string, end time.Time) Step {
	const text = "A run on %s succeeded at %s, but it doesn't count: it lacked the job's flags, such as --schedule or --once-per."
	return Step{Text: fmt.Sprintf(text, hostOf(client), end.UTC().Format(timeLayout))}
}

func lateAdvice(j *lock.Job, now time.Time) []Step {
	p := parsePlan(&j.Plan)
	tick := p.lastDue(now)
	due := lock.Run{PlanID: p.ID, For: unix(tick)}
	if p.ticks != nil {
		due.PeriodEnd = unix(p.ticks.Next(tick))
	}
	if last := lastRun(j); last.Watch != 0 && last.PeriodEnd == 0 && last.Start >= j.Plan.Next {
		const text = "%s ran it at %s, but without a valid --schedule or with a wrong clock, so that run counts for no tick. Check its line:"
		return []Step{{fmt.Sprintf(text, hostOf(last.Holder), p.format(Time(last.Start))), "crontab -l | ticketing crontab check"}}
	}

	steps, purpose := []Step{{Text: "Cron's mail or log may say why no request arrived."}}, "To make up for the latest tick"
	if j.OnlyWatched {
		steps = append(steps, Step{Text: "A watched job also runs if it can't reach the server. Check its own log before you repeat it."})
		purpose = "If it didn't run"
	}
	retire := ifRetired
	if len(j.Declarations) > 0 {
		d := &j.Declarations[0]
		const text = `It is declared in %s on %s. "ticketing crontab check" there finds mistakes in its line.`
		steps = append(steps, Step{Text: fmt.Sprintf(text, d.File, d.Host)})
		retire = Step{Text: "If its line was changed or removed, declare that file again."}
	}
	return append(steps, howToRun(purpose, j, due, now), retire)
}

func failingAdvice(j *lock.Job, failure lock.Run, now time.Time) []Step {
	finished := func(r lock.Run) bool { return r.Ending == lock.Finished }
	neverReports := !j.HasReported() && slices.ContainsFunc(j.Runs, finished)
	runsForDays := isService(j) && j.WarnAfter > crashWindow // other jobs may only lack their first success
	switch {
	case !j.NeedsSuccess():
		return []Step{{Text: "The next run that releases its lock ends this state."}}
	case neverReports || finished(lastRun(j)):
		return []Step{
			{Text: "Runs that report no outcome don't end this state."},
			{"Check that the work was done, then remove the record between two runs:", "ticketing jobs forget KEY"},
		}
	case runsForDays && j.InProgress():
		return []Step{{Text: "This state ends once the run has worked for 5 minutes, or longer after repeated crashes."}}
	case runsForDays:
		return []Step{{Text: "No copy is running. Start it again."}, ifRetired}
	case failure.PeriodEnd == 0 || j.InProgress():
		return []Step{endsWithSuccess}
	}

	first := endsWithSuccess
	if failure.Again && isDone(j, failure) {
		first.Text = "A repeat has failed, but its period stays done. " + first.Text
	}
	return []Step{first, howToRun("To try again now", j, failure, now)}
}

// howToRun names the flags that run the period of an entry.
//
// It leaves out --again while another machine can still do that period, so that the work is not done twice.
// It names the zone, because an operator's shell lacks the crontab's CRON_TZ.
func howToRun(purpose string, j *lock.Job, r lock.Run, now time.Time) Step {
	flags := "--scheduled-at " + Time(cmp.Or(r.For, r.Start)).Format(time.RFC3339)
	if unix(now) >= r.PeriodEnd || isDone(j, r) {
		flags = "--again " + flags
	}
	if r.PlanID != 0 && r.PlanID == j.Plan.ID {
		flags += " --zone " + j.Plan.Zone
	}
	return Step{purpose + ", add these flags to its run command:", flags}
}

// isDone reports whether the period of an entry, or a later one, has a success.
func isDone(j *lock.Job, r lock.Run) bool {
	if r.PlanID == 0 {
		return r.PeriodEnd <= j.PeriodEnd
	}
	return r.For <= j.Done().For
}
