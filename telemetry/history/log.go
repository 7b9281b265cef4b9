package history

import (
	"cmp"
	"iter"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// eventPart is the divisor for the share of unusual events in the memory: a quarter. Keys use the rest.
	eventPart = 4
	// reservePart is the divisor for what waits and rejections may take from the keys if failures fill that share.
	reservePart = 32
)

// room is a part of the log. Each has its own limits per minute, and no other room takes the memory of failures.
// The order is part of the stored format.
type room int

const (
	failureRoom   room = iota // also lost locks, deadlocks, nodes and operators' actions
	waitRoom                  // also the holds that caused the waits
	rejectionRoom             // also the topic "other"
	watchedRoom               // the failures of watched runs; see watched.go
	rooms
)

func (t Topic) room() room {
	switch t {
	case TopicWait:
		return waitRoom
	case TopicRejection, TopicOther:
		return rejectionRoom
	}
	return failureRoom
}

func (e *Event) room() room {
	if e.Kind == events.Watched {
		return watchedRoom
	}
	if e.isBackground() {
		return waitRoom
	}
	return e.Topic().room()
}

// isBackground reports whether a stored event is not unusual itself.
func (e *Event) isBackground() bool {
	return e.stoodBy() || e.Kind == kindHold || e.Tally != nil || e.wentWell()
}

// stoodBy reports whether the event is the wait of a standby. A rejection is a problem for a standby too.
func (e *Event) stoodBy() bool { return e.Standby && e.Topic() == TopicWait }

// eventLog has the unusual events. They never change, so a query can read them without the store's lock.
type eventLog struct {
	events [rooms][]*Event // in the order of their stamps
	bytes  [rooms]int
	lost   [rooms]units.Micros     // Unix time of the last event that was evicted or missed
	byTime map[units.Micros]*Event // by Event.At; without watched runs
	byRun  map[uint64]*Event       // the watched runs, by token
}

func (l *eventLog) size() int {
	return l.bytes[failureRoom] + l.bytes[waitRoom] + l.bytes[rejectionRoom] + l.bytes[watchedRoom]
}

func (l *eventLog) each() iter.Seq[*Event] {
	return func(yield func(*Event) bool) {
		for _, list := range l.events {
			for _, e := range list {
				if !yield(e) {
					return
				}
			}
		}
	}
}

func (l *eventLog) clone() []*Event { return slices.Concat(l.events[:]...) }

// after returns at least the first most events that were stored after a stamp, in that order. Events with the same stamp stay
// together, because a cursor can't separate them.
func (l *eventLog) after(stamp units.Micros, most int) (list []*Event, more bool) {
	stampOf := func(e *Event, stamp units.Micros) int { return cmp.Compare(e.stamp, stamp) }
	for _, all := range l.events {
		first, _ := slices.BinarySearchFunc(all, stamp+1, stampOf)
		all = all[first:]
		n := countWithStampsOf(all, most)
		list = append(list, all[:n]...)
		more = more || n < len(all)
	}

	slices.SortStableFunc(list, func(a, b *Event) int { return stampOf(a, b.stamp) })
	n := countWithStampsOf(list, most)
	return list[:n], more || n < len(list)
}

// countWithStampsOf returns how many of the sorted events have one of the stamps of the first most.
func countWithStampsOf(list []*Event, most int) int {
	n := min(most, len(list))
	for n < len(list) && list[n].stamp == list[n-1].stamp {
		n++
	}
	return n
}

// lose notes that events of any room up to a Unix time may be missing.
func (l *eventLog) lose(at units.Micros) {
	for r := range rooms {
		l.lost[r] = max(l.lost[r], at)
	}
}

// completeSince returns the Unix time from which on each event of a key and of some topics is kept or counted.
// No key and no topic mean all.
func (s *Store) completeSince(key string, topics ...Topic) units.Micros {
	if len(topics) == 0 {
		topics = Topics
	}
	uncounted, uncountedFailures := s.uncountedUntil(key)
	since := max(s.began, uncountedFailures)
	for _, t := range topics {
		since = max(since, s.log.lost[t.room()])
		if t == TopicFailure {
			since = max(since, s.log.lost[watchedRoom])
		}
		if t.room() != failureRoom {
			since = max(since, uncounted)
		}
	}
	return since
}

// keep stores a new event. It moves its time to a free microsecond, because the time identifies it.
func (s *Store) keep(e *Event) {
	for s.log.byTime[e.At] != nil {
		e.At++
	}
	s.put(e)
}

// copyOf returns the stored event with the same identity, or nil.
func (l *eventLog) copyOf(e *Event) *Event {
	if e.Kind == events.Watched {
		return l.byRun[e.Token]
	}
	return l.byTime[e.At]
}

// mergeEvent stores an event, unless the log has a copy that is as good.
func (s *Store) mergeEvent(e *Event) {
	known := s.log.copyOf(e)
	switch {
	case known == nil && s.isTooOld(e):
		s.log.lost[e.room()] = max(s.log.lost[e.room()], e.ended())
	case known == nil || e.improves(known):
		s.put(e)
	}
}

// isTooOld reports whether a copied event would push out a newer one. That one would arrive next, and so on, until the
// copy had pushed out the newest events too. A room is only roughly in the order of time, so its middle counts as well.
func (s *Store) isTooOld(e *Event) bool {
	r := e.room()
	list := s.log.events[r]
	isFull := s.log.bytes[r]+e.size() > s.capacity(r)
	return isFull && len(list) > 0 && e.At < min(list[0].At, list[len(list)/2].At)
}

// capacity returns how many bytes a room may use.
func (s *Store) capacity(r room) int {
	switch r {
	case failureRoom:
		return s.limit / eventPart
	case watchedRoom:
		return s.limit / watchedPart
	}
	other := s.log.bytes[waitRoom] + s.log.bytes[rejectionRoom] - s.log.bytes[r]
	return max(s.sharedCapacity()-other, s.sharedCapacity()/2)
}

// sharedCapacity returns how many bytes the waits and the rejections may use together.
func (s *Store) sharedCapacity() int {
	return max(s.capacity(failureRoom)-s.log.bytes[failureRoom], s.limit/reservePart)
}

// put stores an event in place of its copy, if it has one, and evicts the oldest ones if necessary.
func (s *Store) put(e *Event) {
	old := s.log.copyOf(e)
	if old != nil {
		s.remove(old)
	}
	r := e.room()
	e.stamp = s.stamp
	s.log.events[r] = append(s.log.events[r], e)
	s.log.bytes[r] += e.size()
	if r == watchedRoom {
		s.log.byRun[e.Token] = e
	} else {
		s.log.byTime[e.At] = e
	}
	s.noteState(e)

	// Only failures push out failures.
	for s.log.bytes[failureRoom] > s.capacity(failureRoom) {
		s.evictFrom(failureRoom)
	}

	for s.log.bytes[watchedRoom] > s.capacity(watchedRoom) {
		s.evictFrom(watchedRoom)
	}

	// Waits and rejections share what is left, and the larger of the two gives way.
	left := s.sharedCapacity()
	for s.log.bytes[waitRoom]+s.log.bytes[rejectionRoom] > left {
		if s.log.bytes[waitRoom] > s.log.bytes[rejectionRoom] {
			s.evictFrom(waitRoom)
		} else {
			s.evictFrom(rejectionRoom)
		}
	}
}

func (s *Store) evictFrom(r room) {
	first := s.log.events[r][0]
	s.log.lost[r] = max(s.log.lost[r], first.ended())
	s.log.events[r][0] = nil
	s.log.events[r] = s.log.events[r][1:]
	s.forget(first)
}

// remove searches from the end, because only recent events are replaced.
func (s *Store) remove(e *Event) {
	r := e.room()
	for i, other := range slices.Backward(s.log.events[r]) {
		if other == e {
			s.log.events[r] = slices.Delete(s.log.events[r], i, i+1)
			break
		}
	}
	s.forget(e)
}

func (s *Store) forget(e *Event) {
	s.log.bytes[e.room()] -= e.size()
	if e.Kind == events.Watched {
		delete(s.log.byRun, e.Token)
	} else {
		delete(s.log.byTime, e.At)
	}
	s.forgetState(e)
}
