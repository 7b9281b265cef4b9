package requests

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// maxNames limits each map of Names.
const maxNames = 4096

// Names are the names in the counts, each with the approximate Unix time of its last use.
type Names struct{ Patterns, Programs, Clients map[string]units.Millis }

// Names returns the most recently used names that match, from all the time that is kept.
func (s *Store) Names(within scope.Scope, matches func(name string) bool) Names {
	s.reading.Lock()
	defer s.reading.Unlock()
	r := s.newReading(Query{From: time.UnixMilli(0), To: time.Now(), Within: within})
	n := Names{map[string]units.Millis{}, map[string]units.Millis{}, map[string]units.Millis{}}
	for _, b := range slices.Backward(r.buckets) {
		add := func(names map[string]units.Millis, name string) {
			isNew := name != "" && names[name] == 0
			if isNew && len(names) < maxNames && matches(name) {
				names[name] = b.From
			}
		}
		r.each(b, clientsTable, func(l labels, _ *sums) {
			if !l.isRest() {
				add(n.Patterns, l[patternLabel])
			}
			add(n.Programs, l[programLabel])
			add(n.Clients, l[clientLabel])
		})
	}
	return n
}
