package history

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// sampledTriesMax is how many entries of failed tries a sample chooses from.
const sampledTriesMax = 20000

// A sampler keeps a limited number of requests that represent a whole time range. It divides the time into slots, and keeps
// each client's longest request of each kind in each slot. Whenever it has too many, it makes the slots twice as long.
type sampler[T any] struct {
	limit   int
	shift   int // a slot lasts 2^shift µs
	groups  map[sampleGroup]int
	kept    map[sampleSlot]sampled[T]
	offered int
}

type sampleGroup struct {
	client string // without its process ID
	kind   events.Kind
}

type sampleSlot struct {
	group int // 0 is shared by the groups that got no number
	time  int64
}

type sampled[T any] struct {
	length units.Micros
	at     units.Micros
	value  T
}

func newSampler[T any](limit int) *sampler[T] {
	return &sampler[T]{limit: max(1, limit), groups: map[sampleGroup]int{}, kept: map[sampleSlot]sampled[T]{}}
}

// add offers a request that ended at a Unix time. It calls value only if it keeps the request.
func (s *sampler[T]) add(client string, kind events.Kind, at, length units.Micros, value func() T) {
	group := sampleGroup{events.Program(client), kind}
	number := s.groups[group]
	if number == 0 && len(s.groups) < s.limit/4 {
		number = len(s.groups) + 1
		s.groups[sampleGroup{strings.Clone(group.client), kind}] = number
	}
	slot := sampleSlot{number, int64(max(0, at) >> s.shift)}
	s.offered++
	if s.wins(slot, length, at) {
		s.kept[slot] = sampled[T]{length, at, value()}
	}
	s.shrink()
}

// shrink makes the slots longer until the requests fit.
func (s *sampler[T]) shrink() {
	for len(s.kept) > s.limit {
		before := maps.Clone(s.kept)
		clear(s.kept)
		s.shift++
		for slot, request := range before {
			slot.time >>= 1
			if s.wins(slot, request.length, request.at) {
				s.kept[slot] = request
			}
		}
	}
}

// wins reports whether a request is longer than the one in a slot, if there is any.
func (s *sampler[T]) wins(slot sampleSlot, length, at units.Micros) bool {
	rival, isTaken := s.kept[slot]
	return !isTaken || cmp.Or(cmp.Compare(length, rival.length), cmp.Compare(at, rival.at)) > 0
}

func (s *sampler[T]) hasDropped() bool { return s.offered > len(s.kept) }

// values returns the kept requests, the newest first.
func (s *sampler[T]) values() (list []T) {
	newestFirst := func(a, b sampled[T]) int { return cmp.Compare(b.at, a.at) }
	for _, request := range slices.SortedFunc(maps.Values(s.kept), newestFirst) {
		list = append(list, request.value)
	}
	return list
}

// sampleJournal returns a sample of the holds that match a filter. Failures don't compete with the others.
func (s *Store) sampleJournal(f journal.Filter, limit int) (list []*journal.Record, isSampled bool) {
	ordinary, failures := newSampler[*journal.Record](limit), newSampler[*journal.Record](limit)
	for r := range s.journal.Newest(f) {
		holds := ordinary
		wentWrong := r.Kind != journal.Released || r.Errored || r.Has(journal.GaveUp) || isFailure(&events.Details{Outcome: r.Outcome})
		if wentWrong {
			holds = failures
		}
		length := max(r.To-r.From, units.Millis(r.Waited).Micros())
		holds.add(r.Name, endKinds[r.Kind], r.To, length, func() *journal.Record { return new(*r) })
	}
	return append(ordinary.values(), failures.values()...), ordinary.hasDropped() || failures.hasDropped()
}

// A sample keeps at most about limit of the entries that it is given. Failures get their room first, up to two thirds
// of it, and a grant stays with its end.
type sample struct {
	limit              int
	count              int
	all                []Event // while they fit
	failures, ordinary *sampler[[]Event]
}

func newSample(limit int) *sample {
	return &sample{limit: limit, failures: newSampler[[]Event](limit / 3), ordinary: newSampler[[]Event](limit / 2)}
}

// add offers all entries of one key, the newest first.
func (s *sample) add(entries []Event) {
	s.count += len(entries)
	if !s.isPartial() {
		s.all = append(s.all, entries...)
	}

	grants := map[uint64]*Event{}
	for i := range entries {
		if entries[i].Kind == events.Granted {
			grants[entries[i].Token] = &entries[i]
		}
	}
	for i := range entries {
		e := &entries[i]
		grant, hasGrant := grants[e.Token]
		switch {
		case hasGrant && slices.Contains(endKinds[:], e.Kind):
			s.offer(grant, e)
			delete(grants, e.Token)
		case e.Kind != events.Granted || hasGrant: // an end is listed before its grant
			s.offer(e, e)
		}
	}
}

// offer offers a request with its first and its last event, which can be the same one.
func (s *sample) offer(first, last *Event) {
	requests := s.ordinary
	if last.wentWrong() {
		requests = s.failures
	}
	requests.add(last.Client, last.Kind, last.At, max(first.Waited, last.Held).Micros(), func() []Event {
		if first == last {
			return []Event{*last}
		}
		return []Event{*first, *last}
	})
}

func (s *sample) isPartial() bool { return s.count > s.limit }

// events returns the sample, the newest first. It ends the sample.
func (s *sample) events() []Event {
	list := s.all
	if s.isPartial() {
		list = slices.Concat(s.failures.values()...)
		s.ordinary.limit = max(len(s.ordinary.groups)+1, (s.limit-len(list))/2) // slots of different groups never merge
		s.ordinary.shrink()
		list = append(list, slices.Concat(s.ordinary.values()...)...)
	}
	slices.SortFunc(list, newestFirst)
	return list
}

// wentWrong reports whether an event is a failure. Failed tries are too common for that.
func (e *Event) wentWrong() bool {
	isUnusualEnd := e.Kind == events.Forced || e.GaveUp()
	return isUnusualEnd || slices.Contains([]string{"expired", "failed", "errored", "timeout", "rejected"}, e.result())
}
