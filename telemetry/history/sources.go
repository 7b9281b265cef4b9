package history

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// source points to what is stored about one key, or about the server. No entry depends on the events of another key,
// so a timeline copies those of one key at a time, and keeps only what it answers.
type source struct {
	name    string
	log     []*Event
	entry   *key // may be nil
	holds   []*journal.Record
	tries   []*Event
	outages []Outage
}

// sources has the source of each key that a timeline may list.
type sources struct {
	list  []*source // in the order in which they were first used
	byKey map[string]*source
}

func (s *sources) of(key string) *source {
	found := s.byKey[key]
	if found == nil {
		found = &source{name: key}
		s.byKey[key] = found
		s.list = append(s.list, found)
	}
	return found
}

// gather finds the sources of a query. The timeline that it returns has no events yet.
func (s *Store) gather(q *Query) (Timeline, *reading, *sources) {
	t, r, log, keys := s.find(q)
	all := &sources{byKey: make(map[string]*source, len(keys))}
	if q.Current != nil || len(q.Sharing) > 0 {
		all.of(q.Key)
	}
	for _, k := range keys {
		all.of(k.name).entry = k
	}

	log = slices.DeleteFunc(log, func(e *Event) bool { return !q.hasKey(e.Key) })
	log = withRecorded(log, q.Job, q.Key, q.View)
	if q.Group {
		log = withStates(log, units.UnixMicros(time.Now()))
	}
	for _, e := range log {
		source := all.of(e.Key)
		source.log = append(source.log, e)
	}

	holds := s.namedHold(q.ID, q.hasKey)
	if !q.isOfServer() && q.target() == "" {
		holds, t.Sampled = s.holdsFor(q)
	}
	for _, hold := range holds {
		source := all.of(hold.Key)
		source.holds = append(source.holds, hold)
	}
	if q.listsHolds() {
		for _, e := range s.triesFor(q) {
			source := all.of(e.Key)
			source.tries = append(source.tries, e)
		}
	}
	return t, r, all
}

// readKey replaces the events of a reading with those of a source. If several places know a grant, the first one
// counts.
func (s *Store) readKey(r *reading, from *source, q *Query) {
	r.reset()
	r.addLog(from.log, q.Since, q.Until)
	if from.entry != nil {
		s.addEntry(r, from.entry, q)
	}
	if from.name == q.Key {
		s.addCurrent(r, q)
	}
	for _, hold := range from.holds {
		r.addRecord(hold)
	}
	if q.listsHolds() {
		r.addHolds()
	}
	for _, e := range from.tries {
		r.add(e)
	}
	r.all = appendOutages(r.all, from.outages)
}

// addEntry adds the last grants and skips of a key. It locks the store only for that key, so that a wide query doesn't
// hold up new events.
func (s *Store) addEntry(to *reading, k *key, q *Query) {
	s.mu.Lock()
	to.ofEntry = k.appendEvents(to.ofEntry[:0])
	s.mu.Unlock()
	for i := range to.ofEntry {
		e := &to.ofEntry[i]
		isWanted := q.ID != "" || q.isOfClient(e) && (q.Match == "" || q.inRange(e))
		if isWanted {
			to.add(e)
		}
	}
}

// addCurrent adds the grants of the query's key that haven't ended.
func (s *Store) addCurrent(to *reading, q *Query) {
	if q.Current != nil {
		to.add(new(q.Current.event(q.Key)))
	}
	for _, h := range s.withRealStarts(q.Sharing) {
		to.add(new(h.event(q.Key)))
	}
}
