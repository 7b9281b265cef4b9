// Package journal keeps every hold that has ended, and the counts of failed tries, in packed blocks. It also knows for which times
// it is incomplete. Start reading at Journal.
package journal

import (
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// triesPart is the divisor for the memory that is reserved for failed tries. They can also use what the holds don't need yet.
const triesPart = 8

// Series is one of the journal's two lists of blocks. They are separate so that failed tries never push out a hold.
type Series uint8

// The numbers are part of the stored format.
const (
	OfHolds Series = iota // with the stale requests
	OfTries
	seriesCount
)

// Journal is a statefile.Table of records. Its methods are safe for concurrent use.
type Journal struct {
	limit int

	mu         sync.Mutex
	stamp      int64
	leadership units.Micros // Unix time since which this node serves; 0 if it doesn't
	series     [seriesCount]series
}

// series has the blocks of all nodes, and the state of the one that this process writes.
type series struct {
	blocks []*block // in no order
	open   *block   // nil until this process writes
	data   strings.Builder
	encoder
	last  units.Micros // the greatest Record.To that this process has written
	until units.Micros // what open.until will be when it is published
}

// New returns a journal that uses about limit bytes at most.
func New(limit int) *Journal { return &Journal{limit: limit} }

// Add appends a record, and drops the oldest block if the journal is full.
func (j *Journal) Add(r *Record) {
	j.mu.Lock()
	defer j.mu.Unlock()
	s := &j.series[OfHolds]
	if r.Kind == Tries {
		s = &j.series[OfTries]
	}
	if s.open == nil {
		j.beginRun(s, 0)
	}
	packed := s.pack(r)
	if s.data.Len()+len(packed) > blockSize {
		j.beginBlock(s, blockID{s.open.Run, s.open.Number + 1}, s.open.from)
		s.data.Grow(blockSize)
		packed = s.pack(r)
	}
	s.data.Write(packed)
	s.open.data = s.data.String()
	s.open.add(r)
	s.last = max(s.last, r.To)
}

// beginRun starts a run that has all records after a Unix time. With 0, the run makes no such promise.
func (j *Journal) beginRun(s *series, from units.Micros) {
	j.beginBlock(s, blockID{Run: rand.Uint64()}, from)
	s.until = 0
}

func (j *Journal) beginBlock(s *series, id blockID, from units.Micros) {
	if s.open != nil {
		s.open.data, s.open.closed = strings.Clone(s.open.data), true // without the spare capacity
		j.publish(s)
	}
	if from != 0 {
		from = max(from, s.last)
	}
	s.open = &block{blockID: id, from: from, summary: emptySummary()}
	s.blocks = append(s.blocks, s.open)
	s.data.Reset()
	s.reset()
	j.trim()
}

// publish offers the current state of the open block to the file and the other nodes.
func (j *Journal) publish(s *series) {
	s.open.until = s.until
	s.open.changed(j.nextStamp())
}

func (j *Journal) nextStamp() int64 {
	j.stamp = max(j.stamp+1, time.Now().UnixMicro())
	return j.stamp
}

func (j *Journal) trim() {
	ofHolds := j.series[OfHolds].trim(j.limit - j.limit/triesPart)
	j.series[OfTries].trim(j.limit - ofHolds)
}

// trim drops the oldest blocks until the others fit into a limit, and returns their memory.
func (s *series) trim(limit int) (used int) {
	used = blockSize // the open block can grow by that much
	for _, b := range s.blocks {
		used += b.memory()
	}
	for used > limit {
		oldest := s.oldest()
		if oldest < 0 {
			break
		}
		used -= s.blocks[oldest].memory()
		s.blocks = slices.Delete(s.blocks, oldest, oldest+1)
	}
	return used
}

// oldest returns the index of the oldest block other than the open one, or -1.
func (s *series) oldest() int {
	oldest := -1
	for i, b := range s.blocks {
		isOlder := oldest < 0 || b.latest() < s.blocks[oldest].latest()
		if isOlder && b != s.open {
			oldest = i
		}
	}
	return oldest
}
