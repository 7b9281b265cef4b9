package listing

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

const (
	// recordDelay is how long a record may take to reach the journal, in ms.
	recordDelay = 3 * units.SecondMillis
	// copyDelay is how long a new leader may need to learn from the others which nodes were down, in ms.
	copyDelay = 10 * units.SecondMillis
	// maxAwaitedKeys is for how many keys the current holders are looked up, and maxOpenHolds how many are kept.
	maxAwaitedKeys = 100
	maxOpenHolds   = 2000
	// leastBaseline is how much of the window must lie before an episode to revise it, in ms.
	leastBaseline = 5 * units.MinuteMillis
)

// Evidence turns the stores into the inputs of successive judgments. It reads each part of the journal only once or
// twice, and everything else each time.
type Evidence struct {
	*Sources
	window     problems.Window
	overlaps   []history.Event
	missing    []units.Span // the times that the journal lacked when they were read
	readTo     units.Millis
	searchedTo units.Micros // for overlaps, as a Unix time

	past *Past
	patterns
}

// Judge returns the verdict at a time, which is earlier than now for time that no leader has judged.
func (e *Evidence) Judge(at, now units.Millis) *problems.Verdict {
	in := &problems.Input{Now: at, Cleared: map[problems.Suspicion]bool{}}
	recent := units.Span{From: at - problems.Revisable, To: at}
	in.Earlier = filtered(e.Store.Episodes(), func(s *problems.Episode) bool { return s.MayGoOn(at) })
	e.past = e.Past(at-problems.Lookback, at)
	v := reviewOf(e.past)
	logged := e.History.Evidence((at - problems.Lookback).Micros(), at.LastMicro())

	e.learnPatterns(at)
	unread := e.readJournal(in, &logged)
	e.window.Fill(in)
	isSampled := map[uint64]bool{}
	for _, h := range in.Holds {
		if h.Ending > problems.Errored {
			isSampled[h.Token] = true
		}
	}
	for i := range logged.Events {
		e.addEvent(in, &logged.Events[i], v, isSampled)
	}
	for i := range logged.Counted {
		first := len(in.Harms)
		e.addEvent(in, &logged.Counted[i].Event, v, isSampled)
		for _, h := range in.Harms[first:] {
			h.Weight = float64(logged.Counted[i].N)
			if logged.Counted[i].Address == "" {
				h.Process, h.Client, h.Program = "", "", ""
			}
		}
	}
	e.addForeignReleases(in, logged.Events)
	e.addLateRequests(in, unread)
	e.addOverlaps(in)
	e.addJobs(in, v)
	if at == now {
		e.addPresent(in)
	}
	e.alignPatterns(in)
	in.Faults, in.Victims = v.faults(), e.victimsAmong(in.Holds)
	in.Commits = commitsIn(e.past.Slots.Since(at-problems.Lookback), logged.Events)
	dropped := units.Span{To: logged.DroppedUntil.Millis()}
	unseen := slices.Concat(in.Incomplete, e.withoutOutages(e.missing), []units.Span{dropped})
	in.Incomplete = slices.Concat(unseen, e.missing, spansOf(logged.Omitted))

	found, omitted := problems.Judge(in)
	for _, f := range v.found {
		mayLackCause := f.Fact.Kind == problems.KindOutage && len(e.past.Nodes) > 1 && now-f.To < copyDelay
		if f.To >= recent.From && !mayLackCause {
			found = append(found, f.Stored())
		}
	}
	verdict := &problems.Verdict{Episodes: found, Final: recent, Incomplete: append(in.Incomplete, omitted...)}
	verdict.Final.From = max(recent.From, e.window.Since+leastBaseline)
	recent.From = max(recent.From, e.past.HistoryBegan.Millis())
	verdict.Judged, verdict.Partial = []units.Span{recent}, omitted
	for _, s := range unseen {
		if lacking := s.Shared(unread).Shared(recent); lacking.Length() > recordDelay {
			verdict.Partial = append(verdict.Partial, lacking)
		}
	}
	return verdict
}

func spansOf(gaps []units.MicroSpan) (spans []units.Span) {
	for _, g := range gaps {
		spans = append(spans, units.Span{From: g.From.Millis(), To: g.To.Millis()})
	}
	return spans
}

// withoutOutages leaves out the gaps between two leaders, in which nothing could be recorded.
func (e *Evidence) withoutOutages(gaps []units.Span) []units.Span {
	return filtered(gaps, func(s units.Span) bool {
		return !slices.ContainsFunc(e.past.Leaderships, func(t history.Term) bool {
			return max(s.To-t.From.Millis(), t.From.Millis()-s.To) <= recordDelay
		})
	})
}

// callOf returns a call whose times are Unix times.
func (e *Evidence) callOf(key string, who lock.Holder, token uint64, from, to units.Millis) problems.Call {
	c := problems.Call{Span: units.Span{From: min(from, to), To: to}, Key: key, Token: token, Weight: 1}
	c.Client, c.Port = grouping.Client(who), portOf(who)
	c.Process, c.Program = cmp.Or(who.Name, c.Client), grouping.Program(c.Client)
	e.setPattern(&c)
	return c
}

func holderOf(e *history.Event) lock.Holder { return lock.Holder{Name: e.Client, Addr: e.Address} }

// readJournal adds the new records to the window, and returns the time that it has read for the first time.
func (e *Evidence) readJournal(in *problems.Input, logged *history.Evidence) (unread units.Span) {
	oldest := in.Now - problems.Lookback
	from := max(e.readTo-recordDelay, oldest) / problems.Step * problems.Step
	unread, e.readTo = units.Span{From: e.readTo, To: in.Now}, in.Now
	e.window.Drop(from)
	blockers := blockersIn(logged.Events)
	table, _, _ := e.History.Journal()
	isHold := func(r *journal.Record) bool { return r.Kind.IsHold() }
	span := units.MicroSpan{From: from.Micros(), To: in.Now.LastMicro()}
	for _, f := range []journal.Filter{{Span: span, Where: isHold}, {Series: journal.OfTries, Span: span}} {
		for r := range table.(*journal.Journal).Oldest(f) {
			h := e.holdOf(r)
			h.Waited, h.HasBlocked = units.Millis(r.Waited), blockers[r.Token]
			switch {
			case h.To <= in.Now:
				e.window.Add(&h, r.Kind == journal.Tries)
			case r.Kind.IsHold() && len(in.Holds) < maxOpenHolds:
				h.To, h.IsOpen, h.Ending = in.Now, true, problems.Released
				in.Holds = append(in.Holds, new(h))
			}
		}
	}

	e.missing = filtered(e.missing, func(s units.Span) bool { return s.To >= oldest })
	for _, s := range spansOf(logged.JournalGaps) {
		if lacking := s.Shared(unread); lacking.Length() > 0 && s.From < in.Now-recordDelay {
			e.missing = append(e.missing, lacking)
		}
	}

	return unread
}

// addEvent adds the harm that an event of the history shows. isSampled has the tokens of the lost locks that the
// window knows.
func (e *Evidence) addEvent(in *problems.Input, event *history.Event, v *review, isSampled map[uint64]bool) {
	at := event.At.Millis()
	h := &problems.Harm{Call: e.callOf(event.Key, holderOf(event), event.Token, at-event.Waited, at)}
	details := event.Details.For(event.Kind)
	switch event.Topic() {
	case history.TopicWait:
		e.addWaits(in, h, event)
		return
	case history.TopicRejection:
		h.Symptom, h.Known = problems.Rejected, problems.RefusalOf(event.Text)
	case history.TopicFailure:
		wasStopped := event.Stopped || details.Outcome == lock.Interrupted.String()
		if !wasStopped && v.wasJob(event.Key) {
			h.Symptom, h.From = problems.FailedRun, at-event.Held
			h.Known = &problems.Cause{
				Kind: problems.Exit, Reason: details.Outcome, Code: int64(cmp.Or(details.ExitCode, details.Signal)),
				Is: float64(event.Held), Token: event.Token, HasOutput: e.HasOutput(event.Key, event.Token),
			}
		}
	case history.TopicLost:
		if event.Kind == events.Forced {
			h.Symptom, h.Known = problems.Revoked, v.actionBehind(event)
			break
		}
		h.From = at
		isOnlyEvidence := slices.ContainsFunc(e.missing, h.Overlaps) && !isSampled[event.Token]
		if isOnlyEvidence {
			in.Holds = append(in.Holds, lostHold(h.Call, event))
		}
	}
	if h.Known != nil {
		in.Harms = append(in.Harms, h)
	}
}
