package requests

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/packed"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// Name and Format identify the Store among the tables of package statefile.
	Name   = "requests"
	Format = 1
	// MaxMemory limits the stored buckets, in bytes. Each level has a third.
	MaxMemory = 12 << 20

	// bucketOverhead is the memory of a bucket without its tables, in bytes.
	bucketOverhead = 160
	// partBytes limits the buckets of one call of Changes. As JSON, they take a third more.
	partBytes = 120 << 10
	// endOfTime is in the year 10000. All times of day in this package are Unix times.
	endOfTime = 1 << 48

	second = units.SecondMillis
	minute = units.MinuteMillis
	hour   = units.HourMillis
)

// levels are the lengths of buckets, and how long each is kept if the memory suffices. Their indexes are stored.
var levels = [...]struct{ step, kept units.Millis }{{10 * second, 3 * hour}, {minute, 49 * hour}, {hour, units.MillisOf(contention.HourSpan)}}

// hours is the last level.
const hours = 2

func floor(t, step units.Millis) units.Millis { return t - t%step }

// Store counts the requests that this node serves, and has the counts of the other leaders too. It is a statefile.Table, and safe
// for concurrent use.
type Store struct {
	counting  sync.Mutex
	tally     *tally
	wildcards grouping.Wildcards // changing them needs both mutexes
	plain     []byte             // a buffer for a key's pattern
	swaps     int                // of the tally
	grants    [rememberedGrants]grant

	collecting sync.Mutex
	collector

	reading sync.Mutex // one report at a time bounds their memory
	bucketStore
}

// New returns an empty Store. Call Run.
func New() *Store {
	return &Store{tally: newTally(), collector: collector{spare: newTally()}}
}

// bucketID identifies a bucket in the whole cluster. Only one leader ever writes it.
type bucketID struct {
	level      int
	start      units.Millis
	leadership units.Millis // when its leader began to serve
}

// bucket is what one leader has counted in one step. It never changes once it is stored.
type bucket struct {
	bucketID
	units.Span       // it has all requests that ended in this time
	version    int64 // a higher one replaces a lower one
	tables     [tableCount][]byte
	stamp      int64 // of its arrival on this node
}

func (b *bucket) size() int {
	return bucketOverhead + cap(b.tables[clientsTable]) + cap(b.tables[keysTable]) + cap(b.tables[blockersTable])
}

// each calls f for the rows of a table that this node has written or checked.
func (b *bucket) each(which int, f func(labels, *sums)) { _ = unpackTable(which, b.tables[which], f) }

// bucketStore has the highest version of each bucket, by level and in the order of time.
type bucketStore struct {
	mu      sync.Mutex
	buckets [len(levels)][]*bucket
	bytes   [len(levels)]int
	stamp   int64
}

func (s *bucketStore) find(id bucketID) (index int, found bool) {
	return slices.BinarySearchFunc(s.buckets[id.level], id, func(b *bucket, id bucketID) int {
		return cmp.Or(cmp.Compare(b.start, id.start), cmp.Compare(b.leadership, id.leadership))
	})
}

// put adds a bucket or replaces an earlier version, and removes the oldest ones beyond the limits.
func (s *bucketStore) put(b *bucket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list, size := s.buckets[b.level], s.bytes[b.level]+b.size()
	i, found := s.find(b.bucketID)
	switch {
	case !found:
		list = slices.Insert(list, i, b)
	case list[i].version < b.version:
		size -= list[i].size()
		list[i] = b
	default:
		return
	}
	now := time.Now()
	s.stamp = max(s.stamp+1, now.UnixMicro())
	b.stamp = s.stamp

	oldest, removed := units.UnixMillis(now)-levels[b.level].kept, 0
	for removed < len(list) && (size > MaxMemory/len(levels) || list[removed].To < oldest) {
		size -= list[removed].size()
		removed++
	}
	s.buckets[b.level], s.bytes[b.level] = slices.Delete(list, 0, removed), size
}

// Stamp implements statefile.Table.
func (s *bucketStore) Stamp() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stamp
}

func (s *bucketStore) changedAfter(stamp int64) (changed []*bucket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if stamp >= s.stamp {
		return nil
	}
	for _, list := range s.buckets {
		for _, b := range list {
			if b.stamp > stamp {
				changed = append(changed, b)
			}
		}
	}
	return changed
}

// Changes implements statefile.Table. Its rows are bytes, which JSON turns into a string in base64.
func (s *bucketStore) Changes(after int64) (rows any, next int64, more bool) {
	changed := s.changedAfter(after)
	if len(changed) == 0 {
		return nil, after, false
	}
	slices.SortFunc(changed, func(a, b *bucket) int { return cmp.Compare(a.stamp, b.stamp) })
	var w packed.Writer
	for ; len(changed) > 0 && len(w.Data) < partBytes; changed = changed[1:] {
		b := changed[0]
		w.Number(int64(b.level), int64(b.start), int64(b.leadership), int64(b.From), int64(b.To), b.version)
		for _, data := range b.tables {
			w.Bytes(data)
		}
		next = b.stamp
	}
	return w.Data, next, len(changed) > 0
}

// Merge implements statefile.Table. It stops at a damaged bucket, whose time then remains a gap.
func (s *bucketStore) Merge(rows json.RawMessage) error {
	data, err := base64.StdEncoding.AppendDecode(nil, bytes.Trim(rows, `"`))
	if err != nil {
		return packed.ErrDamaged
	}
	for r := (&packed.Reader{Data: data}); r.More(); {
		b, err := unpackBucket(r)
		if err != nil {
			return err
		}
		s.put(b)
	}
	return nil
}

func unpackBucket(r *packed.Reader) (*bucket, error) {
	b := &bucket{bucketID: bucketID{int(r.NumberBelow(hours + 1)), units.Millis(r.NumberBelow(endOfTime)), units.Millis(r.Number())}}
	b.From, b.To, b.version = units.Millis(r.Number()), units.Millis(r.Number()), r.Number()
	for i := range b.tables {
		b.tables[i] = slices.Clone(r.Bytes(int64(tableLimits[i].bytes)))
		if err := unpackTable(i, b.tables[i], func(labels, *sums) {}); err != nil {
			return nil, err
		}
	}
	step := levels[b.level].step
	inStep := b.start%step == 0 && b.start <= b.From && b.From <= b.To && b.To <= b.start+step
	if !inStep {
		return nil, packed.ErrDamaged
	}
	return b, r.Err
}
