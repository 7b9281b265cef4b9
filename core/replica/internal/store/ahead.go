package store

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft-wal/types"
)

// A new segment has its space, but the file system marks those blocks as unwritten. The sync of a batch in such a block
// must also store that the block is now in use, which takes more writes, and a commit of the file system's journal.
// So zeros are written ahead of the batches, and only one sync in many has that cost.
//
// The zeros replace nothing but zeros: they are behind the batch that is being written, and a segment has no data
// there (see rewriteTail). They never make the file longer. So the content of the file is the same with and without
// them, also after a power cut.

const (
	// zerosAhead is how many bytes of zeros are written at once.
	zerosAhead = 256 << 10
	// zeroPage is the size of one write in bytes. After a larger one, Linux would cache the file in larger units, and
	// each sync would take longer.
	zeroPage = 4 << 10
)

var zeros [zeroPage]byte

// zeroingFiles are segments that write zeros ahead of their batches.
type zeroingFiles struct{ types.VFS }

func (v zeroingFiles) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := v.VFS.Create(dir, name, size)
	if err != nil {
		return nil, err
	}
	return &zeroingFile{WritableFile: f, size: int64(size)}, nil
}

func (v zeroingFiles) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := v.VFS.OpenWriter(dir, name)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(filepath.Join(dir, name))
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &zeroingFile{WritableFile: f, size: info.Size()}, nil
}

// zeroingFile is a segment. raft-wal only appends to it.
type zeroingFile struct {
	types.WritableFile
	size int64 // bytes
	// zeroed is where the zeros end. It starts at 0 with each opening, so zeros whose sync has failed are written again.
	zeroed int64
}

func (f *zeroingFile) WriteAt(b []byte, at int64) (int, error) {
	end := at + int64(len(b))
	if end > f.zeroed {
		if err := f.zeroFrom(end); err != nil {
			return 0, err
		}
	}
	return f.WritableFile.WriteAt(b, at)
}

// zeroFrom writes zeros from an offset on, page by page.
func (f *zeroingFile) zeroFrom(start int64) error {
	end := min(start-start%zeroPage+zerosAhead, f.size)
	for at := start; at < end; {
		n := min(zeroPage-at%zeroPage, end-at)
		if _, err := f.WritableFile.WriteAt(zeros[:n], at); err != nil {
			return err
		}
		at += n
	}
	f.zeroed = end
	return nil
}
