package notify

import (
	"cmp"
	"fmt"
	"net/url"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/duration"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// States that only the closing event of a job has.
const (
	stateForgotten = "forgotten"
	stateRerouted  = "rerouted"
)

// kindOf returns the kind of event for the state for which somebody must act, or without one, for the job's last failure or miss.
// known means that the receiver knows that state already.
func kindOf(state jobs.State, j *jobView, known bool) string {
	switch {
	case state == jobs.Slow:
		return kindSlow
	case state == jobs.Conflict && !known:
		return kindConflict
	case state == jobs.Impossible:
		return kindImpossible
	case state == jobs.Overdue, state == jobs.Late:
		return kindOverdue
	case j.entry().Ending == lock.Missed:
		return kindMissed
	}
	return kindFailed
}

func (j *jobView) title() string { return jobs.Title(j.Job) }

// entry returns the failure or the missed period that an event describes.
func (j *jobView) entry() lock.Run { return cmp.Or(j.Verdict.Last, j.FailureOrMiss) }

// run describes an entry of the job's record with its cause. It returns nil for the zero entry.
func (j *jobView) run(r lock.Run, now time.Time) *jobs.Run { return j.explain(jobs.RunOf(r, now)) }

// incidentEvent describes a job's open incident. While a result is still to come, the record may no longer show its cause.
func incidentEvent(kind string, j *jobView, now time.Time) event {
	if j.Verdict.MustAct() {
		return jobEvent(kind, j, now)
	}
	state := j.Incident.State
	text := fmt.Sprintf("job %s was %s, and its incident is still open; now: %s", j.title(), state.Words(), j.describe(now).Text)
	return event{Kind: kind, State: string(state), Text: text, Prefix: j.prefix, Page: pageOf(j.Key, nil)}
}

// jobEvent describes a job. Its page is that of the run that has caused the problem, if there is one.
func jobEvent(kind string, record *jobView, now time.Time) event {
	j, problem := record.describe(now), record.problem()
	e := event{Kind: kind, State: string(cmp.Or(problem, j.State)), Prefix: record.prefix}
	var text string
	var linked *jobs.Run
	switch kind {
	case kindSlow:
		linked, e.State = jobs.RunOf(jobs.OldestRun(record.Job), now), string(jobs.Slow)
		text = " is slow: " + jobs.SlowReason(record.Job, now) + whereAndWhen(linked) + "\n" + jobs.SlowHint
	case kindOverdue:
		text = overdueText(record, &j)
		linked = jobs.RunOf(cmp.Or(slowRun(record), record.Verdict.Last), now)
	case kindConflict:
		text = " is in conflict: " + j.Text + "; last run: " + runText(j.LastRun)
	case kindImpossible:
		text = " has a wrong time on record: " + j.Text + "; last run: " + runText(j.LastRun)
	case kindRecovered, kindSlowEnded:
		text, linked, e.State = closingText(kind, &j, record.Retired), j.LastRun, string(j.State)
	case kindMissed:
		text, linked = missedText(record, &j)
	default:
		text, linked = failureText(record, now)
	}
	if !record.isGrouped() && record.IsMachineSilent(record.all) { // otherwise its group says so
		text += "\n" + silenceText(record.Status)
	}
	mayNeedARun := kind == kindMissed || kind == kindOverdue // the advice has the command for it
	needsAdvice := mayNeedARun || kind == kindConflict       // the advice names the cause
	if needsAdvice && problem != "" && j.Advice != "" {
		text += "\n" + j.Advice
	}
	e.Text, e.Page = fmt.Sprintf("job %s%s", record.title(), text), pageOf(j.Key, linked)
	return e
}

// slowRun returns the run that takes too long, or zero.
func slowRun(j *jobView) lock.Run {
	if !j.Verdict.Slow {
		return lock.Run{}
	}
	return jobs.OldestRun(j.Job)
}

func overdueText(record *jobView, j *jobs.Job) string {
	state, reason := record.problem(), j.Text
	if state != j.State { // a machine has asked for a later tick, which has had no success either
		reason = jobs.UnaskedReason(record.Status, j.Now, record.causes)
	}
	return fmt.Sprintf(" is %s: %s; last run: %s", state, reason, runText(j.LastRun))
}

// missedText describes a missed period. It returns the run that was in the way, or nil.
func missedText(record *jobView, j *jobs.Job) (text string, inTheWay *jobs.Run) {
	missed := record.entry()
	if missed.Paused { // the job's text says who has paused it
		return ": " + j.Text, nil
	}
	text, inTheWay = ": "+runText(record.run(missed, j.Now)), record.run(jobs.InTheWay(record.Job, missed), j.Now)
	if inTheWay != nil {
		text += "; that run: " + runText(inTheWay)
	}
	if record.Incident == nil && !record.State.Bad() && record.LastSuccess.Start > missed.Start {
		text += "; it has recovered since"
	}
	return text, inTheWay
}

// failureText describes a failure, and what has preceded or followed it. It also returns the failed run.
func failureText(j *jobView, now time.Time) (text string, run *jobs.Run) {
	failure := j.entry()
	run = j.run(failure, now)
	text = ": " + runText(run)
	if failure.Again {
		return text + "; that was a rerun with --again", run
	}
	earlier := j.Verdict.Earlier
	if earlier.Token != 0 {
		text += "; before that: " + runText(j.run(earlier, now))
	}

	successor := jobs.RunOf(jobs.Successor(j.Job, failure), now)
	switch {
	case successor != nil && successor.Outcome == jobs.OutcomeRunning:
		text += "; another run has taken over" + whereAndWhen(successor)
	case successor != nil && j.Incident == nil && j.State == jobs.Failing: // the console still shows the failure
		text += "; no incident was opened, because another run has " + runText(successor)
	case successor != nil && j.Incident == nil:
		text += "; it has recovered since: " + runText(successor)
	}
	return text, run
}

// closingText says why nobody must act any more.
func closingText(kind string, j *jobs.Job, isWithdrawn bool) string {
	stillBad := j.State.Bad() && j.State != jobs.Slow
	switch {
	case j.State == jobs.Paused:
		return " won't trigger alerts for now: " + j.Text
	case isWithdrawn:
		return " was removed from its crontab, so it won't trigger any more alerts"
	case kind == kindSlowEnded:
		return " is no longer slow; last run: " + runText(j.LastRun)
	case stillBad && !j.Alerting:
		return fmt.Sprintf(" is %s, but hasn't reached its --alert-after limit", j.State)
	case j.LastRun == nil || j.LastRun.Outcome != jobs.OutcomeRunning:
		return " has recovered: " + runText(j.LastRun)
	case j.LastSuccess == nil, j.LastFailure != nil && j.LastFailure.End.After(j.LastSuccess.End): // a service
		worked := time.Duration(j.LastRun.Duration) * time.Millisecond
		return " has recovered: it has been running for " + duration.Measured(worked) + whereAndWhen(j.LastRun)
	}
	return " has recovered: " + runText(j.LastSuccess)
}

func unaskedEvent(j *jobView, now time.Time) event {
	text := fmt.Sprintf("job %s was late: %s", j.title(), jobs.UnaskedReason(j.Status, now, j.causes))
	return event{Kind: kindOverdue, State: string(j.State), Text: text, Prefix: j.prefix, Page: pageOf(j.Key, nil)}
}

// goneEvent closes the problem of a job that has no record any more, or that now belongs to other receivers.
func goneEvent(last *event, exists bool) event {
	s := last.Subject
	e := event{Kind: kindRecovered, State: stateForgotten, Page: "jobs", Machine: last.Machine, Line: last.Line}
	e.Text = fmt.Sprintf("job %q was forgotten: the server no longer has a record of it", s.Name)
	if exists {
		e.State, e.Text = stateRerouted, fmt.Sprintf("job %q is no longer in this receiver's namespaces", s.Name)
	}
	if s.Topic == topicSlow {
		e.Kind = kindSlowEnded
	}
	return e
}

func runText(run *jobs.Run) string {
	if run == nil {
		return "none"
	}
	return run.Text + whereAndWhen(run)
}

func whereAndWhen(run *jobs.Run) string {
	if run.Host == "" {
		return ""
	}
	return fmt.Sprintf(" (on %s, started %s)", run.Host, run.Start.Format(time.RFC3339))
}

// pageOf returns the console's page of a run, or that of the job if nothing ran.
func pageOf(key string, run *jobs.Run) string {
	if run == nil || run.Token == "" {
		return "job?key=" + url.QueryEscape(key)
	}
	return runPage(key, run.Token)
}

func runPage(key, token string) string { return "run?key=" + url.QueryEscape(key) + "&token=" + token }
