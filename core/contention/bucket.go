package contention

import (
	"cmp"
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/packed"
)

const (
	// maxBucketRows and maxRowBytes limit the rows of a stored bucket. All buckets of one leader then fit into MaxMemory.
	maxBucketRows = 320
	maxRowBytes   = 6 << 10
	// maxKeyBytes limits the measured keys of a bucket.
	maxKeyBytes = 24 << 10
	// bucketOverhead is the memory of a bucket without its rows and keys, in bytes.
	bucketOverhead = 256
)

// stretch says which part of the time a bucket is about. The numbers are stored, so they never change.
type stretch uint8

const (
	// inLeadership: the leader saw the waiting.
	inLeadership stretch = iota
	// beforeOutage: waiters that returned had waited at the earlier leader, whose counts never arrived.
	beforeOutage
	// inOutage: waiters that returned had no leader.
	inOutage
)

// bucketID identifies a bucket in the whole cluster. Only one leader ever writes it. Times are Unix times in µs.
type bucketID struct {
	Step    int64 // a minute or an hour
	Start   int64
	Term    int64 // when its leader began to serve
	Stretch stretch
}

func (id bucketID) compare(other bucketID) int {
	return cmp.Or(
		cmp.Compare(id.Step, other.Step), cmp.Compare(id.Start, other.Start),
		cmp.Compare(id.Term, other.Term), cmp.Compare(id.Stretch, other.Stretch),
	)
}

// bucket is what one leader has counted in one minute or hour. Its byte slices never change, so copies share them.
type bucket struct {
	bucketID
	Version int64 // a higher one replaces a lower one
	From    int64 // it has all waiting from From to To
	To      int64
	Rows    []byte // see packRows
	Keys    []byte // see packKeys; only by the minute

	stamp int64 // of its last change on this node
}

func (b *bucket) size() int { return bucketOverhead + cap(b.Rows) + cap(b.Keys) }

// packBuckets encodes buckets for another node or a file. Each is seven varints, and its Rows and Keys after their lengths.
func packBuckets(list []bucket) []byte {
	var w packed.Writer
	for _, b := range list {
		w.Number(b.Step, b.Start, b.Term, int64(b.Stretch), b.Version, b.From, b.To)
		w.Bytes(b.Rows)
		w.Bytes(b.Keys)
	}
	return w.Data
}

// unpackBuckets decodes and checks buckets.
func unpackBuckets(data []byte) (list []bucket, err error) {
	r := packed.Reader{Data: data}
	for r.More() {
		b := bucket{bucketID: bucketID{r.Number(), r.Number(), r.Number(), stretch(r.NumberBelow(int64(inOutage) + 1))}}
		b.Version, b.From, b.To = r.Number(), r.Number(), r.Number()
		b.Rows, b.Keys = slices.Clone(r.Bytes(maxRowBytes)), slices.Clone(r.Bytes(maxKeyBytes))
		if err := cmp.Or(r.Err, b.check()); err != nil {
			return nil, err
		}
		list = append(list, b)
	}
	return list, nil
}

func (b *bucket) check() error {
	knownStep := b.Step == minute || b.Step == hour
	inStep := b.Start <= b.From && b.From <= b.To && b.To-b.Start <= b.Step
	if !knownStep || b.Start%b.Step != 0 || !inStep {
		return packed.ErrDamaged
	}
	if _, err := unpackRows(nil, b.Rows); err != nil {
		return err
	}
	return unpackKeys(b.Keys, func(*KeyUse) {})
}

// packRows encodes a table in at most limit bytes, or else only its totals. A row is its kind, its four names and its five counts.
func packRows(t table, limit int) []byte {
	for rows := maxBucketRows; ; rows = rows * 2 / 3 {
		t = t.folded(rows)
		var w packed.Writer
		for l, c := range t {
			w.Number(l.kind())
			w.Names(l.Namespace, l.Pattern, l.Holder, l.Waiter)
			w.Number(c.Wait, c.Waits, c.Timeouts, c.Hold, c.Holds)
		}
		if len(w.Data) <= limit || rows <= totalRows {
			return slices.Clone(w.Data)
		}
	}
}

// unpackRows appends the rows to a list.
func unpackRows(rows []Row, data []byte) ([]Row, error) {
	r := packed.Reader{Data: data}
	for r.More() {
		kind := r.NumberBelow(int64(totalRows))
		l := Labels{Cause: Cause(kind) % causes, Standby: kind >= int64(causes)}
		l.Namespace, l.Pattern, l.Holder, l.Waiter = r.Name(), r.Name(), r.Name(), r.Name()
		rows = append(rows, Row{l, Counts{r.Number(), r.Number(), r.Number(), r.Number(), r.Number()}})
	}
	return rows, r.Err
}

// packKeys encodes as many keys as fit into maxKeyBytes, those with the most waiting first. A histogram is its
// maximum and the number of its used bins, and then the index and the count of each.
func packKeys(keys map[string]*KeyUse) []byte {
	var w packed.Writer
	for _, k := range rankKeys(keys) {
		before := len(w.Data)
		w.Names(k.Key, k.Namespace)
		w.Number(k.Measured, k.Busy, k.Held, k.Wait, k.Grants, k.Timeouts)
		packHistogram(&w, &k.Waits)
		packHistogram(&w, &k.Holds)
		if len(w.Data) > maxKeyBytes {
			return slices.Clone(w.Data[:before])
		}
	}
	return slices.Clone(w.Data)
}

// unpackKeys calls each for every key.
func unpackKeys(data []byte, each func(*KeyUse)) error {
	r := packed.Reader{Data: data}
	var k KeyUse
	for r.More() {
		k.Key, k.Namespace = r.Name(), r.Name()
		k.Measured, k.Busy, k.Held, k.Wait = r.Number(), r.Number(), r.Number(), r.Number()
		k.Grants, k.Timeouts = r.Number(), r.Number()
		unpackHistogram(&r, &k.Waits)
		unpackHistogram(&r, &k.Holds)
		each(&k)
	}
	return r.Err
}

func packHistogram(w *packed.Writer, h *Histogram) {
	var used []int64
	for bin, count := range h.bins {
		if count > 0 {
			used = append(used, int64(bin), int64(count))
		}
	}
	w.Number(h.Max, int64(len(used)/2))
	w.Number(used...)
}

// unpackHistogram replaces h.
func unpackHistogram(r *packed.Reader, h *Histogram) {
	*h = Histogram{Max: r.Number(), bins: h.bins[:0]}
	for range r.NumberBelow(maxBins + 1) {
		h.addToBin(int(r.NumberBelow(maxBins)), uint32(r.NumberBelow(math.MaxUint32+1)))
	}
}
