package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"os"
	"strings"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// The format of raft-wal's segment files, from its segment/format.go: a header, then frames that are
// padded to 8 bytes. A batch consists of entries and a commit frame with the checksum of the batch. The
// first batch includes the header. The last batch of a full file also has an index of the file.
const (
	segmentMagic     = 0x58eb6b0d // and its version, 0
	segmentHeaderLen = 32         // bytes
	frameHeaderLen   = 8          // bytes
	// chunk is how many bytes are searched for data at once.
	chunk = 64 << 10
	// spareRoom: a buffer is 1/16 larger than its segment, so that the next full segment fits too.
	spareRoom = 16
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

func checksum(data []byte) uint32 { return crc32.Checksum(data, castagnoli) }

// segmentNames returns the names of the segment files, oldest first.
func segmentNames(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".wal") {
			names = append(names, e.Name())
		}
	}
	return names, err
}

func segmentID(name string) (id uint64, ok bool) {
	_, err := fmt.Sscanf(name, "%020d-%016x.wal", new(uint64), &id)
	return id, err == nil
}

func segmentHeader(info types.SegmentInfo) (header []byte) {
	for _, field := range []uint64{segmentMagic, info.BaseIndex, info.ID, info.Codec} {
		header = le.AppendUint64(header, field)
	}
	return header
}

// readSegment returns the content of a file without the zeros at its end, rounded up to a frame, and the
// size of the file. It uses spare for the content if that is large enough.
func readSegment(path string, spare []byte) (data []byte, size int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	if size, err = f.Seek(0, io.SeekEnd); err != nil {
		return nil, 0, err
	}
	used, buffer, zeros := size, make([]byte, min(chunk, size)), make([]byte, min(chunk, size))
	for used > 0 {
		part := buffer[:min(chunk, used)]
		used -= int64(len(part))
		if _, err := f.ReadAt(part, used); err != nil {
			return nil, 0, err
		}
		if !bytes.Equal(part, zeros[:len(part)]) {
			used += int64(len(bytes.TrimRight(part, "\x00")))
			break
		}
	}
	n := min(size, padded(used))
	if int64(cap(spare)) < n {
		spare = make([]byte, n+n/spareRoom)
	}
	data = spare[:n]
	_, err = f.ReadAt(data, 0)
	return data, size, err
}

func padded(n int64) int64 { return (n + frameHeaderLen - 1) &^ (frameHeaderLen - 1) }

// batch is one write to a segment, with a correct checksum.
type batch struct {
	start, end int64
	entries    [][]byte
	indexStart uint64 // offset of the index, after its frame header; 0 without an index
}

// batches returns all valid batches of a segment, also those behind damage.
func batches(data []byte) iter.Seq[batch] {
	return func(yield func(batch) bool) {
		for at := int64(0); at < int64(len(data)); {
			b, ok := batchAt(data, at)
			if !ok {
				at += frameHeaderLen
				continue
			}
			if !yield(b) {
				return
			}
			at = b.end
		}
	}
}

func batchAt(data []byte, start int64) (b batch, ok bool) {
	size := int64(len(data))
	for at := max(start, segmentHeaderLen); at+frameHeaderLen <= size; {
		kind, value, body := le.Uint32(data[at:]), le.Uint32(data[at+4:]), at+frameHeaderLen
		switch {
		case kind == uint32(segment.FrameCommit):
			b.start, b.end = start, body
			return b, at > start && value == checksum(data[start:at])
		case body+int64(value) > size:
			return b, false
		case kind == uint32(segment.FrameEntry):
			b.entries = append(b.entries, data[body:body+int64(value)])
		case kind == uint32(segment.FrameIndex):
			b.indexStart = uint64(body)
		default:
			return b, false
		}
		at = body + padded(int64(value))
	}
	return b, false
}

// decodeEntry decodes the content of an entry frame.
func decodeEntry(frame []byte, entry *raft.Log) (err error) {
	defer catchCodec(&err)
	return new(wal.BinaryCodec).Decode(frame, entry)
}

// catchCodec must be deferred around raft-wal's decoder, which panics on an overlong number.
func catchCodec(err *error) {
	if recover() != nil {
		*err = errors.New("invalid encoding")
	}
}
