package jobs

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/scope"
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
	Within scope.Scope // other jobs are not even counted
	Text   string      // part of the key
	State  State       // "" for all
	ByKey  bool        // otherwise the most urgent come first, and a job whose state changes can move to another page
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
	Rows    []Job  `json:"rows"`
	Total   int    `json:"total"`
	Matched int    `json:"matched"`
	States  Counts `json:"states"` // of all jobs
	Next    string `json:"next"`
}

// Compare orders jobs like a List: those that need attention by their urgency, and then by key.
func Compare(a, b Job) int { return Filter{}.compare(place{a.State, a.Key}, place{b.State, b.Key}) }

// rank is the same for all states that need no attention, so that rows don't jump with each run.
func rank(s State) int { return min(slices.Index(States, s), slices.Index(States, Running)) }

// place is what determines the position of a job in a list.
type place struct {
	state State
	key   string
}

func (f Filter) compare(a, b place) int {
	if f.ByKey || a.state == b.state {
		return cmp.Compare(a.key, b.key)
	}
	return cmp.Or(rank(a.state)-rank(b.state), cmp.Compare(a.key, b.key))
}

// listing is the result of a filter at one time. It never changes.
type listing struct {
	made    time.Time
	total   int
	states  Counts
	matches []place // in the filter's order
}

func (f Filter) apply(all []*Status, now time.Time) *listing {
	l := &listing{made: now, states: Count(nil)}
	for _, j := range all {
		if !f.Within.Contains(j.Key) {
			continue
		}
		l.total++
		state := j.State
		l.states[state]++
		hasState := f.State == "" || f.State == state
		if hasState && strings.Contains(j.Key, f.Text) {
			l.matches = append(l.matches, place{state, j.Key})
		}
	}
	slices.SortFunc(l.matches, f.compare)
	return l
}

// Pager returns pages of jobs. Only a first page examines all records, so reading all pages costs as much as their rows.
// The zero value is ready, and is safe for concurrent use.
type Pager struct {
	mu       sync.Mutex
	listings map[Filter]*listing
}

// Page returns a page. Its rows are current. Which jobs match, and their counts, may be as old as the first page.
func (p *Pager) Page(records Records, q Query, now time.Time) (List, error) {
	state, key, _ := strings.Cut(q.After, ":")
	switch {
	case q.State != "" && !slices.Contains(States, q.State):
		return List{}, errors.New("state must be one of " + StateNames())
	case q.After != "" && !slices.Contains(States, State(state)):
		return List{}, errors.New("after must be the field next of the previous page")
	}

	l := p.continued(q, now)
	if l == nil {
		l = q.apply(records.Statuses(), now)
	}
	rest := l.matches
	if q.After != "" {
		first, found := slices.BinarySearchFunc(rest, place{State(state), key}, q.compare)
		if found {
			first++
		}
		rest = rest[first:]
	}

	list := List{Rows: []Job{}, Total: l.total, Matched: len(l.matches), States: l.states}
	for i, match := range rest {
		if len(list.Rows) == q.Limit {
			list.Next = string(rest[i-1].state) + ":" + rest[i-1].key
			p.keep(q.Filter, l)
			break
		}
		record := records.Job(match.key)
		if record != nil {
			list.Rows = append(list.Rows, Explained(record, now, q.Causes))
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
