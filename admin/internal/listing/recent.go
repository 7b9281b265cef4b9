package listing

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// maxPlaces is in how many places one kind of deadlock, action or change gets a fact.
const maxPlaces = 10

// review finds the facts that have detectors of their own: the server's faults, deadlocks and what admins did.
// Package problems judges everything else.
type review struct {
	recent.Report
	past    *Past
	events  map[events.Kind][]*history.Event // the newest first
	actions []action
	pauses  map[string][]action // by key
}

func reviewOf(p *Past) *review {
	v := &review{Report: recent.Report{From: p.From, To: p.To}, past: p, events: map[events.Kind][]*history.Event{}}
	for i := range p.Events {
		e := &p.Events[i]
		v.events[e.Kind] = append(v.events[e.Kind], e)
	}
	v.actions = actionsOf(v.events[events.Action])
	v.pauses = v.findPauses()

	v.Facts = p.Slots.Until(v.To).Facts(v.From)
	v.addInterruptions()
	v.addNodesDown(p.Slots)
	v.addHandOvers()
	v.addDeadlocks()
	v.addActions()
	v.addSchedules()
	return v
}

// addNewest adds the facts that happened in the review's time, but only in maxPlaces places for each title.
func (v *review) addNewest(facts []recent.Fact) {
	slices.SortFunc(facts, func(x, y recent.Fact) int { return cmp.Or(cmp.Compare(y.To, x.To), cmp.Compare(x.Place, y.Place)) })
	places := map[string]int{}
	for _, f := range facts {
		listed := slices.IndexFunc(v.Facts, func(other recent.Fact) bool { return other.ID() == f.ID() })
		switch {
		case !f.HappenedIn(v.From, v.To):
		case listed >= 0:
			v.Facts[listed].Join(&f)
		case places[f.Title] < maxPlaces:
			places[f.Title]++
			f.Headline = cmp.Or(f.Headline, f.Title+": "+f.Where)
			v.Facts = append(v.Facts, f)
		}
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

// timeOf returns the time of an event, or of the state that it begins.
func timeOf(e *history.Event) recent.Occurrence {
	o := recent.Occurrence{From: e.At.Millis(), To: e.At.Millis(), Count: 1}
	if e.Begins() {
		o.To += e.Held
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

func spokenMillis(ms units.Millis) string { return recent.Spoken(ms.Duration()) }
