// Package story puts past and live events into words, and joins a job's runs. The commands and the console only lay
// the results out. The package has no side effects.
//
// It reads an event in the form that a user gets, so its sentences can't tell more than that user may see.
// They have no clock times, because only the reader knows the time zone.
package story

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// The tones of events. An ordinary event has none.
const (
	good    = "ok"
	notable = "accent"
	warning = "warn"
	bad     = "bad"
)

// longQueue is the wait from which on clients that take turns count as a pile-up.
const longQueue = 10 * time.Second

type (
	event = apitypes.TimelineEvent
	words = apitypes.Words
)

// Tell sets the words of each event.
func Tell(list []apitypes.TimelineEvent) {
	for i := range list {
		list[i].Words = Of(&list[i])
	}
}

// Of returns the words for an event. An event without an ID isn't from the history, so nothing is known of its sequel.
func Of(e *apitypes.TimelineEvent) apitypes.Words {
	var w words
	switch kind := events.Kind(e.Kind); {
	case kind == events.Action:
		return OfAction(e.Operator.Complete(e.Text), e.At)
	case kind == history.KindPileUp && e.PileUp != nil:
		return ofPileUp(e)
	case kind.OfNode(), kind.OfDeadlock(), kind == events.Outage, kind == events.Gate:
		return ofServer(e)
	case slices.Contains(holdKinds, kind):
		w = ofHold(e)
	default:
		w = ofRequest(e)
	}
	if e.Outage != nil {
		w.Notes = append(w.Notes, "The cause may be the outage of "+spoken(e.Outage.To-e.Outage.From)+".")
	}
	return w
}

// OfLive returns the words for an event that has just happened.
func OfLive(f *events.Form) apitypes.Words {
	stored := history.Event{Kind: f.Kind, Details: &f.Details}
	return Of(&event{
		Kind: string(f.Kind), At: f.At, Client: f.Client, Address: f.Address, Waited: f.Waited, HeldFor: f.Held,
		Text: f.Text, Details: f.Details, Cause: f.Cause, Standby: f.Standby, WhyLost: stored.WhyLost(),
	})
}

// say returns words with the notes that aren't empty.
func say(title, tone, text string, notes ...string) words {
	notes = slices.DeleteFunc(notes, func(note string) bool { return note == "" })
	return words{Title: title, Tone: tone, Text: text, Notes: notes}
}

// when returns a text if a condition holds, and otherwise "".
func when(holds bool, text string) string {
	if holds {
		return text
	}
	return ""
}

// sentence turns a clause, which may be empty, into a sentence. It keeps the case, because a name may come first.
func sentence(clause string) string { return when(clause != "", strings.TrimSuffix(clause, ".")+".") }

func spoken(ms units.Millis) string { return problems.Spoken(ms.Duration()) }

func spaced(name string) string { return strings.ReplaceAll(name, "_", " ") }

func clientOf(e *event) string { return cmp.Or(e.Client, e.Address, "A client") }

// ofServer words the events that aren't about one client.
func ofServer(e *event) words {
	length := spoken(e.HeldFor)
	lasting := when(e.HeldFor > 0, " for "+length+when(e.Ongoing, " so far"))
	node := when(e.Client != "", "Node "+e.Client)
	switch events.Kind(e.Kind) {
	case events.Outage:
		why := sentence(e.Text)
		if strings.HasPrefix(why, "the ") { // otherwise, a node's ID comes first
			why = problems.Capitalized(why)
		}
		return say("outage", bad, "No locks were granted"+lasting, why, victimsText(e.Outage))
	case events.Deadlock:
		cycle := (&history.Event{Text: e.Text}).CycleText()
		return say("deadlock", bad, "Clients waited for each other"+lasting, sentence(cycle))
	case events.DeadlockEnded:
		return say("deadlock ended", good, "A deadlock ended after "+length)
	case events.NodeDown:
		state := cmp.Or(when(e.Ongoing, " has been down for "+length), " was down"+lasting)
		return say("node down", bad, node+state, when(e.Text != "", "It was "+sentence(e.Text)))
	case events.NodeUp:
		return say("node up", good, node+" is back after "+length)
	case events.NodeRemoved:
		return say("node removed", notable, node+" was removed after being down for "+length)
	case events.Started:
		return say("started", notable, cmp.Or(node, "The server")+" started")
	case events.Leader:
		_, reason, isKnown := strings.Cut(e.Text, ", because ")
		text := cmp.Or(node, "The server") + " became the leader" + when(isKnown, ", because "+reason)
		return say("new leader", notable, text)
	}
	return say("limit", warning, e.Text)
}

func victimsText(o *apitypes.Outage) string {
	if o == nil || o.OutageVictims == nil {
		return ""
	}
	keys := make([]string, max(o.VictimCount, len(o.Victims))) // List names only the first ones
	for i, v := range o.Victims {
		keys[i] = v.Key
	}
	return "Possibly affected: " + problems.List(keys) + "."
}

func ofPileUp(e *event) words {
	p := e.PileUp
	isOfOneHold := e.Cause != nil && e.Cause.Kind == service.CauseHolder // other texts have the longest wait
	w := say("pile-up", warning, e.Text,
		when(isOfOneHold, "The longest wait was "+spoken(p.Longest)+"."),
		when(p.Timeouts > 0, problems.Counted(p.Timeouts, "request")+" timed out."),
		when(p.Listed < p.Waiters, "The history lacks "+problems.Counted(p.Waiters-p.Listed, "wait")+"."))
	tookTurns := e.Cause != nil && e.Cause.Kind == service.CauseQueue
	if tookTurns && p.Timeouts == 0 && p.Longest.Duration() < longQueue {
		w.Title, w.Tone = "queue", ""
	}
	return w
}
