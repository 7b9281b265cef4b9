// Package due implements a priority queue of deadlines, for leases and waits. See Queue.
package due

import (
	"iter"
	"time"
)

// Slot is an item's position in a Queue. A type becomes an Item by embedding a Slot.
type Slot struct {
	at    time.Duration
	order uint64 // breaks ties between equal times
	index int32  // index in the heap plus one; 0 if not queued
}

func (s *Slot) slot() *Slot { return s }

// DueAt returns the time from the last call of Queue.Add.
func (s *Slot) DueAt() time.Duration { return s.at }

// Order returns the order from the last call of Queue.Add.
func (s *Slot) Order() uint64 { return s.order }

// Queued reports whether the item is in a queue.
func (s *Slot) Queued() bool { return s.index != 0 }

// Item is a pointer to a type that embeds Slot. An item can be in one queue at a time.
type Item interface{ slot() *Slot }

// Queue is a min-heap of items, sorted by due time and then by order. The zero value is an empty
// queue. If all orders differ, the sequence depends only on the items, not on how they were added.
// So replicas with the same items get them in the same sequence.
//
// Items can be removed at any time. With short locks and long leases, entries that stay until they
// are due would outnumber the active ones by thousands to one.
type Queue[T Item] struct{ items []entry[T] }

// Len returns the number of items.
func (q *Queue[T]) Len() int { return len(q.items) }

// All iterates over the items, in no particular order. The queue must not change meanwhile.
func (q *Queue[T]) All() iter.Seq[T] {
	return func(yield func(T) bool) {
		for i := range q.items {
			if !yield(q.items[i].item) {
				return
			}
		}
	}
}

// Add adds an item that is due at the given time. It panics if the item is already queued.
func (q *Queue[T]) Add(item T, at time.Duration, order uint64) {
	s := item.slot()
	if s.index != 0 {
		panic("due: item added twice")
	}
	s.at, s.order = at, order
	q.items = append(q.items, entry[T]{})
	q.up(len(q.items)-1, entry[T]{at, order, item})
}

// Remove removes an item. It does nothing if the item is not queued.
func (q *Queue[T]) Remove(item T) {
	s := item.slot()
	if s.index == 0 {
		return
	}
	free, end := int(s.index)-1, len(q.items)-1
	s.index = 0
	last := q.items[end]
	q.items[end] = entry[T]{} // for the garbage collector
	q.items = q.items[:end]
	if free < end {
		q.up(q.down(free), last)
	}
}

// First returns the item that is due first, without removing it.
func (q *Queue[T]) First() (item T, ok bool) {
	if len(q.items) == 0 {
		return item, false
	}
	return q.items[0].item, true
}

// Next returns the time at which the first item is due.
func (q *Queue[T]) Next() (at time.Duration, ok bool) {
	if len(q.items) == 0 {
		return 0, false
	}
	return q.items[0].at, true
}

// entry is an item with a copy of its order. Without it, most comparisons would wait for the item's
// memory.
type entry[T Item] struct {
	at    time.Duration
	order uint64
	item  T
}

func (e *entry[T]) before(f *entry[T]) bool {
	return e.at < f.at || e.at == f.at && e.order < f.order
}

func (q *Queue[T]) set(i int, e entry[T]) {
	q.items[i] = e
	e.item.slot().index = int32(i) + 1
}

// up puts an entry into the free place i, or closer to the front.
func (q *Queue[T]) up(i int, e entry[T]) {
	for i > 0 {
		parent := (i - 1) / 2
		if !e.before(&q.items[parent]) {
			break
		}
		q.set(i, q.items[parent])
		i = parent
	}
	q.set(i, e)
}

// down moves the free place i down to a leaf, and returns its new index.
func (q *Queue[T]) down(i int) int {
	for {
		child := 2*i + 1
		if child >= len(q.items) {
			return i
		}
		if child+1 < len(q.items) && q.items[child+1].before(&q.items[child]) {
			child++
		}
		q.set(i, q.items[child])
		i = child
	}
}
