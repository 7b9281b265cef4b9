package history

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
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
			use.At = startOf(k.minutes[n-1].Minute)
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

// keysMatching returns the entries of the keys that match a pattern, the last changed one first. The caller must hold the lock.
func (s *Store) keysMatching(pattern string) (list []*key) {
	for at := s.recent.Front(); at != nil; at = at.Next() {
		k := at.Value.(*key)
		if !k.isClient() && matchesKey(pattern, k.name) {
			list = append(list, k)
		}
	}
	return list
}

// recentMax is how many holds and how many entries RecentKeys examines.
const recentMax = 4096

// RecentKeys returns up to most of the matching keys whose holds have ended last, the newest first. Unlike a search, it is cheap
// enough to be polled.
func (s *Store) RecentKeys(matches func(key string) bool, most int) (list []Use) {
	ended := s.lastEnds(matches)
	examined := 0
	for r := range s.journal.Newest(journal.Filter{Where: isHold}) {
		if matches(r.Key) {
			ended[r.Key] = max(ended[r.Key], r.To)
		}
		examined++
		if examined == recentMax {
			break
		}
	}
	for key, at := range ended {
		list = append(list, Use{key, at})
	}
	slices.SortFunc(list, func(a, b Use) int { return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(a.Key, b.Key)) })
	return list[:min(most, len(list))]
}

// lastEnds returns when the last hold of each recently changed entry ended. A busy key can fill the journal's newest blocks alone.
func (s *Store) lastEnds(matches func(key string) bool) map[string]units.Micros {
	s.mu.Lock()
	defer s.mu.Unlock()
	ended := map[string]units.Micros{}
	at := s.recent.Front()
	for range min(recentMax, s.recent.Len()) {
		k := at.Value.(*key)
		at = at.Next()
		var last units.Micros
		for i := range k.holders {
			last = max(last, k.holders[i].Ended)
		}
		if last > 0 && matches(k.name) {
			ended[k.name] = last
		}
	}
	return ended
}

// Use says when a key was used.
type Use struct {
	Key string
	At  units.Micros // Unix time; up to a minute early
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
