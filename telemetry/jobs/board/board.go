// Package board keeps the status of every job up to date for the notifications, the metrics and the admin API. It is the only
// package that opens and closes incidents, which are the job problems that need a person's attention. Start reading at
// Board.Look.
//
// To keep an idle server from reading job records, the board reevaluates a job only when the job's record changes, when the
// leader learns something new about the job, or when the previous result expires (see jobs.Clock).
package board

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/incidents"
)

const (
	// Each sweepPause, one of sweepParts of the jobs is evaluated without a reason. If a rule ever reads the time in
	// another way than from its clock, the page is then an hour late, but it comes.
	sweepPause = time.Minute
	sweepParts = 60
	// sinceJitter is how far two readings of Leader.Since can differ for one term. It is computed from two clocks.
	sinceJitter = 100 * time.Millisecond
	// maxUnread is how long a board without readers keeps its records, which the table may have replaced long ago.
	maxUnread = 3 * time.Minute
)

// Source is the server whose jobs a board has.
type Source struct {
	Leader  func() jobs.Leader
	Changes func(lock.JobMark) lock.JobChanges
	// These may be nil, for no namespaces and for a store of the board's own.
	Prefixes  func() []string
	Incidents *incidents.Store
}

// Board has the status of each job. It is safe for concurrent use, and does its work in the calls of its readers.
type Board struct {
	source Source
	now    func() time.Time // tests replace it

	mu     sync.Mutex
	unread *time.Timer // nil before the first look
	cache
}

// cache is what a board knows as of its last look. With only a store, it knows nothing.
//
// Invariant: for the time from looked to its until, each row's status is what jobs.Evaluate returns for its record, memory and
// leader, with the group from the grouper. No until is before due. The store has the incident of each status.
type cache struct {
	store    *incidents.Store
	prefixes []string
	mark     lock.JobMark
	leader   jobs.Leader
	looked   time.Duration // Unix time, like all others

	rows  []row          // the oldest job first
	index map[string]int // of rows, by label
	due   time.Duration
	list  []*jobs.Status // those of the rows; nil if it is outdated

	grouper        jobs.Grouper
	groupAt        time.Duration
	needsTidy      bool
	mayHaveOrphans bool // the store may have an open incident without a row

	sweeps  int
	sweepAt time.Duration

	evaluations int // for tests
}

type row struct {
	record *lock.Job    // nil if it has just been removed
	status *jobs.Status // nil if it is new
	until  time.Duration
}

// New returns a board that reads nothing before its first look.
func New(source Source) *Board {
	if source.Incidents == nil {
		source.Incidents = incidents.New()
	}
	if source.Prefixes == nil {
		source.Prefixes = func() []string { return nil }
	}
	return &Board{source: source, now: time.Now, cache: cache{store: source.Incidents}}
}

// Of returns the status of some records now, like the first look at a board without a past.
func Of(records []*lock.Job, leader jobs.Leader) []*jobs.Status {
	c := cache{store: incidents.New()}
	return c.update(leader, lock.JobChanges{All: true, Records: records}, time.Now())
}

// Look returns the current status of all jobs, the oldest job first. Neither the list nor a status ever changes, and callers
// must not change them. A status that is the same as in the last list has the same pointer.
func (b *Board) Look() []*jobs.Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.unread == nil {
		b.unread = time.AfterFunc(maxUnread, b.forget)
	}
	b.unread.Reset(maxUnread)

	leader := b.source.Leader() // first, so that a waiter that gets its grant in between is in both
	changes := b.source.Changes(b.mark)
	b.followPrefixes(b.source.Prefixes())
	return b.update(leader, changes, b.now())
}

func (b *Board) forget() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.cache = cache{store: b.store}
}

func (c *cache) update(leader jobs.Leader, changes lock.JobChanges, now time.Time) []*jobs.Status {
	c.followRecords(changes)
	c.followLeader(leader, now)
	c.followClock(time.Duration(now.UnixNano()))
	c.followStore()
	if c.due <= c.looked {
		c.evaluate(now)
	}
	if !c.leader.Follows {
		c.tidy()
		c.group(now)
	}
	return c.statuses()
}

func (c *cache) statuses() []*jobs.Status {
	if c.list == nil {
		c.list = make([]*jobs.Status, len(c.rows))
		for i := range c.rows {
			c.list[i] = c.rows[i].status
		}
	}
	return c.list
}

// expire has a row evaluated in this look.
func (c *cache) expire(i int) { c.rows[i].until, c.due = 0, 0 }

func (c *cache) expireAll() {
	for i := range c.rows {
		c.expire(i)
	}
}

func (c *cache) followRecords(changes lock.JobChanges) {
	c.mark = changes.Mark
	c.mayHaveOrphans = c.mayHaveOrphans || changes.All || len(changes.Removed) > 0
	needsOrder := false
	if changes.All {
		for i := range c.rows {
			c.rows[i].record = nil
		}
		needsOrder = len(c.rows) > 0
	}
	for _, key := range changes.Removed {
		i, known := c.index[jobs.Label(key)]
		if known {
			c.rows[i].record, needsOrder = nil, true
		}
	}
	for _, j := range changes.Records {
		keepsPlace := c.put(j)
		needsOrder = needsOrder || !keepsPlace
	}
	if needsOrder {
		c.order()
	}
}

// put stores a record, and reports whether it keeps its place in the order.
func (c *cache) put(j *lock.Job) (keepsPlace bool) {
	i, known := c.index[jobs.Label(j.Key)]
	if !known {
		if c.index == nil {
			c.index = map[string]int{}
		}
		i = len(c.rows)
		c.rows, c.index[jobs.Label(j.Key)] = append(c.rows, row{}), i
	}
	r := &c.rows[i]
	r.record = j
	if r.status == nil || r.status.Job != j {
		c.expire(i)
	}
	return r.status != nil && r.status.Created == j.Created
}

// order drops the rows of removed records, and sorts the others. Every leader has the same order.
func (c *cache) order() {
	c.rows = slices.DeleteFunc(c.rows, func(r row) bool { return r.record == nil })
	slices.SortFunc(c.rows, func(a, b row) int {
		return cmp.Or(cmp.Compare(a.record.Created, b.record.Created), cmp.Compare(a.record.Key, b.record.Key))
	})
	clear(c.index)
	for i := range c.rows {
		c.index[jobs.Label(c.rows[i].record.Key)] = i
	}
	c.list = nil
}

func (c *cache) followPrefixes(next []string) {
	if !slices.Equal(next, c.prefixes) {
		c.prefixes = next
		c.expireAll()
	}
}

func (c *cache) followLeader(next jobs.Leader, now time.Time) {
	// After a clock was ahead, the history has an outage from now until that time, and its beginning moves.
	isFuture := func(o lock.Outage) bool { return o.To > time.Duration(now.UnixNano())+lock.MaxSkew }
	next.Outages = slices.DeleteFunc(slices.Clone(next.Outages), isFuture)
	isSameTerm := next.Since.Sub(c.leader.Since).Abs() <= sinceJitter
	if isSameTerm {
		next.Since = c.leader.Since
	}
	if !isSameTerm || next.Follows != c.leader.Follows || !slices.Equal(next.Outages, c.leader.Outages) {
		c.expireAll()
	}

	for _, waiting := range []map[string]bool{c.leader.Waiting, next.Waiting} {
		for key := range waiting {
			i, known := c.index[jobs.Label(key)]
			if known && c.leader.Waiting[key] != next.Waiting[key] {
				c.expire(i)
			}
		}
	}
	c.leader = next
}

// followClock notes the time of a look. A step forward needs nothing special, but no status is known to hold before its evaluation.
func (c *cache) followClock(now time.Duration) {
	if now < c.looked {
		c.expireAll()
		c.sweepAt, c.groupAt = now, 0
	}
	c.looked = now
	if now < c.sweepAt {
		return
	}
	for i := c.sweeps % sweepParts; i < len(c.rows); i += sweepParts {
		c.expire(i)
	}
	if c.sweeps%sweepParts == 0 {
		c.needsTidy = true
	}
	c.sweeps, c.sweepAt = c.sweeps+1, now+sweepPause
}

// evaluate renews each status that has ended.
func (c *cache) evaluate(now time.Time) {
	c.due = jobs.Never
	for i := range c.rows {
		r := &c.rows[i]
		if r.until <= c.looked {
			c.renew(r, now)
		}
		c.due = min(c.due, r.until)
	}
}

func (c *cache) renew(r *row, now time.Time) {
	label, clock := jobs.Label(r.record.Key), jobs.At(now)
	memory := c.store.Memory(label)
	status, next := jobs.Evaluate(r.record, memory, &c.leader, clock)
	status.Prefix, _ = scope.NamespaceOf(c.prefixes, r.record.Key)
	r.until = clock.Until()
	c.evaluations++
	if c.leader.Follows {
		status.Incident = memory.Open()
	} else {
		c.remember(label, memory, next)
	}
	if r.status != nil && *r.status == status {
		return
	}

	if hasIncident(r.status) || hasIncident(&status) {
		c.groupAt = 0
	}
	r.status, c.list = &status, nil
}

// Changed returns the jobs of a list whose status is not in an earlier one. It returns false if a job has left its place,
// as after its removal. The caller must then read the whole list.
func Changed(earlier, list []*jobs.Status) (changed []*jobs.Status, ok bool) {
	switch {
	case len(list) < len(earlier):
		return nil, false
	case len(earlier) > 0 && &earlier[0] == &list[0]:
		return list[len(earlier):], true
	}
	for i, old := range earlier {
		if list[i] == old {
			continue
		}
		if list[i].Key != old.Key {
			return nil, false
		}
		changed = append(changed, list[i])
	}
	return append(changed, list[len(earlier):]...), true
}
