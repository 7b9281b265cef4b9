package contention

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/packed"
)

const (
	// MaxMemory limits the stored buckets, in bytes.
	MaxMemory = 16 << 20
	// MinuteSpan and HourSpan are how long the buckets of a minute and of an hour are kept.
	MinuteSpan = 24 * time.Hour
	HourSpan   = 30 * 24 * time.Hour
	// Format is the number of the format of Changes.
	Format = 1

	// partBytes limits the buckets of one call of Changes. As JSON, they take a third more.
	partBytes = 150 << 10
	// totalsBytes is more than the totals of a bucket can take.
	totalsBytes = 512

	minute = int64(time.Minute / time.Microsecond)
	hour   = int64(time.Hour / time.Microsecond)
)

// oldest returns the start of the oldest bucket with this step that is kept.
func oldest(step int64, now time.Time) int64 {
	span := HourSpan
	if step == minute {
		span = MinuteSpan
	}
	return floor(now.Add(-span).UnixMicro(), step)
}

func floor(t, step int64) int64 { return t - t%step }

// Store has the buckets of all leaders. It is a table of package statefile, which saves it and copies it between
// nodes. The zero Store is empty, and safe for concurrent use.
//
// Invariant: buckets is sorted by ID, and has the highest version of each that has arrived. bytes is the sum of their
// sizes, and at most MaxMemory.
type Store struct {
	mu       sync.Mutex
	buckets  []*bucket
	bytes    int
	stamp    int64
	trimmed  int64     // the minute in which old buckets were last removed
	mergedAt time.Time // when Merge last brought news
}

// put adds a bucket or replaces an earlier version, and reports whether it did.
func (s *Store) put(b bucket, now time.Time) bool {
	if b.Start < oldest(b.Step, now) {
		return false
	}
	i, found := slices.BinarySearchFunc(s.buckets, b.bucketID, func(b *bucket, id bucketID) int { return b.compare(id) })
	if found && s.buckets[i].Version >= b.Version {
		return false
	}
	if !found {
		s.buckets = slices.Insert(s.buckets, i, &bucket{})
		s.bytes += bucketOverhead
	}
	if keysExpired(&b, now) {
		b.Keys = nil
	}
	s.stamp = max(s.stamp+1, now.UnixMicro())
	b.stamp = s.stamp
	s.bytes += b.size() - s.buckets[i].size()
	*s.buckets[i] = b
	s.trim(now)
	return true
}

func keysExpired(b *bucket, now time.Time) bool {
	return b.Start+b.Step < now.Add(-KeySpan).UnixMicro()
}

// trim removes what is too old. Many changes of the leader can still exceed MaxMemory. The oldest buckets then keep
// only their totals, and are removed last.
func (s *Store) trim(now time.Time) {
	current := floor(now.UnixMicro(), minute)
	if current == s.trimmed && s.bytes <= MaxMemory {
		return
	}
	s.trimmed = current
	s.buckets = slices.DeleteFunc(s.buckets, func(b *bucket) bool { return b.Start < oldest(b.Step, now) })
	s.bytes = 0
	for _, b := range s.buckets {
		if keysExpired(b, now) {
			b.Keys = nil
		}
		s.bytes += b.size()
	}
	if s.bytes <= MaxMemory {
		return
	}

	const target = MaxMemory - MaxMemory/32 // so that this doesn't happen with each change
	for _, b := range s.buckets {           // minutes come first, and their hours have the same rows
		if s.bytes > target {
			s.bytes -= b.size()
			b.keepTotals()
			s.bytes += b.size()
		}
	}
	removed := 0
	for ; s.bytes > target; removed++ {
		s.bytes -= s.buckets[removed].size()
	}
	s.buckets = slices.Delete(s.buckets, 0, removed)
}

func (b *bucket) keepTotals() {
	b.Keys = nil
	if len(b.Rows) <= totalsBytes {
		return
	}
	totals := table{}
	for _, r := range b.appendRows(nil) {
		totals.add(totalOf(r.Labels), r.Counts)
	}
	b.Rows = packRows(totals, totalsBytes)
}

// appendRows appends the rows of a bucket that this node has written or checked.
func (b *bucket) appendRows(rows []Row) []Row {
	rows, _ = unpackRows(rows, b.Rows)
	return rows
}

func (s *Store) write(b bucket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.put(b, time.Now())
}

// matching returns copies of the buckets for which match is true, in the order of their IDs.
func (s *Store) matching(match func(*bucket) bool) (list []bucket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range s.buckets {
		if match(b) {
			list = append(list, *b)
		}
	}
	return list
}

// countedUntil returns until when the leaders before a leadership have counted, or 0. settled is false while buckets arrive.
func (s *Store) countedUntil(leadership int64) (until int64, settled bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range s.buckets {
		if b.Term < leadership {
			until = max(until, b.To)
		}
	}
	return until, time.Since(s.mergedAt) >= settleTime
}

// first returns the start of the oldest counts, or math.MaxInt64.
func (s *Store) first() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	first := int64(math.MaxInt64)
	for _, b := range s.buckets {
		first = min(first, b.From)
	}
	return first
}

// Stamp implements statefile.Table.
func (s *Store) Stamp() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stamp
}

// Changes implements statefile.Table. Its rows are bytes, which JSON turns into a string in base64.
func (s *Store) Changes(after int64) (rows any, next int64, more bool) {
	changed := s.matching(func(b *bucket) bool { return b.stamp > after })
	if len(changed) == 0 {
		return nil, after, false
	}
	slices.SortFunc(changed, func(a, b bucket) int { return cmp.Compare(a.stamp, b.stamp) })
	n := 0
	for size := 0; n < len(changed) && size < partBytes; n++ {
		size += changed[n].size()
	}
	return packBuckets(changed[:n]), changed[n-1].stamp, n < len(changed)
}

// Merge implements statefile.Table. It adds nothing if a bucket is damaged.
func (s *Store) Merge(rows json.RawMessage) error {
	data, err := base64.StdEncoding.AppendDecode(nil, bytes.Trim(rows, `"`))
	if err != nil {
		return packed.ErrDamaged
	}
	list, err := unpackBuckets(data)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	for _, b := range list {
		added := s.put(b, now)
		if added {
			s.mergedAt = now
		}
	}
	return nil
}
