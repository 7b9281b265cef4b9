package history

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// clientName appends the name of the entry in Store.keys that counts for a client: its address without the port, a
// space, and its program. No key has a space.
func clientName(to []byte, h lock.Holder) []byte {
	to = append(to, hostOf(h.Addr)...)
	to = append(to, ' ')
	return append(to, events.Program(h.Name)...)
}

func hostOf(address string) string { return address[:max(0, strings.LastIndexByte(address, ':'))] }

// isClient reports whether the entry has the counts of a client, and nothing else.
func (k *key) isClient() bool { return strings.Contains(k.name, " ") }

// client returns whom an entry with the counts of a client is about.
func (k *key) client() lock.Holder {
	host, program, _ := strings.Cut(k.name, " ")
	return lock.Holder{Name: program, Addr: host + ":0"}
}

func (k *key) mostMinutes() int {
	if k.isClient() {
		return clientMinutes
	}
	return keyMinutes
}

// countForClient counts an event for its client. The last holders of keys can't replace that: others displace them.
func (s *Store) countForClient(e *events.Event, at units.Micros, t taken) {
	isEnd := e.Kind == events.Released || e.Kind == events.Forced || e.Kind == events.Expired
	isCounted := isEnd || isWait(e.Kind) || e.Kind == events.Watched
	if !isCounted {
		return
	}
	s.name = clientName(s.name[:0], e.Holder)
	k := s.keys[string(s.name)] // without an allocation
	if k == nil {
		k = s.key(string(s.name))
	}
	before := k.size()
	if isEnd {
		k.minutes.at(s.rowAt(at-units.MicrosOf(e.Held)), clientMinutes).Granted++
	}
	if t.fate == tallied { // a tally doesn't know its clients
		t.fate = omitted
	}
	k.minutes.at(s.rowAt(at), clientMinutes).count(e, t)
	s.noteCount(k, at)
	s.changed(k, before)
}

// countsOf returns the counts of a query's keys, of its program, or of all keys, the newest minute first. It also returns
// from which Unix time on they count everything.
func (s *Store) countsOf(q *Query) (list []Minute, counted units.Micros) {
	var rows minutes
	known := max(s.began, s.pushed) // an entry that is missing was not used since then
	switch {
	case q.Client == nil && q.Match != "":
		for _, k := range s.keysMatching(q.Match) {
			rows = append(rows, k.minutes.since(q.Since)...)
			known = max(known, k.since, k.minutes.completeSince(keyMinutes))
		}
	case q.Client == nil && q.Key == "":
		rows, known = s.all.since(q.Since), max(s.began, s.all.completeSince(dayMinutes))
	case q.Client == nil:
		if k := s.keys[q.Key]; k != nil {
			rows, known = k.minutes.since(q.Since), max(k.since, k.minutes.completeSince(keyMinutes))
		}
	case q.Program != nil && !q.selectsKeys():
		known = max(s.began, s.pushedClient)
		for at := s.clients.Front(); at != nil; at = at.Next() {
			if k := at.Value.(*key); q.Program(k.client()) {
				rows = append(rows, k.minutes.since(q.Since)...)
				known = max(known, k.minutes.completeSince(clientMinutes))
			}
		}
	default:
		return nil, 0
	}

	// A minute without events has zero counts if a node was serving.
	for _, served := range s.all.since(max(q.Since, known)) {
		rows = append(rows, Minute{Minute: served.Minute, Writer: s.writer})
	}
	slices.SortFunc(rows, func(a, b Minute) int { return a.row().compare(b.row()) })
	list = rows.sums()
	slices.Reverse(list)
	return list, max(known, s.countedSince())
}

// countedSince returns the Unix time since which all events were counted, with their outcomes and clients.
// Earlier releases counted neither.
func (s *Store) countedSince() (since units.Micros) {
	if s.missed != 0 {
		since = startOf(minuteOf(s.missed) + 1)
	}
	for _, m := range s.all {
		if m.Writer == 0 {
			since = max(since, startOf(m.Minute+1))
		}
	}
	return since
}
