package listing

import (
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// actionSlack is how long after its effect an action can be recorded.
const actionSlack = 15 * time.Second

// actionWords has the actions that clients can notice. Pauses have their own episodes, and forced releases are problems.
var actionWords = map[string]struct{ title, did string }{
	"stop":               {"Stopped by an admin", "asked the holder to stop"},
	"end-cooldown":       {"Cooldown ended", "ended the cooldown early"},
	"drop-waiter":        {"Waiter dropped", "removed a waiter from the queue"},
	"close-connection":   {"Connection closed", "closed a client's connection"},
	"reset-job":          {"Job reset", "reset the job, which lets it run again"},
	"forget-job":         {"Job forgotten", "removed the job or one of its hosts from the records"},
	"apply-bundle":       {"Settings applied", "applied settings and credentials"},
	"restore-snapshot":   {"Backup restored", "restored a backup"},
	"waive-grace-period": {"Grace period waived", "ended the grace period early"},
	"drain":              {"Node drained", "took a node out of service"},
	"transfer":           {"Leader changed", "moved the leadership to another node"},
	"restart-node":       {"Node restarted", "restarted a node"},
	"install-update":     {"Update installed", "installed an update"},
	"add-member":         {"Node added", "added a node"},
	"remove-member":      {"Node removed", "removed a node"},
	"promote-member":     {"Node promoted", "made a node a voter"},
	"finalize-upgrade":   {"Upgrade finalized", "finalized an upgrade"},
}

// action is something that an admin did. A pause lasts until its end.
type action struct {
	events.Operator
	units.Span
	key string
}

// actionsOf returns the actions that weren't rejected, the oldest first.
func actionsOf(newestFirst []*history.Event) (list []action) {
	for _, e := range slices.Backward(newestFirst) {
		if o := e.Operator.Complete(e.Text); o.Outcome != audit.Rejected {
			list = append(list, action{o, timeOf(e), e.Key})
		}
	}
	return list
}

// findPauses returns each job's pauses. A job's record has only the last one, but also if that began long before the range.
func (v *review) findPauses() map[string][]action {
	pauses := map[string][]action{}
	for _, a := range v.actions {
		earlier, length := pauses[a.key], a.Pause
		endsEarlier := len(earlier) > 0 && (length > 0 || a.Action == "resume-job")
		if endsEarlier {
			earlier[len(earlier)-1].To = min(lastOf(earlier).To, a.From)
		}
		if length > 0 {
			a.To = min(a.From+length, v.past.Now)
			pauses[a.key] = append(earlier, a)
		}
	}
	for key, j := range v.past.Jobs {
		if j.Pause.Since == 0 {
			continue
		}
		last := action{Operator: events.Operator{User: j.Pause.By, Reason: j.Pause.Reason}, key: key}
		last.From, last.To = units.MillisOf(j.Pause.Since), min(units.MillisOf(j.Pause.Until), v.past.Now)
		earlier := filtered(pauses[key], func(a action) bool { return a.From < last.From-units.SecondMillis })
		pauses[key] = append(earlier, last)
	}
	return pauses
}

// addActions adds a neutral episode for each kind of action and reason.
func (v *review) addActions() {
	var found []*problems.Episode
	isInRange := func(a action) bool { return a.Overlaps(v.Span) }
	for _, list := range groupBy(filtered(v.actions, isInRange), func(a action) string { return a.Action + " " + a.Reason }) {
		if words, isListed := actionWords[list[0].Action]; isListed {
			e := v.actionEpisode(words.title, words.did, list)
			if list[0].Action == "stop" {
				v.addStopResult(e.Fact, list)
			}
			found = append(found, e)
		}
	}
	var pauses []action
	for _, list := range v.pauses {
		pauses = append(pauses, filtered(list, isInRange)...)
	}
	for _, list := range groupBy(pauses, func(a action) string { return a.Reason }) {
		found = append(found, v.pauseEpisode(list))
	}
	v.addNewest(found)
}

// addStopResult says what became of some requests to stop. Only a job's record knows that.
func (v *review) addStopResult(f *problems.Fact, stops []action) {
	tooLate := filtered(stops, func(a action) bool {
		ending := v.endingAfter(a)
		return ending.Success() || ending == lock.Failed
	})
	if len(tooLate) > 0 {
		keys := namesIn(tooLate, func(a action) string { return a.key })
		f.Summary += " That didn't interrupt " + problems.List(keys) + ", whose work ended by itself."
	}
	switch {
	case len(tooLate) == len(stops):
		f.Title = "Stop came too late"
	case slices.ContainsFunc(stops, func(a action) bool { return v.endingAfter(a) != lock.Interrupted }):
		f.Title = "Stop requested"
	}
}

// endingAfter returns how the run ended that an admin had asked to stop, or 0 if that isn't known.
func (v *review) endingAfter(stop action) lock.Ending {
	if j := v.past.Jobs[stop.key]; j != nil {
		for _, r := range slices.Backward(slices.Concat(j.Runs, j.Current())) {
			delay := (stop.From - units.MillisOf(r.Stopped.At)).Duration()
			if r.Stopped.Reason == stop.Reason && -time.Second < delay && delay <= actionSlack {
				return r.Ending
			}
		}
	}
	return 0
}

// actionEpisode describes some actions. If they concern one key, its first link shows what they did to that key.
func (v *review) actionEpisode(title, did string, list []action) *problems.Episode {
	e, f := problems.Detected("action", title, list[0].Reason, "time")
	for _, a := range list {
		e.Add(a.Span, 1)
	}
	f.Neutral, f.Summary = true, problems.AnAdmin+" "+did+"."
	if lastOf(list).Outcome == audit.Unknown {
		f.Summary += " The server couldn't confirm that it took effect."
	}
	if reason := list[0].Reason; reason != "" {
		f.Summary += fmt.Sprintf(" The reason was %q.", reason)
	}
	f.Admins = problems.Union(nil, namesIn(list, func(a action) string { return a.User })...)
	e.Keys = problems.Union(nil, namesIn(list, func(a action) string { return a.key })...)
	f.Where = problems.FirstOf(e.Keys)
	switch {
	case len(e.Keys) > 1:
		f.Detail = "This affected " + problems.List(e.Keys) + "."
	case len(e.Keys) == 0:
	case v.past.Jobs[e.Keys[0]] != nil:
		f.LinkTo(e.Span, "Show the job", "job", "key", e.Keys[0])
	default:
		f.LinkTo(e.Span, "Show who held the key", "key", "key", e.Keys[0])
	}
	f.LinkTo(e.Span, "Show the history", "history", "kind", string(history.TopicAction))
	return e
}

// pauseEpisode reports the pauses with one reason. If some are still in effect, its summary describes only those.
func (v *review) pauseEpisode(all []action) *problems.Episode {
	list := filtered(all, func(a action) bool { return a.To == v.past.Now })
	goesOn := len(list) > 0
	if !goesOn {
		list = all
	}
	var longest units.Millis
	for _, a := range list {
		longest = max(longest, a.To-a.From)
	}
	keys := namesIn(list, func(a action) string { return a.key })
	did := "paused %s for %s"
	switch {
	case goesOn:
		did = "paused %s %s ago"
	case len(list) > 1:
		did = "paused %s for up to %s"
	}
	e := v.actionEpisode("Job paused", fmt.Sprintf(did, problems.List(keys), spokenMillis(longest)), all)
	f := e.Fact
	f.Kind, f.Unit, f.Detail = "job", "", "A paused job doesn't trigger alerts."
	if goesOn {
		e.CurrentUntil = v.past.Now + 1
	}
	if len(e.Keys) > 1 && v.past.Jobs[keys[0]] != nil {
		f.LinkTo(e.Span, "Show the job", "job", "key", keys[0])
	}
	return e
}
