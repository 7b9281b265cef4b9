package listing

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// RecentWindow is how far GET /recent looks back.
const RecentWindow = 15 * time.Minute

// Listing has what is known about a time range, for the keys of a scope.
type Listing struct {
	units.Span // begins later than asked if the records do
	Now        units.Millis
	Gaps       []recent.Gap

	facts    []*problems.Episode // the detectors', the last one first
	judged   []*problems.Problem // the gravest first
	episodes []*problems.Episode // of any time
}

// Listing returns the stored problems of a range. It adds the detectors' latest facts, because those must be known on
// a node that doesn't serve, and so doesn't judge.
func (s *Sources) Listing(asked units.Span, within scope.Scope, now units.Millis) *Listing {
	coverage, known := s.Store.Coverage(), s.RecordedSince(now)
	if len(coverage.Judged) > 0 {
		known = min(known, coverage.Judged[0].From)
	}
	l := &Listing{Now: now, episodes: s.episodesIn(within)}
	l.From, l.To, l.Gaps = max(asked.From, known), min(asked.To, now), []recent.Gap{}
	if l.From > l.To {
		l.From = min(asked.From, l.To)
		l.addGaps("The records begin later.", asked)
	}
	asked = l.Span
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

	isCurrent := func(e *problems.Episode) bool { return e.IsCurrent(now) && !e.IsHarmless() }
	isWanted := func(e *problems.Episode) bool {
		return isInScope(e.Keys, within) && (isCurrent(e) || e.HappenedIn(asked))
	}
	l.addFacts(filtered(reviewOf(latest).found, isWanted))
	for _, p := range s.Store.Problems() {
		if part := p.In(asked, isCurrent); part != nil && isInScope(part.Main().Keys, within) {
			l.judged = append(l.judged, part)
		}
	}
	return l
}

func (l *Listing) addGaps(text string, spans ...units.Span) {
	for _, s := range spans {
		s = s.Shared(l.Span)
		if s.Length() >= 0 {
			l.Gaps = append(l.Gaps, recent.Gap{From: s.From, To: s.To, Text: text})
		}
	}
}

// addFacts adds the stored facts of the range, and what the detectors know beyond them.
func (l *Listing) addFacts(latest []*problems.Episode) {
	l.facts = filtered(l.episodes, func(e *problems.Episode) bool { return e.Fact != nil && e.Overlaps(l.Span) })
	for _, e := range latest {
		l.facts = problems.WithLatest(l.facts, e)
	}
	slices.SortFunc(l.facts, latestFirst)
}

// Recent is the answer to GET /recent. admin/api/openapi.yaml describes its fields.
type Recent struct {
	From  units.Millis `json:"from_ms"`
	To    units.Millis `json:"to_ms"`
	Facts []RecentFact `json:"facts"` // the one that ended last comes first
	Gaps  []recent.Gap `json:"gaps"`
}

// RecentFact is one symptom of a problem.
type RecentFact struct {
	Kind     string            `json:"kind"`
	Severe   bool              `json:"severe,omitempty"`
	From     units.Millis      `json:"from_ms"`
	To       units.Millis      `json:"to_ms"`
	Headline string            `json:"headline"`
	Detail   string            `json:"detail"`
	Link     problems.PageLink `json:"link"`
}

// Recent returns each symptom by itself, and no harmless changes.
func (l *Listing) Recent() Recent {
	r, parts := Recent{l.From, l.To, []RecentFact{}, l.Gaps}, []problems.Part{}
	for _, p := range append(problems.Group(l.facts), l.judged...) {
		parts = append(parts, p.Parts...)
	}
	for _, part := range filtered(parts, func(p problems.Part) bool { return !p[0].IsHarmless() }) {
		f, whole := part.Fact(), part.Span()
		if part[0].Fact == nil {
			f.Detail = strings.TrimSpace(f.Summary + " " + f.Detail)
		}
		r.Facts = append(r.Facts, RecentFact{f.Kind, f.Severe, whole.From, whole.To, f.Headline, f.Detail, f.Link})
	}
	slices.SortFunc(r.Facts, func(x, y RecentFact) int {
		return cmp.Or(cmp.Compare(y.To, x.To), cmp.Compare(x.Headline, y.Headline))
	})
	return r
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

func latestFirst(x, y *problems.Episode) int {
	return cmp.Or(cmp.Compare(y.To, x.To), cmp.Compare(x.Pattern, y.Pattern))
}
