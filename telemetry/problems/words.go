package problems

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// This file and words_endings.go have all sentences about harm and its causes. Nothing reads them.

// wording has the released kind of a symptom's row, its title and its unit. In harm, N stands for the count.
type wording struct{ kind, title, unit, harm string }

var wordings = map[Symptom]wording{
	Overlap:        {"overlap", "Possible overlap", "lock", "N may have had a second holder"},
	Unprotected:    {"usage", "Work not protected", "", "Work may have run on two clients at the same time"},
	RanAtOnce:      {"job", "Runs overlapped", "run", "N overlapped an earlier one"},
	Repeated:       {"usage", "Task ran twice", "run", "A periodic task had N too many"},
	Lost:           {"expired", "Locks lost", "lock", "N ended without a release in time"},
	Revoked:        {"forced", "Released by force", "lock", "N ended by force"},
	FailedRun:      {"job", "Job failed", "run", "N failed"},
	MissedRun:      {"job", "Runs missed", "run", "N didn't take place"},
	JobAlert:       {"job", "", "time", "The job was "},
	Rejected:       {"rejected", "Requests rejected", "attempt", "Counting retries, the server rejected N"},
	Timeout:        {"requests", "Timeouts", "request", "N timed out"},
	Errors:         {"errors", "Errors", "hold", "N ended in an error"},
	Cancelled:      {"requests", "Waits cancelled", "wait", "Clients cancelled N of a second or longer"},
	Wait:           {"waits", "Long waits", "wait", "N took a second or longer"},
	FailedTry:      {"requests", "Tries failed", "request", "N ended in a failed try"},
	SettingChanged: {"usage", "Setting changed", "", ""},
	HoldsChanged:   {"requests", "Longer holds", "", ""},
	RateChanged:    {"requests", "More requests", "", ""},
}

func (p Part) title() string {
	e := p.main()
	hasFallen := e.Cause.Is < e.Cause.Was
	switch {
	case e.Symptom == HoldsChanged && hasFallen:
		return "Shorter holds"
	case e.Symptom == RateChanged && hasFallen:
		return "Fewer requests"
	case e.Symptom == SettingChanged:
		return Capitalized(string(e.Cause.Measure)) + " changed"
	case e.Symptom == JobAlert:
		return "Job " + jobs.State(e.Cause.Reason).Words()
	}
	return wordings[e.Symptom].title
}

// Harm returns one sentence about what happened, without any names. It is empty for a harmless change.
func (p Part) Harm() string {
	w := wordings[p[0].Symptom]
	sum, atLeast := p.total()
	var longest units.Millis
	for _, e := range p {
		longest = max(longest, e.Longest)
	}
	count := Counted(int(sum.N), w.unit)
	switch {
	case w.harm == "":
		return ""
	case sum.N == 0 && p[0].Symptom == Wait: // none has ended yet
		return "Requests have waited for up to " + spoken(longest) + "."
	case sum.N == 1 && p[0].Symptom == Wait && !atLeast:
		return "A request waited for " + spoken(longest) + "."
	case sum.N == 0 && p[0].Symptom == MissedRun:
		count = "a run"
	case p[0].Symptom == JobAlert:
		state := strings.Replace(jobs.State(p.main().Cause.Reason).Words(), "conflict", "in conflict", 1)
		return w.harm + state + Repeatedly(max(1, int(sum.N))) + "."
	case atLeast:
		count = "at least " + count
	case len(p) == 1 && p[0].hasTotals() && p[0].IsTotalRough && sum.Of > sum.N:
		count = fmt.Sprintf("%d of about %s", sum.N, Counted(int(sum.Of), w.unit))
	case len(p) == 1 && p[0].hasTotals() && !p[0].IsTotalRough && sum.Of > 1:
		count = fmt.Sprintf("%d of %s", sum.N, Counted(int(sum.Of), w.unit))
	}
	text := Capitalized(strings.Replace(w.harm, "N", count, 1))
	if p[0].Symptom == Wait {
		text += ", the longest " + spoken(longest)
	}
	return text + "."
}

// hasTotals reports whether each of an episode's counts has its denominator. A stored episode may have it only for errors.
func (e *Episode) hasTotals() bool {
	return e.size() > 0 && !slices.ContainsFunc(e.Counts, func(c Count) bool { return c.Of < c.N })
}

// Cause says why it happened.
func (p Part) Cause() string {
	e := p.main()
	text := e.causeText(e.Cause.who())
	for i := range e.Cause.Chain {
		link := e.Cause.Chain[len(e.Cause.Chain)-1-i]
		text = fmt.Sprintf("%s held the lock while it waited for %s, and %s", link.Holder, link.WaitsFor, text)
	}
	if e.Cause.Writer != "" {
		text += ", and the queued writer " + e.Cause.Writer + " kept other readers out"
	}
	if e.Cause.EndsWithWaits {
		text += "; each hold ended just after a timeout, so the holder may be waiting for its waiter"
	}
	if e.Cause.Slots > 0 {
		text = fmt.Sprintf("all %d slots were in use, and %s", e.Cause.Slots, text)
	}
	if !e.Cause.beginsWithName(text) {
		text = Capitalized(text)
	}
	text = p.whichTime() + text + "."
	if e.Cause.Rollout != 0 {
		text += " It began with a rollout."
	}
	return text + e.shareText()
}

// shareText says how much of the harm the culprit explains, unless that is all of it.
func (e *Episode) shareText() string {
	switch c := &e.Cause; {
	case c.Of == 0:
		return ""
	case c.Explains == 0:
		return " That explains only part of the waiting."
	case c.Of == e.size():
		return fmt.Sprintf(" That explains %d of %d.", c.Explains, c.Of)
	case c.Of > e.size(): // the row leaves out the waits that go on, or those outside its range
		return fmt.Sprintf(" That explains about %d%% of them.", 100*c.Explains/c.Of)
	default:
		return fmt.Sprintf(" That explains %d of the %d that were examined.", c.Explains, c.Of)
	}
}

func (c *Cause) who() string { return cmp.Or(c.Client, c.Program, "clients") }

// beginsWithName reports whether a text must keep its first letter.
func (c *Cause) beginsWithName(text string) bool {
	first := cmp.Or(c.Client, c.Program)
	if len(c.Chain) > 0 {
		first = c.Chain[0].Holder
	}
	return first != "" && strings.HasPrefix(text, first)
}

func (e *Episode) causeText(who string) string {
	c := &e.Cause
	place := cmp.Or(c.Key, "the locks")
	switch c.Kind {
	case Outage:
		return "the server granted no locks at that time, because of an outage or a failover"
	case SlowCommits:
		return "the server's commits were slow at that time"
	case Deadlock:
		return "the clients were in a deadlock"
	case LongHold:
		length := spoken(c.Is) + insteadOf(c.Was, c.Is)
		if c.Holds > 1 {
			return fmt.Sprintf("%s kept %d holds on %s for about %s", who, c.Holds, place, length)
		}
		return fmt.Sprintf("%s kept one hold on %s for %s", who, place, length)
	case OwnLock:
		return fmt.Sprintf("%s waited for %s, which the same process already held", who, cmp.Or(c.Key, "a lock"))
	case Blocker:
		return fmt.Sprintf("%s held %s for about %s at a time", who, place, spoken(c.Is))
	case InTurn:
		return fmt.Sprintf("%s held %s %s in a row, and its holds took %s%s",
			who, place, timesText(c.Holds), spoken(c.Is), insteadOf(c.Was, c.Is))
	case Held:
		return "the job was started, but " + c.OtherClient + " held its key"
	case Shift:
		return e.shiftText(who)
	case ShortLimit:
		return fmt.Sprintf("%s had a wait limit of only %s, and a hold takes %s",
			who, spoken(c.WaitLimit), spoken(c.Was))
	case Cooldown:
		return fmt.Sprintf("%s left a cooldown of %s%s", who, spoken(c.Is), insteadOf(c.Was, c.Is))
	case Paused:
		return AnAdmin + " had paused the job" + reasonText(c.Reason)
	case Refusal:
		return RejectionText(c.Reason)
	case Quota:
		return RejectionText(c.Reason) + ", and " + who + " held most of its locks"
	case Crowd:
		return fmt.Sprintf("%s, mostly from %s waiting for %s", RejectionText(c.Reason), who, place)
	case ByClient:
		return fmt.Sprintf("the client %s released the lock while %s was still using it", c.OtherClient, who)
	case KeyChanged:
		return fmt.Sprintf("%s used %s instead of %s, and the two don't exclude each other", who, c.Key, c.OtherKey)
	case KeyDropped:
		return fmt.Sprintf("%s stopped requesting %s, but went on with its other keys", who, c.Key)
	case Spelling:
		return fmt.Sprintf("%s held %s while %s held %s, which is a different key",
			who, c.Reason, c.OtherClient, c.OtherKey)
	case LateStart:
		return fmt.Sprintf("%s started %s after another host, when the lock was free again", who, spoken(c.Is))
	case NoRenewal, GaveUp, ByAdmin, NoLock:
		return c.lossText()
	case Exit, NotStarted, Incident, Drift:
		return e.jobText()
	}
	if e.Symptom == Overlap {
		return c.lossText()
	}
	if c.Is > 0 {
		return "nothing stands out, and a typical hold took " + spoken(c.Is)
	}
	return "the records don't show why"
}

func (e *Episode) shiftText(who string) string {
	c := &e.Cause
	usual := cmp.Or(c.Was, c.Others)
	is, was := c.Measure.Text(c.Is), c.Measure.Text(usual)
	switch {
	case c.Measure == Rate && c.Is < c.Was:
		return fmt.Sprintf("requests fell from %s to %s", was, is)
	case c.Measure == Rate && c.Key != "":
		return fmt.Sprintf("requests rose from %s to %s for %s", was, is, c.Key)
	case c.Measure == Rate:
		return fmt.Sprintf("requests rose from %s to %s", was, is)
	case c.Measure == HoldTime && e.Symptom == Unprotected:
		return fmt.Sprintf("the locks of %s were released at once, after %s instead of %s", who, is, was)
	case c.Measure == HoldTime && c.Holds > 0 && e.Length() >= Revisable: // the count has stopped with the baseline
		return fmt.Sprintf("some holds of %s took about %s instead of the usual %s", who, is, was)
	case c.Measure == HoldTime && c.Holds > 0:
		return fmt.Sprintf("%s of %s took about %s instead of the usual %s",
			Counted(int(c.Holds), "hold"), who, is, was)
	case c.Measure == HoldTime:
		return fmt.Sprintf("the holds of %s took %s instead of %s", who, is, was)
	case c.Measure == ErrorShare && usual == 0:
		return fmt.Sprintf("%s failed in %s of its holds", who, is)
	case c.Measure == ErrorShare:
		return fmt.Sprintf("%s failed in %s of its holds, up from %s", who, is, was)
	case c.Measure == SlotCount:
		return fmt.Sprintf("%s requested %s instead of %s", who, is, was)
	}
	return fmt.Sprintf("%s used a %s of %s instead of %s", who, c.Measure, is, was)
}

func hostOf(client string) string { return lock.Holder{Name: client}.Host() }

func reasonText(reason string) string {
	if reason == "" {
		return ""
	}
	return fmt.Sprintf(" (%q)", reason)
}

// insteadOf mentions a usual duration if it is much shorter.
func insteadOf(usual, is float64) string {
	if usual == 0 || is < grownFactor*usual {
		return ""
	}
	return " instead of the usual " + spoken(usual)
}

// Text formats a value of the measure.
func (m Measure) Text(value float64) string {
	switch {
	case m == Rate && value == 0:
		return "none"
	case m == Rate && value < 1:
		return "almost none"
	case m == Rate:
		return numberText(value) + " a minute"
	case m == ErrorShare:
		return numberText(100*value) + "%"
	case m == SlotCount && value == 1:
		return "an exclusive lock"
	case m == SlotCount && value == unlimited:
		return "a shared lock"
	case m == SlotCount:
		return numberText(value) + " slots"
	}
	return spoken(value)
}

// numberText has a decimal only below 10.
func numberText(n float64) string {
	if n >= 10 {
		n = math.Round(n)
	}
	return strconv.FormatFloat(math.Round(10*n)/10, 'f', -1, 64)
}

func spoken[T units.Millis | float64](ms T) string {
	if ms < 1 {
		return "under 1 ms"
	}
	return Spoken(time.Duration(ms) * time.Millisecond)
}

// Capitalized is only for our own words, never for a name.
func Capitalized(text string) string {
	_, size := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:size]) + text[size:]
}
