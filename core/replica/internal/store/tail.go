package store

import (
	"slices"

	"github.com/hashicorp/raft-wal/segment"
)

// sectorSize is how many bytes a disk writes completely or not at all.
const sectorSize = 512

// Loss is what the end of a log may have lost.
type Loss int

// The kinds of loss, from the least to the worst.
const (
	NoLoss Loss = iota
	// UnsyncedBatch is a batch that a power cut has interrupted. Its sync never returned, so it was never
	// acknowledged. That rests on an assumption about disks: see cutByPower.
	UnsyncedBatch
	// LastBatch is one batch that may have been acknowledged.
	LastBatch
	// LastSegment is any number of batches of the last segment.
	LastSegment
)

// judgeTail returns what the last segment may have lost. It returns ErrDamaged if that is certainly more
// than its last acknowledged batch.
func (l *logFiles) judgeTail(s scan) (Loss, error) {
	m, acknowledged := l.mark.get(), l.acknowledged(s)
	lostSeveral := s.last.end < acknowledged.Start
	lostFile := s.missing && acknowledged.End > 0
	if lostSeveral || lostFile {
		return NoLoss, s.incomplete()
	}

	// An exact mark names the last acknowledged batch. The first one of a segment is always synced to it.
	bootKnown := m.Boot != bootID{} && thisBoot() != bootID{}
	sameBoot := bootKnown && m.Boot == thisBoot()
	exact := l.marked && (m.Closed || sameBoot || acknowledged.End == 0)
	lostAcknowledged := s.last.end < acknowledged.End
	switch {
	case exact && lostAcknowledged:
		return LastBatch, nil
	case exact && s.last.end == acknowledged.End:
		return NoLoss, nil
	}

	// A file gets its size before its first batch.
	truncated := s.size < int64(s.SizeLimit) && s.size < s.used()+frameHeaderLen
	if truncated && (s.last.end > 0 || acknowledged.End > 0 || l.wasCreated(s)) {
		return NoLoss, s.incomplete()
	}

	empty := s.last.end == 0
	incomplete := s.used() > s.last.end
	cleared := empty && l.wasCleared(s)
	if !truncated && !incomplete && !lostAcknowledged && !cleared {
		return NoLoss, nil
	}
	powerFailed := l.marked && bootKnown && !sameBoot && !m.Closed
	switch {
	case empty && !l.marked:
		return LastSegment, nil
	case powerFailed && !lostAcknowledged && cutByPower(s.data, s.last.end):
		return UnsyncedBatch, nil
	}
	return LastBatch, nil
}

// acknowledged returns the last batch of a segment that the mark knows of, or zero.
func (l *logFiles) acknowledged(s scan) extent {
	if b := l.mark.get().Batch; b.Segment == s.ID {
		return b
	}
	return extent{}
}

// cutByPower reports whether the invalid batch at start lacks a whole sector. data is the segment without
// the zeros at its end.
//
// Batches are written over zeros, and a disk writes each sector completely or not at all. So after a power
// cut, a sector has either its part of the batch or zeros. Damage that turns a synced sector into zeros
// looks the same: docs/reference/guarantees.md assumes that it doesn't hit the last batch during a power cut.
//
// Any other damage leaves no blank sector before the batch's commit frame. A changed length can lead past
// that frame into the unused part of the file, but then the data still ends with the commit frame.
func cutByPower(data []byte, start int64) bool {
	used := int64(len(data))
	if used < start+frameHeaderLen {
		return false
	}
	blank := firstBlankSector(data, start)
	if blank >= used && endsWithCommit(data[start:]) {
		return false
	}
	at := max(start, segmentHeaderLen)
	for at < blank {
		if at+frameHeaderLen > used {
			return false
		}
		kind, length := le.Uint32(data[at:]), le.Uint32(data[at+4:])
		if kind != uint32(segment.FrameEntry) && kind != uint32(segment.FrameIndex) {
			return false
		}
		at += frameHeaderLen + padded(int64(length))
	}
	return true
}

// endsWithCommit reports whether a batch ends with its commit frame. The kind or the checksum may be damaged.
func endsWithCommit(batch []byte) bool {
	at := len(batch) - frameHeaderLen
	kind, value := le.Uint32(batch[at:]), le.Uint32(batch[at+4:])
	return kind == uint32(segment.FrameCommit) || value == checksum(batch[:at])
}

// firstBlankSector returns the offset of the first sector that has only zeros from start on. For the
// sector that contains start, it returns start. Sectors behind the data are blank.
func firstBlankSector(data []byte, start int64) int64 {
	used := int64(len(data))
	at := start
	for at < used {
		next := at - at%sectorSize + sectorSize
		written := slices.ContainsFunc(data[at:min(next, used)], func(b byte) bool { return b != 0 })
		if !written {
			break
		}
		at = next
	}
	return at
}

// wasCreated reports whether there is a proof, other than a batch in the mark, that the last segment has existed.
func (l *logFiles) wasCreated(s scan) bool {
	term, _ := l.meta.GetStable([]byte(termKey))
	names, _ := segmentNames(l.dir)
	return s.ID == 0 && term != nil && l.mark.get().Transaction == 0 || s.missing && slices.ContainsFunc(names, func(name string) bool {
		id, _ := segmentID(name)
		return id >= s.ID
	})
}

// wasCleared reports whether an empty segment replaced entries that no snapshot has. Older versions
// cleared their log for a snapshot that arrived late.
func (l *logFiles) wasCleared(s scan) bool {
	state, _ := l.meta.Load(l.dir)
	return len(state.Segments) == 1 && s.BaseIndex > l.snapshot+1
}
