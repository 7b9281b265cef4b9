package problems

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// AllJobs ends the ID of a row about several jobs. So the ID of a job's episode means only that job or crontab entry.
const AllJobs = "/all"

// Row is a problem as the list shows it. admin/api/openapi.yaml describes its fields under ProblemRow.
type Row struct {
	ID string `json:"id"`
	Description
	Current  bool         `json:"current,omitempty"`
	Keys     []string     `json:"keys,omitempty"`
	Programs []string     `json:"programs,omitempty"`
	From     units.Millis `json:"from_ms,omitempty"`
	To       units.Millis `json:"to_ms,omitempty"`
	Count    int64        `json:"count,omitempty"`
	AtLeast  bool         `json:"at_least,omitempty"`
	Chart    []int64      `json:"chart,omitempty"`

	admins []string
}

// WithAdmins puts the admins' names into a text.
func (r *Row) WithAdmins(text string) string {
	switch {
	case len(r.admins) == 1:
		return strings.Replace(text, AnAdmin, "The admin "+r.admins[0], 1)
	case len(r.admins) > 1:
		return strings.Replace(text, AnAdmin, "The admins "+List(r.admins), 1)
	}
	return text
}

// RowID returns the ID of the problem's row.
func (p *Problem) RowID() string {
	first := p.Parts[0].first()
	isElsewhere := func(e *Episode) bool { return e.Pattern != first.Pattern }
	switch {
	case first.Fact != nil:
		return first.Pattern
	case first.Symptom.IsOfJob() && p.Has(isElsewhere):
		return first.ID + AllJobs
	}
	return first.ID
}

// Row returns the problem's row. It counts the leading symptom within a range, and its detail has the others.
func (p *Problem) Row(asked units.Span, now units.Millis) Row {
	lead, f := p.Parts[0], p.Parts[0].Fact()
	r := Row{ID: p.RowID(), Description: f.Description, Current: p.IsCurrent(now)}
	r.Severe = p.Has(func(e *Episode) bool { return e.Symptom == Overlap || e.Fact != nil && e.Fact.Severe })
	r.addCounts(lead, asked)
	r.Summary = strings.TrimSpace(r.Summary + " " + p.sequel(now))
	if lead[0].Fact != nil {
		r.Summary = lead.whichTime() + r.Summary
	}
	if r.Detail == f.Summary {
		r.Detail = ""
	}
	for _, part := range p.Parts {
		own := part.Fact()
		keys, programs := part.names()
		r.Keys, r.Programs = Union(r.Keys, keys...), Union(r.Programs, programs...)
		r.admins, r.Run = union(r.admins, own.Admins...), cmp.Or(r.Run, own.Run)
		if part[0].Fact != nil {
			r.Cover(part.Span())
		}
	}
	for _, effect := range p.effects() {
		r.Detail += "\n" + effect.Title + " (" + effect.Where + "): " + effect.Text
	}
	r.Detail = strings.TrimSpace(r.Detail + "\n" + p.Advice())
	return r
}

func (r *Row) addCounts(p Part, asked units.Span) {
	r.Cover(p.Span())
	counts := where(p.Counts(), func(c Count) bool { return c.Overlaps(asked) })
	for i := range counts {
		if r.Unit == "" {
			counts[i].N = 0
		}
		r.Count += counts[i].N
	}
	_, atLeast := p.total()
	r.Chart, r.AtLeast = ChartOf(counts, asked), atLeast && r.Count > 0
}

// Cover extends the row's time. The span may be zero.
func (r *Row) Cover(s units.Span) {
	whole := covering(units.Span{From: r.From, To: r.To}, s)
	r.From, r.To = whole.From, whole.To
}

// sequel returns what the summary says after the leading symptom, or "".
func (p *Problem) sequel(now units.Millis) string {
	if p.Main().Fact != nil {
		return p.faultStory()
	}
	return cmp.Or(p.stillHappening(now), p.graverEnding())
}

// faultStory says which processes stood still during a fault, and which locks it has cost.
func (p *Problem) faultStory() string {
	var sentences []string
	for _, part := range p.Parts[1:] {
		switch e := part[0]; {
		case e.Fact != nil && e.Fact.Kind == KindStall:
			sentences = append(sentences, e.Fact.Headline+".")
		case e.Symptom == Lost:
			sum, atLeast := part.total()
			count := Counted(int(sum.N), "lock")
			if atLeast {
				count = "at least " + count
			}
			_, programs := part.names()
			sentences = append(sentences, fmt.Sprintf("It cost %s: %s, held by %s.", count, List(part.places()), List(programs)))
		}
	}
	if p.HasNoLosses {
		sentences = append(sentences, "No lock is known to have been lost.")
	}
	return strings.Join(sentences, " ")
}

// stillHappening names the harm that goes on, if that isn't the one that the row begins with. Otherwise it returns "".
func (p *Problem) stillHappening(now units.Millis) string {
	ongoing, main := p.ongoing(now), p.Main()
	if ongoing == nil || main.IsCurrent(now) || p.IsHarmless() {
		return ""
	}
	text := "Still happening: " + ongoing.Parts[0].Harm()
	cause := &ongoing.Main().Cause
	hasOtherCulprit := cause.Program != "" && cause.who() != main.Cause.who()
	if hasOtherCulprit {
		text += " " + ongoing.Parts[0].Cause()
	}
	return text
}

// graverEnding names a harm that is graver than the one that leads the row, such as the locks that were lost when
// somebody killed a stuck holder. It returns "" if there is none.
func (p *Problem) graverEnding() string {
	if len(p.Parts) == 1 || p.Parts[1][0].rank() > p.Parts[0][0].rank() {
		return ""
	}
	return "Later: " + p.Parts[1].Harm()
}
