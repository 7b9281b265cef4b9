package store

import (
	"bytes"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// tailReservePart: 1/32 of the last segment must be free to open the log on a disk that has no space
// for another segment. Otherwise, the next writes would fail again.
const tailReservePart = 32

// logFiles is a log that is not open yet.
type logFiles struct {
	Options
	dir      string
	vfs      types.VFS
	meta     types.MetaStore
	mark     *markFile
	marked   bool   // see metadata.marked
	snapshot uint64 // index of the newest one
}

// scan is what a segment file contains.
type scan struct {
	types.SegmentInfo
	path    string
	missing bool
	size    int64    // bytes
	data    []byte   // without the zeros at the end
	last    batch    // the last valid one
	pinned  int64    // the end of the last batch with a configuration
	sums    []uint32 // of the entries from BaseIndex on
}

// used returns the size in bytes without the zeros at the end.
func (s scan) used() int64 { return int64(len(s.data)) }

// open verifies all segments, repairs the last one, and opens the log. describe enters the metadata into
// the mark.
func (l *logFiles) open(describe func(*mark)) (_ *Log, err error) {
	defer func() {
		if err != nil { // wal.Open leaves the metadata open and locked, so the next attempt would hang
			err = errors.Join(err, l.meta.Close())
		}
	}()
	state, err := l.meta.Load(l.dir)
	if err != nil {
		return nil, err
	}
	log := &Log{dir: l.dir, meta: l.meta, mark: l.mark, segmentSize: l.SegmentSize}
	tail, err := l.verify(state, log)
	if err == nil && len(state.Segments) > 0 {
		err = l.repairTail(tail)
	}
	if err != nil {
		return nil, err
	}
	if err := durable.SyncDir(l.dir); err != nil {
		return nil, err
	}
	err = l.mark.commit(func(m *mark) {
		m.Batch, m.Closed, m.Boot = extent{tail.ID, tail.last.start, tail.last.end}, false, thisBoot()
		if describe(m); tail.pinned == tail.last.end {
			m.pin()
		}
	})
	switch {
	case err != nil:
	case tail.last.indexStart != 0:
		err = l.seal(state, tail)
	case int64(l.SegmentSize)-tail.last.end < int64(l.SegmentSize/tailReservePart):
		err = checkRoom(l.dir, uint64(l.SegmentSize))
	}
	if err != nil {
		return nil, err
	}
	log.WAL, err = wal.Open(l.dir, wal.WithSegmentSize(int(l.SegmentSize)), wal.WithMetaStore(l.meta), wal.WithLogger(l.RaftLogger),
		wal.WithSegmentFiler(segment.NewFiler(l.dir, markingFiles{zeroingFiles{l.vfs}, l.mark})))
	if errors.Is(err, types.ErrCorrupt) {
		return nil, Damaged(l.dir, "%v", err)
	}
	return log, err
}

// verify compares the segments with the metadata, and gives log the checksums of the entries. It returns
// the last segment, whose end it doesn't judge.
func (l *logFiles) verify(state types.PersistentState, log *Log) (s scan, err error) {
	for i, info := range state.Segments {
		isTail := i == len(state.Segments)-1
		if info.Codec != wal.CodecBinaryV1 || info.SizeLimit == 0 || info.BaseIndex == 0 || info.MinIndex < info.BaseIndex ||
			info.SealTime.IsZero() != isTail || isTail && info.ID+1 != state.NextSegmentID ||
			i > 0 && (info.BaseIndex != s.MaxIndex+1 || info.MinIndex != info.BaseIndex) {
			return s, Damaged(filepath.Join(l.dir, metadb.FileName), "invalid list of segments")
		}
		if s, err = scanSegment(l.dir, info, s.data); err != nil {
			return s, err
		}
		if l.Verified != nil {
			l.Verified()
		}
		from, to := s.MinIndex-s.BaseIndex, uint64(len(s.sums))
		if !isTail {
			to = s.MaxIndex + 1 - s.BaseIndex
		}
		if from > 0 && from >= to || to > uint64(len(s.sums)) || !isTail && (s.IndexStart == 0 || s.IndexStart != s.last.indexStart) {
			return s, s.incomplete()
		}
		log.first, log.sums = state.Segments[0].MinIndex, append(log.sums, s.sums[from:to]...)
	}
	return s, nil
}

func (s scan) incomplete() error {
	if s.missing {
		return Damaged(s.path, "the file is missing")
	}
	return Damaged(s.path, "the entries after byte %d are changed or missing", s.last.end)
}

// scanSegment reads a segment. A crash can't leave a valid batch behind an invalid one, because each is
// synced before the next is written. The scan may use buffer for its data.
func scanSegment(dir string, info types.SegmentInfo, buffer []byte) (scan, error) {
	s := scan{SegmentInfo: info, path: filepath.Join(dir, segment.FileName(info))}
	data, size, err := readSegment(s.path, buffer)
	if s.missing = errors.Is(err, fs.ErrNotExist); err != nil && !s.missing {
		return s, err
	}
	s.size, s.data = size, data
	var entry raft.Log
	for b := range batches(data) {
		if b.start != s.last.end {
			return s, Damaged(s.path, "wrong checksum between bytes %d and %d", s.last.end, b.start)
		}
		for _, frame := range b.entries {
			if index := s.BaseIndex + uint64(len(s.sums)); decodeEntry(frame, &entry) != nil || entry.Index != index {
				return s, Damaged(s.path, "entry %d is not at its place", index)
			}
			s.sums = append(s.sums, entrySum(&entry))
			if changesMembers(&entry) {
				s.pinned = b.end
			}
		}
		s.last, s.last.entries = b, nil
	}
	if s.last.end > 0 && !bytes.HasPrefix(data, segmentHeader(info)) {
		return s, Damaged(s.path, "it has the header of another segment")
	}
	return s, nil
}

// repairTail repairs the segment that wal.Open appends to. It deletes a segment without entries, which
// may be too short. wal.Open creates it again.
func (l *logFiles) repairTail(s scan) error {
	loss, err := l.judgeTail(s)
	if err != nil {
		return err
	}
	if loss != NoLoss {
		if err := l.Torn(loss); err != nil {
			return err
		}
	}
	switch {
	case loss > UnsyncedBatch:
		l.Logger.Warn("the end of the log is torn or damaged; removing it", "file", s.path, "offset", s.last.end, "bytes", s.used()-s.last.end)
	case s.used() > s.last.end:
		l.Logger.Warn("removing data that was never acknowledged from the end of the log", "file", s.path, "offset", s.last.end, "bytes", s.used()-s.last.end)
	}
	if s.missing {
		return nil
	}
	if s.last.end > 0 {
		return l.rewriteTail(s)
	}
	if err := l.mark.commit(func(m *mark) { m.Batch = extent{} }); err != nil {
		return err
	}
	return l.vfs.Delete(l.dir, filepath.Base(s.path))
}

// rewriteTail makes the valid batches of the last segment durable, because raft treats all entries as such.
//
// A sync alone isn't enough. After a failed one, Linux keeps the pages readable but never writes them, and
// the next sync succeeds. So everything behind the mark is written again. The bytes are those that the
// scan has verified: the system may have dropped the pages since.
//
// Zeros replace an incomplete batch. Otherwise, its end could be read as entries behind a shorter batch.
// Truncating the file would free the allocated space.
func (l *logFiles) rewriteTail(s scan) error {
	start := min(l.acknowledged(s).End, s.last.end)
	end := s.used()
	if size := int64(min(s.SizeLimit, l.SegmentSize)); s.size < size {
		end = size
	}
	data := make([]byte, end-start)
	copy(data, s.data[start:s.last.end])
	f, err := l.vfs.OpenWriter(l.dir, filepath.Base(s.path))
	if err != nil {
		return err
	}
	_, err = f.WriteAt(data, start)
	return errors.Join(err, f.Sync(), f.Close())
}

// seal finishes an interrupted change to the next segment. raft-wal would reject all writes otherwise.
func (l *logFiles) seal(state types.PersistentState, s scan) error {
	now, next := time.Now(), s.BaseIndex+uint64(len(s.sums))
	s.SealTime, s.IndexStart, s.MaxIndex = now, s.last.indexStart, next-1
	state.Segments = append(slices.Clone(state.Segments[:len(state.Segments)-1]), s.SegmentInfo, types.SegmentInfo{
		ID: state.NextSegmentID, BaseIndex: next, MinIndex: next, SizeLimit: l.SegmentSize, Codec: s.Codec, CreateTime: now,
	})
	state.NextSegmentID++
	return l.meta.CommitState(state)
}
