package httpapi

import (
	"container/list"
	"sync"
)

// window limits how many entries of the batches of one operation are in progress. Each needs a slot, and the batches
// that wait get free slots in turn. So a small batch doesn't wait for the end of a large one.
//
// Invariant: used is the sum of all shares' held slots, and at most size. A share is in waiting while it wants slots,
// which happens only if used equals size.
type window struct {
	size int

	mu      sync.Mutex // never held during a wait, because the service calls free under its own lock
	used    int
	waiting list.List // of *share
}

// share is the part of one batch in a window.
type share struct {
	window  *window
	offered chan struct{} // gets a value when untaken rises from 0

	// Guarded by window.mu.
	wanted, held int
	untaken      int           // the part of held that take hasn't returned yet
	place        *list.Element // in window.waiting, while it wants slots
}

// join asks for one slot for each entry of a batch. The caller must call leave.
func (w *window) join(entries int) *share {
	s := &share{window: w, offered: make(chan struct{}, 1), wanted: entries}
	w.mu.Lock()
	defer w.mu.Unlock()
	s.place = w.waiting.PushBack(s)
	w.deal()
	return s
}

// deal gives the free slots to the waiting shares. It needs mu.
func (w *window) deal() {
	for w.used < w.size && w.waiting.Len() > 0 {
		s := w.waiting.Front().Value.(*share)
		w.used++
		s.held++
		s.wanted--
		s.untaken++
		if s.untaken == 1 {
			s.offered <- struct{}{}
		}
		if s.wanted == 0 {
			w.waiting.Remove(s.place)
		} else {
			w.waiting.MoveToBack(s.place)
		}
	}
}

// take waits for a slot, and returns how many the batch can take now. It returns 0 once either channel is closed, even if
// there is a slot.
func (s *share) take(canceled, ended <-chan struct{}) (slots int) {
	select {
	case <-s.offered:
	case <-canceled:
	case <-ended:
	}
	if isClosed(canceled) || isClosed(ended) {
		return 0
	}
	s.window.mu.Lock()
	defer s.window.mu.Unlock()
	slots, s.untaken = s.untaken, 0
	return slots
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// free returns slots that were taken. It doesn't block.
func (s *share) free(slots int) {
	s.window.mu.Lock()
	defer s.window.mu.Unlock()
	s.giveBack(slots)
}

// withdraw asks for no more slots.
func (s *share) withdraw() {
	s.window.mu.Lock()
	defer s.window.mu.Unlock()
	s.window.waiting.Remove(s.place) // a list ignores an element that it no longer has
}

// leave returns all slots. No call of free may follow.
func (s *share) leave() {
	s.window.mu.Lock()
	defer s.window.mu.Unlock()
	s.window.waiting.Remove(s.place)
	s.giveBack(s.held)
}

// giveBack needs window.mu.
func (s *share) giveBack(slots int) {
	s.held -= slots
	s.window.used -= slots
	s.window.deal()
}
