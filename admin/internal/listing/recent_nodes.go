package listing

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

const (
	// plannedWithin is how close to an admin's action a leader change counts as its result.
	plannedWithin = 5 * time.Second
	// maxHandOver is how long a planned interruption may keep clients waiting without being a problem.
	maxHandOver = 5 * time.Second
	// longStall is the shortest stall that counts as a part of an interruption.
	longStall = 2 * time.Second
	// A server was in use if it had a request within inUseWithin before it stopped.
	inUseWithin = time.Minute
	// noticeTime is how long a leader that has resumed may need to notice that it was replaced.
	noticeTime = 2 * time.Second
)

// handOverActions can end a leadership.
var handOverActions = []string{"transfer", "drain", "remove-member", "restart-node", "restore-snapshot"}

// interruption is an unplanned leader change, or an outage.
type interruption struct {
	units.Span
	last       history.Term
	isFailover bool          // another node took over, although nobody had asked for that
	lost       time.Duration // in which no locks were granted
	story      string
	missing    []string // the nodes that were down, if the others were no majority
}

// addInterruptions adds an episode for each set of nodes whose absence cost the majority, and one for all other
// interruptions.
func (v *review) addInterruptions() {
	groups := groupBy(v.interruptions(), func(i interruption) string { return strings.Join(i.missing, ", ") })
	for _, missing := range slices.Sorted(maps.Keys(groups)) {
		v.found = append(v.found, v.interruptionEpisode(missing, groups[missing]))
	}
}

// interruptions returns those of the review's time, the oldest first.
func (v *review) interruptions() (list []interruption) {
	if len(v.past.Leaderships) == 0 {
		return nil
	}
	latest := v.past.Leaderships[0]
	for _, next := range v.past.Leaderships[1:] {
		last := latest
		if next.Until > v.endOfService(latest) {
			latest = next
		}
		at := slices.IndexFunc(v.past.Outages, func(o history.Outage) bool { return o.To == next.From })
		stopped := v.endOfService(last)
		during := units.MicroSpan{From: min(stopped, next.From), To: next.From}
		pause := (during.To - during.From).Duration()
		isPlanned := v.wasPlanned(last)
		isHarmless := isPlanned && (pause < maxHandOver || !v.past.WasInUse(stopped-units.MicrosOf(inUseWithin), stopped))
		isNoticeable := at >= 0 || next.Node != last.Node
		i := interruption{last: last, isFailover: next.Node != last.Node && !isPlanned}
		i.Span = units.Span{From: during.From.Millis(), To: during.To.Millis()}
		if !i.Overlaps(v.Span) || isHarmless || !isNoticeable {
			continue
		}

		i.missing = history.MissingMajority(v.past.Events, v.past.Leaderships, during, len(v.past.Nodes))
		i.story = "node " + next.Node + " took over from " + last.Node
		switch {
		case at >= 0 && last.Node == "":
			i.story = v.past.Outages[at].Text
		case at >= 0: // the text begins with the node's ID
			i.story = "node " + v.past.Outages[at].Text
		case last.End() == history.EndedBySlowDisk:
			i.story += ", whose disk was slow"
		}
		if at >= 0 || stopped < last.Until {
			i.lost = pause
		}
		list = append(list, i)
	}
	return list
}

// interruptionEpisode describes the interruptions in which the same nodes were missing for a majority, or none.
func (v *review) interruptionEpisode(missing string, list []interruption) *problems.Episode {
	e, f := problems.Detected(problems.KindOutage, finding.TitleOutage, missing, "time")
	var lost time.Duration
	var stories, leaders []string
	for _, i := range list {
		e.Add(i.Span, 1)
		lost, stories, leaders = lost+i.lost, append(stories, i.story), problems.Union(leaders, i.last.Node)
	}
	f.Where, f.Severe = cmp.Or(missing, strings.Join(leaders, ", ")), lost > 0
	var harm string
	switch {
	case lost > 0 && len(list) > 1:
		harm = " No locks were granted for " + problems.Spoken(lost) + " in total."
	case lost > 0:
		harm = " No locks were granted for " + problems.Spoken(lost) + "."
	}
	f.Headline = "The server stopped granting locks" + problems.Repeatedly(len(list))
	f.Summary = interruptionsStory(stories) + harm
	f.Detail = f.Summary
	switch {
	case missing != "":
		cause := problems.Capitalized(history.MajorityText(list[0].missing)) + "."
		f.Summary = strings.TrimSpace(harm + " " + cause + v.plannedStopsStory(lastOf(list).Span))
		f.Detail = f.Summary + " " + interruptionsStory(stories)
	case !slices.ContainsFunc(list, func(i interruption) bool { return !i.isFailover }):
		f.Title, f.Headline = "Unplanned failover", "The leader changed unexpectedly"+problems.Repeatedly(len(list))
	}
	if slices.ContainsFunc(list, func(i interruption) bool { return !i.last.Ended }) {
		f.Detail += " Events from the last moments before that may be missing."
	}
	f.LinkTo(e.Span, "Show the history", "history", "kind", "outage,leader,node")
	return e
}

// endOfService returns the Unix time at which a leader stopped granting locks. After a short stall, a leader only notices
// that it was replaced once it has resumed, so its term includes the stall.
func (v *review) endOfService(t history.Term) units.Micros {
	for _, s := range v.past.Slots {
		endedTheTerm := ((t.Until.Millis() - s.Resumed).Duration()).Abs() <= noticeTime
		if s.Node == t.Node && s.Stall >= longStall && endedTheTerm && !v.wasPlanned(t) {
			return max(t.From, (s.Resumed - units.MillisOf(s.Stall)).Micros())
		}
	}
	return t.Until
}

// plannedStopsStory names the nodes that had been stopped on purpose before an interruption. Each sentence has a space before it.
func (v *review) plannedStopsStory(o units.Span) (text string) {
	for _, e := range v.events[events.NodeDown] {
		lead := o.From - e.At.Millis()
		if lead >= units.MillisOf(plannedWithin) && timeOf(e).Overlaps(o) && wasStopped(e, v.past.Slots) {
			text += fmt.Sprintf(" Node %s had been stopped on purpose %s earlier.", e.Client, spokenMillis(lead))
		}
	}
	return text
}

// maxStories is how many interruptions a finding describes.
const maxStories = 3

// interruptionsStory joins the stories of the last interruptions, without repeats.
func interruptionsStory(all []string) string {
	stories := slices.Compact(slices.Clone(all))
	text := strings.Join(stories[max(0, len(stories)-maxStories):], ". Later, ") + "."
	switch {
	case len(stories) > maxStories:
		return "After earlier interruptions, " + text
	case len(stories) == 1 && len(all) > 1:
		return "Each time, " + text
	}
	return problems.Capitalized(text)
}

// wasPlanned reports whether an admin has ended a leadership.
func (v *review) wasPlanned(t history.Term) bool {
	if t.End() == history.EndedByDrain || v.wasShutDown(t) {
		return true
	}
	return slices.ContainsFunc(v.events[events.Action], func(e *history.Event) bool {
		isNear := e.At.Time().Sub(t.Until.Time()).Abs() <= plannedWithin
		return isNear && slices.Contains(handOverActions, e.Operator.Complete(e.Text).Action)
	})
}

// wasShutDown reports whether a leadership ended because its node was shut down. The node may exit before the others
// have copied that, so its announcement counts too.
func (v *review) wasShutDown(t history.Term) bool {
	return t.End() == history.EndedByShutdown || v.past.Slots.WasShutDown(t.Node, t.Until.Millis())
}

// addHandOvers adds a neutral episode for the leaders that were shut down, unless another one covers that time.
func (v *review) addHandOvers() {
	terms := v.past.Leaderships
	var found []*problems.Episode
	for i := 1; i < len(terms); i++ {
		last, next := terms[i-1], terms[i]
		o := units.Span{From: min(last.Until, next.From).Millis(), To: next.From.Millis()}
		isListed := slices.ContainsFunc(v.found, func(e *problems.Episode) bool {
			isOfNode := e.Fact.Kind == problems.KindOutage ||
				e.Fact.Kind == problems.KindNode && e.Fact.Where == last.Node
			return isOfNode && e.HappenedIn(units.Span{From: o.From, To: o.To + units.MillisOf(plannedWithin)})
		})
		if !v.wasShutDown(last) || isListed {
			continue
		}
		e, f := problems.Detected(problems.KindNode, "Planned shutdown", last.Node, "time")
		e.Add(o, 1)
		f.Neutral, f.Summary = true, "The server was shut down. Locks were granted again after "+spokenMillis(o.To-o.From)+"."
		f.LinkTo(e.Span, "Show the history", "history", "kind", "outage,leader,node")
		found = append(found, e)
	}
	v.addNewest(found)
}

// addNodesDown adds one episode for each node that was down. Its planned restarts get a separate, neutral one.
func (v *review) addNodesDown(slots recent.Slots) {
	type absence struct {
		node      string
		isPlanned bool
	}
	absenceOf := func(e *history.Event) absence {
		return absence{e.Client, wasStopped(e, slots) && e.Held < units.MillisOf(recent.MaxRestart)}
	}
	isUncertain := func(e *history.Event) bool {
		return !wasStopped(e, slots) && recent.MayHaveForgotten(e.At.Millis(), v.past.Now)
	}
	for a, list := range groupBy(filtered(v.eventsOf(events.NodeDown), v.isCredible), absenceOf) {
		id, last, title := a.node, list[0], "Node down"
		if a.isPlanned {
			title = "Node down as planned"
		}
		e, f := episodeOf(problems.KindNode, title, id, list)
		longest := slices.MaxFunc(list, func(x, y *history.Event) int { return cmp.Compare(x.Held, y.Held) })
		length := spokenMillis(longest.Held)
		if len(list) > 1 {
			length = "up to " + length
		}
		f.Headline = "Node " + id + " went down" + problems.Repeatedly(len(list))
		f.Detail = fmt.Sprintf("For %s, it was %s.", length, longest.Text)
		if last.Text != longest.Text {
			f.Detail += " The last time, it was " + last.Text + "."
		}
		if slices.ContainsFunc(list, isUncertain) {
			f.Detail += " After an hour, it's no longer known whether a stop was planned."
		}
		f.Summary, f.Neutral = f.Detail, a.isPlanned
		if wasStopped(last, slots) {
			f.Detail += " It had been stopped on purpose."
		}
		isRestart := func(start *history.Event) bool { return start.Client == id && start.At.Millis() >= e.From }
		switch {
		case last.Ongoing:
			f.Detail += " It isn't back yet."
			e.CurrentUntil = v.past.Now + 1
		case slices.ContainsFunc(v.eventsOf(events.Started), isRestart):
			f.Detail += " Its process was restarted."
		}
		f.LinkTo(e.Span, "Show the history", "history", "kind", "outage,leader,node")
		v.found = append(v.found, e)
	}
}

// wasStopped reports whether a node was down because an admin had drained it or shut it down.
func wasStopped(down *history.Event, slots recent.Slots) bool {
	return down.Absence().WasDrained || slots.WasShutDown(down.Client, down.At.Millis())
}

// isCredible reports whether a node was really down. The nodes of a new cluster miss each other until they have all
// started.
func (v *review) isCredible(down *history.Event) bool {
	isNewCluster := v.past.HistoryBegan.Millis() >= v.From && len(v.past.Leaderships) > 0
	if isNewCluster && down.At < v.past.Leaderships[0].From {
		return false
	}
	return !down.IsFromCutOffNode(v.past.Events, v.past.Leaderships)
}
