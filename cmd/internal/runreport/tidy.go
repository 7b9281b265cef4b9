package runreport

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// notRecorded describes a stored result that no server will get.
func notRecorded(r *result, why any) string {
	return fmt.Sprintf("the result of %q from %s is not recorded: %v", r.key, r.ended.Wall.Format(time.RFC3339), why)
}

// loadFresh is load, but it drops a result that is damaged or too old, and then returns neither a result nor an error.
func (s *store) loadFresh(e entry, now moment) (*result, error) {
	r, err := s.load(e)
	switch {
	case isGone(err):
		return nil, nil
	case err == nil && now.since(r.ended) > MaxAge:
		return nil, s.drop(e, notRecorded(r, fmt.Sprintf("no server accepted it within %d days", MaxAge/(24*time.Hour))))
	case errors.Is(err, errDamaged), err != nil && s.fileAge(e, now) > MaxAge:
		return nil, s.drop(e, fmt.Sprintf("a result in %s is not recorded: %v", s.dir(), err))
	}
	return r, err
}

// tidy keeps the store within its limits. It covers all destinations, because some may never be used again.
func (s *store) tidy(now moment) {
	results := s.list(entry.isResult)
	for i, e := range results {
		r, err := s.loadFresh(e, now)
		isSurplus := len(results)-i > MaxResults
		switch {
		case r == nil && err == nil:
		case isSurplus && r == nil:
			_ = s.drop(e, fmt.Sprintf("a result in %s is not recorded: %v", s.dir(), err)) // the next run tries again
		case isSurplus:
			_ = s.drop(e, notRecorded(r, fmt.Sprintf("%s has reached its limit of %d results", s.dir(), MaxResults)))
		case r != nil: // the others are younger
			s.removeLeftovers(now)
			return
		}
	}
	s.removeLeftovers(now)
}

// removeLeftovers removes the files of crashed processes, and of the destinations that were written longest ago.
func (s *store) removeLeftovers(now moment) {
	var clusters []entry
	for _, e := range s.list(func(e entry) bool { return !e.isResult() && e.kind() != kindNote }) {
		switch {
		case e.kind() == kindCluster:
			clusters = append(clusters, e)
		case s.fileAge(e, now) <= MaxAge:
		case e.kind() == kindLock:
			s.removeLock(e)
		case e.kind() == kindNew, e.kind() == kindTrouble:
			s.remove(e)
		}
	}
	if len(clusters) <= maxDestinations {
		return
	}

	slices.SortFunc(clusters, func(a, b entry) int { return cmp.Compare(s.fileAge(a, now), s.fileAge(b, now)) })
	for _, e := range clusters[maxDestinations:] {
		s.remove(e)
	}
}

// removeLock removes a lock's file unless a sender has it.
func (s *store) removeLock(e entry) {
	unlock, err := s.lockFile(e)
	if err == nil {
		unlock()
	}
}
