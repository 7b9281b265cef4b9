package journal

import (
	"hash/maphash"
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// These sizes are in bytes.
const (
	blockSize     = 32 << 10 // the most that a block's records take
	filterSize    = 984      // with it, a block's struct fills a size class of Go's allocator
	blockOverhead = 1152 + 64
	markSize      = 16
)

// blockID identifies a block on all nodes.
type blockID struct {
	// Run is a random number for a time in which one process recorded without a break.
	Run    uint64 `json:"run,string"`
	Number uint32 `json:"number"` // counts the blocks of the run
}

// block has packed records. It grows until it is closed, but the bytes that it has never change.
type block struct {
	blockID
	data   string
	closed bool

	// These are Unix times. The run's earlier blocks have no record that ends after from, and its later blocks none that
	// ends before until. from is 0 if the node wasn't known to serve.
	from, until units.Micros

	marks []mark // a closed block has one
	stamp int64  // of the last change
	summary
}

// mark says how long a block's data was at a stamp.
type mark struct {
	stamp int64
	size  int
}

func (b *block) memory() int { return blockOverhead + len(b.data) + cap(b.marks)*markSize }

// latest returns the last Unix time that the block says something about.
func (b *block) latest() units.Micros { return max(b.last, b.from, b.until) }

func (b *block) sizeAt(stamp int64) int {
	for _, m := range slices.Backward(b.marks) {
		if m.stamp <= stamp {
			return m.size
		}
	}
	return 0
}

// changed gives the block a new stamp. A closed block is then sent whole, which repairs the copies that have missed a piece.
func (b *block) changed(stamp int64) {
	b.stamp = stamp
	if b.closed {
		b.marks = nil
	}
	if len(b.data) > b.sizeAt(stamp) {
		b.marks = append(b.marks, mark{stamp, len(b.data)})
	}
}

// summary lets a search skip most blocks. Each node derives it from the records.
type summary struct {
	first, last     units.Micros // the least From and the greatest To
	lowest, highest uint64
	keys            [filterSize]byte // a Bloom filter
}

func emptySummary() summary { return summary{first: math.MaxInt64, lowest: math.MaxUint64} }

func (s *summary) add(r *Record) {
	s.first, s.last = min(s.first, r.From), max(s.last, r.To)
	s.lowest, s.highest = min(s.lowest, r.Token), max(s.highest, r.Token)
	for _, bit := range bitsOf(r.Key) {
		s.keys[bit/8] |= 1 << (bit % 8)
	}
}

func (s *summary) mayHave(key keyBits) bool {
	for _, bit := range key {
		if s.keys[bit/8]&(1<<(bit%8)) == 0 {
			return false
		}
	}
	return true
}

// keyBits are the positions of a key in the Bloom filter.
type keyBits [4]uint16

var filterSeed = maphash.MakeSeed()

func bitsOf(key string) (bits keyBits) {
	hash := maphash.String(filterSeed, key)
	for i := range bits {
		bits[i] = uint16(hash>>(16*i)) % (8 * filterSize)
	}
	return bits
}
