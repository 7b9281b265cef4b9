package recent

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// chartParts is into how many parts a row's chart divides the list's range.
const chartParts = 48

// shortPause is the longest time between two occurrences that the chart draws as continuous, in ms.
const shortPause = 65 * units.SecondMillis

// Brief is the short form of a fact, which Overview and "ticketing status" show in a row.
// admin/api/openapi.yaml describes its fields under ProblemRow.
type Brief struct {
	Title    string   `json:"title"`
	Code     string   `json:"code,omitempty"` // identifies Title; only in rows about jobs
	Where    string   `json:"where"`
	Who      string   `json:"who,omitempty"`
	Summary  string   `json:"summary"`
	Current  bool     `json:"current,omitempty"`
	Neutral  bool     `json:"neutral,omitempty"`
	Unit     string   `json:"unit,omitempty"`
	AtLeast  bool     `json:"at_least,omitempty"`
	Keys     []string `json:"keys,omitempty"`
	Programs []string `json:"programs,omitempty"`
	Links    []Link   `json:"links,omitempty"`

	// Place identifies the row together with Title. Unlike Where, it stays the same when a second key of a pattern is affected.
	Place       string       `json:"-"`
	Occurrences []Occurrence `json:"-"`
	Identity    string       `json:"-"` // replaces Title and Place as the ID

	// Not every user may see these, so the texts leave them out.
	Admins []string `json:"-"` // who AnAdmin in Summary stands for
	Run    Run      `json:"-"` // whose output explains the fact
}

// Run identifies a run.
type Run struct {
	Key   string `json:"key"`
	Token uint64 `json:"token,string"`
}

// LastTime comes before a sentence that describes only the last of several occurrences.
const LastTime = "Last time: "

// AnAdmin stands for Brief.Admins in a summary.
const AnAdmin = "An admin"

// WithAdmins puts the admins' names into a text.
func (b *Brief) WithAdmins(text string) string {
	switch {
	case len(b.Admins) == 1:
		return strings.Replace(text, AnAdmin, "The admin "+b.Admins[0], 1)
	case len(b.Admins) > 1:
		return strings.Replace(text, AnAdmin, "The admins "+List(b.Admins), 1)
	}
	return text
}

// Row is one kind of problem in one place.
type Row struct {
	ID     string `json:"id"`
	Kind   string `json:"kind"`
	Severe bool   `json:"severe,omitempty"`
	Brief
	Detail string       `json:"detail,omitempty"`
	From   units.Millis `json:"from_ms,omitempty"`
	To     units.Millis `json:"to_ms,omitempty"`
	Count  int64        `json:"count,omitempty"`
	Chart  []int64      `json:"chart,omitempty"`
}

// Occurrence is a time in which a problem happened. Count is 0 if there is nothing to count.
type Occurrence struct {
	From, To units.Millis
	Count    int64
}

// Overlaps reports whether the occurrence reaches into a range.
func (o Occurrence) Overlaps(from, to units.Millis) bool {
	return o.From <= to && o.To >= from
}

// Evidence links to a page that shades the occurrence, and shows some time around it. params are as in NewLink.
func (o Occurrence) Evidence(text, page string, params ...string) Link {
	return NewLink(text, page, append([]string{"incident", fmt.Sprintf("%d-%d", o.From, o.To)}, params...)...)
}

// ID identifies the fact's row in every range.
func (b *Brief) ID() string { return cmp.Or(b.Identity, b.Title+"/"+b.Place) }

// HasCodeOf reports whether two rows have the same code. Rows without one never do.
func (b *Brief) HasCodeOf(other *Brief) bool { return b.Code != "" && b.Code == other.Code }

// HappenedIn reports whether an occurrence reaches into a range.
func (b *Brief) HappenedIn(from, to units.Millis) bool {
	return slices.ContainsFunc(b.Occurrences, func(o Occurrence) bool { return o.Overlaps(from, to) })
}

// Row returns the fact's row in the list for a range. Only the occurrences in that range are counted.
func (f *Fact) Row(from, to units.Millis) Row {
	r := Row{ID: f.ID(), Kind: f.Kind, Severe: f.Severe, Brief: f.Brief, Detail: f.Detail, From: f.From, To: f.To}
	if f.IsRepeated {
		r.Summary = LastTime + r.Summary
	}
	if f.Detail == f.Summary {
		r.Detail = ""
	}
	inRange := slices.DeleteFunc(slices.Clone(f.Occurrences), func(o Occurrence) bool { return !o.Overlaps(from, to) })
	if len(inRange) > 0 {
		r.Chart = make([]int64, chartParts)
	}
	for _, o := range withoutPauses(inRange) {
		r.Count += o.Count
		o.draw(r.Chart, from, to)
	}
	r.AtLeast = r.AtLeast && r.Count > 0
	return r
}

// withoutPauses sorts occurrences, and extends each over a short pause before it. Harm is stored by the minute, so
// a steady rate would otherwise be drawn as clumps. The first of a series gets the pause that follows it.
func withoutPauses(list []Occurrence) []Occurrence {
	slices.SortFunc(list, func(a, b Occurrence) int { return cmp.Compare(a.To, b.To) })
	pauseBefore := func(i int) units.Millis {
		if i == 0 || i == len(list) || list[i].From-list[i-1].To > shortPause {
			return 0
		}
		return max(0, list[i].From-list[i-1].To)
	}
	extended := slices.Clone(list)
	for i := range extended {
		if extended[i].Count > 0 {
			extended[i].From -= cmp.Or(pauseBefore(i), pauseBefore(i+1))
		}
	}
	return extended
}

// draw spreads the occurrence over the parts of a range's chart, in hundredths of its count.
func (o Occurrence) draw(chart []int64, from, to units.Millis) {
	width := (to-from)/chartParts + 1
	for at := max(o.From, from); at <= min(o.To, to); {
		part := (at - from) / width
		end := min(from+(part+1)*width, o.To+1)
		chart[part] += max(1, 100*max(1, o.Count)*int64(end-at)/int64(o.To+1-o.From))
		at = end
	}
}
