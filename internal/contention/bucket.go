package contention

import (
	"cmp"
	"slices"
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
	// inTerm: the leader saw the waiting.
	inTerm stretch = iota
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
	var w packer
	for _, b := range list {
		w.number(b.Step, b.Start, b.Term, int64(b.Stretch), b.Version, b.From, b.To)
		for _, data := range [][]byte{b.Rows, b.Keys} {
			w.number(int64(len(data)))
			w.data = append(w.data, data...)
		}
	}
	return w.data
}

// unpackBuckets decodes and checks buckets.
func unpackBuckets(data []byte) (list []bucket, err error) {
	r := unpacker{data: data}
	for r.more() {
		b := bucket{bucketID: bucketID{r.number(), r.number(), r.number(), stretch(r.numberBelow(int64(inOutage) + 1))}}
		b.Version, b.From, b.To = r.number(), r.number(), r.number()
		b.Rows, b.Keys = slices.Clone(r.bytes(maxRowBytes)), slices.Clone(r.bytes(maxKeyBytes))
		if err := cmp.Or(r.err, b.check()); err != nil {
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
		return errDamaged
	}
	if _, err := unpackRows(nil, b.Rows); err != nil {
		return err
	}
	return unpackKeys(b.Keys, func(*KeyUse) {})
}

// packRows encodes a table in at most limit bytes, or else only its totals. All numbers are varints. A row is its
// kind, its four names and its five counts. A name is its index among the different names so far. A new one is
// followed by its length and its bytes.
func packRows(t table, limit int) []byte {
	for rows := maxBucketRows; ; rows = rows * 2 / 3 {
		t = t.folded(rows)
		var w packer
		for l, c := range t {
			w.number(l.kind())
			w.names(l.Namespace, l.Pattern, l.Holder, l.Waiter)
			w.number(c.Wait, c.Waits, c.Timeouts, c.Hold, c.Holds)
		}
		if len(w.data) <= limit || rows <= totalRows {
			return slices.Clone(w.data)
		}
	}
}

// unpackRows appends the rows to a list.
func unpackRows(rows []Row, data []byte) ([]Row, error) {
	r := unpacker{data: data}
	for r.more() {
		kind := r.numberBelow(int64(totalRows))
		l := Labels{Cause: Cause(kind) % causes, Standby: kind >= int64(causes)}
		l.Namespace, l.Pattern, l.Holder, l.Waiter = r.name(), r.name(), r.name(), r.name()
		rows = append(rows, Row{l, Counts{r.number(), r.number(), r.number(), r.number(), r.number()}})
	}
	return rows, r.err
}

// packKeys encodes as many keys as fit into maxKeyBytes, those with the most waiting first. A histogram is its
// maximum and the number of its used bins, and then the index and the count of each.
func packKeys(keys map[string]*KeyUse) []byte {
	var w packer
	for _, k := range rankKeys(keys) {
		before := len(w.data)
		w.names(k.Key, k.Namespace)
		w.number(k.Measured, k.Busy, k.Held, k.Wait, k.Grants, k.Timeouts)
		w.histogram(&k.Waits)
		w.histogram(&k.Holds)
		if len(w.data) > maxKeyBytes {
			return slices.Clone(w.data[:before])
		}
	}
	return slices.Clone(w.data)
}

// unpackKeys calls each for every key.
func unpackKeys(data []byte, each func(*KeyUse)) error {
	r := unpacker{data: data}
	var k KeyUse
	for r.more() {
		k.Key, k.Namespace = r.name(), r.name()
		k.Measured, k.Busy, k.Held, k.Wait = r.number(), r.number(), r.number(), r.number()
		k.Grants, k.Timeouts = r.number(), r.number()
		r.histogram(&k.Waits)
		r.histogram(&k.Holds)
		each(&k)
	}
	return r.err
}
