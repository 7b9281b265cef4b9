package listing

import (
	"fmt"
	"strings"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// stepsOf returns a copy of a deadlock's event for each holder and key in its cycle.
func stepsOf(e *history.Event) (steps []*history.Event) {
	for _, s := range e.Cycle() {
		step := *e
		step.Client, step.Key = s.Client, s.Key
		steps = append(steps, &step)
	}
	if steps == nil {
		return []*history.Event{e}
	}
	return steps
}

// addDeadlocks adds an episode for each pattern and set of programs whose deadlocks have ended. The attention has the
// current ones.
func (v *review) addDeadlocks() {
	ended := filtered(v.eventsOf(events.Deadlock), func(e *history.Event) bool { return !e.Ongoing })
	placeOf := func(e *history.Event) string {
		return v.patternOf(e) + " " + strings.Join(namesIn(stepsOf(e), programOf), " ")
	}
	var all []*problems.Episode
	for place, list := range groupBy(ended, placeOf) {
		found, f := episodeOf(problems.KindDeadlock, finding.TitleDeadlock, place, list)
		last := list[0]
		f.Where, f.Who = last.Key, problems.FirstOf(namesIn(stepsOf(last), programOf))
		if len(namesIn(list, keyOf)) > 1 {
			f.Where = v.patternOf(last)
		}
		f.Summary = v.cycleStory(last)
		f.Headline = "Clients were in a deadlock" + problems.Repeatedly(len(list))
		f.Detail = fmt.Sprintf("This cycle lasted %s: %s.", spokenMillis(last.Held), last.CycleText())
		for _, e := range list[:min(len(list), maxPlaces)] {
			steps := stepsOf(e)
			found.Keys = problems.Union(found.Keys, namesIn(steps, keyOf)...)
			found.Programs = problems.Union(found.Programs, namesIn(steps, programOf)...)
		}
		f.LinkTo(found.Span, "Show the history", "history", "kind", string(history.TopicDeadlock), "id", last.ID())
		all = append(all, found)
	}
	v.addNewest(all)
}

func keyOf(e *history.Event) string { return e.Key }

func programOf(e *history.Event) string { return grouping.ProgramOf(holderOf(e)) }

func (v *review) patternOf(e *history.Event) string {
	namespace, _ := scope.NamespaceOf(v.past.Namespaces, e.Key)
	return grouping.Pattern(e.Key, namespace)
}

// cycleStory says how long a deadlock lasted, and which program held which pattern.
func (v *review) cycleStory(e *history.Event) string {
	var sides []string
	for _, step := range stepsOf(e) {
		sides = problems.Union(sides, programOf(step)+" held "+v.patternOf(step))
	}
	text := "Clients waited for each other for " + spokenMillis(e.Held)
	if len(sides) < 2 {
		return text + "."
	}
	return text + ": " + problems.List(sides) + "."
}
