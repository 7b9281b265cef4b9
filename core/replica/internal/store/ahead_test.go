package store

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

// writtenFiles records up to which offset its files were written, and how many bytes.
type writtenFiles struct {
	types.VFS
	end, bytes int64
}

type writtenFile struct {
	types.WritableFile
	of *writtenFiles
}

func (v *writtenFiles) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := v.VFS.Create(dir, name, size)
	return writtenFile{f, v}, err
}

func (v *writtenFiles) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := v.VFS.OpenWriter(dir, name)
	return writtenFile{f, v}, err
}

func (f writtenFile) WriteAt(b []byte, at int64) (int, error) {
	f.of.end, f.of.bytes = max(f.of.end, at+int64(len(b))), f.of.bytes+int64(len(b))
	return f.WritableFile.WriteAt(b, at)
}

// The file has the same content and size as without the zeros, after each batch and across openings.
func TestZerosAheadChangeNothing(t *testing.T) {
	const size = 5*zerosAhead + 1000
	dir, rng := t.TempDir(), rand.New(rand.NewPCG(1, 2))
	files := zeroingFiles{segmentFiles{fs.New()}}
	f := must(files.Create(dir, "segment", size))
	var want []byte
	for batch := 1; len(want) < size; batch++ {
		length := []int{8, zeroPage, 1 + rng.IntN(zerosAhead/4)}[batch%3]
		if batch == 10 {
			length = zerosAhead + zeroPage
		}
		data := bytes.Repeat([]byte{byte(batch) | 1}, length)
		must(f.WriteAt(data, int64(len(want))))
		want = append(want, data...)
		if batch%16 == 0 {
			check(f.Sync(), f.Sync(), f.Close())
			f = must(files.OpenWriter(dir, "segment"))
		}
		got := must(os.ReadFile(filepath.Join(dir, "segment")))
		if len(got) != max(size, len(want)) || !bytes.Equal(bytes.TrimRight(got, "\x00"), want) {
			t.Fatalf("after batch %d: the file of %d bytes doesn't have just the %d bytes of the batches", batch, len(got), len(want))
		}
	}
	check(f.Close())
}

func TestMostBatchesReplaceZerosOfAnEarlierWrite(t *testing.T) {
	const batches, length = 1000, 1000
	written := &writtenFiles{VFS: fs.New()}
	f := must(zeroingFiles{written}.Create(t.TempDir(), "segment", 8*zerosAhead))
	defer f.Close()
	inNewBlocks := 0
	for i := range int64(batches) {
		before := written.end
		must(f.WriteAt(make([]byte, length), i*length))
		if written.end > before {
			inNewBlocks++
		}
	}
	if most := batches*length/zerosAhead + 1; inNewBlocks > most || written.bytes > 2*batches*length+zerosAhead {
		t.Errorf("%d batches wrote to new blocks, want at most %d; %d bytes were written", inNewBlocks, most, written.bytes)
	}
}

func TestEverySyncReportsItsError(t *testing.T) {
	f := must(segmentFiles{fs.New()}.Create(t.TempDir(), "segment", zeroPage))
	check(f.Sync(), f.Sync(), f.Close())
	if err := f.Sync(); err == nil {
		t.Error("the sync of a closed file succeeded")
	}
}
