package service

import (
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/core/lock"
)

// outbox passes answers to their sessions, and remembers what the current call must do after it has unlocked.
//
// Invariant: answers reach a Sink under the service's lock, so they keep their order, and none follows Leave. Each
// session with a new answer is in dirty or is the caller. The outbox is empty when a call ends.
type outbox struct {
	caller    *Session // flushes its own answers; may be nil
	dirty     []*Session
	callbacks []func()
}

// deliver queues an answer for the session, unless the session has left.
func (o *outbox) deliver(c *Session, a *Answer) {
	if c.closed {
		return
	}
	c.sink.Deliver(*a)
	o.markDirty(c)
}

// markDirty has a session flushed at the end of the call, unless the session's own call does that.
func (o *outbox) markDirty(c *Session) {
	if !c.dirty && c != o.caller {
		c.dirty = true
		o.dirty = append(o.dirty, c)
	}
}

// afterUnlock calls f at the end of the call.
func (o *outbox) afterUnlock(f func()) { o.callbacks = append(o.callbacks, f) }

// answerOrder calls done at the end of the call.
func (o *outbox) answerOrder(done func(lock.Result, error), r lock.Result, err error) {
	o.afterUnlock(func() { done(r, err) })
}

// answerForced calls done at the end of the call.
func (o *outbox) answerForced(done func(bool, error), released bool, err error) {
	o.afterUnlock(func() { done(released, err) })
}

// fewSessions is how many sessions a call can flush without an allocation.
const fewSessions = 16

// unlockAndSend empties the outbox and releases the service's lock. Then it flushes the dirty sessions and runs
// the callbacks.
func (o *outbox) unlockAndSend(mu *sync.Mutex) {
	o.caller = nil
	if len(o.dirty)+len(o.callbacks) == 0 {
		mu.Unlock()
		return
	}
	dirty := o.takeDirty(make([]Flusher, 0, fewSessions))
	callbacks := o.callbacks
	o.callbacks = nil
	mu.Unlock()

	for _, sink := range dirty {
		sink.Flush()
	}
	for _, f := range callbacks {
		f()
	}
}

// takeDirty appends the sinks of the dirty sessions to a list. The caller must have them flushed.
func (o *outbox) takeDirty(list []Flusher) []Flusher {
	list = slices.Grow(list, len(o.dirty))
	for _, c := range o.dirty {
		c.dirty = false
		list = append(list, c.sink)
	}
	clear(o.dirty)
	o.dirty = o.dirty[:0]
	return list
}
