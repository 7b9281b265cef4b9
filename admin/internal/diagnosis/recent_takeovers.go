package diagnosis

import (
	"slices"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// maxEventsOfFailure is how many events around a failed run are searched for other starts.
const maxEventsOfFailure = 200

// otherStartsStory says why a job's other starts didn't take over from a failed run. Each sentence has a space before it.
func (v *review) otherStartsStory(failure *history.Event) string {
	starts := v.otherStarts(failure)
	if len(starts) == 0 {
		return ""
	}
	hostOfStart := func(e history.Event) string { return lock.Holder{Name: clientOf(&e)}.Host() }
	first := lastOf(starts)
	text := " Another start on " + hostOfStart(first) + " " + fateOf(&first) + "."
	if later := starts[:len(starts)-1]; len(later) > 0 {
		text += " Further starts on " + recent.List(namesIn(later, hostOfStart)) + " didn't run either."
	}
	if failure.Cooldown > 0 {
		text += " The failed run left a cooldown of " + spokenMillis(failure.Cooldown) + "."
	}
	return text
}

// otherStarts returns the starts that ended without the lock during a failed run, during its cooldown or just after, the newest first.
// web/static/js/job/findings.js has the same rule.
func (v *review) otherStarts(failure *history.Event) []history.Event {
	if failure.Kind == events.Watched {
		return nil
	}
	end := failure.At / 1000
	from, to := end-failure.Held, end+failure.Cooldown+sameStart
	list := v.past.TimelineOf(history.Query{Key: failure.Key, Since: 1000 * from, Until: 1000 * to, Limit: maxEventsOfFailure}).Events
	for _, e := range list {
		isLaterRun := e.Kind == events.Granted && e.Token > failure.Token
		if isLaterRun {
			to = min(to, e.At/1000)
		}
	}
	return slices.DeleteFunc(list, func(e history.Event) bool { return fateOf(&e) == "" || e.At/1000 < from || e.At/1000 >= to })
}

// fateOf says how a start ended without the lock. It returns "" for other events.
func fateOf(e *history.Event) string {
	switch e.Kind {
	case events.Timeout:
		text := "timed out after waiting " + spokenMillis(e.Waited)
		if e.Cause != nil {
			text += ", because " + e.Cause.Text()
		}
		return text
	case events.FailedTries:
		return "didn't wait for the lock, and was skipped"
	case events.Skipped:
		return "was skipped as already done"
	case events.Paused:
		return "was skipped because the job was paused"
	case events.Busy, events.Rejected:
		return "was rejected"
	}
	return ""
}
