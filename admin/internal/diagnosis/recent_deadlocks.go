package diagnosis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/base/lazy"
	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// cycleStep matches a step in a cycleText, which is all that the history keeps of a cycle.
var cycleStep = lazy.MustCompile(`^(.*) holds ("\S*") and waits for`)

// stepsOf returns a copy of a deadlock's event for each holder and key in its cycle.
func stepsOf(e *history.Event) (steps []*history.Event) {
	for text := range strings.SplitSeq(strings.TrimPrefix(e.Text, "deadlock: "), ", while ") {
		if parts := cycleStep.FindStringSubmatch(text); parts != nil {
			step := *e
			step.Client = parts[1]
			step.Key, _ = strconv.Unquote(parts[2])
			steps = append(steps, &step)
		}
	}
	if steps == nil {
		return []*history.Event{e}
	}
	return steps
}

// addDeadlocks adds a fact for each set of programs whose deadlocks have ended. The attention has the current ones.
func (v *review) addDeadlocks() {
	ended := slices.DeleteFunc(v.eventsOf(events.Deadlock), func(e *history.Event) bool { return e.Ongoing })
	v.deadlocked = map[string][]recent.Occurrence{}
	for _, e := range ended {
		for _, step := range stepsOf(e) {
			v.deadlocked[step.Key] = append(v.deadlocked[step.Key], timeOf(e))
		}
	}
	programsOf := func(e *history.Event) string { return strings.Join(namesIn(stepsOf(e), programOf), " ") }
	for programs, list := range byPlace(ended, programsOf) {
		last := list[0]
		f := factAt("deadlock", v.patternOf(last), list)
		if slices.ContainsFunc(v.Facts, func(other recent.Fact) bool { return other.Kind == f.Kind && other.Place == f.Place }) {
			f.Place += " " + programs
		}
		f.Title, f.Unit = titleDeadlock, "time"
		f.Summary = v.cycleStory(last)
		f.Headline = "Clients were in a deadlock" + recent.Repeatedly(len(list))
		f.Detail = fmt.Sprintf("This cycle lasted %s: %s.", spokenMillis(last.Held), strings.TrimPrefix(last.Text, "deadlock: "))
		for _, e := range list[:min(len(list), maxFactNames)] {
			steps := stepsOf(e)
			f.Keys, f.Programs = union(f.Keys, namesIn(steps, keyOf)), union(f.Programs, namesIn(steps, programOf))
		}
		for _, step := range stepsOf(last) {
			if h := longestHold(v.holdsOfKey(step.Key), timeOf(last).From, timeOf(last).To); h != nil && h.Source != "" {
				f.Detail += "\n" + v.holdStory(h)
			}
		}
		f.Summary += v.rolloutStory(&f)
		v.addEvents(f, last)
	}
}

// cycleStory says how long a deadlock lasted, and which program held which pattern.
func (v *review) cycleStory(e *history.Event) string {
	var sides []string
	for _, step := range stepsOf(e) {
		sides = union(sides, []string{programOf(step) + " held " + v.patternOf(step)})
	}
	text := "Clients waited for each other for " + spokenMillis(e.Held)
	if len(sides) < 2 {
		return text + "."
	}
	return text + ": " + recent.List(sides) + "."
}

// rolloutStory names a fact's programs that were rolled out just before it. It returns a sentence with a space before it, or "".
func (v *review) rolloutStory(f *recent.Fact) string {
	var programs []string
	for _, o := range v.past.Requests.Rollouts {
		cameJustBefore := f.From-settledTime.Milliseconds() <= o.At && o.At <= f.From
		if cameJustBefore && slices.Contains(f.Programs, o.Program) {
			programs = union(programs, []string{o.Program})
		}
	}
	if programs == nil {
		return ""
	}
	return " It began after a rollout of " + recent.List(programs) + "."
}

// addFailures adds failed requests to the deadlock that caused them. The summary has room for one change per program.
func addFailures(deadlock *recent.Fact, c requests.Change) {
	if lead := " In " + c.Program + ", "; !strings.Contains(deadlock.Summary, lead) {
		deadlock.Summary += lead + c.Text
	}
	deadlock.Detail += "\n" + programLine([]requests.Change{c})
}

// deadlockBehind returns the fact about the deadlocks that caused a change, or nil.
func (v *review) deadlockBehind(c requests.Change) *recent.Fact {
	for i := range v.Facts {
		f := &v.Facts[i]
		hasItsKeys := hasKey(f.Keys, c.Pattern) && (c.Pattern != anyKey || slices.Contains(f.Programs, c.Program))
		hasItsHolder := c.Holder == "" || slices.Contains(f.Programs, grouping.Program(c.Holder))
		hasItsTime := liesWithin(c.Span, requests.Span{From: f.From - c.Step, To: f.To + c.Step}) && f.HappenedIn(c.From-c.Step, c.To)
		if f.Kind == "deadlock" && hasItsKeys && hasItsHolder && hasItsTime {
			return f
		}
	}
	return nil
}

// wasInDeadlock reports whether a key was part of an ended deadlock at some time.
func (v *review) wasInDeadlock(key string, during recent.Occurrence) bool {
	return slices.ContainsFunc(v.deadlocked[key], func(o recent.Occurrence) bool { return o.Overlaps(during.From, during.To) })
}
