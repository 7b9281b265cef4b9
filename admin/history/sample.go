package history

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/internal/journal"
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
	dropped bool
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
	length int64
	at     int64
	value  T
}

func newSampler[T any](limit int) *sampler[T] {
	return &sampler[T]{limit: max(1, limit), groups: map[sampleGroup]int{}, kept: map[sampleSlot]sampled[T]{}}
}

// add offers a request that ended at a Unix time in µs.
func (s *sampler[T]) add(client string, kind events.Kind, at, length int64, value T) {
	group := sampleGroup{events.Program(client), kind}
	number := s.groups[group]
	if number == 0 && len(s.groups) < s.limit/4 {
		number = len(s.groups) + 1
		s.groups[sampleGroup{strings.Clone(group.client), kind}] = number
	}
	s.keepLonger(sampleSlot{number, max(0, at) >> s.shift}, sampled[T]{length, at, value})

	for len(s.kept) > s.limit {
		before := maps.Clone(s.kept)
		clear(s.kept)
		s.shift++
		for slot, request := range before {
			s.keepLonger(sampleSlot{slot.group, slot.time >> 1}, request)
		}
	}
}

func (s *sampler[T]) keepLonger(slot sampleSlot, request sampled[T]) {
	rival, isTaken := s.kept[slot]
	s.dropped = s.dropped || isTaken
	isBetter := cmp.Or(cmp.Compare(request.length, rival.length), cmp.Compare(request.at, rival.at)) > 0
	if !isTaken || isBetter {
		s.kept[slot] = request
	}
}

// sampleJournal adds a sample of the holds that match a filter. Failures don't compete with the others.
func (s *Store) sampleJournal(to *reading, f journal.Filter, limit int) {
	ordinary, failures := newSampler[journal.Record](limit), newSampler[journal.Record](limit)
	for r := range s.journal.Newest(f) {
		holds := ordinary
		wentWrong := r.Kind != journal.Released || r.Errored || r.Has(journal.GaveUp) || isFailure(&events.Details{Outcome: r.Outcome})
		if wentWrong {
			holds = failures
		}
		holds.add(r.Name, endKinds[r.Kind], r.To, max(r.To-r.From, 1000*int64(r.Waited)), *r)
	}
	for _, holds := range []*sampler[journal.Record]{ordinary, failures} {
		for _, hold := range holds.kept {
			to.addRecord(&hold.value)
		}
	}
	to.sampled = ordinary.dropped || failures.dropped
}

// sample returns at most about limit of some events, in their order. Failures get their room first, up to two thirds of it,
// and a grant stays with its end.
func (r *reading) sample(all []Event, limit int) []Event {
	if len(all) <= limit {
		return all
	}
	grants := map[uint64]int{}
	for i := range all {
		if all[i].Kind == events.Granted {
			grants[all[i].Token] = i
		}
	}
	var requests [][2]int // the indexes of the first and the last event
	for i := range all {
		grant, hasGrant := grants[all[i].Token]
		switch {
		case hasGrant && slices.Contains(endKinds[:], all[i].Kind):
			requests = append(requests, [2]int{grant, i})
			delete(grants, all[i].Token)
		case all[i].Kind != events.Granted || hasGrant: // an end is listed before its grant
			requests = append(requests, [2]int{i, i})
		}
	}

	chosen := map[int]bool{}
	choose := func(failures bool, most int) {
		s := newSampler[[2]int](most)
		for _, request := range requests {
			first, last := &all[request[0]], &all[request[1]]
			if last.wentWrong() == failures {
				s.add(last.Client, last.Kind, last.At, max(first.Waited, last.Held), request)
			}
		}
		for _, request := range s.kept {
			chosen[request.value[0]], chosen[request.value[1]] = true, true
		}
	}
	choose(true, limit/3)
	choose(false, (limit-len(chosen))/2)

	r.sampled = true
	list := make([]Event, 0, len(chosen))
	for _, i := range slices.Sorted(maps.Keys(chosen)) {
		list = append(list, all[i])
	}
	return list
}

// wentWrong reports whether an event is a failure. Failed tries are too common for that.
func (e *Event) wentWrong() bool {
	isUnusualEnd := e.Kind == events.Forced || e.GaveUp()
	return isUnusualEnd || slices.Contains([]string{"expired", "failed", "errored", "timeout", "rejected"}, e.result())
}
