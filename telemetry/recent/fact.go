// Package recent has the dated facts that Overview and "ticketing status" list.
//
// Package diagnosis finds the facts about locks in the history. This package finds those that only a node itself can see, such as
// a slow disk or a rejected client: a Meter measures them in slots, and the nodes copy each other's slots into their Store.
// All times are Unix times in milliseconds.
package recent

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/duration"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// Window is how far GET /recent looks back.
	Window = 15 * time.Minute
	// maxNamed is how many clients, keys or nodes a sentence names.
	maxNamed = 3
	// linkMargin is how much the page of Fact.Link shows before and after a fact.
	linkMargin = 30 * time.Second
)

// Report has the facts of a time range. It is also the answer to GET /recent.
type Report struct {
	From  units.Millis `json:"from_ms"` // later than asked if the records begin later
	To    units.Millis `json:"to_ms"`
	Facts []Fact       `json:"facts"` // the one that ended last comes first
	Gaps  []Gap        `json:"gaps"`
}

// Fact is something that went wrong, once or repeatedly.
type Fact struct {
	Kind     string       `json:"kind"`
	Severe   bool         `json:"severe,omitempty"` // work may have overlapped, or no locks were granted
	From     units.Millis `json:"from_ms"`
	To       units.Millis `json:"to_ms"`
	Headline string       `json:"headline"`
	Detail   string       `json:"detail"` // whole sentences, in one or more lines
	Link     Link         `json:"link"`
	Brief    `json:"-"`

	SlowsCommits bool `json:"-"` // it delayed every request
	IsRepeated   bool `json:"-"` // its sentences describe only the last occurrences
}

// Link leads to the page that explains a fact.
type Link struct {
	Text string `json:"text"`
	Page string `json:"page"` // of the console, such as "key?key=a"
}

// NewLink returns a link. params are pairs of a name and a value, and those without a value are left out.
func NewLink(text, page string, params ...string) Link {
	query := url.Values{}
	for pair := range slices.Chunk(params, 2) {
		if pair[1] != "" {
			query.Set(pair[0], pair[1])
		}
	}
	return Link{text, page + "?" + query.Encode()}
}

// Gap is a time in which facts may be missing.
type Gap struct {
	From units.Millis `json:"from_ms"`
	To   units.Millis `json:"to_ms"`
	Text string       `json:"text"`
	// OfNodes means that only the nodes' own measurements are missing.
	OfNodes bool `json:"-"`
}

// Cover extends the fact's time to include a range.
func (f *Fact) Cover(from, to units.Millis) {
	if f.From == 0 {
		f.From = from
	}
	f.From, f.To = min(f.From, from), max(f.To, to)
}

// Name says what happened where, and what the fact counts.
func (f *Fact) Name(title, place, unit string) {
	f.Title, f.Unit = title, unit
	f.Place, f.Where = place, place
}

// Add adds an occurrence, and extends the fact's time.
func (f *Fact) Add(o Occurrence) {
	f.Occurrences = append(f.Occurrences, o)
	f.Cover(o.From, o.To)
}

// Join adds the occurrences, keys and programs of another fact about the same thing. It keeps its own sentences.
func (f *Fact) Join(other *Fact) {
	for _, o := range other.Occurrences {
		f.Add(o)
	}
	f.AddNames(other)
}

// AddNames adds another fact's keys and programs, so that this one appears on their pages too.
func (f *Fact) AddNames(other *Fact) {
	isIn := func(names []string) func(string) bool {
		return func(name string) bool { return slices.Contains(names, name) }
	}
	f.Keys = slices.Concat(f.Keys, slices.DeleteFunc(slices.Clone(other.Keys), isIn(f.Keys)))
	f.Programs = slices.Concat(f.Programs, slices.DeleteFunc(slices.Clone(other.Programs), isIn(f.Programs)))
}

// LinkTo sets Link to a page at the fact's time, and adds that page to Links. params are as in NewLink.
func (f *Fact) LinkTo(text, page string, params ...string) {
	whole := Occurrence{From: f.From, To: f.To}
	f.Links = append(f.Links, whole.Evidence(text, page, params...))

	margin := units.MillisOf(linkMargin)
	times := []string{"from", strconv.FormatInt(int64(f.From-margin), 10), "to", strconv.FormatInt(int64(f.To+margin), 10)}
	f.Link = NewLink(text, page, append(times, params...)...)
}

// AddLinks adds the links whose text the fact doesn't have yet.
func (f *Fact) AddLinks(links []Link) {
	for _, l := range links {
		if !slices.ContainsFunc(f.Links, func(own Link) bool { return own.Text == l.Text }) {
			f.Links = append(f.Links, l)
		}
	}
}

// Count returns a number with its noun, such as "2 locks".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Repeatedly returns a text such as " 3 times", or "" for once.
func Repeatedly(n int) string {
	if n == 1 {
		return ""
	}
	return " " + Count(n, "time")
}

// List joins the first names for a sentence, and counts the others.
func List(names []string) string {
	switch n := len(names); {
	case n > maxNamed:
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), n-maxNamed)
	case n > 1:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
	return strings.Join(names, "")
}

var unitSpaces = strings.NewReplacer("µs", " µs ", "ms", " ms ", "s", " s ", "m", " min ", "h", " h ", "d", " d ")

// Spoken formats a duration for a sentence: "4 min 10 s".
func Spoken(d time.Duration) string {
	return strings.TrimSpace(unitSpaces.Replace(duration.Measured(d)))
}

// nodeName names a node within a sentence.
func nodeName(id string) string {
	if id == "" {
		return "the server"
	}
	return "node " + id
}
