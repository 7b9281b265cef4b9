package service

import "iter"

// list is an intrusive doubly linked list. Adding an element allocates nothing. An element can be
// in several lists, with one link for each.
type list[T any] struct {
	head, tail *link[T]
	len        int
}

// link is an element's place in one list.
type link[T any] struct {
	before, after *link[T]
	element       *T // nil while it is in no list
}

func (k *link[T]) listed() bool { return k.element != nil }

// next returns the next element, or nil.
func (k *link[T]) next() *T { return k.after.get() }

// prev returns the previous element, or nil.
func (k *link[T]) prev() *T { return k.before.get() }

func (k *link[T]) get() *T {
	if k == nil {
		return nil
	}
	return k.element
}

// first returns the first element, or nil.
func (l *list[T]) first() *T { return l.head.get() }

// all iterates over the elements. The list must not change meanwhile.
func (l *list[T]) all() iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for k := l.head; k != nil && yield(k.element); k = k.after {
		}
	}
}

func (l *list[T]) pushBack(k *link[T], element *T) { l.insert(k, element, l.tail) }

// insert adds an element after before, or at the front if before is nil.
func (l *list[T]) insert(k *link[T], element *T, before *link[T]) {
	k.element, k.before = element, before
	if before != nil {
		k.after, before.after = before.after, k
	} else {
		k.after, l.head = l.head, k
	}
	if k.after != nil {
		k.after.before = k
	} else {
		l.tail = k
	}
	l.len++
}

// remove removes an element if it is in the list.
func (l *list[T]) remove(k *link[T]) {
	if !k.listed() {
		return
	}
	if k.before != nil {
		k.before.after = k.after
	} else {
		l.head = k.after
	}
	if k.after != nil {
		k.after.before = k.before
	} else {
		l.tail = k.before
	}
	*k = link[T]{}
	l.len--
}
