package listing

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// maxPlaces is in how many places one kind of deadlock, action or change gets an episode.
const maxPlaces = 10

// review runs the detectors of the server's faults, of deadlocks and of what admins did.
// Package problems judges everything else.
type review struct {
	units.Span
	found   []*problems.Episode
	past    *Past
	events  map[events.Kind][]*history.Event // the newest first
	actions []action
	pauses  map[string][]action // by key
}

func reviewOf(p *Past) *review {
	v := &review{Span: units.Span{From: p.From, To: p.To}, past: p, events: map[events.Kind][]*history.Event{}}
	for i := range p.Events {
		e := &p.Events[i]
		v.events[e.Kind] = append(v.events[e.Kind], e)
	}
	v.actions = actionsOf(v.events[events.Action])
	v.pauses = v.findPauses()

	v.found = p.Slots.Until(v.To).Episodes(v.From)
	v.addInterruptions()
	v.addNodesDown(p.Slots)
	v.addHandOvers()
	v.addDeadlocks()
	v.addActions()
	v.addSchedules()
	return v
}

// addNewest adds the episodes that happened in the review's time, but only in maxPlaces places for each title.
// Those of one place become one, with the sentences of the last.
func (v *review) addNewest(found []*problems.Episode) {
	slices.SortFunc(found, latestFirst)
	places := map[string]int{}
	for _, e := range found {
		f := e.Fact
		listed := slices.IndexFunc(v.found, func(other *problems.Episode) bool { return other.Pattern == e.Pattern })
		switch {
		case !e.HappenedIn(v.Span):
		case listed >= 0:
			for _, c := range e.Counts {
				v.found[listed].Add(c.Span, c.N)
			}
			v.found[listed].Keys = problems.Union(v.found[listed].Keys, e.Keys...)
		case places[f.Title] < maxPlaces:
			places[f.Title]++
			f.Headline = cmp.Or(f.Headline, f.Title+": "+f.Where)
			v.found = append(v.found, e)
		}
	}
}

// eventsOf returns the events of a kind that reach into the review's time, the newest first.
func (v *review) eventsOf(kind events.Kind) []*history.Event {
	return filtered(v.events[kind], func(e *history.Event) bool { return v.Overlaps(timeOf(e)) })
}

// timeOf returns the time of an event, or of the state that it begins.
func timeOf(e *history.Event) units.Span {
	s := units.Span{From: e.At.Millis(), To: e.At.Millis()}
	if e.Begins() {
		s.To += e.Held
	}
	return s
}

// episodeOf begins an episode that counts some events.
func episodeOf(kind, title, place string, list []*history.Event) (*problems.Episode, *problems.Fact) {
	found, f := problems.Detected(kind, title, place, "time")
	for _, e := range list {
		found.Add(timeOf(e), 1)
	}
	return found, f
}

func spokenMillis(ms units.Millis) string { return problems.Spoken(ms.Duration()) }
