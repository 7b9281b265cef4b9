package listing

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// sameTime is how far apart two measurements of one moment can be, in ms.
const sameTime = 30 * units.SecondMillis

// joinNodeFacts gives one incident one row. An interruption includes the nodes that stood still or were down only at that time,
// and the slow commits and abandoned handshakes of its recovery. A node that was down includes its own stalls.
func joinNodeFacts(facts []recent.Fact) []recent.Fact {
	isJoined := map[string]bool{}
	for _, kind := range []string{"outage", "node"} {
		for i := range facts {
			whole := &facts[i]
			if whole.Kind != kind || whole.Neutral || isJoined[whole.ID()] {
				continue
			}
			parts := filtered(facts, func(f recent.Fact) bool { return isPartOf(&f, whole) && !isJoined[f.ID()] })
			for _, part := range parts {
				isJoined[part.ID()] = true
				whole.Cover(part.From, part.To)
				whole.SlowsCommits = whole.SlowsCommits || part.SlowsCommits
				whole.Detail += "\n" + part.Headline + ". " + part.Detail
			}
			whole.Summary += stallStory(filtered(parts, func(f recent.Fact) bool { return f.Kind == "stall" }))
		}
	}
	return slices.DeleteFunc(facts, func(f recent.Fact) bool { return isJoined[f.ID()] })
}

func isPartOf(part, whole *recent.Fact) bool {
	comesWithOutages := part.Kind == "node" || part.Kind == "stall" || part.Kind == "commits" || part.IsOfHandshakes()
	isOfInterruption := whole.Kind == "outage" && comesWithOutages
	isOwnStall := part.Kind == "stall" && part.Where == whole.Where
	isAtOtherTime := func(o recent.Occurrence) bool {
		return !slices.ContainsFunc(whole.Occurrences, func(w recent.Occurrence) bool {
			return o.From >= w.From-sameTime && o.To <= w.To+sameTime
		})
	}
	return (isOfInterruption || isOwnStall) && !part.Current && !slices.ContainsFunc(part.Occurrences, isAtOtherTime)
}

// stallStory says which nodes stalled, and for how long. The text starts with a space, so that it can be appended to a summary.
func stallStory(stalls []recent.Fact) string {
	if len(stalls) == 0 {
		return ""
	}
	var nodes []string
	var longest units.Millis
	for _, f := range stalls {
		nodes = union(nodes, []string{f.Where})
		for _, o := range f.Occurrences {
			longest = max(longest, o.To-o.From)
		}
	}
	slices.Sort(nodes)
	who := "The server"
	switch {
	case len(nodes) == 1:
		who = "Node " + nodes[0]
	case len(nodes) > 1:
		who = "Nodes " + recent.List(nodes)
	}
	return " " + who + " stood still for up to " + spokenMillis(longest) + "."
}
