package jobs

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	names "github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

const (
	// listingAge is how long further pages use the selection that their first page has made.
	listingAge = 30 * time.Second
	// maxListings is how many selections a Pager keeps.
	maxListings = 8
)

// Records are the job records of a server.
type Records interface {
	Statuses() []*Status
	Job(key string) *lock.Job // nil if there is none
}

// Filter selects and orders jobs.
type Filter struct {
	Within  scope.Scope // other jobs are not even counted
	Text    string      // part of the key, the label or a file that declares it
	State   State       // "" for all
	Machine string      // its watched jobs, and the others that it asks for or declares
	Line    string      // see Site
	ByKey   bool        // otherwise the most urgent come first, and a job whose state changes can move to another page
	Grouped bool        // the list has Entries instead of Rows

	Wildcards bool // Text finds keys in any case, and "*" matches any text
}

// Query selects a page of jobs.
type Query struct {
	Filter
	After  string // List.Next of the previous page
	Limit  int    // at least 1
	Causes Causes // may be nil
}

// List is a page of jobs.
type List struct {
	Rows    []Job   `json:"rows"`
	Entries []Entry `json:"entries,omitempty"`
	Total   int     `json:"total"`
	Matched int     `json:"matched"`
	States  Counts  `json:"states"` // of all jobs, or of all those of the filter's machine and line
	Next    string  `json:"next"`
	Machine string  `json:"machine,omitempty"` // that of the filter, so that a client can tell that it was applied

	FoundStates Counts `json:"found_states,omitempty"` // like States, but only of the jobs that the filter's text finds
	AlsoFailed  Counts `json:"also_failed,omitempty"`  // for the state Failing: the failed jobs that show another state
}

// Compare orders jobs like the Rows of a List: those that need attention by their urgency, and then by key.
func Compare(a, b Job) int {
	return Filter{}.compare(place{state: a.State, key: a.Key}, place{state: b.State, key: b.Key})
}

// rank is the same for all states that need no attention, so that rows don't jump with each run.
func rank(s State) int { return min(slices.Index(States, s), slices.Index(States, Running)) }

// urgency returns the state by which a job is sorted. One with an open incident follows the bad ones, whatever its state.
func urgency(s State, hasIncident bool) State {
	if hasIncident && !s.Bad() {
		return badStates[len(badStates)-1]
	}
	return s
}

// place is what determines the position of a job or a line in a list.
type place struct {
	tier  tier // 0 unless the list is grouped
	state State
	key   string
}

func (f Filter) compare(a, b place) int {
	isSameRank := a.tier == b.tier && a.state == b.state
	if f.ByKey || isSameRank {
		return cmp.Compare(a.key, b.key)
	}
	return cmp.Or(cmp.Compare(a.tier, b.tier), rank(a.state)-rank(b.state), cmp.Compare(a.key, b.key))
}

// cursor returns the List.Next of a page that ends here: "STATE:KEY", with a + before it for each tier.
func (p place) cursor() string {
	return strings.Repeat("+", int(p.tier)) + string(p.state) + ":" + p.key
}

// placeAt is the reverse of cursor.
func placeAt(cursor string) (p place, ok bool) {
	rest := strings.TrimLeft(cursor, "+")
	state, key, _ := strings.Cut(rest, ":")
	p = place{tier(len(cursor) - len(rest)), State(state), key}
	return p, slices.Contains(States, p.state)
}

// item is a job or a line in a listing.
type item struct {
	place
	job  *Status // for a line, the one that stands for it
	line *Line   // nil for a single job
}

// listing is the result of a filter at one time. It never changes.
type listing struct {
	made    time.Time
	total   int
	matched int // jobs, not items
	states  Counts
	found   Counts // nil without a text
	failed  Counts // nil unless the filter's state is Failing
	items   []item // in the filter's order
	causes  Causes // of the first page, so that the history is read only once
}

// covers reports whether a job counts for the States of a list.
func (f Filter) covers(j *Status) bool {
	return (f.Line == "" || f.Line == j.Line) && (f.Machine == "" || j.concerns(f.Machine))
}

func (f Filter) hasState(j *Status) bool { return f.State == "" || f.State == j.State }

func (f Filter) hasText(j *Status) bool {
	isFound := f.Wildcards && names.Finds(strings.ToLower(f.Text), j.Key)
	return isFound || strings.Contains(j.Key, f.Text) || Mentions(j.Job, f.Text)
}

func (f Filter) apply(all []*Status, now time.Time) *listing {
	l := &listing{made: now, states: Count(nil)}
	var found []*Status // in any state
	for _, j := range all {
		if !f.Within.Contains(j.Key) {
			continue
		}
		l.total++
		if !f.covers(j) {
			continue
		}
		l.states[j.State]++
		if !f.hasText(j) {
			continue
		}
		found = append(found, j)
		if f.hasState(j) {
			l.matched++
		}
	}

	if f.Text != "" {
		l.found = Count(found)
	}
	if f.State == Failing {
		l.failed = hiddenFailures(found, now)
	}

	lines := f.linesOf(found)
	for _, line := range lines {
		l.items = append(l.items, line)
	}
	for _, j := range found {
		_, isInLine := lines[j.Line]
		if f.hasState(j) && !isInLine {
			l.items = append(l.items, f.itemOf(j))
		}
	}
	slices.SortFunc(l.items, func(a, b item) int { return f.compare(a.place, b.place) })
	return l
}

// hiddenFailures counts the late and overdue jobs whose last run has failed. Those states go before Failing.
func hiddenFailures(list []*Status, now time.Time) Counts {
	counts := Counts{}
	for _, j := range list {
		if j.State != Late && j.State != Overdue {
			continue
		}
		if ran, _ := lastRuns(j.Job, At(now)); failed(ran.Ending) {
			counts[j.State]++
		}
	}
	return counts
}

func (f Filter) itemOf(j *Status) item {
	p := place{state: urgency(j.State, j.Incident != nil), key: j.Key}
	if f.Grouped {
		p.tier = tierOf(p.state, j.OnlyWatched)
		p.key = shownKey(labelOf(j.Job), j.Key)
	}
	return item{place: p, job: j}
}

// Pager returns pages of jobs. Only a first page examines all records, so reading all pages costs as much as their rows.
// The zero value is ready, and is safe for concurrent use.
type Pager struct {
	mu       sync.Mutex
	listings map[Filter]*listing
}

// Page returns a page. Its rows are current. Which jobs match, their counts and the causes in the history may be as old
// as the first page.
func (p *Pager) Page(records Records, q Query, now time.Time) (List, error) {
	after, isCursor := placeAt(q.After)
	switch {
	case q.State != "" && !slices.Contains(States, q.State):
		return List{}, errors.New("state must be one of " + StateNames())
	case q.After != "" && !isCursor:
		return List{}, errors.New("after must be the field next of the previous page")
	}

	l := p.continued(q, now)
	if l == nil {
		l = q.apply(records.Statuses(), now)
		l.causes = q.Causes
	}
	rest := l.items
	if q.After != "" {
		first, found := slices.BinarySearchFunc(rest, after, func(a item, b place) int { return q.compare(a.place, b) })
		if found {
			first++
		}
		rest = rest[first:]
	}

	list := List{Rows: []Job{}, Total: l.total, Matched: l.matched, States: l.states, Machine: q.Machine}
	list.FoundStates, list.AlsoFailed = l.found, l.failed
	for i, it := range rest {
		if len(list.Rows)+len(list.Entries) == q.Limit {
			list.Next = rest[i-1].cursor()
			p.keep(q.Filter, l)
			break
		}
		record := records.Job(it.job.Key)
		if record == nil && it.line != nil { // the line outlives one of its jobs
			record = it.job.Job
		}
		switch {
		case record == nil:
		case q.Grouped:
			list.Entries = append(list.Entries, it.entry(record, Explained(record, now, l.causes)))
		default:
			list.Rows = append(list.Rows, Explained(record, now, l.causes))
		}
	}
	return list, nil
}

// continued returns the listing in which a further page continues, or nil.
func (p *Pager) continued(q Query, now time.Time) *listing {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.listings[q.Filter]
	if q.After == "" {
		delete(p.listings, q.Filter)
		return nil
	}
	if l == nil || now.Sub(l.made) > listingAge {
		return nil
	}
	return l
}

func (p *Pager) keep(f Filter, l *listing) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.listings == nil || len(p.listings) >= maxListings {
		p.listings = map[Filter]*listing{}
	}
	p.listings[f] = l
}
