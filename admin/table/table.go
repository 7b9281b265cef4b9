package table

import (
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

const (
	// freshTime is how old the table may be for a Watch, in ms. That is less than the interval of
	// the feed, and than people notice.
	freshTime = 100
	// idleTime is how long the table and its views are kept after their last use, so that the next
	// page doesn't have to build them again.
	idleTime = time.Minute
	// viewsMax is the limit of views. Each one adds a fraction of a microsecond to every change.
	viewsMax = 128
)

// MaxRows is how many rows a page or window can have.
const MaxRows = 500

// Locks is the part of service.Service that a Table uses.
type Locks interface {
	Mark(on bool)
	Marked(buf []string) (keys []string, missed bool)
	Views(keys []string, each func(service.Key))
	EachKey(each func(service.Key))
}

// SharedLocks are Locks whose keys can have several holders.
type SharedLocks interface {
	Holders(key string, skip, limit int) (list []service.Key, total int)
}

var _ SharedLocks = (*service.Service)(nil)

// Table is a copy of all active keys. Its methods are safe for concurrent use.
type Table struct {
	// Age corrects the age of a grant, as in history.Store.RealAge. It may be nil. Set it before the first use.
	Age func(token uint64, age time.Duration) time.Duration

	locks Locks
	start time.Time

	mu      sync.Mutex
	on      bool // the table is in use and kept up to date
	rows    map[string]*Row
	views   map[Query]*view
	buf     []string        // reused for the marked keys
	seen    map[string]bool // keys of the current update; a key can be marked several times
	updated int64           // time of the last update
	used    int64           // time of the last use
	idle    *time.Timer     // runs dropUnused
	done    bool
}

// New returns a table. It is empty until its first use. Call Close to stop it.
func New(l Locks) *Table {
	return &Table{locks: l, start: time.Now(), seen: make(map[string]bool)}
}

// Now returns the time of the table: ms since its creation, by the monotonic clock.
func (t *Table) Now() int64 { return time.Since(t.start).Milliseconds() }

// Close clears the table. It stays empty from then on.
func (t *Table) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.done = true
	t.disable()
}

// enable starts to track the keys. The caller holds the lock, as for all methods below except
// dropUnused.
func (t *Table) enable() {
	if t.on || t.done {
		return
	}
	t.on, t.updated = true, -freshTime-1
	t.rows, t.views = make(map[string]*Row), make(map[Query]*view)
	t.locks.Mark(true)
	t.idle = time.AfterFunc(idleTime, t.dropUnused)
}

// disable stops tracking and frees the memory.
func (t *Table) disable() {
	if !t.on {
		return
	}
	t.on = false
	t.locks.Mark(false)
	t.idle.Stop()
	t.rows, t.views, t.buf = nil, nil, nil
	t.seen = make(map[string]bool)
}

// dropUnused removes unused views, and stops the table if nobody uses it.
func (t *Table) dropUnused() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.on {
		return
	}
	now := t.Now()
	watched := false
	for q, v := range t.views {
		switch {
		case v.users > 0:
			watched = true
		case now-v.used >= idleTime.Milliseconds():
			delete(t.views, q)
		}
	}
	if !watched && now-t.used >= idleTime.Milliseconds() {
		t.disable()
		return
	}
	t.idle.Reset(idleTime)
}

// update brings the table up to date if its last update was at least maxAge ms ago.
func (t *Table) update(maxAge int64) (now int64) {
	t.enable()
	now = t.Now()
	t.used = now
	if !t.on || now-t.updated < maxAge {
		return now
	}
	t.updated = now
	keys, missed := t.locks.Marked(t.buf)
	if missed {
		t.updateAll(now)
	} else {
		t.updateKeys(keys, now)
	}
	clear(keys) // so that the names of old keys can be freed
	t.buf = keys
	for _, v := range t.views {
		v.advance(now)
	}
	return now
}

// updateKeys updates the rows of marked keys.
func (t *Table) updateKeys(keys []string, now int64) {
	once := keys[:0]
	for _, key := range keys {
		if !t.seen[key] {
			t.seen[key] = true
			once = append(once, key)
		}
	}
	clear(t.seen)
	t.locks.Views(once, func(k service.Key) { t.updateKey(&k, now) })
}

// updateAll updates the rows of all keys.
func (t *Table) updateAll(now int64) {
	there := make(map[string]bool, len(t.rows))
	t.locks.EachKey(func(k service.Key) {
		there[k.Key] = true
		t.updateKey(&k, now)
	})
	for key, r := range t.rows {
		if !there[key] {
			t.set(key, r, nil, now)
		}
	}
}

func (t *Table) agedRowOf(k *service.Key, now int64) *Row {
	r := rowOf(k, now)
	if k.Held && t.Age != nil {
		r.Granted = now - ms(t.Age(k.Token, k.HeldFor))
	}
	return r
}

func (t *Table) updateKey(k *service.Key, now int64) {
	before := t.rows[k.Key]
	var after *Row
	if k.Active() {
		after = t.agedRowOf(k, now)
		if before != nil && *before == *after {
			return
		}
	}
	t.set(k.Key, before, after, now)
}

func (t *Table) set(key string, before, after *Row, now int64) {
	if after == nil {
		delete(t.rows, key)
	} else {
		t.rows[key] = after
	}
	for _, v := range t.views {
		v.change(before, after, now)
	}
}

// view returns the view of a checked query, and creates it if necessary.
func (t *Table) view(q Query, now int64) *view {
	v := t.views[q]
	if v == nil {
		v = newView(q)
		if t.on {
			for _, r := range t.rows {
				v.change(nil, r, now)
			}
			t.makeRoom()
			t.views[q] = v
		}
	}
	v.used = now
	return v
}

// makeRoom removes the least recently used view at the limit. Watched views stay, because there are
// fewer consoles than views.
func (t *Table) makeRoom() {
	if len(t.views) < viewsMax {
		return
	}
	var oldest *view
	for _, v := range t.views {
		if v.users == 0 && (oldest == nil || v.used < oldest.used) {
			oldest = v
		}
	}
	if oldest != nil {
		delete(t.views, oldest.query)
	}
}
