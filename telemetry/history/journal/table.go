package journal

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// Format is the number of the format in which the journal is saved and copied.
	Format = 1
	// partSize is the size in bytes after which Changes adds no more pieces, and pieceSize what each counts beside its data.
	partSize  = 160 << 10
	pieceSize = 128
	// heartbeat is how often an idle journal publishes that it is still complete, in µs.
	heartbeat = 5 * units.SecondMicros
)

// piece is a row of the table: a whole block, or what was appended to an open one.
type piece struct {
	blockID
	Series Series       `json:"series,omitempty"`
	Offset int          `json:"offset,omitempty"`
	Data   []byte       `json:"data,omitempty"`
	Closed bool         `json:"closed,omitempty"`
	From   units.Micros `json:"from,omitempty"`
	Until  units.Micros `json:"until,omitempty"`
}

// Stamp implements statefile.Table.
func (j *Journal) Stamp() int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.publishNews()
	return j.stamp
}

// publishNews publishes the open blocks that have changed. Doing so only for a reader keeps Add cheap.
func (j *Journal) publishNews() {
	for i := range j.series {
		s := &j.series[i]
		if s.open == nil {
			continue
		}
		hasGrown := len(s.open.data) > s.open.sizeAt(j.stamp)
		if hasGrown || s.until-s.open.until >= heartbeat {
			j.publish(s)
		}
	}
}

// Changes implements statefile.Table.
func (j *Journal) Changes(after int64) (rows any, next int64, more bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.publishNews()
	next, more = j.endOfPart(after)
	var pieces []piece
	for of := range seriesCount {
		for _, b := range j.series[of].blocks {
			start, end := b.sizeAt(after), b.sizeAt(next)
			hasLastChange := after < b.stamp && b.stamp <= next
			if start == end && !hasLastChange {
				continue
			}
			p := piece{blockID: b.blockID, Series: of, Offset: start, Data: []byte(b.data[start:end]), From: b.from}
			if hasLastChange {
				p.Closed, p.Until = b.closed, b.until
			}
			pieces = append(pieces, p)
		}
	}
	if pieces == nil {
		return nil, after, false
	}
	return pieces, next, more
}

// endOfPart returns the stamp up to which the changes after another one fit into a part.
func (j *Journal) endOfPart(after int64) (end int64, more bool) {
	var changes []mark // with the bytes that each has added
	for of := range seriesCount {
		for _, b := range j.series[of].blocks {
			changes = b.appendChanges(changes, after)
		}
	}
	slices.SortFunc(changes, func(a, b mark) int { return cmp.Compare(a.stamp, b.stamp) })
	end = after
	size := 0
	for _, c := range changes {
		if size >= partSize && c.stamp > end {
			return end, true
		}
		end = c.stamp
		size += c.size
	}
	return end, false
}

func (b *block) appendChanges(changes []mark, after int64) []mark {
	if b.stamp <= after {
		return changes
	}
	before := 0
	for _, m := range b.marks {
		if m.stamp > after {
			changes = append(changes, mark{m.stamp, m.size - before})
		}
		before = m.size
	}
	return append(changes, mark{b.stamp, pieceSize})
}

// Merge implements statefile.Table. It skips a piece whose predecessor is missing, which leaves a gap until the whole block arrives.
func (j *Journal) Merge(rows json.RawMessage) error {
	var pieces []piece
	err := safedecode.Records.JSON(rows, &pieces)
	if err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := range pieces {
		err = errors.Join(err, j.mergePiece(&pieces[i]))
	}
	j.trim()
	return err
}

func (j *Journal) mergePiece(p *piece) error {
	isValid := p.Series < seriesCount && p.Offset >= 0 && p.Offset <= blockSize-len(p.Data)
	if !isValid {
		return errDamaged
	}
	s := &j.series[p.Series]
	b := s.find(p.blockID)
	isNew := b == nil
	if isNew {
		b = &block{blockID: p.blockID, from: p.From, summary: emptySummary()}
	}
	known := len(b.data) - p.Offset // how many of the piece's bytes the block has
	connects := 0 <= known && known <= len(p.Data)
	hasNews := known < len(p.Data) || p.Closed || p.Until > b.until
	isFinal := b.closed || b == s.open
	if !connects || !hasNews || isFinal {
		return nil
	}

	if known < len(p.Data) {
		data := b.data + string(p.Data[known:])
		all := emptySummary()
		if err := unpack(data, all.add); err != nil {
			return err
		}
		b.data, b.summary = data, all
	}
	b.closed, b.until = p.Closed, max(b.until, p.Until)
	b.changed(j.nextStamp())
	if isNew {
		s.blocks = append(s.blocks, b)
	}
	return nil
}

func (s *series) find(id blockID) *block {
	for _, b := range slices.Backward(s.blocks) {
		if b.blockID == id {
			return b
		}
	}
	return nil
}
