package listing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/internal/base/limits"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// Problem is a row of the list of problems.
type Problem struct {
	recent.Row
	Concern *apitypes.Concern // nil unless it is an item of the attention
	Judged  *problems.Problem // nil unless the engine has found it

	slowsCommits bool
}

// entry is a row that can still be joined with others.
type entry struct {
	recent.Fact
	judged   *problems.Problem
	concern  *apitypes.Concern
	absorbed []*entry // by the concern
}

// Listing has what is known about a time range, for the keys of a scope.
type Listing struct {
	recent.Report // its facts are the detectors'
	Now           units.Millis

	judged    []*problems.Problem // the gravest first
	episodes  []*problems.Episode // of any time
	keptSince units.Millis
}

// Listing returns the stored problems of a range. It adds the detectors' latest facts, because those must be known on
// a node that doesn't serve, and so doesn't judge.
func (s *Sources) Listing(asked units.Span, within scope.Scope, now units.Millis) *Listing {
	return s.listing(asked, within, now, true)
}

// listing includes the current problems that lie outside the range only if withCurrent is set.
func (s *Sources) listing(asked units.Span, within scope.Scope, now units.Millis, withCurrent bool) *Listing {
	episodes := s.episodesIn(within)
	coverage, recorded := s.Store.Coverage(), units.Span{From: s.RecordedSince(now), To: now}
	known := recorded.From
	if len(coverage.Judged) > 0 {
		known = min(known, coverage.Judged[0].From)
	}
	l := &Listing{Now: now, episodes: episodes, keptSince: s.holdsSince(now)}
	l.From, l.To, l.Gaps = max(asked.From, known), min(asked.To, now), []recent.Gap{}
	if l.From > l.To {
		l.From = min(asked.From, l.To)
		l.addGaps("The records begin later.", asked)
	}
	asked = units.Span{From: l.From, To: l.To}
	judgeable := asked.Shared(units.Span{From: known, To: now})

	isOverdue := func(gap units.Span) bool { return gap.Length() > 2*problems.Period }
	unjudged := filtered(coverage.Unjudged(judgeable), isOverdue)
	l.addGaps("Only the server's own faults are known, because no leader has judged this time yet.", unjudged...)
	l.addGaps("Some records of this time are missing, so the list may be incomplete.", coverage.Partial...)

	latest := s.Past(now-problems.Lookback, now)
	if len(unjudged) > 0 {
		latest = s.Past(min(unjudged[0].From, latest.From), now)
	}
	measured := max(l.From, now-units.MillisOf(recent.Kept))
	l.Gaps = append(l.Gaps, latest.Slots.Until(l.To).Gaps(latest.Nodes, measured, l.To)...)
	l.Facts = problems.FactsOf(episodes, asked)
	for _, f := range reviewOf(latest).Facts {
		isWanted := withCurrent && f.Current && !f.Neutral || f.HappenedIn(l.From, l.To)
		if isWanted && isInScope(f.Keys, within) {
			l.addLatest(f)
		}
	}

	isCurrent := func(e *problems.Episode) bool { return withCurrent && e.IsCurrent(now) && !e.IsHarmless() }
	for _, p := range s.Store.Problems() {
		if part := p.In(asked, isCurrent); part != nil && isInScope(part.Main().Keys, within) {
			l.judged = append(l.judged, part)
		}
	}
	return l
}

func (l *Listing) addGaps(text string, spans ...units.Span) {
	for _, s := range spans {
		s = s.Shared(units.Span{From: l.From, To: l.To})
		if s.Length() >= 0 {
			l.Gaps = append(l.Gaps, recent.Gap{From: s.From, To: s.To, Text: text})
		}
	}
}

// addLatest adds a detector's fact, or what it knows beyond its stored form.
func (l *Listing) addLatest(f recent.Fact) {
	at := slices.IndexFunc(l.Facts, func(stored recent.Fact) bool { return stored.ID() == f.ID() })
	switch {
	case at < 0:
		l.Facts = append(l.Facts, f)
	case f.From <= l.Facts[at].From:
		l.Facts[at] = f
	default:
		l.Facts[at].Current = f.Current
	}
}

// Recent returns the answer to GET /recent. It has a fact for each symptom, and no harmless changes.
func (l *Listing) Recent() recent.Report {
	r := l.Report
	r.Facts = slices.Clone(l.Facts)
	for _, p := range l.judged {
		for _, part := range p.Parts {
			f := part.Fact()
			f.Detail = strings.TrimSpace(f.Summary + " " + f.Detail)
			r.Facts = append(r.Facts, f)
		}
	}
	r.Facts = append([]recent.Fact{}, filtered(r.Facts, func(f recent.Fact) bool { return !f.Neutral })...)
	slices.SortFunc(r.Facts, func(x, y recent.Fact) int {
		return cmp.Or(cmp.Compare(y.To, x.To), cmp.Compare(x.Headline, y.Headline))
	})
	return r
}

// entries returns the rows of the stored problems.
func (l *Listing) entries() []*entry {
	var entries []*entry
	for _, f := range joinNodeFacts(slices.Clone(l.Facts)) {
		entries = append(entries, &entry{Fact: f})
	}
	slices.SortFunc(entries, latestFirst)
	remaining := l.withoutFaults(entries)
	l.addHarms(entries)
	for _, p := range remaining {
		e := &entry{Fact: p.Fact(l.Now), judged: p}
		if e.To < l.keptSince {
			e.Detail = strings.TrimSpace(e.Detail + "\nThe holds of that time are no longer kept, so the links show less.")
		}
		entries = append(entries, e)
	}
	return entries
}

// Problems returns the rows: the current problems, the earlier ones with the gravest first, and the harmless changes.
func (l *Listing) Problems(now *apitypes.Attention) []Problem {
	list := []Problem{}
	for _, e := range l.entriesWith(now) {
		list = append(list, e.problem(l.From, l.To))
	}
	return list
}

// problem returns the row for a range.
func (e *entry) problem(from, to units.Millis) Problem {
	return Problem{e.Row(from, to), e.concern, e.judged, e.SlowsCommits}
}

// entriesWith joins the stored problems with the concerns, and orders the rows.
func (l *Listing) entriesWith(now *apitypes.Attention) []*entry {
	entries := l.entries()
	var current []*entry
	for i := range now.Items {
		e := &entry{Fact: diagnosis.FactOf(&now.Items[i], l.Now), concern: &now.Items[i]}
		isListed := func(other *entry) bool { return other.judged != nil && e.continues(other, l.Now) }
		if e.Kind == "queue" && slices.ContainsFunc(current, isListed) {
			continue
		}
		for _, past := range slices.SortedStableFunc(slices.Values(entries), latestFirst) {
			if e.absorb(past, l.Now) {
				e.absorbed = append(e.absorbed, past)
				entries = slices.DeleteFunc(entries, func(other *entry) bool { return other == past })
			}
		}
		current = append(current, e)
	}
	entries = append(current, entries...)
	slices.SortStableFunc(entries, func(x, y *entry) int { return x.rank() - y.rank() })
	return entries
}

// holdsSince returns the time before which the journal has no holds.
func (s *Sources) holdsSince(now units.Millis) units.Millis {
	return max(s.RecordedSince(now), s.History.HoldsSince().Millis())
}

// Changes returns the episodes of a range for the request report.
func (s *Sources) Changes(asked units.Span, within scope.Scope, now units.Millis) []requests.Change {
	isInRange := func(e *problems.Episode) bool { return e.Overlaps(asked) }
	return problems.ChangesOf(filtered(s.episodesIn(within), isInRange), now)
}

func (s *Sources) episodesIn(within scope.Scope) []*problems.Episode {
	return filtered(s.Store.Episodes(), func(e *problems.Episode) bool { return isInScope(e.Keys, within) })
}

// isInScope is true for what concerns the whole server.
func isInScope(keys []string, within scope.Scope) bool {
	return len(keys) == 0 || slices.ContainsFunc(keys, within.Contains)
}

func latestFirst(x, y *entry) int {
	return cmp.Or(cmp.Compare(y.To, x.To), cmp.Compare(x.ID(), y.ID()))
}

func (e *entry) rank() int {
	switch {
	case e.Neutral:
		return 3
	case e.Current:
		return 0
	case e.Severe:
		return 1
	}
	return 2
}

// absorb joins an earlier row to that of a concern if they are one problem, and reports whether it did.
func (e *entry) absorb(past *entry, now units.Millis) bool {
	if !e.continues(past, now) {
		return false
	}
	isOfLoad := e.Kind == "queue" || e.Kind == "quota" || e.concern.Lines[0].Kind == apitypes.KindRefusedWork
	isExplainedBetter := past.judged != nil && isOfLoad
	beganOtherwise := past.judged != nil && e.Kind == "job" && !past.HasCodeOf(&e.Brief)
	switch {
	case e.judged != nil, past.judged == nil && len(e.Occurrences) > 0 && e.concern.Incident == nil:
		e.Detail += "\n" + past.Summary
	case isExplainedBetter: // it keeps its tense, because the warning about rejections outlasts them
		past.Detail = strings.TrimSpace(e.Summary + "\n" + past.Detail)
		if e.Kind == "queue" || e.Kind == "quota" {
			past.Kind = e.Kind
		}
		if e.isStuck() { // the hold is still in the way, however seldom requests come
			past.Current, past.Severe = true, past.Severe || e.Severe
		}
		if e.isStuck() && past.Where == e.Where {
			past.Title = e.Title
		}
		past.AddLinks(e.Links)
		e.Fact, e.judged = past.Fact, past.judged
	case beganOtherwise: // a hung run that is killed has not just failed
		past.Summary = past.judged.Parts[0].Fact().Summary + " Now: " + e.Summary
		past.Kind, past.Severe, past.Current = e.Kind, e.Severe, true
		past.AddLinks(e.Links)
		past.AddNames(&e.Fact)
		e.Fact, e.judged = past.Fact, past.judged
	default:
		e.Cover(past.From, past.To)
		e.Occurrences, e.Unit, e.AtLeast, e.Run = past.Occurrences, past.Unit, past.AtLeast, cmp.Or(e.Run, past.Run)
		e.Detail, e.Admins = strings.TrimSpace(past.Summary+"\n"+past.Row(0, 0).Detail), past.Admins
		if past.judged != nil {
			e.Identity, e.judged = past.Identity, past.judged
		}
		e.AddLinks(past.Links)
	}
	e.AddNames(&past.Fact)
	return true
}

// isStuck reports whether a concern is about a stuck lock.
func (e *entry) isStuck() bool { return !e.concern.StuckSince.IsZero() }

// continues reports whether a concern is the present state of an earlier row.
func (e *entry) continues(past *entry, now units.Millis) bool {
	sharesKey := slices.ContainsFunc(e.Keys, func(key string) bool { return hasKey(past.Keys, key) })
	if past.judged == nil {
		isSameNode := e.Kind == "nodes" && past.Kind == "node" && e.Where == past.Where && (past.Current || !past.Neutral)
		return isSameNode || e.Kind == "deadlock" && past.Kind == e.Kind && sharesKey
	}
	main := past.judged.Main()
	switch e.Kind {
	case "queue":
		isBehindStuckHold := e.isStuck() && main.Symptom.IsWaiting() && past.To >= units.UnixMillis(e.concern.StuckSince)
		return (past.Current || isBehindStuckHold) && !past.Neutral && sharesKey && e.judged == nil
	case "deadlock":
		return past.Current && main.Cause.Kind == problems.Deadlock && sharesKey
	case "job", "line", "machine", "machines":
		isOfState := (e.HasCodeOf(&past.Brief) || past.Current) && e.judged == nil // the latest row comes first
		if e.concern.Incident != nil {
			isOfState = past.judged.End() >= units.UnixMillis(e.concern.Incident.Since)
		}
		isOfGroup := e.concern.Key == "" && main.Symptom.IsOfJob() && (past.Where == e.Where || main.Cause.Host() == e.Where)
		isOfJob := past.judged.Has(func(e *problems.Episode) bool { return e.Symptom.IsOfJob() })
		explainsState := isOfJob || main.Symptom == problems.Lost && e.Kind == "job" && e.judged == nil
		return explainsState && isOfState && (sharesKey || isOfGroup) && !past.judged.IsSafety()
	case "quota":
		return past.Current && main.Symptom == problems.Rejected && main.Namespace == e.Where
	}
	isBehindWarning := main.Symptom == problems.Rejected && past.To >= now-units.MillisOf(limits.Window)
	return e.concern.Lines[0].IsAboutLimit() && isBehindWarning && e.judged == nil
}
