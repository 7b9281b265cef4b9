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
	endsWithSuccess = Step{Text: "This state ends with the next successful run."}
	ifRetired       = Step{"If the job is no longer needed:", "ticketing jobs forget KEY"}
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
		return []Step{{Text: "The run was asked to stop. If it keeps running, kill its process on " + hostOf(run.Holder) + "."}}
	}
	stop := Step{"If the run is stuck, stop it, and pause the job so that no other host restarts it:", "ticketing locks stop KEY --pause 2h"}
	if run.Watch != 0 {
		stop = Step{"If the run is stuck, stop it:", fmt.Sprintf("ticketing locks stop KEY --token %d", run.Token)}
	}
	return []Step{stop, {Text: SlowHint}}
}

func stateAdvice(j *lock.Job, state State, now time.Time) []Step {
	ran, missed := lastRuns(j, At(now))
	switch state {
	case Impossible:
		return []Step{{"Once the clocks are correct, delete the wrong times:", "ticketing jobs reset KEY"}}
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
		return []Step{howToRun("To make up for the last run that the pause skipped", j, missed, now), endsWithSuccess}
	}
	return []Step{howToRun("To make up for the missed run", j, missed, now)}
}

// UncountedAdvice explains why a successful run that is not in the job's record has not ended its state.
func UncountedAdvice(client string, end time.Time) Step {
	const text = "A run on %s succeeded at %s, but it doesn't count: " +
		"it was started without the job's flags, such as --schedule or --once-per."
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
		const text = "%s ran the job at %s, but that run doesn't count, because it had no valid --schedule or the host's clock was wrong. " +
			"Check the crontab entry:"
		return []Step{{fmt.Sprintf(text, hostOf(last.Holder), p.format(Time(last.Start))), "crontab -l | ticketing crontab check"}}
	}

	steps, purpose := []Step{{Text: "To find out why, check cron's log or email on the job's host."}}, "To make up for the latest run"
	if j.OnlyWatched {
		const text = "A job with --watch-only runs even if it can't reach the server, so check its log before you rerun it."
		steps = append(steps, Step{Text: text})
		purpose = "If it didn't run"
	}
	retire := ifRetired
	if len(j.Declarations) > 0 {
		d := &j.Declarations[0]
		const text = `Its crontab entry is in %s on %s. Run "ticketing crontab check" there to find mistakes in it.`
		steps = append(steps, Step{Text: fmt.Sprintf(text, d.File, d.Host)})
		retire = Step{Text: `If the entry was changed or removed, pass the new crontab to "ticketing crontab check --declare" on that host.`}
	}
	return append(steps, howToRun(purpose, j, due, now), retire)
}

func failingAdvice(j *lock.Job, failure lock.Run, now time.Time) []Step {
	finished := func(r lock.Run) bool { return r.Ending == lock.Finished }
	neverReports := !j.HasReported() && slices.ContainsFunc(j.Runs, finished)
	runsForDays := isService(j) && j.WarnAfter > lock.ServiceAfter // other jobs may only lack their first success
	switch {
	case !j.NeedsSuccess():
		return []Step{{Text: "This state ends when the next run releases its lock."}}
	case neverReports || finished(lastRun(j)):
		return []Step{
			{Text: "A run that doesn't report its result can't end this state."},
			{"Check that the work was done. Then, while the job isn't running, remove its record:", "ticketing jobs forget KEY"},
		}
	case runsForDays && j.InProgress():
		return []Step{{Text: "This state ends once the service has stayed up for 5 minutes, or longer after repeated crashes."}}
	case runsForDays:
		return []Step{{Text: "The service isn't running on any host. Start it again."}, ifRetired}
	case failure.PeriodEnd == 0 || j.InProgress():
		return []Step{endsWithSuccess}
	}

	first := endsWithSuccess
	if failure.Again && isDone(j, failure) {
		first.Text = "A rerun with --again failed, but the earlier success still counts. " + first.Text
	}
	purpose := "To try again now"
	switch failure.Leftover() {
	case lock.RemoteWork:
		purpose = "No other host takes over. Check that the work has ended. To try again after that"
	case lock.StoppedChildren:
		purpose = "No other host repeats the run. Check the work of its child processes. To try again after that"
	}
	return []Step{first, howToRun(purpose, j, failure, now)}
}

// howToRun names the flags that run the period of an entry.
//
// It leaves out --again while another machine can still do that period, so that the work is not done twice.
// It names the zone, because an operator's shell lacks the crontab's CRON_TZ.
func howToRun(purpose string, j *lock.Job, r lock.Run, now time.Time) Step {
	flags := "--scheduled-at " + Time(cmp.Or(r.For, r.Start)).Format(time.RFC3339)
	barsPeriod := func(other lock.Run) bool { return other.BarsTakeover() && other.PeriodEnd == r.PeriodEnd }
	if unix(now) >= r.PeriodEnd || isDone(j, r) || slices.ContainsFunc(j.Runs, barsPeriod) {
		flags = "--again " + flags
	}
	if r.PlanID != 0 && r.PlanID == j.Plan.ID {
		flags += " --zone " + j.Plan.Zone
	}
	return Step{purpose + ", run the job by hand with these extra flags:", flags}
}

// isDone reports whether the period of an entry, or a later one, has a success.
func isDone(j *lock.Job, r lock.Run) bool {
	if r.PlanID == 0 {
		return r.PeriodEnd <= j.PeriodEnd
	}
	return r.For <= j.Done().For
}
