package httpapi

import "sync/atomic"

// latest remembers the text of the last value that it has formatted, for a value that rarely changes between requests.
type latest[T comparable] struct {
	toText func(T) string
	last   atomic.Pointer[formatted[T]]
}

type formatted[T any] struct {
	value T
	text  string
}

func (l *latest[T]) format(value T) string {
	last := l.last.Load()
	if last == nil || last.value != value {
		last = &formatted[T]{value, l.toText(value)}
		l.last.Store(last)
	}
	return last.text
}
