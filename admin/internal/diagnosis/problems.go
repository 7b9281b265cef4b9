package diagnosis

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/recent"
)

// Problem is a row of the list of problems.
type Problem struct {
	recent.Row
	Concern *Concern // nil unless it is an item of the attention
}

// ProblemsOf returns the list for the range of a review: the current problems, the earlier ones, and then the harmless changes.
// latest is the review of the last hour. It adds what is still going on, and the brief changes that a long range averages away.
func ProblemsOf(now *Attention, asked, latest *recent.Report) []Problem {
	facts := withLatest(asked, latest)
	list := []Problem{}
	for i := range now.Items {
		c := &now.Items[i]
		f := c.fact(latest.To)
		at := slices.IndexFunc(facts, func(past recent.Fact) bool { return continues(&f, &past) })
		if at >= 0 {
			addPast(&f, &facts[at])
			facts = slices.Delete(facts, at, at+1)
		}
		list = append(list, Problem{f.Row(asked.From, asked.To), c})
	}

	facts = joinNodeFacts(facts)
	slices.SortStableFunc(facts, func(x, y recent.Fact) int { return cmp.Or(rankOf(&x)-rankOf(&y), cmp.Compare(y.To, x.To)) })
	for i := range facts {
		list = append(list, Problem{Row: facts[i].Row(asked.From, asked.To)})
	}
	return list
}

// withLatest returns the facts of both reviews. Only the latest one decides what is current.
func withLatest(asked, latest *recent.Report) []recent.Fact {
	facts := slices.Clone(asked.Facts)
	places := map[string]int{}
	for i := range facts {
		facts[i].Current = false
		places[facts[i].ID()] = i
	}
	coversLatest := asked.From < latest.From
	for _, f := range latest.Facts {
		at, isListed := places[f.ID()]
		isCurrentProblem := f.Current && !f.Neutral
		wasAveragedAway := coversLatest && f.Kind == "requests" && f.HappenedIn(asked.From, asked.To)
		switch {
		case isListed && f.Current: // an earlier incident can have had another cause, so it adds only its times
			f.Occurrences = facts[at].Occurrences
			f.Cover(facts[at].From, facts[at].To)
			facts[at] = f
		case isListed:
		case isCurrentProblem, wasAveragedAway:
			facts = append(facts, f)
		}
	}
	return facts
}

func rankOf(f *recent.Fact) int {
	switch {
	case f.Title == titleSlowerCommits, f.Title == titleNoHolder: // the neutral facts that most likely did harm
		return 3
	case f.Neutral && f.Kind == "requests": // what somebody did explains more than a figure that moved
		return 5
	case f.Neutral:
		return 4
	case f.Current:
		return 0
	case f.Severe:
		return 1
	}
	return 2
}

// continues reports whether a current problem is of the same kind and in the same place as an earlier one.
func continues(current, past *recent.Fact) bool {
	isSameKind := current.Title == past.Title || current.Kind == "nodes" && past.Kind == "node"
	isSamePlace := current.Where == past.Where || current.Where == past.Place
	isFinishedRestart := past.Kind == "node" && past.Neutral && !past.Current
	return isSameKind && isSamePlace && !isFinishedRestart
}

func addPast(current, past *recent.Fact) {
	if isSameIncident := past.To+sameStart >= current.From; isSameIncident {
		current.Summary += past.Aftermath
	}
	current.Cover(past.From, past.To)
	current.Occurrences, current.Unit, current.AtLeast = past.Occurrences, past.Unit, past.AtLeast
	current.Programs = union(current.Programs, past.Programs)
	current.Detail = "Earlier: " + past.Detail
	if past.Unit == unitIncident { // the current summary covers only the open one
		current.Summary += " Earlier: " + past.Summary
	}
	current.Run = past.Run
	current.AddLinks(past.Links)
}
