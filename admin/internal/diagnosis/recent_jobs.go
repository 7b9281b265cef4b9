package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// jobTitle returns the title of the row for a job's state.
func jobTitle(state string) string {
	if state == jobs.Failing.Words() {
		return "Job failed"
	}
	return "Job " + state
}

// placeOfJob is the same for the jobs of one crontab entry on all hosts.
func placeOfJob(j *jobs.Status) string { return cmp.Or(j.Line, j.Key) }

// addFailedRuns adds a fact for each job with failed runs. A run that was interrupted, as in a deploy, isn't one.
func (v *review) addFailedRuns() {
	failed := slices.DeleteFunc(v.eventsOf(events.Released, events.Watched), func(e *history.Event) bool {
		wasStopped := e.Stopped || e.Details.For(e.Kind).Outcome == lock.Interrupted.String()
		return e.Topic() != history.TopicFailure || wasStopped || v.past.Jobs[e.Key] == nil
	})
	for place, list := range byPlace(failed, func(e *history.Event) string { return placeOfJob(v.past.Jobs[e.Key]) }) {
		f, last := factAt("job", place, list), list[0]
		p := v.pastOf(v.past.Jobs[last.Key])
		f.Title, f.Unit = jobTitle(jobs.Failing.Words()), "run"
		f.AtLeast = v.past.Others.OmittedFailures > 0
		f.Aftermath = p.repeatStory(last) + OtherStartsStory(last, v.past.TimelineOf) + p.failingHostsStory(list)
		f.Summary = "The last failed run " + endingOf(last) + " after " + spokenMillis(last.Held) + "." + f.Aftermath
		f.Headline = recent.Count(len(list), "run") + " failed: " + keysOf(&f)
		f.Detail = "Runs failed on " + clientsOf(list) + "."
		if p.usual > 0 {
			f.Detail += " A successful run usually takes " + spokenMillis(p.usual) + "."
		}
		f.Run = recent.Run{Key: last.Key, Token: last.Token}
		f.LinkTo("Show the job", "job", "key", last.Key)
		f.Links = append(f.Links, recent.NewLink("Show the run", "run", "key", last.Key, "token", decimal(last.Token)))
		v.addEvents(f, last)
	}
}

// repeatStory says who ran a job again right after a failure, or before its next scheduled time. It begins with a space.
func (p *jobPast) repeatStory(failure *history.Event) string {
	i := slices.IndexFunc(p.runs, func(r run) bool { return r.token == failure.Token })
	if i < 0 || i == len(p.runs)-1 {
		return ""
	}
	failed, next := p.runs[i], p.runs[i+1]
	delay := next.from - failed.to
	when := "at once"
	if delay >= earlyStart {
		when = spokenMillis(delay) + " later"
	}
	isSameTick := p.hadSchedule(failed) && p.timesDue(failed.from, next.from) == 0
	switch {
	case delay < -earlyStart, delay >= earlyStart && !isSameTick:
		return ""
	case next.succeeded():
		return fmt.Sprintf(" %s ran the job again %s, and succeeded.", next.host(), when)
	}
	return fmt.Sprintf(" %s ran the job again %s.", next.host(), when)
}

// failingHostsStory says where a job failed repeatedly, and where it succeeded in between. Each sentence has a space before it.
func (p *jobPast) failingHostsStory(failed []*history.Event) string {
	if len(failed) == 1 || len(namesIn(failed, keyOf)) > 1 {
		return ""
	}
	text := fmt.Sprintf(" The %d recorded failures were on %s.", len(failed), recent.List(namesIn(failed, hostOfEvent)))
	between := filtered(p.runs, func(r run) bool { return r.succeeded() && lastOf(failed).At/1000 < r.to && r.to < failed[0].At/1000 })
	if len(between) > 0 {
		text += " In between, the job succeeded on " + recent.List(namesIn(between, run.host)) + "."
	}
	return text
}

func hostOfEvent(e *history.Event) string { return lock.Holder{Name: clientOf(e)}.Host() }

func endingOf(run *history.Event) string {
	switch d := run.Details.For(run.Kind); {
	case d.ExitCode != 0:
		return fmt.Sprintf("ended with exit code %d", d.ExitCode)
	case d.Signal != 0:
		return fmt.Sprintf("was ended by signal %d", d.Signal)
	case d.Outcome == lock.TimedOut.String():
		return "was stopped at its time limit"
	}
	return "ended"
}

// unitIncident is the unit of a fact about a job's past incidents.
const unitIncident = "incident"

// endedIncident is a past incident of a job.
type endedIncident struct {
	recent.Occurrence
	job *jobs.Status
}

// addEndedIncidents adds the past problems of jobs that left no failed run in the history, such as a job that wasn't started.
func (v *review) addEndedIncidents() {
	byCause := map[jobs.State][]endedIncident{}
	for key, j := range v.past.Jobs {
		for _, in := range v.past.IncidentsOf(key) {
			o := recent.Occurrence{From: in.Began().UnixMilli(), To: in.End.Milliseconds(), Count: 1}
			hasOtherRow := in.Cause == jobs.Failing || isChangeBack(j.Job, in)
			if in.End != 0 && !hasOtherRow && o.Overlaps(v.From, v.To) {
				byCause[in.Cause] = append(byCause[in.Cause], endedIncident{o, j})
			}
		}
	}
	for cause, all := range byCause {
		slices.SortFunc(all, func(x, y endedIncident) int {
			return cmp.Or(cmp.Compare(y.To, x.To), cmp.Compare(x.job.Key, y.job.Key))
		})
		for place, list := range byPlace(all, func(in endedIncident) string { return placeOfJob(in.job) }) {
			v.Facts = append(v.Facts, v.incidentFact(cause, place, list))
		}
	}
}

func (v *review) incidentFact(cause jobs.State, place string, list []endedIncident) recent.Fact {
	f, last := recent.Fact{Kind: "job"}, list[0]
	for _, in := range list {
		f.Add(in.Occurrence)
	}
	f.Name(jobTitle(cause.Words()), place, unitIncident)
	f.Keys = []string{last.job.Key}
	f.Summary = "The last incident ended after " + spokenMillis(last.To-last.From) + "."
	f.Headline = f.Title + ": " + place
	f.Detail = fmt.Sprintf("The job %s had the state %q.", jobs.Title(last.job.Job), cause.Words())
	f.LinkTo("Show the job", "job", "key", last.job.Key)
	v.explainIncident(&f, cause, list)
	return f
}

// explainIncident replaces a fact's general texts with what the job's runs say about the last incident, which is first in the list.
func (v *review) explainIncident(f *recent.Fact, cause jobs.State, list []endedIncident) {
	in, which := list[0], "The incident"
	if len(list) > 1 {
		which = fmt.Sprintf("The last of %d incidents", len(list))
	}
	p, lasted := v.pastOf(in.job), which+" lasted "+spokenMillis(in.To-in.From)+"."
	during := filtered(p.runs, func(r run) bool { return r.from < in.To && r.to > in.From })
	switch cause {
	case jobs.Slow:
		if len(during) > 0 {
			slowest := []run{slices.MaxFunc(during, byLength)}
			f.Summary, _ = p.slowStory(slowest)
			f.Who, f.Detail = slowest[0].host(), p.hostsStory(slowest)
			if slowest[0].succeeded() {
				f.Detail += " The slow run succeeded in the end."
			}
		}
		return
	case jobs.Conflict:
		f.Summary = p.conflictStory(in.Occurrence)
		f.Detail = "These are the times of the incident, which opens when the server notices a conflict, and can outlast its cause."
		return
	case jobs.Late:
		f.Summary = p.lateStory(list) + " " + lasted
	case jobs.Overdue:
		f.Summary = "No success was reported within the job's --overdue limit."
		if p.Overdue > 0 {
			f.Summary += " That limit is now " + recent.Spoken(p.Overdue) + "."
		}
	case jobs.Missed:
		f.Summary = "The job was started, but didn't get its lock. " + lasted
		if h := longestHold(v.holdsOfKey(p.Key), in.From, in.From+earlyStart); h != nil {
			f.Summary += fmt.Sprintf(" %s held it for %s.", clientOfHold(h), spokenMillis(h.Length()))
		}
	}
	f.Detail += "\n" + v.gapStory(p, in.Occurrence)
}

// conflictStory names the cause of a past conflict, if the job's record still has evidence from that time.
func (p *jobPast) conflictStory(incident recent.Occurrence) string {
	isDuring := func(at time.Duration) bool {
		return incident.Overlaps(at.Milliseconds(), (at + actionSlack).Milliseconds())
	}
	if p.Drifted.Drift != 0 && isDuring(p.Drifted.At) {
		return p.Drifted.Host + " started the job at times that didn't match its --schedule."
	}
	plans := plansOf(p.Job)
	for i, old := range p.Replaced {
		if old.Rival && isDuring(plans[i].Since) {
			return fmt.Sprintf("%s had the schedule %s, which conflicted with %s.", lastHostOf(&old), planText(&old), planText(&plans[i]))
		}
	}
	return "The job had a conflict, whose cause is no longer recorded."
}

// lateStory counts the scheduled times without a run in all the job's incidents. The list can also have those of other hosts' jobs.
func (p *jobPast) lateStory(list []endedIncident) string {
	total, atLeast := 0, ""
	for _, in := range list {
		absent := 0
		if in.job == p.Status {
			absent = p.timesWithoutRun(in.Occurrence)
		}
		if absent == 0 {
			atLeast = "at least "
		}
		total += absent
	}
	if total == 0 {
		return "No start reached the server on time."
	}
	return "No run is recorded for " + atLeast + recent.Count(total, "scheduled time") + "."
}

// timesWithoutRun counts the scheduled times without a run between the runs around a gap. It returns 0 if those runs aren't known.
func (p *jobPast) timesWithoutRun(gap recent.Occurrence) int {
	next := slices.IndexFunc(p.runs, func(r run) bool { return r.from > gap.From })
	if next <= 0 {
		return 0
	}
	before, after := p.runs[next-1], p.runs[next]
	areAroundGap := after.from <= gap.To+earlyStart && !p.mayLackRunsBetween(before, after)
	if !areAroundGap || !p.hadSchedule(before) {
		return 0
	}
	return max(0, p.timesDue(before.to, after.from)-1)
}
