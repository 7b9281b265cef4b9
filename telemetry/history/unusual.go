package history

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// Unusual is a cheaper Activity for callers that poll. It reads only the stored events of the query's topics, keys and range,
// and returns no counts, buckets, pile-ups or outages. The query's text and view don't apply.
func (s *Store) Unusual(q ActivityQuery) Activity {
	q.View = View{}
	a, r, log, _ := s.activityOf(&q)
	log = slices.DeleteFunc(log, func(e *Event) bool { return !slices.Contains(q.Topics, e.Topic()) || !q.hasKey(e.Key) })
	a.Standbys = map[string][]*Event{}
	for _, e := range log {
		if e.stoodBy() {
			a.Standbys[e.Key] = append(a.Standbys[e.Key], e)
		}
	}
	log = withStates(log, units.UnixMicros(time.Now()))
	log = slices.DeleteFunc(log, func(e *Event) bool { return !e.overlaps(q.From, q.To) })
	slices.Reverse(log) // most of them were in the order of their times
	slices.SortFunc(log, func(x, y *Event) int { return cmp.Compare(y.At, x.At) })
	if limit := max(1, q.Limit); len(log) > limit {
		log = log[:limit]
		a.More = log[limit-1].At
	}

	r.all = make([]Event, 0, len(log))
	for _, stored := range log {
		e := *stored
		e.logged = e.At
		r.add(&e)
	}
	a.Omitted += r.unlisted(q.From, q.To)
	a.Events = slices.DeleteFunc(joined(lastAttempts(r.all)), func(e Event) bool { return e.isBackground() })
	nameOutages(a.Events, s.Outages(0))
	s.explainLosses(a.Events, q.Holders)
	return a
}
