package problems

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

const (
	// Name and Format identify the Store among the tables of package statefile.
	Name   = "problems"
	Format = 1
	// Minor makes that format 1.3. The additions are optional fields and values of causes and facts.
	Minor = 3
	// MaxFile is the limit of the file in bytes.
	MaxFile = 32 << 20
	// partRows is how many rows Changes returns at most.
	partRows = 25
)

// row is what the nodes copy and save. It has one of its two fields.
type row struct {
	Episode  *Episode  `json:"episode,omitempty"`
	Coverage *Coverage `json:"coverage,omitempty"`

	stamp int64
}

// Stamp implements statefile.Table.
func (s *Store) Stamp() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stamp
}

// Changes implements statefile.Table.
func (s *Store) Changes(after int64) (rows any, next int64, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if after >= s.stamp {
		return nil, after, false
	}
	var changed []row
	for _, e := range s.episodes {
		if e.stamp > after {
			changed = append(changed, row{Episode: e.Episode, stamp: e.stamp})
		}
	}
	if s.covered > after {
		changed = append(changed, row{Coverage: new(s.coverage), stamp: s.covered})
	}
	if changed == nil {
		return nil, after, false
	}
	slices.SortFunc(changed, func(a, b row) int { return cmp.Compare(a.stamp, b.stamp) })
	part := changed[:min(len(changed), partRows)]
	return part, lastOf(part).stamp, len(part) < len(changed)
}

var errInvalidRow = errors.New("a row of the problems is incomplete")

// Merge implements statefile.Table. It skips the episodes whose symptom only a later version knows.
func (s *Store) Merge(rows json.RawMessage) error {
	var part []row
	err := safedecode.Records.JSON(rows, &part)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(part, row.isInvalid) {
		return errInvalidRow
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range part {
		if r.Coverage != nil {
			s.cover(*r.Coverage)
			continue
		}
		old := s.episodes[r.Episode.ID]
		isNewer := old.Episode == nil || old.Version < r.Episode.Version
		if isNewer && r.Episode.Symptom.rank() > 0 {
			s.episodes[r.Episode.ID] = storedEpisode{Episode: r.Episode, stamp: s.nextStamp()}
		}
	}
	s.trim()
	return nil
}

func (r row) isInvalid() bool {
	e := r.Episode
	if e == nil {
		return r.Coverage == nil
	}
	lacksFact := e.Symptom == OfServer && e.Fact == nil
	lacksParts := !e.Withdrawn && (lacksFact || len(e.Counts) == 0)
	return r.Coverage != nil || e.ID == "" || lacksParts || len(e.Counts) > maxCounts
}
