package requests

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

const (
	// collectPause is the time between two collections. A leader that dies loses that much, and what wasn't copied yet.
	collectPause = time.Second
)

// collector is the state of Store.collect.
type collector struct {
	serves     func() bool // nil before Run
	spare      *tally
	at         units.Millis // of the last collection
	leadership *leadership  // nil while the node doesn't serve
	learner    grouping.Learner
}

// Run collects the counts until the context ends. serves reports whether this node grants locks.
func (s *Store) Run(ctx context.Context, serves func() bool) {
	s.collecting.Lock()
	s.serves = serves
	s.collecting.Unlock()
	ticker := wakeup.NewTicker(collectPause)
	defer ticker.Stop()
	for ctx.Err() == nil {
		s.collect(false)
		select {
		case <-ticker.C:
		case <-ctx.Done():
		}
	}
	s.collecting.Lock()
	s.serves = nil
	s.collecting.Unlock()
	s.collect(false)
}

// collect moves the tally into the buckets, and returns the time until which they are complete. An idle server stores only one
// bucket per step, unless a reader needs to know that nothing has happened.
func (s *Store) collect(forReader bool) (now units.Millis) {
	s.collecting.Lock()
	defer s.collecting.Unlock()
	serves := s.serves != nil && s.serves()
	last, now := s.at, units.UnixMillis(time.Now())
	s.at = now
	counted := s.takeTally()
	hasCounts := len(counted[clientsTable]) > 0

	// Another node may have led while this process was frozen.
	unbroken := serves && last <= now && now-last < units.MillisOf(contention.Frozen)
	if s.leadership == nil && (serves || hasCounts) {
		s.leadership, unbroken = newLeadership(&s.bucketStore, now), serves
	}
	if s.leadership == nil {
		return now
	}
	s.leadership.open[0].counted.add(&counted)
	if !unbroken {
		s.leadership.end()
		s.leadership = nil
		return now
	}
	s.leadership.advance(now)
	if hasCounts || forReader {
		s.leadership.publish(0)
	}
	return now
}

// takeTally returns the counts since its last call. The service only waits while two pointers are swapped.
func (s *Store) takeTally() tableSet {
	s.counting.Lock()
	s.tally, s.spare = s.spare, s.tally
	s.swaps++
	s.counting.Unlock()
	counted := s.spare.drain(s.wildcards)
	for l, row := range counted[clientsTable] {
		s.learner.See(l.group(), row.Requests)
	}
	learned := s.learner.Learn()
	if learned {
		s.setWildcards(s.learner.Wildcards)
		counted.regroup(s.wildcards)
	}
	s.spare.setWildcards(s.wildcards)
	return counted
}

func (s *Store) setWildcards(w grouping.Wildcards) {
	s.counting.Lock()
	s.wildcards = w
	s.tally.setWildcards(w)
	s.counting.Unlock()
	if s.leadership != nil {
		for i := range s.leadership.open {
			s.leadership.open[i].counted.regroup(w)
		}
	}
}

// leadership writes the buckets of a time in which this node serves without a break.
//
// Invariant: a bucket is added to that of the next level when it ends, which is stored after it. So a stored bucket contains exactly
// those finer ones of its leadership and time that have a lower version.
type leadership struct {
	store   *bucketStore
	version int64
	open    [len(levels)]openBucket
}

// openBucket is a bucket that still grows.
type openBucket struct {
	bucket
	counted tableSet
}

func newLeadership(s *bucketStore, now units.Millis) *leadership {
	t := &leadership{store: s}
	for level := range t.open {
		t.begin(level, now, now)
	}
	return t
}

func (t *leadership) begin(level int, id, from units.Millis) {
	b := bucket{bucketID: bucketID{level, floor(from, levels[level].step), id}, Span: units.Span{From: from, To: from}}
	t.open[level] = openBucket{b, newTableSet()}
}

// advance extends the counted time by less than a step.
func (t *leadership) advance(now units.Millis) {
	for level := range t.open {
		b := &t.open[level]
		end := b.start + levels[level].step
		if now < end {
			if level == hours { // it is stored with each minute, or a crash would cost it more than that
				t.publish(level)
			}
			break
		}
		b.To = end
		t.finish(level)
		t.begin(level, b.leadership, end)
	}
	t.open[0].To = now
}

// finish stores a bucket for the last time, and adds it to the next level.
func (t *leadership) finish(level int) {
	t.publish(level)
	if level < hours {
		b, next := &t.open[level], &t.open[level+1]
		next.counted.add(&b.counted)
		next.To = b.To
	}
}

func (t *leadership) end() {
	for level := range t.open {
		t.finish(level)
	}
}

func (t *leadership) publish(level int) {
	t.version++
	b := t.open[level].bucket
	b.version = t.version
	for i := range b.tables {
		b.tables[i] = t.open[level].counted.stored(i).pack(tableLimits[i])
	}
	t.store.put(&b)
}
