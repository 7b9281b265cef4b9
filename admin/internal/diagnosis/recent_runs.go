package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/recent"
)

const (
	// A run is long if it takes longRunFactor times as long as usual, and longRunMargin more.
	longRunFactor = 3
	longRunMargin = 15 * time.Second
	// A run is short if the usual one takes shortRunFactor times as long, and shortRunMargin more.
	// web/static/js/job/findings.js has the same limits.
	shortRunFactor = 3
	shortRunMargin = 2 * time.Second
	// earlyStart is how long before its scheduled time a host may start a run, in ms.
	earlyStart = 2000
	// maxCountedTicks limits the scheduled times that are counted for one pause or run.
	maxCountedTicks = 1000
)

const unknownCode = -1

// run is a job's run that has ended. Its times are Unix times in ms.
type run struct {
	from, to        int64
	token           uint64
	client, outcome string
	scheduled       int64 // 0 if it isn't known
	exitCode        int   // unknownCode if only the journal has the run
	watched, again  bool
}

func runOf(r *lock.Run) run {
	return run{
		from: r.Start.Milliseconds(), to: r.End.Milliseconds(), token: r.Token, client: r.Holder, outcome: r.Ending.String(),
		scheduled: jobs.ScheduledTime(r).Milliseconds(), exitCode: int(r.Code), watched: r.Watch != 0, again: r.Again,
	}
}

func runOfHold(h *hold) run {
	return run{from: h.From, to: h.To, token: h.Token, client: h.Client, outcome: h.Outcome, exitCode: unknownCode}
}

func (r run) length() int64   { return r.to - r.from }
func (r run) host() string    { return lock.Holder{Name: r.client}.Host() }
func (r run) succeeded() bool { return r.outcome == lock.Succeeded.String() }

// jobPast has the known runs of a job.
type jobPast struct {
	*jobs.Status
	runs       []run   // by their start
	otherHolds []*hold // of its key, by other commands
	usual      int64   // the median length of a success in ms, or 0
}

// pastOf completes a job's record, which has only the last runs, with those from the journal and the stored runs.
func (v *review) pastOf(j *jobs.Status) *jobPast {
	p := &jobPast{Status: j}
	for i := range j.Runs {
		if r := &j.Runs[i]; r.Token != 0 {
			p.runs = append(p.runs, runOf(r))
		}
	}
	recorded, recordedSince := p.runs, jobs.RecordedSince(j.Job).Milliseconds()
	var stored []lock.Run
	if v.From < recordedSince {
		stored = v.past.EarlierRuns(j.Job)
	}
	for _, h := range v.holdsOfKey(j.Key) {
		isRecorded := slices.ContainsFunc(recorded, func(r run) bool { return r.token == h.Token })
		inStore := slices.IndexFunc(stored, func(r lock.Run) bool { return r.Token == h.Token })
		switch {
		case isRecorded:
		case inStore >= 0:
			p.runs = append(p.runs, runOf(&stored[inStore]))
		case h.From < recordedSince && commandOf(h.Client) == commandOf(cmp.Or(j.LastSuccess.Holder, j.LastFailure.Holder)):
			p.runs = append(p.runs, runOfHold(h))
		default:
			p.otherHolds = append(p.otherHolds, h)
		}
	}
	for i := range stored {
		if r := runOf(&stored[i]); r.watched && r.to >= v.From-HoldsLead.Milliseconds() {
			p.runs = append(p.runs, r)
		}
	}
	slices.SortFunc(p.runs, func(x, y run) int { return cmp.Compare(x.from, y.from) })
	if successes := filtered(p.runs, run.succeeded); len(successes) > 0 {
		slices.SortFunc(successes, byLength)
		p.usual = successes[(len(successes)-1)/2].length()
	}
	return p
}

// mayLackRunsBetween reports whether the runs between two known ones may have been dropped. The journal has only those with a lock.
func (p *jobPast) mayLackRunsBetween(before, after run) bool {
	return (before.watched || after.watched) && before.from < jobs.RecordedSince(p.Job).Milliseconds()
}

func byLength(x, y run) int { return cmp.Compare(x.length(), y.length()) }

// commandOf returns a client's name without its host and its process ID.
func commandOf(client string) string {
	_, command, _ := strings.Cut(events.Program(client), " ")
	return command
}

// timesDue counts the scheduled times between two starts.
func (p *jobPast) timesDue(from, to int64) int {
	return jobs.TimesDue(p.Job, from+earlyStart, to+earlyStart, maxCountedTicks)
}

// skippedBy counts the scheduled times during a run that got no run of their own.
func (p *jobPast) skippedBy(r run) int {
	if r.watched || !p.hadSchedule(r) {
		return 0
	}
	due := jobs.TimesDue(p.Job, r.from+earlyStart, r.to, maxCountedTicks)
	if next := slices.Index(p.runs, r) + 1; next < len(p.runs) {
		return max(0, min(due, p.timesDue(r.from, p.runs[next].from)-1))
	}
	return due
}

// soSkipped returns a clause about skipped runs, or "".
func soSkipped(n int) string {
	switch {
	case n == 0:
		return ""
	case n == 1:
		return ", so 1 run was skipped"
	case n >= maxCountedTicks:
		return fmt.Sprintf(", so at least %d runs were skipped", n)
	}
	return fmt.Sprintf(", so %d runs were skipped", n)
}

// slowStory describes runs that took too long, and counts the runs that they displaced.
func (p *jobPast) slowStory(list []run) (text string, skipped int) {
	longest := slices.MaxFunc(list, byLength).length()
	text = "One run took " + spokenMillis(longest)
	if len(list) > 1 {
		text = fmt.Sprintf("%d runs took up to %s", len(list), spokenMillis(longest))
	}
	if p.usual > 0 && p.usual < longest {
		text += " instead of " + spokenMillis(p.usual)
	}
	for _, r := range list {
		skipped += p.skippedBy(r)
	}
	return text + soSkipped(skipped) + ".", skipped
}

// addOddRuns adds what is unusual about the jobs' runs and schedules, unless a fact about an incident already says it.
func (v *review) addOddRuns() {
	facts := v.secondKeyFacts()
	for _, j := range v.past.Jobs {
		if j.Heard.Milliseconds() >= v.From {
			p := v.pastOf(j)
			facts = append(facts, v.oddRunFacts(p)...)
			facts = append(facts, v.unlockedRunFacts(p)...)
			facts = append(facts, v.missingRunFacts(p)...)
			facts = append(facts, v.delayFacts(p)...)
			facts = append(facts, v.newJobFacts(p)...)
			facts = append(facts, v.skipFacts(p)...)
			facts = append(facts, v.scheduleFacts(j)...)
		}
	}
	v.addNewest(facts)
}

// The titles of the facts about unusual runs.
const (
	titleLongRun     = "Longer run"
	titleShortRun    = "Shorter run"
	titleOverlapping = "Runs overlapped"
	titleExtraRun    = "Extra run"
	titleInterrupted = "Run interrupted"
	titleCutShort    = "Run cut short"
	titleExitCode    = "Unusual exit code"
)

// oddityOf returns the title for an unusual run, or "". previous is the earlier run that ended last.
func (p *jobPast) oddityOf(r, previous run) string {
	bothSucceeded := r.succeeded() && previous.succeeded()
	bothLockOrNeither := r.watched == previous.watched // unlockedRunFacts reports the others
	isSameTick := func() bool { return p.hadSchedule(previous) && p.timesDue(previous.from, r.from) == 0 }
	switch {
	case r.outcome == lock.Interrupted.String():
		return titleInterrupted
	case r.outcome == lock.CutShort.String():
		return titleCutShort
	case bothLockOrNeither && r.from+earlyStart < previous.to:
		return titleOverlapping
	case p.usual > 0 && r.length() >= max(longRunFactor*p.usual, p.usual+longRunMargin.Milliseconds()):
		return titleLongRun
	case r.succeeded() && p.usual >= max(shortRunFactor*r.length(), r.length()+shortRunMargin.Milliseconds()):
		return titleShortRun
	case r.again, bothSucceeded && bothLockOrNeither && isSameTick():
		return titleExtraRun
	case p.hasUnusualCode(r):
		return titleExitCode
	}
	return ""
}

// hasUnusualCode reports whether --success-codes accepted a run's exit code, although the job succeeds with 0 at least as often.
func (p *jobPast) hasUnusualCode(r run) bool {
	successesWith := func(code int) int {
		return len(filtered(p.runs, func(other run) bool { return other.succeeded() && other.exitCode == code }))
	}
	return r.succeeded() && r.exitCode > 0 && successesWith(0) >= successesWith(r.exitCode)
}

// codeStory names the unusual exit codes of some runs in a sentence with a space before it, or returns "".
func (p *jobPast) codeStory(list []run) string {
	unusual := filtered(list, p.hasUnusualCode)
	if len(unusual) == 0 {
		return ""
	}
	codes := namesIn(unusual, func(r run) string { return strconv.Itoa(r.exitCode) })
	return fmt.Sprintf(" %s exited with code %s instead of 0, which --success-codes counts as a success.",
		recent.Count(len(unusual), "run"), recent.List(codes))
}

// hadSchedule reports whether the job's current schedule applied to a run.
func (p *jobPast) hadSchedule(r run) bool {
	return jobs.KnowsTimes(p.Job) && r.to >= p.Plan.Since.Milliseconds()
}

func (v *review) oddRunFacts(p *jobPast) (facts []recent.Fact) {
	byTitle := map[string][]run{}
	var previous run
	for _, r := range p.runs {
		if r.to >= v.From && r.from <= v.To {
			title := p.oddityOf(r, previous)
			isListed := title == titleLongRun && v.hadIncident(p.Key, r.from, r.to, jobs.Slow)
			if title != "" && !isListed {
				byTitle[title] = append(byTitle[title], r)
			}
		}
		if r.to > previous.to {
			previous = r
		}
	}
	for title, list := range byTitle {
		facts = append(facts, p.oddRunFact(title, list))
	}
	return facts
}

// runsFact returns a neutral fact about some runs.
func (p *jobPast) runsFact(title string, list []run) recent.Fact {
	var times []recent.Occurrence
	for _, r := range list {
		times = append(times, recent.Occurrence{From: r.from, To: r.to, Count: 1})
	}
	f := jobFact(p.Status, title, times...)
	f.Unit, f.Who, f.Detail = "run", firstOf(namesIn(list, run.host)), p.hostsStory(list)
	f.Run = recent.Run{Key: p.Key, Token: lastOf(list).token}
	return f
}

func (p *jobPast) oddRunFact(title string, list []run) recent.Fact {
	f, last := p.runsFact(title, list), lastOf(list)
	took := spokenMillis(last.length())
	switch title {
	case titleLongRun:
		story, skipped := p.slowStory(list)
		f.Summary = story
		if skipped > 0 {
			f.Title, f.Neutral = jobTitle(jobs.Slow.Words()), false
		}
	case titleShortRun:
		f.Summary = fmt.Sprintf("The job reported success after only %s instead of %s.", took, spokenMillis(p.usual))
	case titleOverlapping:
		f.Summary = "The job started while an earlier run was still going on."
		if last.watched {
			f.Summary += " Neither had a lock (--watch-only)."
		}
	case titleExtraRun:
		f.Summary = "The job ran again after a success, before its next scheduled time."
		if last.again {
			f.Summary = "The job was run with --again."
		}
	case titleInterrupted:
		f.Summary = "The job was interrupted after " + took + ", before it had finished."
	case titleCutShort:
		f.Summary = "The command succeeded, but left child processes behind, which were stopped."
		f.Neutral = !slices.ContainsFunc(p.runs, run.succeeded) // some commands always leave an agent behind
	}
	f.Summary = strings.TrimSpace(f.Summary + p.codeStory(list))
	if title == titleExtraRun || last.again {
		f.Summary += last.scheduleStory()
	}
	commandOfRun := func(r run) string { return commandOf(r.client) }
	if its, usual := commandOfRun(last), namesIn(p.runs, commandOfRun)[0]; its != usual && its != "" && usual != "" {
		f.Summary += fmt.Sprintf(" The command was %s, while most runs are by %s.", its, usual)
	}
	return f
}

// scheduleStory names a run's scheduled time, if that is known. It begins with a space.
func (r run) scheduleStory() string {
	if r.scheduled == 0 {
		return ""
	}
	when := time.UnixMilli(r.scheduled).UTC().Format("2006-01-02 15:04 MST")
	if delay := r.from - r.scheduled; delay >= sameStart {
		return fmt.Sprintf(" Its scheduled time was %s before its start (%s).", spokenMillis(delay), when)
	}
	return " Its scheduled time was " + when + "."
}

// hostsStory says who started some runs, and on which other hosts the job ran.
func (p *jobPast) hostsStory(list []run) string {
	text := "It was run by " + recent.List(namesIn(list, func(r run) string { return events.Program(r.client) })) + "."
	hosts := groupBy(list, run.host)
	if others := filtered(p.runs, func(r run) bool { return hosts[r.host()] == nil }); len(others) > 0 {
		text += " Other runs were on " + recent.List(namesIn(others, run.host)) + "."
	}
	return text
}

// jobFact returns a neutral fact about a job.
func jobFact(j *jobs.Status, title string, times ...recent.Occurrence) recent.Fact {
	f := recent.Fact{Kind: "job"}
	for _, o := range times {
		f.Add(o)
	}
	f.Name(title, placeOfJob(j), "")
	f.Where, f.Keys, f.Neutral = j.Key, []string{j.Key}, true
	f.LinkTo("Show the job", "job", "key", j.Key)
	return f
}

func (v *review) hadIncident(key string, from, to int64, causes ...jobs.State) bool {
	return slices.ContainsFunc(v.past.IncidentsOf(key), func(in *jobs.Incident) bool {
		return slices.Contains(causes, in.Cause) && in.Began().UnixMilli() < to && cmp.Or(in.End.Milliseconds(), v.past.Now) > from
	})
}
