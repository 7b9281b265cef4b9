package store

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft-wal/types"
)

const (
	markName   = "mark"
	markFormat = 1
	// maxMark is the largest size in bytes, so that a mark is written completely or not at all.
	maxMark = sectorSize
)

// bootID changes when the system starts, which empties its page cache.
type bootID [36]byte

// mark says what the other files contain at least. It is written after they were synced, and before raft
// learns that. On disk, it consists of these fields in little-endian order and their CRC-32C.
type mark struct {
	Format uint32
	// Batch is the last acknowledged one. Only the first of each segment is synced to the mark. So it is
	// exact only if the store was Closed, or if the system still runs since Boot.
	Batch  extent
	Closed bool
	Boot   bootID
	// Transaction and Digest describe the metadata. A later transaction is that of an older version,
	// unless it has NextDigest.
	Transaction        uint64
	Digest, NextDigest uint32
	Snapshot           position // the newest
}

// extent is the place of a batch.
type extent struct {
	Segment    uint64 // ID
	Start, End int64  // offsets
}

// pin makes the loss of the last batch count as damage, and not as a torn write. That is for batches with a
// configuration: no grace period makes up for a node that has forgotten who votes.
func (m *mark) pin() { m.Batch.Start = m.Batch.End }

// markFile is the file with the mark.
type markFile struct {
	file interface {
		io.WriterAt
		io.Closer
		Sync() error
	}

	mu      sync.Mutex
	mark    mark
	encoded []byte // without the checksum
}

// openMark opens or creates the file. If it has no valid mark, the directory is like that of an older
// version.
func openMark(dir string, log *slog.Logger) (*markFile, error) {
	file, err := os.OpenFile(filepath.Join(dir, markName), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(file, maxMark))
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	m, ok := decodeMark(data)
	if !ok && len(data) > 0 {
		log.Warn("replacing a damaged file that has only checksums; check the disk", "file", file.Name())
	}
	return &markFile{file: file, mark: m}, nil
}

func decodeMark(data []byte) (m mark, ok bool) {
	n, err := binary.Decode(data, le, &m)
	if err != nil || len(data) < n+crc32.Size || le.Uint32(data[n:]) != checksum(data[:n]) || m.Format != markFormat {
		return mark{}, false
	}
	return m, true
}

func (f *markFile) get() mark {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.mark
}

// write changes the mark. The change survives the end of the process, but maybe not a power cut.
func (f *markFile) write(change func(*mark)) (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.mark.Format = markFormat
	change(&f.mark)
	if f.encoded, err = binary.Append(make([]byte, 0, maxMark), le, &f.mark); err != nil {
		return err
	}
	return f.flush()
}

// advance is a write that changes only the batch. Each commit waits for it, so it avoids reflection.
func (f *markFile) advance(b extent) error {
	const offset = 4 // of mark.Batch
	f.mu.Lock()
	defer f.mu.Unlock()
	f.mark.Batch = b
	for i, field := range [...]uint64{b.Segment, uint64(b.Start), uint64(b.End)} {
		le.PutUint64(f.encoded[offset+8*i:], field)
	}
	return f.flush()
}

func (f *markFile) flush() error {
	_, err := f.file.WriteAt(le.AppendUint32(f.encoded, checksum(f.encoded)), 0)
	return err
}

// commit changes the mark durably.
func (f *markFile) commit(change func(*mark)) error {
	if err := f.write(change); err != nil {
		return err
	}
	return f.file.Sync()
}

// markingFiles are segments that record each batch in the mark.
type markingFiles struct {
	types.VFS
	mark *markFile
}

func (v markingFiles) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := v.VFS.Create(dir, name, size)
	return v.wrap(f, name), err
}

func (v markingFiles) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := v.VFS.OpenWriter(dir, name)
	return v.wrap(f, name), err
}

func (v markingFiles) wrap(f types.WritableFile, name string) types.WritableFile {
	id, _ := segmentID(name)
	return &markingFile{f, v.mark, extent{Segment: id}}
}

// markingFile is a segment. raft-wal stores each batch with one WriteAt and one Sync.
type markingFile struct {
	types.WritableFile
	mark  *markFile
	batch extent
}

func (f *markingFile) WriteAt(b []byte, at int64) (int, error) {
	f.batch.Start, f.batch.End = at, at+int64(len(b))
	return f.WritableFile.WriteAt(b, at)
}

func (f *markingFile) Sync() error {
	if err := f.WritableFile.Sync(); err != nil {
		return err
	}
	if f.batch.Start == 0 { // from now on, a missing file is damage
		return f.mark.commit(func(m *mark) { m.Batch = f.batch })
	}
	return f.mark.advance(f.batch)
}
