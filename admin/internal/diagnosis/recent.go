package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// review builds the report about a Past.
type review struct {
	recent.Report
	past       *Past
	events     map[events.Kind][]*history.Event // the newest first
	waits      []*history.Event
	patterns   map[string][]string // by program
	counted    map[countedStep]bool
	actions    []action
	pauses     map[string][]action            // by key
	deadlocked map[string][]recent.Occurrence // by key

	holds                                      []*hold
	holdsOfJob, holdsOfProgram, holdsOfPattern map[string][]*hold
	runsOfScript                               map[string][]*hold
}

// ReviewOf reports what went wrong or changed in a time range, and which records of that time are missing.
func ReviewOf(p *Past) recent.Report {
	v := newReview(p)
	if p.To < p.HistoryBegan/1000 {
		v.addGap(p.From, p.To, "The records begin later.")
		return v.Report
	}
	v.addMeasurements()
	v.addHistoryGaps(&p.Lost, &p.Others)
	v.addInterruptions()
	v.addNodesDown(p.Slots)
	v.addHandOvers()
	v.addLosses()
	v.addDeadlocks()
	v.addLongWaits()
	v.addRejections()
	v.addFailedRuns()
	v.addEndedIncidents()
	v.addOddRuns()
	v.addActions()
	v.addHolds()
	v.addChanges()
	v.addVacancies()
	v.addLongHolds()
	v.relateUsage()
	v.joinRejections()
	slices.SortFunc(v.Facts, func(x, y recent.Fact) int {
		return cmp.Or(cmp.Compare(y.To, x.To), cmp.Compare(x.Headline, y.Headline))
	})
	return v.Report
}

// RecentOf returns the part of a review that GET /recent lists: all but the neutral changes.
func RecentOf(r recent.Report) recent.Report {
	r.Facts = slices.DeleteFunc(slices.Clone(r.Facts), func(f recent.Fact) bool { return f.Neutral })
	return r
}

func newReview(p *Past) *review {
	v := &review{
		Report: recent.Report{From: p.From, To: p.To, Facts: []recent.Fact{}, Gaps: []recent.Gap{}},
		past:   p, events: map[events.Kind][]*history.Event{}, patterns: patternsByProgram(p.Requests), counted: map[countedStep]bool{},
	}
	for _, list := range [][]history.Event{p.Lost.Events, p.Others.Events} {
		for i := range list {
			e := &list[i]
			v.events[e.Kind] = append(v.events[e.Kind], e)
			if e.Topic() == history.TopicWait && v.covers(e) {
				v.waits = append(v.waits, e)
			}
		}
	}
	v.actions = actionsOf(v.events[events.Action])
	v.pauses = v.findPauses()
	v.indexHolds()
	return v
}

// addMeasurements adds what the nodes have measured themselves.
func (v *review) addMeasurements() {
	keptSince := v.past.Now - recent.Kept.Milliseconds()
	if keptSince > v.From {
		const text = "Server stalls, slow disks and failed connections are kept for only an hour."
		v.Gaps = append(v.Gaps, recent.Gap{From: v.From, To: min(keptSince, v.To), Text: text, OfNodes: true})
	}
	slots := v.past.Slots.Until(v.To)
	v.Facts = append(v.Facts, slots.Facts(v.From)...)
	v.Gaps = append(v.Gaps, slots.Gaps(v.past.Nodes, max(v.From, keptSince), v.To)...)
}

func (v *review) addHistoryGaps(lost, others *history.Activity) {
	v.addGap(v.From, max(lost.Since, others.Since)/1000, "The history has dropped events.")
	v.addGap(v.From, lost.More/1000, "More locks expired than this list covers. Choose that time to see them.")
	if lost.OmittedFailures > 0 {
		v.addGap(v.From, v.To, "Some expired locks or failed runs weren't recorded, because there were too many.")
	}
}

// addGap ignores a time before the report's.
func (v *review) addGap(from, to int64, text string) {
	if to > v.From {
		v.Gaps = append(v.Gaps, recent.Gap{From: max(from, v.From), To: min(to, v.To), Text: text})
	}
}

// eventsOf returns the events of some kinds that reach into the report's time, the newest first.
func (v *review) eventsOf(kinds ...events.Kind) (list []*history.Event) {
	for _, kind := range kinds {
		list = append(list, v.events[kind]...)
	}
	list = slices.DeleteFunc(list, func(e *history.Event) bool { return !v.covers(e) })
	slices.SortFunc(list, func(x, y *history.Event) int { return cmp.Compare(y.At, x.At) })
	return list
}

func (v *review) covers(e *history.Event) bool { return timeOf(e).Overlaps(v.From, v.To) }

// timeOf returns the time of an event, of the wait that it ends, or of the state that it begins.
func timeOf(e *history.Event) recent.Occurrence {
	o := recent.Occurrence{From: e.At / 1000, To: e.At / 1000, Count: 1}
	switch {
	case e.Begins():
		o.To += e.Held
	case e.Topic() == history.TopicWait:
		o.From -= e.Waited
	}
	return o
}

// factOf returns a fact that counts some events.
func factOf(kind string, list []*history.Event) recent.Fact {
	f := recent.Fact{Kind: kind}
	for _, e := range list {
		f.Add(timeOf(e))
	}
	return f
}

func spokenMillis(ms int64) string { return recent.Spoken(time.Duration(ms) * time.Millisecond) }
