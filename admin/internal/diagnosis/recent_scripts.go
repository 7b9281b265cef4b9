package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// scriptOf returns a client's command if it looks like a script's name, or "". An interpreter such as php runs many jobs.
func scriptOf(client string) string {
	if command := commandOf(client); strings.ContainsAny(command, ".-_") {
		return command
	}
	return ""
}

// runsByScript groups the holds that reported a run's result.
func runsByScript(holds []*hold) map[string][]*hold {
	runs := filtered(holds, func(h *hold) bool { return h.Outcome != "" })
	groups := groupBy(runs, func(h *hold) string { return scriptOf(h.Client) })
	delete(groups, "")
	return groups
}

// newKeyFacts reports a new job whose command an older job runs under another key. The two don't exclude each other.
func (v *review) newKeyFacts(p *jobPast) []recent.Fact {
	if p.OnlyWatched || len(p.runs) == 0 || p.Created.Milliseconds() < v.From {
		return nil
	}
	first := p.runs[0]
	earlier := endedIn(v.runsOfScript[scriptOf(first.client)], 0, p.Created.Milliseconds()-settledTime.Milliseconds())
	keys := namesIn(earlier[max(0, len(earlier)-comparedHolds):], keyOfHold)
	if len(keys) != 1 || keys[0] == p.Key {
		return nil
	}
	f := jobFact(p.Status, "New job key", recent.Occurrence{From: first.from, To: first.from})
	f.Who, f.Keys, f.Detail = first.host(), union(f.Keys, keys), p.hostsStory(p.runs)
	f.Summary = fmt.Sprintf("%s began to run under this key. Its latest runs before that used %s.", commandOf(first.client), keys[0])
	return []recent.Fact{f}
}

// secondKeyFacts reports the scripts that run one job, and also ran under one key that isn't a job.
// A script with more keys than that is taken to do different work under each.
func (v *review) secondKeyFacts() (facts []recent.Fact) {
	scriptOfJob := func(j *jobs.Status) string { return scriptOf(cmp.Or(j.LastSuccess.Holder, j.LastFailure.Holder)) }
	for script, list := range groupBy(slices.Collect(maps.Values(v.past.Jobs)), scriptOfJob) {
		others := filtered(v.runsOfScript[script], func(h *hold) bool { return v.past.Jobs[h.Key] == nil })
		isService := len(namesIn(others, processOfHold)) < len(others) // each run of a script is a new process
		if isService || len(list) > 1 || len(namesIn(others, keyOfHold)) != 1 {
			continue
		}
		p := v.pastOf(list[0])
		ownProcesses := groupBy(p.runs, func(r run) string { return r.client })
		others = filtered(others, func(h *hold) bool { return ownProcesses[h.Client] == nil && h.time().Overlaps(v.From, v.To) })
		if len(others) > 0 {
			facts = append(facts, p.secondKeyFact(script, others))
		}
	}
	return facts
}

func (p *jobPast) secondKeyFact(script string, others []*hold) recent.Fact {
	var times []recent.Occurrence
	for _, h := range others {
		times = append(times, h.time())
	}
	f, last := jobFact(p.Status, "One command, two keys", times...), lastOf(others)
	hosts := namesIn(others, func(h *hold) string { return runOfHold(h).host() })
	f.Unit, f.Who, f.Keys = "run", firstOf(hosts), append(f.Keys, last.Key)
	f.Summary = fmt.Sprintf("%s also ran on %s, under the key %s.", script, recent.List(hosts), last.Key)
	for _, r := range p.runs {
		if overlap := overlapOfRuns(r, runOfHold(last)); overlap > 0 {
			f.Summary += fmt.Sprintf(" It overlapped with this job's run on %s for %s.", r.host(), spokenMillis(overlap))
			break
		}
	}
	f.Detail = "Runs under different keys don't exclude each other. The server knows only the command's name, not its arguments."
	f.Links = append(f.Links, last.time().Evidence("Show the other key", "key", "key", last.Key))
	return f
}
