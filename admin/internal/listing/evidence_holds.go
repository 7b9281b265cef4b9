package listing

import (
	"cmp"
	"math"
	"time"

	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// maxOverlaps limits the possible overlaps of one judgment.
const maxOverlaps = 2000

func (e *Evidence) holdOf(r *journal.Record) problems.Hold {
	who := lock.Holder{Name: r.Name}
	if r.Name == "" {
		who.Addr = r.Address()
	}
	h := problems.Hold{
		Call:  e.callOf(r.Key, who, r.Token, r.From.Millis(), r.To.Millis()),
		IsRun: e.past.Jobs[r.Key] != nil,
		Lease: units.Millis(r.Lease), Cooldown: units.Millis(r.Cooldown), Slots: int64(r.Slots), Renewals: int64(r.Renewals),
	}
	h.Source, h.Port, h.Loss = r.Source, r.Port, lossOf(r.Loss())
	switch {
	case r.Kind == journal.Tries:
		h.From, h.Weight = h.To, float64(r.Count)
	case r.Kind == journal.Expired:
		h.Ending = problems.Expired
	case r.Kind == journal.Forced:
		h.Ending = problems.Forced
	case r.Has(journal.GaveUp):
		h.Ending = problems.GivenUp
	case r.Outcome == lock.Interrupted.String() && !h.IsRun: // a cancelled hold isn't an error
	case r.Errored, r.Outcome != "" && r.Outcome != lock.Succeeded.String():
		h.Ending = problems.Errored
	}
	return h
}

// addForeignReleases adds the locks that another client released while their holders still used them. Without such a
// sign of life, one program has only handed its lock to another.
func (e *Evidence) addForeignReleases(in *problems.Input, newestFirst []history.Event) {
	stale := map[uint64]*history.Event{}
	for i := range newestFirst { // a stale request has the time of its arrival, which can precede the release's commit
		if event := &newestFirst[i]; event.Kind == events.NotCurrent {
			stale[event.Token] = event
		}
	}
	for i := range newestFirst {
		event := &newestFirst[i]
		by, late := event.Details.For(event.Kind).ReleasedBy, stale[event.Token]
		if by != (events.Client{}) && late != nil && late.Client == event.Client {
			other := grouping.Client(lock.Holder{Name: by.Client, Addr: by.Address})
			in.Harms = append(in.Harms, &problems.Harm{
				Call:    e.callOf(event.Key, holderOf(event), event.Token, event.At.Millis(), late.At.Millis()),
				Symptom: problems.Revoked, Known: &problems.Cause{Kind: problems.ByClient, OtherClient: other},
			})
		}
	}
}

// lostHold stands in for a record that the journal has dropped.
func lostHold(c problems.Call, event *history.Event) *problems.Hold {
	c.From -= event.Held
	h := &problems.Hold{Call: c, Ending: problems.Expired, Lease: event.Lease, Renewals: int64(event.Renewals)}
	if event.GaveUp() {
		h.Ending = problems.GivenUp
	}
	details := event.Details.For(event.Kind)
	h.Loss = lossOf(details.Loss, details.LossTime)
	return h
}

func lossOf[T uint8 | events.Loss](reason T, lasted uint32) problems.Loss {
	return problems.Loss{Why: problems.LossReason(wire.Loss(reason).String()), Lasted: units.Millis(lasted)}
}

// portOf returns the port of a client's connection, or 0.
func portOf(who lock.Holder) uint16 {
	var r journal.Record
	r.SetAddress(who.Addr)
	return r.Port
}

// addLateRequests notes on the expired holds what their holders have sent afterward. The window keeps those notes, so
// only new records are read.
func (e *Evidence) addLateRequests(in *problems.Input, unread units.Span) {
	expired := map[uint64]*problems.Hold{}
	for _, h := range in.Holds {
		if h.Ending == problems.Expired {
			expired[h.Token] = h
		}
	}
	if len(expired) == 0 {
		return
	}
	table, _, _ := e.History.Journal()
	from := max(unread.From-recordDelay-2*problems.Step, in.Now-problems.Lookback) // the window has read those again
	isLate := func(r *journal.Record) bool {
		isStale := r.Kind == journal.StaleRelease || r.Kind == journal.StaleRenewal
		return isStale && expired[r.Token] != nil
	}
	filter := journal.Filter{Span: units.MicroSpan{From: from.Micros(), To: in.Now.LastMicro()}, Where: isLate}
	for r := range table.(*journal.Journal).Oldest(filter) {
		h := expired[r.Token]
		h.Loss = cmp.Or(lossOf(r.Loss()), h.Loss, problems.Loss{Why: problems.CameLate})
		if workEnded := r.To.Millis() - units.Millis(r.Waited); r.Waited > 0 && workEnded < h.To {
			in.Cleared[overlapOf(r.Token)] = true
			if h.Loss.Why == problems.CameLate && !r.Has(journal.GaveUp) {
				h.Loss.Why = problems.EndedInTime
			}
		}
	}
}

func overlapOf(token uint64) problems.Suspicion {
	return problems.Suspicion{Symptom: problems.Overlap, Token: token}
}

// addOverlaps searches the time since its last call. It continues next time if that has too many late requests.
func (e *Evidence) addOverlaps(in *problems.Input) {
	oldest, end := (in.Now - problems.Lookback).Micros(), in.Now.LastMicro()
	from := max(e.searchedTo, oldest)
	found, until := e.History.Overlaps(from, end, e.Holdings)
	isKept := func(o history.Event) bool {
		return oldest <= o.At && o.At <= from && !in.Cleared[overlapOf(o.Token)]
	}
	e.overlaps, e.searchedTo = append(filtered(e.overlaps, isKept), found...), min(until, end-recordDelay.Micros())
	if excess := len(e.overlaps) - maxOverlaps; excess > 0 {
		e.missing = append(e.missing, units.Span{From: e.overlaps[0].At.Millis(), To: e.overlaps[excess].At.Millis()})
		e.overlaps = e.overlaps[excess:]
	}
	if until < end {
		in.Incomplete = append(in.Incomplete, units.Span{From: until.Millis(), To: in.Now})
	}
	for i := range e.overlaps {
		o := &e.overlaps[i]
		other := grouping.Client(lock.Holder{Name: o.Late.Overlap.Client, Addr: o.Late.Overlap.Address})
		known := &problems.Cause{LateBy: max(1, o.Late.AliveFor), OtherClient: other}
		known.Loss = lossOf(o.Late.Loss, o.Late.LossTime)
		known.IsOtherItself = o.Late.Overlap.Client == o.Client && o.Client != events.Program(o.Client) // with a PID
		in.Harms = append(in.Harms, &problems.Harm{
			Call:    e.callOf(o.Key, holderOf(o), o.Token, o.Late.At-o.Late.By, o.At.Millis()),
			Symptom: problems.Overlap, Known: known,
		})
	}
}

// actionBehind returns who has forced a release, and why. Of several actions that fit, the closest in time counts.
// One that has waited for the holder can be a whole lease earlier.
func (v *review) actionBehind(released *history.Event) *problems.Cause {
	cause, closest := &problems.Cause{Kind: problems.ByAdmin}, time.Duration(math.MaxInt64)
	for _, a := range v.actions {
		hasKey := a.Action == "release-all" || a.Action == "force-release" && a.key == released.Key
		delay := a.From.Time().Sub(released.At.Time())
		lead := time.Second
		if a.Outcome == audit.Pending {
			lead += wire.MaxLease * time.Second
		}
		if hasKey && -lead < delay && delay < actionSlack && delay.Abs() < closest {
			cause.Admin, cause.Reason, closest = a.User, a.Reason, delay.Abs()
		}
	}
	return cause
}
