package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// missingRunFacts reports the scheduled times without a run that no pause, long run or incident explains.
func (v *review) missingRunFacts(p *jobPast) []recent.Fact {
	var times []recent.Occurrence
	total := 0
	for i := 1; i < len(p.runs); i++ {
		o := recent.Occurrence{From: p.runs[i-1].to, To: p.runs[i].from}
		mayLackRecords := o.From < max(v.From, v.past.HoldsSince) || o.To > v.To
		if mayLackRecords || !p.hadSchedule(p.runs[i-1]) {
			continue
		}
		missing := p.timesDue(o.From, o.To) - 1
		wasPaused := slices.ContainsFunc(v.pauses[p.Key], func(a action) bool { return a.Overlaps(o.From, o.To) })
		if missing > 0 && !wasPaused && !v.hadIncident(p.Key, o.From, o.To, jobs.Late, jobs.Missed, jobs.Overdue) {
			o.Count = int64(missing)
			times = append(times, o)
			total += missing
		}
	}
	if total == 0 {
		return nil
	}
	f := jobFact(p.Status, "Runs missing", times...)
	f.Unit, f.Summary = "run", "No run is recorded for "+recent.Count(total, "scheduled time")+"."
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
	if next := slices.IndexFunc(p.runs, func(r run) bool { return r.from > gap.From && r.from <= v.To }); next > 0 {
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

// newJobFacts reports a new job whose command an older job runs under another key. The two don't exclude each other.
func (v *review) newJobFacts(p *jobPast) []recent.Fact {
	if p.OnlyWatched || len(p.runs) == 0 || p.Created.Milliseconds() < v.From {
		return nil
	}
	first := p.runs[0]
	earlier := endedIn(v.holdsOfProgram[grouping.Program(first.client)], 0, p.Created.Milliseconds()-settledTime.Milliseconds())
	keys := namesIn(earlier[max(0, len(earlier)-comparedHolds):], keyOfHold)
	isScript := strings.ContainsAny(commandOf(first.client), ".-_") // an interpreter such as php runs many jobs
	if !isScript || len(keys) != 1 || keys[0] == p.Key {
		return nil
	}
	f := jobFact(p.Status, "New job key", recent.Occurrence{From: first.from, To: first.from})
	f.Who, f.Keys, f.Detail = first.host(), union(f.Keys, keys), p.hostsStory(p.runs)
	f.Summary = fmt.Sprintf("%s began to run under this key. Before, it had only used %s.", commandOf(first.client), keys[0])
	return []recent.Fact{f}
}

// scheduleFacts reports when a job got another schedule, or lost its last crontab entry.
func scheduleFacts(j *jobs.Status) (facts []recent.Fact) {
	moment := func(at time.Duration) recent.Occurrence {
		return recent.Occurrence{From: at.Milliseconds(), To: at.Milliseconds()}
	}
	next := j.Plan
	for _, old := range j.Replaced {
		if next.ID != 0 {
			f := jobFact(j, "Schedule changed", moment(next.Since))
			f.Where = f.Place
			f.Place += " " + decimal(next.ID)
			f.Summary = "The schedule changed from " + planText(&old) + " to " + planText(&next) + "."
			facts = append(facts, f)
		}
		next = old
	}
	if j.Retired {
		f := jobFact(j, "Job retired", moment(j.Used))
		f.Summary = "Its last crontab entry was removed, so it is no longer expected to run."
		facts = append(facts, f)
	}
	return facts
}

func planText(p *lock.Plan) string {
	return fmt.Sprintf("%q (%s, on %s)", p.Text, p.Zone, lock.Holder{Name: p.Holder}.Host())
}
