package incidents

import (
	"encoding/json"
	"errors"
	"slices"
	"sort"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	// Format is the number of the rows' format in the file.
	Format = 1
	// MaxFile is the limit of the file in bytes. It has room for MaxRows twice, because it is compressed.
	MaxFile = 64 << 20
	// partRows is how many rows Changes returns at most.
	partRows = 400
)

// changeLog has the rows in the order of their stamps.
type changeLog struct {
	rows    []*row
	removed int // of them
	stamp   int64
}

func (l *changeLog) add(r *row) {
	if l.removed > len(l.rows)/2 {
		l.rows, l.removed = slices.DeleteFunc(l.rows, func(r *row) bool { return r.removed }), 0
	}
	l.stamp = max(l.stamp+1, time.Now().UnixMicro())
	r.stamp, l.rows = l.stamp, append(l.rows, r)
}

func (l *changeLog) remove(r *row) {
	r.removed = true
	l.removed++
}

// Stamp implements statefile.Table.
func (s *Store) Stamp() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changes.stamp
}

// Changes implements statefile.Table.
func (s *Store) Changes(after int64) (rows any, next int64, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.changes.rows
	first := sort.Search(len(all), func(i int) bool { return all[i].stamp > after })
	var part []row
	for _, r := range all[first:] {
		if r.removed {
			continue
		}
		if len(part) == partRows {
			more = true
			break
		}
		part = append(part, *r)
	}
	if part == nil {
		return nil, after, false
	}
	return part, part[len(part)-1].stamp, more
}

var errInvalidRow = errors.New("a row of the incidents is incomplete")

// Merge implements statefile.Table.
func (s *Store) Merge(rows json.RawMessage) error {
	var part []*row
	err := safedecode.Records.JSON(rows, &part)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(part, (*row).isInvalid) {
		return errInvalidRow
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range part {
		s.merge(r)
	}
	s.evict()
	return nil
}

func (r *row) isInvalid() bool {
	switch {
	case r == nil:
		return true
	case r.Incident != nil:
		return r.Note != nil || r.Horizon != nil || r.Incident.Key == "" || len(r.Incident.Runs) > jobs.MaxIncidentRuns
	case r.Note != nil:
		return r.Horizon != nil || r.Key == ""
	}
	return r.Horizon == nil
}

func (s *Store) merge(r *row) {
	dropped := s.horizon.Horizon.Dropped
	if r.Horizon != nil {
		if r.Horizon.Dropped > dropped {
			s.removeUpTo(r.Horizon.Dropped)
		}
		s.moveHorizon(*r.Horizon)
		return
	}

	old := s.find(r)
	wasDropped := old == nil && !r.isOpen() && r.time() <= dropped
	if wasDropped || old != nil && !r.supersedes(old) {
		return
	}
	s.insert(r, old)
	s.merged[r.label()] = true
}

// supersedes reports whether a row is a later version of another. An incident that has ended never opens again.
func (r *row) supersedes(old *row) bool {
	if r.isOpen() != old.isOpen() {
		return old.isOpen()
	}
	return r.Changed > old.Changed
}
