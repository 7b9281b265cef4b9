// Package incidents stores the incidents of jobs, which are the problems that need a person's attention. Its Store is a
// statefile.Table, so the nodes save it to disk and copy it from each other. Only package board, on the leader, decides which
// incidents it contains.
package incidents

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// Limits of a Store. They never remove an open incident.
const (
	MaxAge    = 90 * 24 * time.Hour // after its end
	MaxPerJob = 100
	MaxRows   = 100_000 // incidents and notes

	// evictedPart is the part of MaxRows that a full store removes at once, because finding the oldest rows takes time.
	evictedPart = 16
)

// Store has the incidents and the notes of jobs by their labels. It is safe for concurrent use.
//
// Invariant: a job has at most one open incident. The store has each incident that has ended after its horizon, as far as
// the limit for each job allows.
type Store struct {
	mu      sync.Mutex
	byKey   map[string]*history
	rows    int
	horizon *row
	changes changeLog
	merged  map[string]bool // the keys for Merged
}

// history is what a store has about one job.
type history struct {
	incidents []*row // the newest first
	note      *row
}

// row is the unit in which a store is saved and copied. It has an incident, a note or the horizon.
type row struct {
	Key      string         `json:"key,omitempty"` // of a note
	Changed  time.Duration  `json:"changed"`       // the leader's Unix time; it rises with each change of the row
	Incident *jobs.Incident `json:"incident,omitempty"`
	Note     *jobs.Note     `json:"note,omitempty"`
	Horizon  *horizon       `json:"horizon,omitempty"`

	stamp   int64
	removed bool // or replaced
}

// horizon says how far back a store reaches, in Unix times.
type horizon struct {
	Began   time.Duration `json:"began"`             // when a leader first stored incidents
	Dropped time.Duration `json:"dropped,omitempty"` // rows up to this time were removed
}

// New returns an empty store.
func New() *Store {
	return &Store{byKey: map[string]*history{}, horizon: &row{Horizon: &horizon{}}, merged: map[string]bool{}}
}

// Memory returns what the store knows about a job.
func (s *Store) Memory(label string) (m jobs.Memory) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.byKey[label]
	if h == nil {
		return m
	}
	if h.note != nil {
		m.Note = *h.note.Note
	}
	if len(h.incidents) > 0 {
		m.Last = h.incidents[max(0, slices.IndexFunc(h.incidents, (*row).isOpen))].Incident
	}
	return m
}

// Put stores a new or changed incident at a Unix time.
func (s *Store) Put(i *jobs.Incident, now time.Duration) { s.put(&row{Incident: i}, now) }

// PutNote stores the note of a job at a Unix time.
func (s *Store) PutNote(label string, n jobs.Note, now time.Duration) {
	s.put(&row{Key: label, Note: &n}, now)
}

func (s *Store) put(r *row, now time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r.Changed = now
	old := s.find(r)
	if old != nil {
		r.Changed = max(now, old.Changed+1)
	}
	s.insert(r, old)
	s.evict()
}

// Open returns the open incidents.
func (s *Store) Open() (list []*jobs.Incident) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.byKey {
		i := slices.IndexFunc(h.incidents, (*row).isOpen)
		if i >= 0 {
			list = append(list, h.incidents[i].Incident)
		}
	}
	return list
}

// Merged returns the labels of the jobs that Merge has changed since the last call.
func (s *Store) Merged() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	labels := slices.Collect(maps.Keys(s.merged))
	clear(s.merged)
	return labels
}

// Past returns the incidents of a job at a Unix time.
func (s *Store) Past(label string, now time.Duration) jobs.Past {
	s.mu.Lock()
	defer s.mu.Unlock()
	reach := s.horizon.Horizon
	p := jobs.Past{Since: min(now, max(cmp.Or(reach.Began, now), reach.Dropped, now-MaxAge))}
	h := s.byKey[label]
	if h == nil {
		return p
	}
	for _, r := range h.incidents {
		if r.isOpen() || r.Incident.End > now-MaxAge {
			p.Incidents = append(p.Incidents, r.Incident)
		}
	}
	if len(h.incidents) >= MaxPerJob {
		p.Since = max(p.Since, h.incidents[len(h.incidents)-1].Incident.Since)
	}
	return p
}

// Tidy notes that a leader stores incidents at a Unix time, and removes what is older than MaxAge.
func (s *Store) Tidy(now time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.moveHorizon(horizon{Began: now, Dropped: s.removeUpTo(now - MaxAge)})
}

func (r *row) isOpen() bool { return r.Incident != nil && r.Incident.End == 0 }

func (r *row) label() string {
	if r.Incident != nil {
		return r.Incident.Key
	}
	return r.Key
}

// time returns the Unix time from which a row's age counts.
func (r *row) time() time.Duration {
	if r.Incident != nil && !r.isOpen() {
		return r.Incident.End
	}
	return r.Changed
}

// find returns the row that another one would replace, or nil.
func (s *Store) find(r *row) *row {
	h := s.byKey[r.label()]
	switch {
	case h == nil:
		return nil
	case r.Note != nil:
		return h.note
	}
	i, found := h.search(r)
	if !found {
		return nil
	}
	return h.incidents[i]
}

func (h *history) search(r *row) (i int, found bool) {
	return slices.BinarySearchFunc(h.incidents, r, func(a, b *row) int { return cmp.Compare(b.Incident.Start, a.Incident.Start) })
}

// insert adds a row instead of old, which may be nil.
func (s *Store) insert(r, old *row) {
	h := s.byKey[r.label()]
	if h == nil {
		h = new(history)
		s.byKey[r.label()] = h
	}
	s.remove(old)
	s.rows++
	s.changes.add(r)
	if r.Note != nil {
		h.note = r
		return
	}

	i, found := h.search(r)
	if found {
		h.incidents[i] = r
	} else {
		h.incidents = slices.Insert(h.incidents, i, r)
	}
	s.closeDuplicate(h)
	if len(h.incidents) > MaxPerJob {
		s.removeOldest(h)
	}
}

// closeDuplicate ends the older of two open incidents. A leader has opened the other before it had copied that one.
func (s *Store) closeDuplicate(h *history) {
	newer := slices.IndexFunc(h.incidents, (*row).isOpen)
	for _, r := range h.incidents[newer+1:] {
		if r.isOpen() {
			end := h.incidents[newer].Incident.Start
			s.insert(&row{Changed: r.Changed, Incident: r.Incident.Closed(jobs.ByChange, end)}, r)
			return
		}
	}
}

func (s *Store) removeOldest(h *history) {
	i := len(h.incidents) - 1
	if h.incidents[i].isOpen() { // a clock has stepped back
		i--
	}
	s.remove(h.incidents[i])
	h.incidents = slices.Delete(h.incidents, i, i+1)
}

// remove accounts for a row that leaves its history. r may be nil.
func (s *Store) remove(r *row) {
	if r != nil {
		s.rows--
		s.changes.remove(r)
	}
}

// evict makes room in a full store.
func (s *Store) evict() {
	if s.rows <= MaxRows {
		return
	}
	var times []time.Duration
	for _, r := range s.changes.rows {
		if !r.removed && !r.isOpen() && r.Horizon == nil {
			times = append(times, r.time())
		}
	}
	if len(times) == 0 {
		return
	}
	slices.Sort(times)
	s.moveHorizon(horizon{Dropped: s.removeUpTo(times[min(len(times)-1, MaxRows/evictedPart)])})
}

// removeUpTo removes the notes and the closed incidents up to a Unix time. It returns the latest of their times, or 0.
func (s *Store) removeUpTo(limit time.Duration) (latest time.Duration) {
	for label, h := range s.byKey {
		for _, r := range append([]*row{h.note}, h.incidents...) {
			if r != nil && !r.isOpen() && r.time() <= limit {
				latest = max(latest, r.time())
				s.remove(r)
			}
		}
		h.incidents = slices.DeleteFunc(h.incidents, func(r *row) bool { return r.removed })
		if h.note != nil && h.note.removed {
			h.note = nil
		}
		if h.note == nil && len(h.incidents) == 0 {
			delete(s.byKey, label)
			delete(s.merged, label)
		}
	}
	return latest
}

// moveHorizon combines the store's horizon with another, whose times may be 0.
func (s *Store) moveHorizon(other horizon) {
	own := *s.horizon.Horizon
	next := horizon{Began: min(cmp.Or(own.Began, other.Began), cmp.Or(other.Began, own.Began)), Dropped: max(own.Dropped, other.Dropped)}
	if next == own {
		return
	}
	s.changes.remove(s.horizon)
	s.horizon = &row{Horizon: &next}
	s.changes.add(s.horizon)
}
