package client

import "container/list"

// keyShares tracks which keys have the permits for acquires, so that the waiters for a few held keys can't starve
// the calls for other keys. A nil *keyShares tracks nothing, and never has room.
type keyShares struct {
	limit   int                 // of keys with permits
	permits map[string]int      // only keys that have some
	lines   map[string]*keyLine // only keys with calls that wait for a permit
	starved list.List           // of the *keyLine whose key has no permit, oldest first
}

// keyLine has the calls for one key that wait for a permit.
type keyLine struct {
	calls   list.List     // of *call, oldest first
	starved *list.Element // in keyShares.starved, or nil
}

func newKeyShares(limit int) *keyShares {
	return &keyShares{limit: limit, permits: map[string]int{}, lines: map[string]*keyLine{}}
}

// hasRoomFor reports whether a call for key gets a permit although its limiter is full.
func (k *keyShares) hasRoomFor(key string) bool {
	return k != nil && k.permits[key] == 0 && len(k.permits) < k.limit
}

// next returns a waiting call for which there is room, or nil.
func (k *keyShares) next() *call {
	if k == nil || k.starved.Len() == 0 || len(k.permits) >= k.limit {
		return nil
	}
	line := k.starved.Front().Value.(*keyLine)
	return line.calls.Front().Value.(*call)
}

// count adds change to the permits of key.
func (k *keyShares) count(key string, change int) {
	if k == nil {
		return
	}
	permits := k.permits[key] + change
	if permits == 0 {
		delete(k.permits, key)
	} else {
		k.permits[key] = permits
	}
	k.review(key)
}

// join notes that c waits for a permit.
func (k *keyShares) join(c *call) {
	if k == nil {
		return
	}
	if k.lines[c.key] == nil {
		k.lines[c.key] = new(keyLine)
	}
	c.inLine = k.lines[c.key].calls.PushBack(c)
	k.review(c.key)
}

// leave undoes join.
func (k *keyShares) leave(c *call) {
	if k == nil {
		return
	}
	k.lines[c.key].calls.Remove(c.inLine)
	k.review(c.key)
}

// review updates starved and lines after a change to key.
func (k *keyShares) review(key string) {
	line := k.lines[key]
	if line == nil {
		return
	}
	isStarved := line.calls.Len() > 0 && k.permits[key] == 0
	switch {
	case isStarved && line.starved == nil:
		line.starved = k.starved.PushBack(line)
	case !isStarved && line.starved != nil:
		k.starved.Remove(line.starved)
		line.starved = nil
	}
	if line.calls.Len() == 0 {
		delete(k.lines, key)
	}
}
