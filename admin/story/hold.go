package story

import (
	"cmp"
	"fmt"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// holdKinds are the events that follow a grant, and the end of a run without one.
var holdKinds = []events.Kind{
	events.Renewed, events.Released, events.Expired, events.Forced, events.NotCurrent, events.CooldownEnded,
	events.Watched,
}

func ofHold(e *event) words {
	var w words
	who, held := clientOf(e), spoken(e.HeldFor)
	switch events.Kind(e.Kind) {
	case events.Renewed:
		return say("renewed", "", who+" renewed the lock, which it has held for "+held)
	case events.CooldownEnded:
		return say("cooldown ended", notable, "An admin ended the cooldown")
	case events.Watched:
		return ofWatched(e)
	case events.NotCurrent:
		return ofStale(e)
	case events.Forced:
		w = say("forced", bad, "An admin released the lock of "+who+" by force after "+held)
	case events.Expired:
		// The server can't tell a crash from a hang or a lost connection, so it names no cause.
		isUnexplained := e.ID != "" && e.WhyLost+e.LastHeard == "" && e.Outage == nil && e.Late == nil
		w = say("expired", bad, "The lock of "+who+" expired after "+held, e.WhyLost, e.LastHeard,
			when(isUnexplained, "No later request for this lock is recorded."))
	default:
		w = ofRelease(e)
	}
	if e.Late != nil && e.Late.Overlap != nil {
		w.Title, w.Tone = "possible overlap", bad
	}
	return w
}

func ofRelease(e *event) words {
	who, after := clientOf(e), " after "+spoken(e.HeldFor)
	w := ofOutcome(e, after)
	switch {
	case e.GaveUp:
		why := cmp.Or(e.WhyLost, "It couldn't renew the lock in time, or reached its maximum hold time.")
		title := cmp.Or(when(e.Outcome != "", w.Title), "lost")
		w = say(title, bad, who+" lost the lock, and released it"+after, why)
	case e.Outage != nil && e.Outcome == lock.Failed.String():
		w.Text = who + " had an error, or had to give up its work," + after
	case e.Outage != nil:
		w.Text = who + " had to give up its work" + after
	case e.Errored && e.Outcome == "":
		w = say("error", warning, w.Text, "The code that held the lock ended with an error.")
	}
	if e.StillRunning && !e.GaveUp {
		w.Notes = append(w.Notes, "Its work may have continued elsewhere.")
	}
	by := lock.Holder{Name: e.ReleasedBy.Client, Addr: e.ReleasedBy.Address}
	if events.IsOtherProgram(lock.Holder{Name: e.Client, Addr: e.Address}, by) {
		other := cmp.Or(by.Name, "A client") + when(by.Addr != "", " at "+by.Addr)
		w.Notes = append(w.Notes, other+" released it, which isn't the program or host that acquired it.")
	}
	return w
}

// ofOutcome says how a holder's work ended. rest ends the sentence.
func ofOutcome(e *event, rest string) words {
	who := clientOf(e)
	exit := when(e.ExitCode != 0, fmt.Sprint(" with exit code ", e.ExitCode))
	signal := when(e.Signal != 0, fmt.Sprint(" by signal ", e.Signal))
	switch e.Outcome {
	case "":
		return say("released", "", who+" released the lock"+rest)
	case lock.Succeeded.String():
		return say("succeeded", good, who+" succeeded"+rest)
	case lock.CutShort.String():
		const note = "Its child processes had to be stopped, so their work may be incomplete."
		return say("cut short", warning, who+" succeeded"+rest, note)
	case lock.Signalled.String():
		return say("run failed", bad, who+" was ended"+cmp.Or(signal, " by a signal")+rest)
	case lock.TimedOut.String():
		return say("timed out", bad, who+" reached its time limit"+rest)
	case lock.Interrupted.String():
		return say("interrupted", bad, who+" was interrupted"+signal+rest)
	}
	return say("run failed", bad, who+" failed"+exit+rest)
}

func ofWatched(e *event) words {
	after := " after " + spoken(e.HeldFor)
	silent := clientOf(e) + " sent no result" + after
	switch e.Outcome {
	case lock.Lost.String():
		return say("lost", bad, silent, "Its host stopped reporting. A result that arrives later replaces this one.")
	case lock.Finished.String():
		const note = "It stopped reporting while the server was unavailable. Its result may still arrive."
		return say("result unknown", "", silent, note)
	}
	w := ofOutcome(e, after)
	w.Notes = append(w.Notes, "It was only watched, so it held no lock.")
	return w
}

// ofStale words a release or a renewal of a grant that had ended. The event's text says which it was.
func ofStale(e *event) words {
	if e.Outcome != "" {
		w := ofOutcome(e, ", and its result arrived after the lock had expired")
		if e.Late == nil {
			w.Notes = append(w.Notes, "The work had ended in time, so the run no longer counts as lost.")
		}
		return w
	}
	text := cmp.Or(e.Client, e.Address, "An admin") + " sent a " + e.Text + " for a lock that it no longer held"
	mayBeRepeat := e.Text == "release" && e.Late == nil && e.ID != ""
	title := cmp.Or(when(e.Late != nil, "late "+e.Text), "stale token")
	return say(title, warning, text, when(mayBeRepeat, "It may have repeated a release whose answer was lost."))
}
