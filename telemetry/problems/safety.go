package problems

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// This file decides how long a safety finding goes on, and what refutes it. Neither needs the baseline by which it was
// found.

// maxSuspicion is how long a safety finding stays current without new evidence that it still does harm.
const maxSuspicion = hour

// MayGoOn reports whether a judgment at some time needs a stored episode. A rare task can be repeated again long after
// its episode has ceased to be revisable.
func (e *Episode) MayGoOn(at units.Millis) bool {
	reach := Revisable
	if e.Symptom == Repeated {
		reach = max(reach, 2*units.Millis(e.Cause.Was))
	}
	return e.Overlaps(units.Span{From: at - reach, To: at})
}

// followSafetyFindings brings the safety findings among some new episodes up to date, and adds the stored ones that
// have gone on or are refuted.
func (j *judgment) followSafetyFindings(found []*Episode) []*Episode {
	f := &follower{judgment: j}
	var continued []*Episode
	for _, stored := range where(j.Earlier, func(e *Episode) bool { return e.Symptom.isSafety() }) {
		if at := slices.IndexFunc(found, stored.isFoundAgainAs); at >= 0 {
			f.inherit(found[at], stored)
			continue
		}
		e := new(*stored)
		f.follow(e)
		if e.Withdrawn || e.To > stored.To || e.CurrentUntil > stored.CurrentUntil {
			continued = append(continued, e)
		}
	}
	for _, e := range found {
		if e.Symptom.isSafety() {
			f.follow(e)
		}
	}
	return append(found, continued...)
}

func (e *Episode) isFoundAgainAs(found *Episode) bool {
	isSameSpelling := e.Cause.Kind == Spelling && found.Cause.Kind == Spelling && e.topic() == found.topic()
	return isSameSpelling || e.isRevisedAs(found)
}

// follower has a judgment's calls by the pattern that their keys have before any learning, once it needs them.
type follower struct {
	*judgment
	ofForm map[string][]*Call
}

// inherit lets unprotected work keep its start. Once its baseline is fading, it also keeps its pattern and its cause.
func (f *follower) inherit(e, stored *Episode) {
	if e.Symptom != Unprotected {
		return
	}
	if stored.Noticed < f.Now-Revisable {
		e.Pattern, e.Cause = stored.Pattern, stored.Cause
	}
	if e.Cause.Kind != Shift { // that one has counts by minute
		e.Noticed = min(e.Noticed, stored.Noticed)
		e.setState(e.Covering(stored.Span))
	}
}

// setState sets the time of an episode that is a state, and has no harms to count.
func (e *Episode) setState(s units.Span) { e.Span, e.Counts = s, []Count{{Span: s}} }

// follow extends a finding, or withdraws it. A finding whose start has left the input can only end.
func (f *follower) follow(e *Episode) {
	var isRefuted bool
	switch e.Cause.Kind {
	case KeyChanged:
		isRefuted = f.followChangedKey(e)
	case KeyDropped:
		isRefuted = f.followDroppedKey(e)
	case Spelling:
		f.followSpelling(e)
	case LateStart:
		interval, holds := units.Millis(e.Cause.Was), having(f.holds[e.Pattern], byKey, e.place())
		e.CurrentUntil = e.To + min(interval, maxSuspicion) + Period + Step
		isRefuted = len(holds) > 0 && isIrregular(holds, interval)
	default:
		isRefuted = f.Cleared[Suspicion{e.Symptom, e.Cause.Token}] && e.size() == 1
	}
	e.Withdrawn = isRefuted && e.Noticed >= f.Now-Lookback
}

// followChangedKey extends a finding while some processes use only the new key, and others only the old one. It is
// refuted if the first ones use the old key after all, or if both keys turn out to be names in one pattern.
func (f *follower) followChangedKey(e *Episode) (isRefuted bool) {
	theirs := e.ofItsProgram(f.usesOf(e.Cause.Key, e.Namespace))
	old := e.ofItsProgram(f.usesOf(e.Cause.OtherKey, e.Namespace))
	if len(theirs) == 0 || len(old) == 0 {
		return false
	}
	userOf := connectionOf
	if holds := f.holds[theirs[0].Pattern]; len(holds) > 0 && holds[0].IsRun { // each run is a new process
		userOf = func(c *Call) connection { return connection{process: c.Client} }
	}
	times := map[connection]units.Span{}
	for _, c := range theirs {
		if s, isKnown := times[userOf(c)]; isKnown {
			times[userOf(c)] = s.Covering(c.Span)
		} else {
			times[userOf(c)] = c.Span
		}
	}
	usesBoth := map[connection]bool{}
	for _, c := range old {
		if s, isKnown := times[userOf(c)]; isKnown && s.Overlaps(c.Span) {
			usesBoth[userOf(c)] = true
		}
	}

	isOfBoth := func(c *Call) bool { return usesBoth[userOf(c)] }
	during := where(theirs, func(c *Call) bool { return c.Overlaps(e.Span) })
	if theirs[0].Pattern == old[0].Pattern || shareOf(during, isOfBoth) >= most {
		return true
	}
	f.extend(e, slices.DeleteFunc(theirs, isOfBoth), slices.DeleteFunc(old, isOfBoth))
	return false
}

// followDroppedKey extends a finding while its program goes on without the key, for up to an hour. It is refuted if a
// process that seemed to have dropped the key uses it after all.
func (f *follower) followDroppedKey(e *Episode) (isRefuted bool) {
	calls := e.ofItsProgram(callsOf(f.Holds))
	hadDropped := map[connection]bool{}
	for _, c := range calls {
		if e.Has(c.From) && slices.Contains(e.Clients, c.Client) {
			hadDropped[connectionOf(c)] = true
		}
	}
	end := e.From + maxSuspicion
	for _, c := range e.ofItsProgram(f.usesOf(e.Cause.Key, e.Namespace)) {
		if c.From > e.From {
			end = min(end, c.From)
			isRefuted = isRefuted || hadDropped[connectionOf(c)]
		}
	}
	f.extend(e, endedIn(calls, units.Span{From: e.From, To: end}))
	e.CurrentUntil = min(e.CurrentUntil, end)
	return isRefuted
}

// followSpelling extends a finding while both spellings are in use. If they differ only in an ID, nothing but further
// overlaps can show that.
func (f *follower) followSpelling(e *Episode) {
	odd, usual := grouping.Pattern(e.Cause.Reason, e.Namespace), grouping.Pattern(e.Cause.OtherKey, e.Namespace)
	if odd != usual {
		f.extend(e, e.ofItsProgram(f.usesOfForm(odd)), f.usesOfForm(usual))
	}
}

// extend lets a finding last as long as each of some lists has calls.
func (f *follower) extend(e *Episode, sides ...[]*Call) {
	if slices.ContainsFunc(sides, func(calls []*Call) bool { return len(calls) == 0 }) {
		return
	}
	to, until := spanOf(sides[0]).To, f.inUseUntil(sides[0])
	for _, calls := range sides[1:] {
		to, until = min(to, spanOf(calls).To), min(until, f.inUseUntil(calls))
	}
	e.setState(units.Span{From: e.From, To: max(e.To, to)})
	e.CurrentUntil = max(e.CurrentUntil, until)
}

// inUseUntil returns when some calls have paused for longer than they ever did, and a judgment has had time to notice.
func (j *judgment) inUseUntil(calls []*Call) units.Millis {
	times := clustersOf(calls, 0)
	var longestPause units.Millis
	for i := 1; i < len(times); i++ {
		if times[i-1].To >= j.Now-Lookback {
			longestPause = max(longestPause, times[i].From-times[i-1].To)
		}
	}
	return lastOf(times).To + longestPause + Period + Step
}

func (e *Episode) ofItsProgram(calls []*Call) []*Call {
	return where(calls, func(c *Call) bool { return slices.Contains(e.Programs, c.Program) })
}

// usesOf returns the calls of a pattern, or of a key and those that differ from it only in their IDs.
func (f *follower) usesOf(place, namespace string) []*Call {
	if len(f.holds[place]) > 0 {
		return f.usesOfPattern(place)
	}
	return f.usesOfForm(grouping.Pattern(place, namespace))
}

func (f *follower) usesOfForm(form string) []*Call {
	if f.ofForm == nil {
		var all []*Call
		for pattern := range f.holds {
			all = append(all, f.usesOfPattern(pattern)...)
		}
		f.ofForm = groupBy(all, func(c *Call) string { return grouping.Pattern(c.Key, c.Namespace) })
	}
	return f.ofForm[form]
}

// usesOfPattern returns a pattern's holds, and the requests that had to wait for it or failed.
func (j *judgment) usesOfPattern(pattern string) []*Call {
	tries := where(j.harms[pattern], func(h *Harm) bool { return h.Symptom.IsWaiting() })
	return append(callsOf(j.holds[pattern]), callsOf(tries)...)
}
