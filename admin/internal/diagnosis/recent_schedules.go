package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// missingRunFacts reports the scheduled times without a run that no pause, long run or incident explains.
func (v *review) missingRunFacts(p *jobPast) []recent.Fact {
	var times []recent.Occurrence
	total, skipStory := 0, ""
	knownSince := max(v.From-HoldsLead.Milliseconds(), v.past.HoldsSince)
	for i := 1; i < len(p.runs); i++ {
		o := recent.Occurrence{From: p.runs[i-1].to, To: p.runs[i].from}
		mayLackRecords := o.From < knownSince || o.To > v.To || p.mayLackRunsBetween(p.runs[i-1], p.runs[i])
		if mayLackRecords || !p.hadSchedule(p.runs[i-1]) {
			continue
		}
		missing := p.timesDue(o.From, o.To) - 1
		wasPaused := slices.ContainsFunc(v.pauses[p.Key], func(a action) bool { return a.Overlaps(o.From, o.To) })
		if missing <= 0 || wasPaused || v.hadIncident(p.Key, o.From, o.To, jobs.Late, jobs.Missed, jobs.Overdue) {
			continue
		}
		if skipped := v.firstSkipAfter(p, p.runs[i]); skipped != 0 {
			const text = " The next run counted for the following period, so a start %s after it was skipped as already done."
			skipStory = fmt.Sprintf(text, spokenMillis(skipped-o.To))
			o.To = skipped
		}
		if o.To >= v.From {
			o.Count = int64(missing)
			times = append(times, o)
			total += missing
		}
	}
	if total == 0 {
		return nil
	}
	f := jobFact(p.Status, "Runs missing", times...)
	f.Unit, f.Summary = "run", "No run is recorded for "+recent.Count(total, "scheduled time")+"."+skipStory
	f.Detail = v.gapStory(p, lastOf(times))
	return []recent.Fact{f}
}

// gapStory says what surrounded a time without runs: who else held the key, and where the job ran before and after.
func (v *review) gapStory(p *jobPast, gap recent.Occurrence) string {
	var lines []string
	if h := longestHold(p.otherHolds, gap.From, gap.To); h != nil {
		lines = append(lines, v.holdStory(h))
	}
	if earlier := endedIn(v.holdsOfKey(p.Key), 0, gap.From+earlyStart); len(earlier) > 0 {
		if h := lastOf(earlier); h.Cooldown > 0 && h.To+h.Cooldown > gap.From+earlyStart {
			lines = append(lines, v.holdStory(h))
		}
	}
	next := slices.IndexFunc(p.runs, func(r run) bool { return r.from > gap.From && r.from <= v.To })
	if next > 0 && !p.mayLackRunsBetween(p.runs[next-1], p.runs[next]) {
		before, after := p.runs[next-1], p.runs[next]
		lines = append(lines, fmt.Sprintf("The run before was on %s, and took %s. The next one started %s after it, on %s.",
			before.host(), spokenMillis(before.length()), spokenMillis(after.from-before.from), after.host()))
	}
	return strings.Join(lines, "\n")
}

// delayFacts reports the runs that had to wait long for their lock.
func (v *review) delayFacts(p *jobPast) []recent.Fact {
	var waits []recent.Occurrence
	for _, h := range endedIn(v.holdsOfKey(p.Key), v.From, v.past.Now) {
		if h.Waited >= longRunMargin.Milliseconds() && !slices.Contains(p.otherHolds, h) {
			waits = append(waits, recent.Occurrence{From: h.From - h.Waited, To: h.From, Count: 1})
		}
	}
	if len(waits) == 0 {
		return nil
	}
	f := jobFact(p.Status, "Run delayed", waits...)
	longest := slices.MaxFunc(waits, func(x, y recent.Occurrence) int { return cmp.Compare(x.To-x.From, y.To-y.From) })
	f.Unit, f.Summary = "run", "The job waited up to "+spokenMillis(longest.To-longest.From)+" for its lock."
	if h := longestHold(v.holdsOfKey(p.Key), longest.From, longest.To-earlyStart); h != nil {
		f.Detail = v.holdStory(h)
	}
	return []recent.Fact{f}
}

// discoveryTime is how long after the records began a first run isn't a change, because every job is new to a new server.
const discoveryTime = 5 * time.Minute

// newJobFacts reports a job's first run.
func (v *review) newJobFacts(p *jobPast) []recent.Fact {
	if facts := v.newKeyFacts(p); facts != nil {
		return facts
	}
	first, isKnown := v.firstRun(p)
	if !isKnown || first.from < v.past.HistoryBegan/1000+discoveryTime.Milliseconds() {
		return nil
	}
	f := jobFact(p.Status, "New job", recent.Occurrence{From: first.from, To: first.from})
	f.Who, f.Detail = first.host(), p.hostsStory([]run{first})
	f.Summary = "This was the job's first recorded run."
	for _, plan := range plansOf(p.Job) {
		if plan.ID != 0 && plan.Since.Milliseconds() <= first.from+earlyStart {
			f.Summary += fmt.Sprintf(" Its schedule was %q, in the time zone %s.", plan.Text, plan.Zone)
			break
		}
	}
	return []recent.Fact{f}
}

// firstRun returns a job's first run, which may still be going on. It isn't known if earlier runs may have been dropped.
func (v *review) firstRun(p *jobPast) (first run, isKnown bool) {
	first = runOf(new(jobs.OldestRun(p.Job)))
	if len(p.runs) > 0 {
		first = p.runs[0]
	}
	created := p.Created.Milliseconds()
	recordHasAll := len(p.Runs) <= lock.MaxRuns/2 // a record that was full can shrink a little
	journalHasAll := !first.watched && created >= max(v.From-HoldsLead.Milliseconds(), v.past.HoldsSince)
	createdTheJob := first.from < created+earlyStart
	isOfThisJob := first.watched || first.from > created-earlyStart // a forgotten job can have had the same key
	return first, first.token != 0 && isOfThisJob && (recordHasAll || journalHasAll || createdTheJob)
}

// scheduleFacts reports when a job got another schedule, or lost its last crontab entry.
func (v *review) scheduleFacts(j *jobs.Status) (facts []recent.Fact) {
	moment := func(at time.Duration) recent.Occurrence {
		return recent.Occurrence{From: at.Milliseconds(), To: at.Milliseconds()}
	}
	for i, plan := range plansOf(j.Job) {
		summary := v.changeStory(j.Job, i)
		if plan.ID == 0 || summary == "" {
			continue
		}
		f := jobFact(j, "Schedule changed", moment(plan.Since))
		f.Where = f.Place
		f.Place += " " + decimal(plan.ID)
		f.Summary = summary
		f.Detail = "This is when the schedule reached the server. It may have been edited earlier."
		if i > 0 {
			f.Summary += " Another schedule followed. The last host with this one was " + lastHostOf(&plan) + "."
		}
		facts = append(facts, f)
	}
	if j.Retired {
		f := jobFact(j, "Job retired", moment(j.Used))
		f.Summary = "Its last crontab entry was removed, so it is no longer expected to run."
		facts = append(facts, f)
	}
	return facts
}

// plansOf returns a job's known schedules, the latest first. One that came back appears only at its latest use.
func plansOf(j *lock.Job) []lock.Plan { return append([]lock.Plan{j.Plan}, j.Replaced...) }

// changeStory says how a job got the schedule at an index of plansOf. It returns "" if that isn't known to be a change.
func (v *review) changeStory(j *lock.Job, i int) string {
	plans := plansOf(j)
	to := planText(&plans[i])
	// A schedule that came back later has left its place in the list, so the next one there may not be the predecessor.
	hasHole := slices.ContainsFunc(j.Replaced[:i], func(p lock.Plan) bool { return p.Rival })
	isOriginal := (plans[i].Since - j.Created).Milliseconds() < earlyStart
	switch {
	case hasHole && !isOriginal:
		return "The schedule changed to " + to + "."
	case hasHole, i == len(j.Replaced):
		return ""
	}
	text := "The schedule changed from " + planText(&plans[i+1]) + " to " + to + "."
	for _, in := range v.past.IncidentsOf(j.Key) {
		if i == 0 && isChangeBack(j, in) {
			text += " Changing it back counted as a conflict for " + recent.Spoken(in.End-in.Start) + "."
		}
	}
	return text
}

// isChangeBack reports whether an ended conflict was only the return to an earlier schedule, which the job has kept since.
func isChangeBack(j *lock.Job, in *jobs.Incident) bool {
	cameBack := len(j.Replaced) > 0 && j.Replaced[0].Rival
	beganThen := (in.Start - j.Plan.Since).Abs() < actionSlack
	wasOnlyConflict := in.Cause == jobs.Conflict && in.State == jobs.Conflict && len(in.Runs) == 0
	return cameBack && beganThen && wasOnlyConflict && in.End != 0
}

func planText(p *lock.Plan) string { return fmt.Sprintf("%q (%s)", p.Text, p.Zone) }

// lastHostOf returns the last host that used a schedule. The record doesn't say which host introduced it.
func lastHostOf(p *lock.Plan) string { return lock.Holder{Name: p.Holder}.Host() }
