package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

const (
	// maxPatternFacts is how many changes of key patterns get a fact of their own. One more has the older ones.
	maxPatternFacts = 15
	// maxChangeLines is how many programs a fact describes, and maxLineChanges how many changes of each.
	maxChangeLines = 3
	maxLineChanges = 3
	// minSlowdown is how long holds or waits must be slower to be a fact. A busy machine causes shorter slowdowns.
	minSlowdown = 30 * time.Second
	// changeSlack is how far apart the times of two changes may be that have one cause.
	changeSlack = 20 * time.Second
	// minCountGap is the shortest gap in the request counts that is reported. Each leader change leaves a shorter one.
	minCountGap = 30 * time.Second
)

// changeKinds are the kinds of changes that a fact describes, the most telling one first. A new rate only helps to explain the others.
var changeKinds = []string{"failed", "hold", "wait", "cancelled", "rate"}

var changeHeadlines = map[string]string{
	"failed":    "Requests for %s began to fail",
	"hold":      "Locks on %s were held much longer",
	"wait":      "Waits for %s became much longer",
	"cancelled": "Clients began to cancel their requests for %s",
}

// addChanges adds a fact for each time in which the requests for a key pattern fared worse than before.
func (v *review) addChanges() {
	var slowServer []requests.Span
	for _, o := range v.past.Outages {
		slowServer = append(slowServer, requests.Span{From: o.From / 1000, To: o.To / 1000})
	}
	v.Facts = append(v.Facts, changeFacts(v.past.Changes, slowServer)...)

	var missing recent.Fact
	for _, g := range v.past.CountGaps {
		if g.To-max(g.From, v.From) >= minCountGap.Milliseconds() {
			missing.Cover(g.From, g.To)
		}
	}
	v.addGap(missing.From, missing.To, "Request counts are missing.")
}

// changeFacts doesn't blame a program for what happened only while the server was slow or down.
func changeFacts(changes []requests.Change, slowServer []requests.Span) (facts []recent.Fact) {
	for _, c := range changes {
		if c.Kind == "commit" {
			slowServer = append(slowServer, c.Span)
		}
	}
	isSideEffect := func(c requests.Change) bool {
		return slices.ContainsFunc(slowServer, func(s requests.Span) bool { return liesWithin(c.Span, s) })
	}

	type incident struct {
		main  requests.Change
		group []requests.Change
	}
	var incidents []incident
	for _, group := range groupChanges(changes) {
		main := slices.IndexFunc(group, func(c requests.Change) bool {
			isLasting := c.To-c.From >= minSlowdown.Milliseconds()
			return c.Kind == "failed" || changeHeadlines[c.Kind] != "" && isLasting && !isSideEffect(c)
		})
		if main >= 0 {
			incidents = append(incidents, incident{group[main], group})
		}
	}
	slices.SortStableFunc(incidents, func(x, y incident) int {
		return cmp.Or(cmp.Compare(y.main.To, x.main.To), cmp.Compare(y.main.From, x.main.From))
	})

	var further []requests.Change
	for _, in := range incidents {
		if len(facts) < maxPatternFacts {
			facts = append(facts, changeFact(in.main, in.group, isSideEffect(in.main)))
		} else {
			further = append(further, in.main)
		}
	}
	if len(further) > 0 {
		facts = append(facts, furtherChanges(further))
	}
	return facts
}

func liesWithin(inner, outer requests.Span) bool {
	slack := changeSlack.Milliseconds()
	return inner.From >= outer.From-slack && inner.To <= outer.To+slack
}

// groupChanges groups the changes of one pattern at one time. The groups and their members are in the order of changeKinds.
func groupChanges(changes []requests.Change) (groups [][]requests.Change) {
	rank := func(c requests.Change) int { return slices.Index(changeKinds, c.Kind) }
	changes = slices.DeleteFunc(slices.Clone(changes), func(c requests.Change) bool { return rank(c) < 0 })
	slices.SortStableFunc(changes, func(x, y requests.Change) int {
		return cmp.Or(cmp.Compare(rank(x), rank(y)), cmp.Compare(y.Count, x.Count))
	})
	for _, c := range changes {
		at := slices.IndexFunc(groups, func(group []requests.Change) bool {
			first := group[0]
			return first.Pattern == c.Pattern && (liesWithin(c.Span, first.Span) || liesWithin(first.Span, c.Span))
		})
		if at < 0 {
			at, groups = len(groups), append(groups, nil)
		}
		groups[at] = append(groups[at], c)
	}
	return groups
}

func changeFact(main requests.Change, group []requests.Change, isSideEffect bool) recent.Fact {
	f := recent.Fact{Kind: "requests", From: main.From, To: main.To}
	f.Headline = fmt.Sprintf(changeHeadlines[main.Kind], main.Pattern)
	if main.Key != "" && main.Key != main.Pattern {
		f.Headline += ", mostly for " + main.Key
	}
	f.LinkTo("Show the requests", "contention", "pattern", main.Pattern)
	if isSideEffect {
		f.Detail = main.Program + ": " + main.Text // that names the server as a possible cause
		return f
	}

	var victims, others []string
	for _, changes := range byProgram(group) {
		first := changes[0]
		isVictim := first.Kind != "rate" && !isHolder(first.Program, group)
		if isVictim {
			victims = append(victims, programLine(changes))
		} else {
			others = append(others, programLine(changes))
		}
	}
	f.Detail = strings.Join(slices.Concat(victims, others), "\n")
	return f
}

// byProgram returns the changes of each of a group's first programs.
func byProgram(group []requests.Change) (programs [][]requests.Change) {
	for _, c := range group {
		at := slices.IndexFunc(programs, func(changes []requests.Change) bool { return changes[0].Program == c.Program })
		if at < 0 {
			at, programs = len(programs), append(programs, nil)
		}
		programs[at] = append(programs[at], c)
	}
	return programs[:min(len(programs), maxChangeLines)]
}

// isHolder reports whether a program's locks made any of a group's requests fail.
func isHolder(program string, group []requests.Change) bool {
	return slices.ContainsFunc(group, func(c requests.Change) bool {
		return c.Holder == program || grouping.Program(c.Holder) == program
	})
}

// programLine describes the changes of one program. Their figures cover all its clients, so a client is never the subject.
func programLine(changes []requests.Change) string {
	named := changes[0].Program
	line := named + ":"
	for _, c := range changes[:min(len(changes), maxLineChanges)] {
		line += " " + c.Text
		if c.Client != "" && c.Client != named {
			line += " This mostly affected " + c.Client + "."
			named = c.Client
		}
		switch c.Holder {
		case "":
		case c.Client:
			line += " The holder was mostly the same client."
		default:
			line += " The holder was mostly " + c.Holder + "."
		}
	}
	return line
}

func furtherChanges(changes []requests.Change) recent.Fact {
	f, patterns := recent.Fact{Kind: "requests", Headline: "More requests failed or became slower"}, map[string]int{}
	for _, c := range changes {
		f.Cover(c.From, c.To)
		patterns[c.Pattern]++
	}
	f.Detail = "They were for " + recent.List(recent.ByCount(patterns)) + "."
	f.LinkTo("Show the requests", "contention")
	return f
}
