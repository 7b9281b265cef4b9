package history

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/internal/journal"
)

// foundMax is how many keys a search takes from the journal.
const foundMax = 2000

// KeysInJournal returns the most recently held keys that contain a text and match, in no order. The key that equals the text is
// always among them, if it matches.
func (s *Store) KeysInJournal(text string, matches func(key string) bool) (list []Use) {
	seen := map[string]bool{}
	isWanted := func(r *journal.Record) bool { return strings.Contains(r.Key, text) && !seen[r.Key] && matches(r.Key) }
	collect := func(f journal.Filter, most int) {
		for r := range s.journal.Newest(f) {
			if !seen[r.Key] {
				seen[r.Key] = true
				list = append(list, Use{r.Key, r.To})
			}
			if len(list) >= most {
				return
			}
		}
	}
	collect(journal.Filter{Key: text, Where: isWanted}, 1)
	collect(journal.Filter{Hint: text, Where: isWanted}, foundMax)
	return list
}

// Keys returns the keys that have an entry or an unusual event, in no order. A key can appear several times.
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

	// A program that uses each key only once may be among the last holders of none.
	counted := map[string]int{}
	for at := s.clients.Front(); at != nil; at = at.Next() {
		k := at.Value.(*key)
		for _, m := range k.minutes {
			counted[k.client().Name] += int(m.Granted)
		}
	}
	for name, n := range counted {
		if name != "" && n > grants[name] && strings.Contains(name, text) {
			grants[name] = n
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
