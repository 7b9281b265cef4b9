package replica

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/ticketing-io/ticketing/internal/durable"
)

// The format of raft-wal's segment files, from its segment/format.go: a header, then frames that are
// padded to 8 bytes. A batch consists of entries and a commit frame with the checksum of the batch. The last
// batch of a full file also has an index of the file.
const (
	segmentMagic     = 0x58eb6b0d // and its version, 0
	segmentHeaderLen = 32         // bytes
	frameHeaderLen   = 8          // bytes
	frameEntry       = 1
	frameIndex       = 2
	frameCommit      = 3
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// openLog opens the log in dir after repairTail has repaired it.
func openLog(dir string, size uint32, vfs types.VFS, meta types.MetaStore, logger hclog.Logger) (*wal.WAL, error) {
	log, err := func() (*wal.WAL, error) {
		if err := repairTail(dir, size, vfs, meta, logger); err != nil {
			return nil, err
		}
		return wal.Open(dir, wal.WithSegmentSize(int(size)), wal.WithSegmentFiler(segment.NewFiler(dir, vfs)), wal.WithMetaStore(meta), wal.WithLogger(logger))
	}()
	if err != nil {
		// wal.Open leaves the metadata open and locked, so the next attempt would hang.
		return nil, errors.Join(err, meta.Close())
	}
	return log, nil
}

// repairTail repairs the last segment, the one that wal.Open appends to. Each of these states makes raft-wal
// reject or lose later entries:
//
//   - The segment is full, but the metadata doesn't say so, because the process stopped between the write
//     and the change to the next segment. repairTail finishes the change.
//   - The last batch is incomplete. repairTail overwrites it with zeros. Otherwise, its end could be read as
//     entries behind a shorter batch.
//   - The segment has no entries. The file may be too short, because the disk was full. repairTail deletes
//     it, and wal.Open creates it again.
//
// repairTail also syncs the file: raft treats its entries as durable, although the last write may not have
// been synced.
func repairTail(dir string, size uint32, vfs types.VFS, meta types.MetaStore, logger hclog.Logger) error {
	state, err := meta.Load(dir)
	if err != nil {
		return err
	}
	if len(state.Segments) == 0 {
		return nil
	}
	state.Segments = slices.Clone(state.Segments)
	tail := &state.Segments[len(state.Segments)-1]
	if !tail.SealTime.IsZero() {
		return nil
	}
	name := segment.FileName(*tail)
	f, err := vfs.OpenWriter(dir, name)
	if errors.Is(err, os.ErrNotExist) {
		return nil // wal.Open creates it
	}
	if err != nil {
		return err
	}
	defer f.Close() // changes are synced below
	batches, err := readBatches(f)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if batches.entries == 0 {
		return vfs.Delete(dir, name)
	}
	wiped, err := wipe(f, batches.end)
	if err != nil {
		return fmt.Errorf("clear the end of %s: %w", name, err)
	}
	if wiped {
		logger.Warn("removed an incomplete write from the end of the log", "file", name)
	}
	if err := errors.Join(f.Sync(), durable.SyncDir(dir)); err != nil {
		return fmt.Errorf("sync %s: %w", name, err)
	}
	if batches.indexStart == 0 {
		if int64(size)-batches.end < int64(size/tailReservePart) {
			return checkRoom(dir, uint64(size))
		}
		return nil
	}
	now := time.Now()
	tail.SealTime, tail.IndexStart, tail.MaxIndex = now, batches.indexStart, tail.BaseIndex+batches.entries-1
	next := tail.MaxIndex + 1
	state.Segments = append(state.Segments, types.SegmentInfo{
		ID: state.NextSegmentID, BaseIndex: next, MinIndex: next, SizeLimit: size, Codec: tail.Codec, CreateTime: now,
	})
	state.NextSegmentID++
	logger.Info("finished an interrupted change to the next log segment", "file", name)
	return meta.CommitState(state)
}

// batches describes the complete batches at the start of a segment file.
type batches struct {
	entries    uint64
	indexStart uint64 // offset of the index, after its frame header; 0 without an index
	end        int64  // offset after the last batch
}

// readBatches reads a segment file. An incomplete batch before a complete one can't come from an interrupted
// write: the error is types.ErrCorrupt.
func readBatches(f io.ReaderAt) (batches, error) {
	var whole, here batches
	torn := false
	sum := crc32.New(castagnoli)
	r := bufio.NewReaderSize(io.NewSectionReader(f, 0, math.MaxInt64), 64<<10)
	var header [segmentHeaderLen]byte
	if err := readFull(r, header[:]); err != nil {
		return whole, unlessEnd(err)
	}
	if magic := binary.LittleEndian.Uint64(header[:]); magic != segmentMagic && magic != 0 {
		return whole, fmt.Errorf("%w: not a log segment, or written by another version", types.ErrCorrupt)
	}
	sum.Write(header[:])
	here.end = segmentHeaderLen
	for {
		var frame [frameHeaderLen]byte
		if err := readFull(r, frame[:]); err != nil {
			return whole, unlessEnd(err)
		}
		here.end += frameHeaderLen
		value := binary.LittleEndian.Uint32(frame[4:])
		switch frame[0] {
		case frameCommit:
			switch {
			case value != sum.Sum32():
				torn = true
			case torn:
				return whole, fmt.Errorf("%w: data before byte %d was changed after it was written", types.ErrCorrupt, here.end)
			default:
				whole = here
			}
			sum.Reset()
			continue
		case frameEntry:
			here.entries++
		case frameIndex:
			here.indexStart = uint64(here.end)
		default:
			return whole, nil // zeros, or part of an incomplete batch
		}
		padded := (int64(value) + 7) &^ 7
		sum.Write(frame[:])
		if _, err := io.CopyN(sum, r, padded); err != nil {
			return whole, unlessEnd(err)
		}
		here.end += padded
	}
}

func readFull(r io.Reader, b []byte) error {
	_, err := io.ReadFull(r, b)
	return err
}

func unlessEnd(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil
	}
	return err
}

// wipe overwrites a file from an offset on with zeros, and reports whether it had other data there. It
// doesn't truncate the file, which would free the allocated space.
func wipe(f types.WritableFile, from int64) (wiped bool, err error) {
	b, zeros := make([]byte, 64<<10), make([]byte, 64<<10)
	for {
		n, err := f.ReadAt(b, from)
		if string(b[:n]) != string(zeros[:n]) {
			wiped = true
			if _, err := f.WriteAt(zeros[:n], from); err != nil {
				return wiped, err
			}
		}
		if err != nil {
			return wiped, unlessEnd(err)
		}
		from += int64(n)
	}
}
