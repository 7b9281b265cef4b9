package problems

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// FailedHandshake is the place of the fact about handshakes that clients didn't finish.
const FailedHandshake = "Clients couldn't finish their handshake"

// The values of Description.Kind that decide which rows belong together. They are stored.
const (
	KindOutage   = "outage"
	KindNode     = "node"
	KindStall    = "stall"
	KindDisk     = "disk"
	KindCommits  = "commits"
	KindDeadlock = "deadlock"
)

// Description has the texts that a Row and a Fact share. admin/api/openapi.yaml describes them under ProblemRow.
type Description struct {
	Kind    string     `json:"kind"`
	Severe  bool       `json:"severe,omitempty"`
	Neutral bool       `json:"neutral,omitempty"`
	Title   string     `json:"title"`
	Code    string     `json:"code,omitempty"` // identifies Title; only for jobs
	Where   string     `json:"where"`
	Who     string     `json:"who,omitempty"`
	Unit    string     `json:"unit,omitempty"`
	Summary string     `json:"summary"`
	Detail  string     `json:"detail,omitempty"`
	Links   []PageLink `json:"links,omitempty"`
	Run     Run        `json:"-"` // whose output explains the problem; not every user may see it
}

// Fact is what a detector says about its episode. Its JSON form is part of the stored format.
type Fact struct {
	Description
	Place        string   `json:"place,omitempty"` // unlike Where, it stays when a second key is affected
	Headline     string   `json:"headline"`
	Link         PageLink `json:"link"`
	Admins       []string `json:"admins,omitempty"` // who AnAdmin stands for
	SlowsCommits bool     `json:"slows_commits,omitempty"`
	// Since is the time of the first occurrence that the sentences describe. It may be 0 in a stored fact.
	Since units.Millis `json:"since,omitempty"`
}

// Run identifies a run.
type Run struct {
	Key   string `json:"key"`
	Token uint64 `json:"token,string"`
}

// Detected begins a detector's episode. The title and the place identify its row, whatever the fact says later.
func Detected(kind, title, place, unit string) (*Episode, *Fact) {
	f := &Fact{Description: Description{Kind: kind, Title: title, Where: place, Unit: unit}, Place: place}
	return &Episode{Symptom: OfServer, Pattern: title + "/" + place, Fact: f}, f
}

// Add adds an occurrence to a detector's episode. n is 0 if there is nothing to count.
func (e *Episode) Add(during units.Span, n int64) {
	e.Span, e.Counts = covering(e.Span, during), append(e.Counts, Count{Span: during, N: n})
	e.Fact.Since = e.From
}

// covering is Span.Covering for spans that can be unknown, which they are if they are zero.
func covering(a, b units.Span) units.Span { return cmp.Or(a, b).Covering(cmp.Or(b, a)) }

// HappenedIn reports whether any of the episode's counts reaches into a span.
func (e *Episode) HappenedIn(s units.Span) bool {
	return slices.ContainsFunc(e.Counts, func(c Count) bool { return c.Overlaps(s) })
}

// Stored returns a detector's episode with its occurrences added up by minute. It isn't current, because only the
// detector's latest result can say that.
func (e *Episode) Stored() *Episode {
	stored := *e
	stored.Keys, stored.Programs, stored.CurrentUntil = union(nil, e.Keys...), union(nil, e.Programs...), 0
	var counts []Count
	for _, c := range slices.SortedFunc(slices.Values(e.Counts), func(a, b Count) int { return cmp.Compare(a.To, b.To) }) {
		if last := len(counts) - 1; last >= 0 && counts[last].To/minute == c.To/minute {
			counts[last] = Count{Span: counts[last].Covering(c.Span), N: counts[last].N + c.N}
			continue
		}
		counts = append(counts, c)
	}
	stored.Noticed, stored.Counts = counts[0].To, mergedCounts(counts, nil)
	return &stored
}

// WithLatest returns some stored episodes with a detector's latest result, which replaces those of its time and place.
func WithLatest(stored []*Episode, found *Episode) []*Episode {
	isSame := func(old *Episode) bool { return old.Pattern == found.Pattern && old.Overlaps(found.Span) }
	latest := found
	for _, old := range where(stored, isSame) {
		if old.From < found.From {
			latest = continued(old, found.Stored(), false)
			latest.CurrentUntil = found.CurrentUntil
		}
	}
	return append(slices.DeleteFunc(stored, isSame), latest)
}

// Fault returns the kind of cause that the fact is for the clients' harm, or "".
func (f *Fact) Fault() CauseKind {
	switch {
	case f.Kind == KindOutage, f.Kind == KindStall:
		return Outage
	case f.Kind == KindDeadlock:
		return Deadlock
	case f.SlowsCommits:
		return SlowCommits
	}
	return ""
}

func (f *Fact) advice() string {
	switch {
	case f.Kind == KindOutage && f.Place != "":
		return adviceByCause[LostMajority]
	case f.Kind == KindNode && !f.Neutral:
		return adviceByCause[NodeDown]
	}
	return adviceByCause[f.Fault()]
}

// PageLink leads to a page of the console.
type PageLink struct {
	Text string `json:"text"`
	Page string `json:"page"` // such as "key?key=a"
}

// newLink returns a link. params are pairs of a name and a value, and those without a value are left out.
func newLink(text, page string, params ...string) PageLink {
	query := url.Values{}
	for pair := range slices.Chunk(params, 2) {
		if pair[1] != "" {
			query.Set(pair[0], pair[1])
		}
	}
	return PageLink{text, page + "?" + query.Encode()}
}

// evidenceLink leads to a page that shades a span, and shows some time around it.
func evidenceLink(during units.Span, text, page string, params ...string) PageLink {
	return newLink(text, page, append([]string{"incident", fmt.Sprintf("%d-%d", during.From, during.To)}, params...)...)
}

// LinkTo sets Link to a page at some time, and adds that page to Links. params are pairs of a name and a value.
func (f *Fact) LinkTo(during units.Span, text, page string, params ...string) {
	f.Links = append(f.Links, evidenceLink(during, text, page, params...))
	shown := during.Widened(margin)
	times := []string{"from", fmt.Sprint(shown.From), "to", fmt.Sprint(shown.To)}
	f.Link = newLink(text, page, append(times, params...)...)
}
