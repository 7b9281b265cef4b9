package recent

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

const (
	// A slot is slow if its typical time is slowFactor times the usual one. It takes minSlowSlots of them, with at most slowPause
	// between two, to make a problem. So the occasional slow sync of a busy machine isn't one.
	slowFactor   = 4
	minSlowSlots = 3
	slowPause    = 15 * time.Second

	// hungSync is how long a single write must take to be a problem.
	hungSync = 5 * time.Second
	// minStall is how long a process must stand still to be a problem.
	minStall = 2 * time.Second
	// maxDelay is how long the leader may need to get a node's measurements. Shorter gaps aren't reported.
	maxDelay = 25 * time.Second

	// MaxRestart is how long a node may be away on purpose without being a problem. That is enough for a reboot.
	MaxRestart = 5 * time.Minute
	// noticedWithin is how close to the announcement of a shutdown the other nodes miss a node.
	noticedWithin = 15 * time.Second
)

// measure is one of a slot's timings. Times below floor are never slow, and those from ceiling on always are.
type measure struct {
	of             func(*Slot) Timing
	floor, ceiling time.Duration
}

var (
	syncs   = measure{func(s *Slot) Timing { return s.Syncs }, 40 * time.Millisecond, 100 * time.Millisecond}
	commits = measure{func(s *Slot) Timing { return s.Commits }, 80 * time.Millisecond, 500 * time.Millisecond}
)

// Episodes returns what the nodes have seen since a time. It compares with the earlier slots.
func (all Slots) Episodes(from units.Millis) []*problems.Episode {
	current := all.Since(from)
	found := slices.Concat(current.failedClients(), current.piledUpConnections())
	slowCommits := commits.slowSlots(all).Since(from)
	unexplained := slowCommits
	for _, node := range current.nodes() {
		own := all.of(node)
		found = append(found, own.Since(from).stalls()...)
		slow := own.slowWrites().Since(from)
		if len(slow) > 0 {
			found = append(found, slowDisk(all, slow, slowCommits))
			unexplained = slices.DeleteFunc(slices.Clone(unexplained), slow.touches)
		}
	}
	if len(unexplained) >= minSlowSlots {
		found = append(found, slowReplication(all, unexplained))
	}
	return found
}

// usual returns the lower quartile of the typical times below the ceiling, so that even a long incident doesn't change it. It is 0 if unknown.
func (m measure) usual(all Slots) time.Duration {
	var times []time.Duration
	for _, s := range all {
		if t := m.of(s).typical(); 0 < t && t < m.ceiling {
			times = append(times, t)
		}
	}
	if len(times) == 0 {
		return 0
	}
	slices.Sort(times)
	return times[len(times)/4]
}

// slowSlots returns the slots that belong to a series of slow ones.
func (m measure) slowSlots(all Slots) (found Slots) {
	limit := min(max(slowFactor*m.usual(all), m.floor), m.ceiling)
	slow := slices.DeleteFunc(slices.Clone(all), func(s *Slot) bool { return m.of(s).typical() < limit })
	first := 0
	for i, s := range slow {
		continues := i+1 < len(slow) && slow[i+1].From-s.To <= units.MillisOf(slowPause)
		if continues {
			continue
		}
		if series := slow[first : i+1]; len(series) >= minSlowSlots {
			found = append(found, series...)
		}
		first = i + 1
	}
	return found
}

// figures describes slow slots, and compares them with all.
func (m measure) figures(slow, all Slots) string {
	var longest time.Duration
	var means []time.Duration
	for _, s := range slow {
		t := m.of(s)
		longest = max(longest, t.Longest)
		means = append(means, t.Total/time.Duration(max(1, t.Count)))
	}
	slices.Sort(means)
	mean := means[len(means)/2] // the many quick writes at both ends of an incident would hide its size
	text := "about " + problems.Spoken(mean)
	if usual := m.usual(all); usual > 0 && 2*usual <= mean {
		text += " instead of " + problems.Spoken(usual)
	}
	return text + ", and up to " + problems.Spoken(longest)
}

// slowWrites returns the slots of one node in which its disk was slow or hung. A write also seems to hang while the process
// stands still, and may then count for the next slot.
func (all Slots) slowWrites() (found Slots) {
	slow := syncs.slowSlots(all)
	for i, s := range all {
		stall := max(s.Stall, all[max(0, i-1)].Stall)
		if s.Syncs.Longest-stall >= hungSync || slices.Contains(slow, s) {
			found = append(found, s)
		}
	}
	return found
}

// touches reports whether a slot lies within or beside one of these.
func (all Slots) touches(s *Slot) bool {
	return slices.ContainsFunc(all, func(other *Slot) bool { return max(s.number()-other.number(), other.number()-s.number()) <= 1 })
}

// episode begins the episode of some slow slots. Its link shows their last series, and its headline has %s for the
// last one's node.
func (all Slots) episode(kind, title, headline string) (*problems.Episode, *problems.Fact) {
	rounded := func(at units.Millis) units.Millis { return units.UnixMillis(at.Time().Truncate(SlotTime)) }
	e, f := problems.Detected(kind, title, all[len(all)-1].Node, "")
	var starts []units.Millis // of the series
	for _, s := range all {
		if len(starts) == 0 || s.From-e.To > units.MillisOf(slowPause) {
			starts = append(starts, rounded(s.From))
		}
		e.Add(units.Span{From: rounded(s.From), To: rounded(s.To)}, 0)
	}
	f.Headline = fmt.Sprintf(headline, problems.NodeName(f.Place)) + problems.Repeatedly(len(starts))
	f.LinkTo(units.Span{From: starts[len(starts)-1], To: e.To}, "Show the effect", "requests")
	return e, f
}

func slowDisk(all, slow, slowCommits Slots) *problems.Episode {
	e, f := slow.episode(problems.KindDisk, "Slow disk", "The disk of %s was slow")
	f.Detail = "Writes took " + syncs.figures(slow, all.of(f.Place)) + "."
	f.Summary = f.Detail
	meanwhile := slices.DeleteFunc(slices.Clone(slowCommits), func(s *Slot) bool { return !slow.touches(s) })
	if len(meanwhile) == 0 { // after an hour, slow commits are the usual ones
		meanwhile = slices.DeleteFunc(slices.Clone(slow), func(s *Slot) bool { return !s.waitedForOwnDisk() })
	}
	wasLeader := slices.ContainsFunc(slow, func(s *Slot) bool { return s.Commits.Count > 0 })
	switch {
	case len(meanwhile) > 0:
		f.Detail += " " + commitText(meanwhile, all)
		f.SlowsCommits = true
	case !wasLeader:
		f.Detail += " It was a follower, which delays locks only if the majority needs it."
	}
	return e
}

// waitedForOwnDisk reports whether a leader's commits took about as long as its slow writes.
func (s *Slot) waitedForOwnDisk() bool {
	commit, write := s.Commits.typical(), s.Syncs.typical()
	return commit >= commits.floor && write/2 <= commit && commit <= 2*write
}

// commitText describes single commits. The request counts show longer times, because they include the wait for the previous commit.
func commitText(slow, all Slots) string {
	return "A single commit took " + commits.figures(slow, all) + ". Every acquire and release waits for its own commit, and for any earlier ones."
}

func slowReplication(all, slow Slots) *problems.Episode {
	e, f := slow.episode(problems.KindCommits, "Slow commits", "Commits were slow on %s")
	f.SlowsCommits = true
	f.Summary = "A commit took " + commits.figures(slow, all) + "."
	f.Detail = commitText(slow, all) + " No slow disk was recorded, so check the CPU load"
	if f.Place != "" {
		f.Detail += " and the network between the nodes"
	}
	f.Detail += "."
	return e
}

// stalls returns one episode for the times in which a node's process didn't run.
func (all Slots) stalls() []*problems.Episode {
	e, f := problems.Detected(problems.KindStall, "Server stood still", all[0].Node, "time")
	var sum Timing
	for _, s := range all {
		if s.Stall >= minStall {
			e.Add(units.Span{From: s.Resumed - units.MillisOf(s.Stall), To: s.Resumed}, 1)
			sum.add(Timing{1, s.Stall, s.Stall})
		}
	}
	if sum.Count == 0 {
		return nil
	}
	f.Summary = "Its process didn't run for up to " + problems.Spoken(sum.Longest) + "."
	f.Headline = "The process of " + problems.NodeName(f.Place) + " stood still" + problems.Repeatedly(sum.Count)
	f.Detail = fmt.Sprintf("It didn't run for up to %s. It may have been paused, or short of CPU time or memory.", problems.Spoken(sum.Longest))
	f.LinkTo(e.Span, "Show the history", "history")
	return []*problems.Episode{e}
}

// WasShutDown reports whether a node that went missing at some time had announced that.
func (all Slots) WasShutDown(node string, at units.Millis) bool {
	return slices.ContainsFunc(all.of(node), func(s *Slot) bool {
		return s.ShutDown && max(at-s.To, s.To-at) <= units.MillisOf(noticedWithin)
	})
}

// MayHaveForgotten reports whether the slot that WasShutDown needs for a time may have expired by now.
func MayHaveForgotten(at, now units.Millis) bool { return now-at >= units.MillisOf(Kept-noticedWithin) }

// Gap is a time in which problems may be missing from a list.
type Gap struct {
	From units.Millis `json:"from_ms"`
	To   units.Millis `json:"to_ms"`
	Text string       `json:"text"`
	// OfNodes means that only the nodes' own measurements are missing.
	OfNodes bool `json:"-"`
}

// Gaps returns for each of the nodes from when to when its slots are missing in a range. Nodes with the same times share a gap.
// A planned restart doesn't count.
func (all Slots) Gaps(nodes []string, from, to units.Millis) []Gap {
	gaps, names := []Gap{}, map[Gap][]string{}
	for _, node := range nodes {
		var missing units.Span
		known, allowed := from, maxDelay
		for _, s := range append(all.of(node), &Slot{From: to, To: to}) {
			if s.From-known > units.MillisOf(allowed) {
				missing = units.Span{From: cmp.Or(missing.From, known), To: s.From}
			}
			known, allowed = max(known, s.To), maxDelay
			if s.ShutDown {
				allowed = MaxRestart
			}
		}
		gap := Gap{From: missing.From, To: missing.To, OfNodes: true}
		if gap.To != 0 && names[gap] == nil {
			gaps = append(gaps, gap)
		}
		names[gap] = append(names[gap], problems.NodeName(node))
	}
	for i, gap := range gaps {
		gaps[i].Text = "Stalls, slow disks and failed connections aren't known for " + problems.List(names[gap]) + "."
	}
	return gaps
}
