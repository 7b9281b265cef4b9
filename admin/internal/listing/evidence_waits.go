package listing

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// addWaits adds a wait, or those that the history has only counted.
func (e *Evidence) addWaits(in *problems.Input, h *problems.Harm, event *history.Event) {
	addCause(h, event.Cause)
	h.Holding = event.HeldTokens()
	h.Known.WaitLimit = event.Details.For(event.Kind).WaitLimit
	if t := event.Tally; t != nil {
		h.Span, h.Client, h.Program = units.Span{From: t.Ended.Millis() - t.Longest, To: t.Ended.Millis()}, "", ""
		e.addWait(in, *h, problems.Timeout, t.Timeouts)
		e.addWait(in, *h, problems.Wait, t.Waiters-t.Timeouts)
		return
	}
	switch {
	case event.Standby && event.Kind == events.Granted && e.past.Jobs[event.Key] != nil: // a run that had queued
		h.Symptom, h.MayBeRoutine = problems.Wait, true
		in.Harms = append(in.Harms, h)
	case event.Standby:
	case event.Kind == events.Timeout:
		e.addWait(in, *h, problems.Timeout, 1)
	case event.Kind == events.Granted:
		e.addWait(in, *h, problems.Wait, 1)
	default:
		e.addWait(in, *h, problems.Cancelled, 1)
	}
}

// shortLimit separates a wait of a second from the short ones that request handlers use instead of a try, in ms.
// It leaves room for the time that a client needs to connect.
const shortLimit = 900

func (e *Evidence) addWait(in *problems.Input, h problems.Harm, symptom problems.Symptom, count int) {
	h.Symptom, h.Weight, h.MayBeRoutine = symptom, float64(count), h.Length() < problems.LongWait
	blocker := e.Stuck().Lately[h.Behind.Token]
	h.Behind.WasStuck = blocker.WasStuck
	if symptom == problems.Timeout {
		h.MayBeRoutine = cmp.Or(h.Known.WaitLimit, h.Length()) < shortLimit && !h.Behind.WasStuck
	}
	if count > 0 && !blocker.WasReserved { // a reservation is meant to keep others out
		in.Harms = append(in.Harms, &h)
	}
}

// addCause adds what the server has recorded about a wait. That has a kind only if the holds can't show the cause.
func addCause(h *problems.Harm, c *events.Cause) {
	h.Known = new(problems.Cause)
	if c == nil {
		return
	}
	h.Known.Writer = events.Program(c.Writer)
	switch c.Kind {
	case events.CauseHolder:
		h.Behind = problems.Grant{Token: c.Token, Holder: lock.Holder{Name: c.Client, Addr: c.Address}, Held: c.Held}
	case events.CauseNoLeader:
		h.Known.Kind = problems.Outage
	case events.CauseCommit:
		h.Known.Kind = problems.SlowCommits
	case events.CausePause:
		h.Known.Kind = problems.Paused
	}
}

// blockersIn returns the tokens of the holds that the server has named as the cause of a wait.
func blockersIn(logged []history.Event) map[uint64]bool {
	tokens := map[uint64]bool{}
	for i := range logged {
		if c := logged[i].Cause; c != nil && c.Kind == events.CauseHolder {
			tokens[c.Token] = true
		}
	}
	return tokens
}

// commitsIn returns how long the server's commits took. The last seconds have no slot yet, but a wait may show them.
func commitsIn(slots recent.Slots, logged []history.Event) (list []problems.Commit) {
	add := func(from, to, longest units.Millis) {
		list = append(list, problems.Commit{Span: units.Span{From: from, To: to}, Longest: longest})
	}
	var measuredUntil units.Millis
	for _, s := range slots {
		if s.Commits.Count > 0 {
			add(s.From, s.To, units.MillisOf(s.Commits.Longest))
			measuredUntil = max(measuredUntil, s.To)
		}
	}
	for i := range logged {
		at, c := logged[i].At.Millis(), logged[i].Cause
		if c != nil && c.Kind == events.CauseCommit && at > measuredUntil {
			add(at-units.MillisOf(recent.SlotTime), at+units.MillisOf(recent.SlotTime), c.Explains)
			break
		}
	}
	return list
}

// addPresent adds the waits and holds that haven't ended, because a leaked lock never reaches the journal.
func (e *Evidence) addPresent(in *problems.Input) {
	for _, w := range e.Waits() {
		if w.Waited >= events.SlowWait {
			h := problems.Harm{Call: e.callOf(w.Key, w.Holder, 0, in.Now-units.MillisOf(w.Waited), in.Now)}
			h.IsOpen, h.Holding = true, w.Holding.List()
			addCause(&h, events.CauseOf(&w.Cause))
			e.addWait(in, h, problems.Wait, 1)
		}
	}

	grants := e.Oldest()
	isAwaited := map[string]bool{}
	latestFirst := func(a, b *problems.Harm) int { return cmp.Compare(b.To, a.To) }
	for _, h := range slices.SortedFunc(slices.Values(in.Harms), latestFirst) {
		if h.Symptom.IsWaiting() && !isAwaited[h.Key] && len(isAwaited) < maxAwaitedKeys && len(grants) < maxOpenHolds {
			isAwaited[h.Key] = true
			grants = append(grants, e.Grants(h.Key)...)
		}
	}
	isAdded := map[uint64]bool{}
	for _, g := range grants {
		if g.Held && !isAdded[g.Token] {
			isAdded[g.Token] = true
			in.Holds = append(in.Holds, e.openHold(&g, in.Now))
		}
	}
}

func (e *Evidence) openHold(g *service.Key, now units.Millis) *problems.Hold {
	from := e.History.RealStart(g.Token, g.HeldFor).Millis()
	h := &problems.Hold{Call: e.callOf(g.Key, g.Holder, g.Token, from, now), Slots: int64(g.Slots)}
	h.IsOpen, h.Source, h.IsRun = true, g.Source, e.past.Jobs[g.Key] != nil
	return h
}
