package history

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/events"
)

// Keys returns the keys that have a history, in no order. A key can appear several times.
func (s *Store) Keys() []Use {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := make([]Use, 0, len(s.keys))
	for _, k := range s.keys {
		if k.isClient() {
			continue
		}
		use := Use{Key: k.name}
		if n := len(k.minutes); n > 0 {
			use.At = int64(k.minutes[n-1].Minute) * 60e6
		}
		if len(k.holders) > 0 {
			use.At = max(use.At, k.holders[k.newest].lastSeen())
		}
		list = append(list, use)
	}
	for e := range s.log.each() {
		if e.Key != "" && s.keys[e.Key] == nil {
			list = append(list, Use{e.Key, e.At})
		}
	}
	return list
}

// Use says when a key was used.
type Use struct {
	Key string
	At  int64 // Unix time in µs; up to a minute early
}

// Programs returns the number of known grants of each program (events.Program) whose clients' names
// contain a text.
func (s *Store) Programs(text string) map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	grants := map[string]int{}
	for _, k := range s.keys {
		for i := range k.holders {
			if name := k.holders[i].Client; name != "" && strings.Contains(name, text) {
				grants[events.Program(name)]++
			}
		}
	}
	return grants
}

// InTrace returns up to most unusual events that belong to a trace, the newest first.
func (s *Store) InTrace(id string, most int) (found []Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for e := range s.log.each() {
		if e.Details != nil && e.Details.Trace == id && e.Kind != kindHold {
			found = append(found, *e)
		}
	}
	slices.SortFunc(found, newestFirst)
	return found[:min(most, len(found))]
}
