package story

import (
	"cmp"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// ofRequest words the result of an acquire.
func ofRequest(e *event) words {
	w := resultOf(e)
	if e.Waited > 0 {
		w.Wait = "waited " + waitText(e)
	}
	isRejection := e.Kind == string(events.Busy) || e.Kind == string(events.Rejected)
	if e.Standby && !isRejection { // it waits on purpose
		w.Tone = ""
	}
	return w
}

func resultOf(e *event) words {
	who, waited := clientOf(e), waitText(e)
	afterWait := when(e.Cause != nil, " after waiting "+waited)
	isLong := e.Waited.Duration() >= events.SlowWait
	switch kind := events.Kind(e.Kind); kind {
	case events.Granted:
		if e.Waited == 0 {
			return say("granted", "", who+" got the lock")
		}
		if isLong && !e.Standby {
			return say("long wait", warning, who+" waited "+waited)
		}
		return say("granted", "", who+" waited "+waited)
	case events.Reclaimed:
		return say("granted again", "", who+" repeated its request and got the lock"+afterWait)
	case events.Interrupted: // "interrupted" is the word for a stopped run
		return say("still waiting", "", who+" has waited "+waited)
	case events.Timeout, events.FailedTries:
		wantedToWait := e.WaitLimit > 0 || e.Standby || isLong || e.ID != "" // only the history tells tries apart
		if kind == events.FailedTries || !wantedToWait {
			return say("failed try", warning, who+" found the lock unavailable"+repeats(e), "It had asked not to wait.")
		}
		limit := when(e.WaitLimit > 0, "Its wait limit was "+spoken(e.WaitLimit)+".")
		return say("timeout", warning, who+" gave up after waiting "+waited, limit, sentence(e.Text))
	case "cancelled":
		return say("cancelled", warning, who+" cancelled its request after waiting "+waited)
	case "disconnected":
		return say("disconnected", warning, who+" disconnected after waiting "+waited)
	case events.Skipped:
		return say("skipped", "", who+" didn't run"+afterWait, "The job had already succeeded, and wasn't due again.")
	case events.Paused:
		return say("paused", "", who+" didn't run"+afterWait, "An admin had paused the job.")
	case "redirected":
		return say("redirected", warning, who+" was redirected to the leader"+afterWait)
	case "exhausted":
		return say("rejected", bad, who+" was rejected", "The server had run out of fencing tokens.")
	case events.Busy, events.Rejected, events.WaiterDropped:
		if wasDropped(e) {
			return say("dropped", notable, "An admin removed "+who+" from the queue")
		}
		why := "Reason: " + rejectionText(e.Text) + "."
		return say("rejected", warning, who+" was rejected"+cmp.Or(repeats(e), afterWait), why)
	}
	return say(spaced(e.Kind), bad, who+" got no clear result"+afterWait, sentence(e.Text))
}

// wasDropped reports whether an admin has ended a wait. The history of 0.11.0 has that as a rejection.
func wasDropped(e *event) bool {
	return e.Kind == string(events.WaiterDropped) || e.Text == service.RefusedDropped.String()
}

// rejectionText returns a clause for the reason of a rejection. The first two reasons are never a problem's cause.
func rejectionText(reason string) string {
	switch reason {
	case service.RefusedDraining.String():
		return "the node was stopping or transferring its leadership"
	case service.RefusedNotProposed.String():
		return "the cluster didn't accept the request"
	}
	return problems.RejectionText(reason)
}

// waitText says how long an acquire waited, and why. A wait that was stored without its cause may have a holder.
func waitText(e *event) string {
	text := spoken(e.Waited) + when(e.Standby, " to take over")
	switch last := e.CooldownAfter; {
	case e.Cause != nil:
		return text + when(e.Standby, ",") + " because " + e.Cause.Text
	case e.Holder != nil:
		return text + " (holder at that time: " + cmp.Or(e.Holder.Client, e.Holder.Address, "unknown") + ")"
	case last != nil:
		return text + " (cooldown at that time, after " + cmp.Or(last.Client, last.Address, "a holder") + ")"
	}
	return text + when(e.Waited.Duration() >= events.SlowWait && !e.Standby, " (the cause isn't recorded)")
}

// repeats says how often a request was repeated, after a space, or returns "".
func repeats(e *event) string {
	switch t := e.Tries; {
	case t == nil:
		return ""
	case t.Partial:
		return " at least " + problems.Counted(int(t.Count), "time")
	default:
		return when(t.Count > 1, problems.Repeatedly(int(t.Count))+" in "+spoken(max(1, e.At-t.From)))
	}
}
