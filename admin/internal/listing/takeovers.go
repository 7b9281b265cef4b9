package listing

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

const (
	// maxEventsOfFailure is how many events around a failed run are searched for other starts.
	maxEventsOfFailure = 2000
	// sameStart is how far apart two starts can be and still mean the same scheduled time, in ms.
	sameStart = 20 * units.SecondMillis
)

// TakeoverDeadline returns the Unix time until which a start counts as an attempt to take over from a failed run.
func TakeoverDeadline(failure *history.Event) units.Millis {
	return failure.At.Millis() + failure.Cooldown + sameStart
}

// OtherStartsStory says why a job's other starts didn't take over from a failed run. Each sentence has a space before it.
func OtherStartsStory(failure *history.Event, timelineOf func(history.Query) history.Timeline) string {
	if failure.Kind == events.Watched {
		return ""
	}
	from, to := failure.At-failure.Held.Micros(), TakeoverDeadline(failure).Micros()
	around := timelineOf(history.Query{Key: failure.Key, Since: from, Until: to, Limit: maxEventsOfFailure})
	if around.More != 0 {
		return " There are too many events around this run to tell whether other starts gave up."
	}
	starts := otherStarts(failure, around.Events)
	if len(starts) == 0 {
		return ""
	}
	hostOfStart := func(e history.Event) string { return holderOf(&e).Host() }
	first := lastOf(starts)
	text := " Another start on " + hostOfStart(first) + " " + fateOf(&first) + "."
	if later := starts[:len(starts)-1]; len(later) > 0 {
		text += " Further starts on " + problems.List(namesIn(later, hostOfStart)) + " didn't run either."
	}
	if failure.Cooldown > 0 {
		text += " The failed run left a cooldown of " + spokenMillis(failure.Cooldown) + "."
	}
	return text
}

// otherStarts returns the starts that ended without the lock between a failed run's start and its TakeoverDeadline or the next run.
func otherStarts(failure *history.Event, list []history.Event) []history.Event {
	from, to := failure.At.Millis()-failure.Held, TakeoverDeadline(failure)
	for _, e := range list {
		isLaterRun := e.Kind == events.Granted && e.Token > failure.Token
		if isLaterRun {
			to = min(to, e.At.Millis())
		}
	}
	return slices.DeleteFunc(list, func(e history.Event) bool { return fateOf(&e) == "" || e.At.Millis() < from || e.At.Millis() >= to })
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
