package webhook

import (
	"fmt"
	"net/url"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

// States that only the closing event of a job has.
const (
	stateForgotten = "forgotten"
	stateRerouted  = "rerouted"
)

// kindOf returns the kind of event for a job's problem, or else for its setback. known means that the receiver
// knows the problem's state already.
func kindOf(j *jobView, known bool) string {
	switch {
	case j.problem == jobs.Conflict && !known:
		return kindConflict
	case j.problem == jobs.Impossible:
		return kindImpossible
	case j.problem == jobs.Overdue, j.problem == jobs.Late:
		return kindOverdue
	case j.setback.Ending == lock.Missed:
		return kindMissed
	}
	return kindFailed
}

func jobEvent(kind string, record *jobView, now time.Time) event {
	j := record.describe(now)
	e := event{Kind: kind, State: string(j.State), Prefix: record.prefix, Page: pageOf(j.Key, nil)}
	if record.problem != "" {
		e.State = string(record.problem)
	}
	var text string
	switch kind {
	case kindOverdue:
		text = fmt.Sprintf(" is %s: %s; last run: %s", j.State, j.Text, runText(j.LastRun))
	case kindConflict:
		text = " is in conflict: " + j.Text + "; last run: " + runText(j.LastRun)
	case kindImpossible:
		text = " can't be trusted: " + j.Text + "; last run: " + runText(j.LastRun)
	case kindRecovered:
		text, e.Page = closingText(&j), pageOf(j.Key, j.LastRun)
	default:
		run := record.explain(jobs.RunOf(record.setback, now))
		text, e.Page = ": "+runText(run), pageOf(j.Key, run)
		if record.setback.Again && kind == kindFailed {
			text += "; that run had --again"
		} else if record.problem == "" {
			text += "; it has recovered since"
		}
	}
	mayNeedARun := kind == kindMissed || kind == kindOverdue // the advice has the command for it
	needsAdvice := mayNeedARun || kind == kindConflict       // the advice names the cause
	if needsAdvice && record.problem != "" && j.Advice != "" {
		text += "\n" + j.Advice
	}
	e.Text = fmt.Sprintf("job %q%s", j.Key, text)
	return e
}

// closingText says why a job no longer raises an alert.
func closingText(j *jobs.Job) string {
	switch {
	case j.State == jobs.Paused:
		return " raises no alert for now: " + j.Text
	case j.State.Bad() && j.State != jobs.Slow:
		return fmt.Sprintf(" is %s, which its --alert-after tolerates", j.State)
	}
	return " has recovered: " + runText(j.LastRun)
}

func slowEvent(record *jobView, now time.Time) event {
	run := jobs.RunOf(jobs.OldestRun(record.Job), now)
	text := fmt.Sprintf("job %q is slow: %s%s", record.Key, jobs.SlowReason(record.Job, now), whereAndWhen(run))
	return event{Kind: kindSlow, State: string(jobs.Slow), Text: text, Prefix: record.prefix, Page: pageOf(record.Key, run)}
}

func slowEndedEvent(record *jobView, now time.Time) event {
	j := record.describe(now)
	text := " is no longer slow; last run: " + runText(j.LastRun)
	if j.State == jobs.Paused {
		text = closingText(&j)
	}
	return event{Kind: kindSlowEnded, State: string(j.State), Text: fmt.Sprintf("job %q%s", j.Key, text), Page: pageOf(j.Key, j.LastRun)}
}

func unaskedEvent(j *jobView, now time.Time) event {
	text := fmt.Sprintf("job %q was late: %s", j.Key, jobs.UnaskedReason(j.Job, now, j.causes))
	return event{Kind: kindOverdue, State: string(j.state), Text: text, Prefix: j.prefix, Page: pageOf(j.Key, nil)}
}

// goneEvent closes the problem of a job that has no record any more, or that now belongs to other receivers.
func goneEvent(s subject, exists bool) event {
	e := event{Kind: kindRecovered, State: stateForgotten, Page: "jobs"}
	e.Text = fmt.Sprintf("job %q was forgotten: the server has no record of it any more", s.Name)
	if exists {
		e.State, e.Text = stateRerouted, fmt.Sprintf("job %q is no longer in the namespaces of this receiver", s.Name)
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
