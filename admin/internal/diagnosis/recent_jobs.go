package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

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
		f.Title, f.Unit = jobTitle(jobs.Failing.Words()), "run"
		f.AtLeast = v.past.Others.OmittedFailures > 0
		f.Summary = "The last failed run " + endingOf(last) + " after " + spokenMillis(last.Held) + "."
		f.Headline = recent.Count(len(list), "run") + " failed: " + keysOf(&f)
		f.Detail = "Runs failed on " + clientsOf(list) + "." + v.successStory(list)
		f.Run = recent.Run{Key: last.Key, Token: last.Token}
		f.Links = append(f.Links, recent.NewLink("Show the run", "run", "key", last.Key, "token", decimal(last.Token)))
		v.addEvents(f, last)
	}
}

// successStory compares the failed runs of a job with its successes. Each sentence has a space before it.
func (v *review) successStory(failed []*history.Event) (text string) {
	p := v.pastOf(v.past.Jobs[failed[0].Key])
	between := filtered(p.runs, func(r run) bool { return r.succeeded() && lastOf(failed).At/1000 < r.to && r.to < failed[0].At/1000 })
	if len(between) > 0 {
		text = " In between, the job succeeded on " + recent.List(namesIn(between, run.host)) + "."
	}
	if p.usual > 0 {
		text += " A successful run usually takes " + spokenMillis(p.usual) + "."
	}
	return text
}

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
			if in.End != 0 && in.Cause != jobs.Failing && o.Overlaps(v.From, v.To) {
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
	f.Name(jobTitle(cause.Words()), place, "incident")
	f.Keys = []string{last.job.Key}
	f.Summary = "The last incident ended after " + spokenMillis(last.To-last.From) + "."
	f.Headline = f.Title + ": " + place
	f.Detail = fmt.Sprintf("The job %s had the state %q.", jobs.Title(last.job.Job), cause.Words())
	f.LinkTo("Show the job", "job", "key", last.job.Key)
	v.explainIncident(&f, cause, last)
	return f
}

// explainIncident replaces a fact's general texts with what the job's runs say about its last incident.
func (v *review) explainIncident(f *recent.Fact, cause jobs.State, in endedIncident) {
	p, lasted := v.pastOf(in.job), spokenMillis(in.To-in.From)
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
		f.Summary = "Its hosts disagreed about the schedule, or started it too often, for " + lasted + "."
		if len(p.Replaced) > 0 {
			f.Detail = "The last schedules were " + planText(&p.Plan) + " and " + planText(&p.Replaced[0]) + "."
		}
		return
	case jobs.Late:
		f.Summary = "No host started the job on time. That lasted " + lasted + "."
		if absent := p.neverStarted(in.Occurrence); absent > 0 {
			f.Summary = recent.Count(absent, "scheduled run") + " never started, on any host. That lasted " + lasted + "."
		}
	case jobs.Overdue:
		f.Summary = "The job had no success within its limit of " + recent.Spoken(p.Overdue) + "."
	case jobs.Missed:
		f.Summary = "The job was started, but didn't get its lock. That lasted " + lasted + "."
		if h := longestHold(v.holdsOfKey(p.Key), in.From, in.From+earlyStart); h != nil {
			f.Summary += fmt.Sprintf(" %s held it for %s.", clientOfHold(h), spokenMillis(h.Length()))
		}
	}
	f.Detail += "\n" + v.gapStory(p, in.Occurrence)
}

// neverStarted counts the scheduled times without a run between the runs around a gap. It returns 0 if those runs aren't known.
func (p *jobPast) neverStarted(gap recent.Occurrence) int {
	next := slices.IndexFunc(p.runs, func(r run) bool { return r.from > gap.From })
	if next <= 0 || !p.hadSchedule(p.runs[next-1]) {
		return 0
	}
	return max(0, p.timesDue(p.runs[next-1].to, p.runs[next].from)-1)
}
