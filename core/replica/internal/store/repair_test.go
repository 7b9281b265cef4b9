package store

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// testSegment is the segment size in bytes. A few batches fill it.
const testSegment = 2 << 10

var errDisk = errors.New("no space left on device")

// fault describes how a disk operation fails.
type fault struct {
	done  int  // how much of the operation was done: 0 nothing, 1 half, 2 all
	crash bool // all later operations fail too
	power bool // data that was not synced is lost
}

func (f fault) String() string {
	s := [...]string{"refused", "half done", "done and failed"}[f.done]
	if f.crash {
		s += ", then a crash"
	}
	if f.power {
		s += ", then a power cut"
	}
	return s
}

// faultyDisk is a real directory with metadata in memory. Its n-th operation fails, and a power cut loses
// data that was not synced. As on Linux, the pages of a failed sync stay readable, but no later sync writes
// them. The operations have the same numbers in every run if they don't overlap.
type faultyDisk struct {
	types.VFS
	dir string

	mu     sync.Mutex
	meta   types.PersistentState
	failAt int // 0 for no failure
	how    fault
	ops    int
	dead   bool
	torn   bool                   // an attempt to open the log has reported a torn tail
	files  map[string]*cachedFile // by name
}

// cachedFile is what the device has of a file. The real file is the page cache.
type cachedFile struct {
	stored []byte         // nil if the file was never synced
	dirty  map[int64]bool // by sector
}

// cached returns the state of a file. One that the disk didn't create starts with its current content.
func (d *faultyDisk) cached(name string) *cachedFile {
	if d.files[name] == nil {
		d.files[name] = &cachedFile{must(os.ReadFile(filepath.Join(d.dir, name))), map[int64]bool{}}
	}
	return d.files[name]
}

// writeBack stores every n-th dirty sector of a file.
func (d *faultyDisk) writeBack(name string, n int) error {
	f := d.cached(name)
	now, err := os.ReadFile(filepath.Join(d.dir, name))
	stored := make([]byte, len(now))
	copy(stored, f.stored)
	for i, sector := range slices.Sorted(maps.Keys(f.dirty)) {
		if at := int(sector) * sectorSize; i%n == 0 {
			copy(stored[at:min(at+sectorSize, len(now))], now[at:])
		}
	}
	f.stored = stored
	return err
}

func newFaultyDisk(t *testing.T) *faultyDisk {
	return &faultyDisk{VFS: fs.New(), dir: t.TempDir(), files: map[string]*cachedFile{}}
}

// arm makes the n-th operation from now on fail.
func (d *faultyDisk) arm(n int, how fault) { d.failAt, d.how, d.ops, d.dead = n, how, 0, false }

// op carries out an operation, or fails.
func (d *faultyDisk) op(half, all func() error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.dead {
		return errDisk
	}
	d.ops++
	if d.ops != d.failAt {
		return all()
	}
	d.dead = d.how.crash
	switch {
	case d.how.done == 1 && half != nil:
		return errors.Join(half(), errDisk)
	case d.how.done == 2:
		return errors.Join(all(), errDisk)
	}
	return errDisk
}

// cutPower undoes all writes that were not synced.
func (d *faultyDisk) cutPower() {
	for name, f := range d.files {
		if path := filepath.Join(d.dir, name); f.stored == nil {
			os.Remove(path)
		} else {
			check(os.WriteFile(path, f.stored, 0o600))
		}
	}
	clear(d.files)
}

func (d *faultyDisk) Create(dir, name string, size uint64) (f types.WritableFile, err error) {
	create := func(size uint64) error {
		f, err = d.VFS.Create(dir, name, size)
		d.files[name] = &cachedFile{dirty: map[int64]bool{}}
		return err
	}
	// On a full disk, an empty file remains.
	if err := d.op(func() error { return create(0) }, func() error { return create(size) }); err != nil {
		if f != nil {
			f.Close()
		}
		return nil, err
	}
	return faultyFile{f, d, name}, nil
}

func (d *faultyDisk) OpenWriter(dir, name string) (f types.WritableFile, err error) {
	err = d.op(nil, func() error { f, err = d.VFS.OpenWriter(dir, name); return err })
	return faultyFile{f, d, name}, err
}

func (d *faultyDisk) OpenReader(dir, name string) (f types.ReadableFile, err error) {
	err = d.op(nil, func() error { f, err = d.VFS.OpenReader(dir, name); return err })
	return f, err
}

func (d *faultyDisk) Delete(dir, name string) error {
	return d.op(nil, func() error { delete(d.files, name); return os.Remove(filepath.Join(dir, name)) })
}

type faultyFile struct {
	types.WritableFile
	disk *faultyDisk
	name string
}

func (f faultyFile) WriteAt(b []byte, at int64) (n int, err error) {
	write := func(b []byte) error {
		cached := f.disk.cached(f.name)
		for i := at; i < at+int64(len(b)); i += sectorSize - i%sectorSize {
			cached.dirty[i/sectorSize] = true
		}
		n, err = f.WritableFile.WriteAt(b, at)
		return err
	}
	err = f.disk.op(func() error { return write(b[:len(b)/2]) }, func() error { return write(b) })
	return n, err
}

// Sync makes the writes survive a power cut. It doesn't sync the real file, to save time.
func (f faultyFile) Sync() error {
	d := f.disk
	d.mu.Lock()
	reached := !d.dead
	d.mu.Unlock()
	err := d.op(func() error { return d.writeBack(f.name, 2) }, func() error { return d.writeBack(f.name, 1) })
	if reached {
		d.mu.Lock()
		defer d.mu.Unlock()
		clear(d.cached(f.name).dirty)
	}
	return err
}

// Load returns the metadata. With the methods below, the disk is a types.MetaStore.
func (d *faultyDisk) Load(string) (types.PersistentState, error) { return d.meta, nil }

func (d *faultyDisk) CommitState(s types.PersistentState) error {
	return d.op(nil, func() error { s.Segments = slices.Clone(s.Segments); d.meta = s; return nil })
}

func (d *faultyDisk) GetStable([]byte) ([]byte, error) { return nil, nil }
func (d *faultyDisk) SetStable(_, _ []byte) error      { return nil }
func (d *faultyDisk) Close() error                     { return nil }

// openedLog is a log with its mark.
type openedLog struct {
	*Log
	mark *markFile
}

func (l *openedLog) Close() error { return errors.Join(l.Log.Close(), l.mark.file.Close()) }

func testOptions(dir string, torn *bool) Options {
	return Options{
		Dir: dir, SegmentSize: testSegment, Logger: slog.New(slog.DiscardHandler), RaftLogger: hclog.NewNullLogger(),
		Torn: func(Loss) error { *torn = true; return nil }, Damaged: func(error) {},
	}
}

// sector is a file whose writes are never done in part.
type sector struct{ faultyFile }

func (s sector) WriteAt(b []byte, at int64) (int, error) {
	if how := &s.disk.how; how.done == 1 {
		how.done = 0
		defer func() { how.done = 1 }()
	}
	return s.faultyFile.WriteAt(b, at)
}

func (d *faultyDisk) open() (*openedLog, error) {
	o := testOptions("", &d.torn)
	m, err := openMark(d.dir, o.Logger)
	if err != nil {
		return nil, err
	}
	m.file = sector{faultyFile{m.file.(*os.File), d, markName}}
	if d.how.power {
		m.mark.Boot[0]++
	}
	log, err := (&logFiles{Options: o, dir: d.dir, vfs: d, meta: d, mark: m, marked: true}).open(func(*mark) {})
	if err != nil {
		return nil, errors.Join(err, m.file.Close())
	}
	return &openedLog{log, m}, nil
}

// contents are the entries of a log by index.
type contents map[uint64]string

func (c contents) bounds() (first, last uint64) {
	for i := range c {
		if first == 0 || i < first {
			first = i
		}
		last = max(last, i)
	}
	return first, last
}

func (c contents) without(first, last uint64) contents {
	c = maps.Clone(c)
	maps.DeleteFunc(c, func(i uint64, _ string) bool { return first <= i && i <= last })
	return c
}

// read returns all entries of a log.
func read(log raft.LogStore) (contents, error) {
	c := contents{}
	first, err := log.FirstIndex()
	if err != nil {
		return nil, err
	}
	last, err := log.LastIndex()
	if err != nil || last == 0 {
		return c, err
	}
	for i := first; i <= last; i++ {
		var entry raft.Log
		if err := log.GetLog(i, &entry); err != nil {
			return nil, fmt.Errorf("entry %d of %d to %d: %w", i, first, last, err)
		}
		if entry.Index != i {
			return nil, fmt.Errorf("entry %d has index %d", i, entry.Index)
		}
		c[i] = string(entry.Data)
	}
	return c, nil
}

// use changes a log as raft does. It returns the contents before and after the last change. They differ if
// that change failed: the log may have either.
func use(log *openedLog, has contents, rng *rand.Rand, changes int) (before, after contents, err error) {
	for range changes {
		first, last := has.bounds()
		next := maps.Clone(has)
		switch kind := rng.IntN(8); {
		case kind == 0 && last > 0: // a snapshot was made
			upTo := first + rng.Uint64N(last-first+1)
			next = has.without(first, upTo)
			err = log.DeleteRange(first, upTo)
		case kind == 1 && last > first: // another leader's entries replace these
			from := last - rng.Uint64N(min(6, last-first))
			next = has.without(from, last)
			err = log.DeleteRange(from, last)
		case kind == 2 && last > 0: // a snapshot was installed
			next = contents{}
			if err = log.DeleteRange(first, last); err != nil {
				break
			}
			has, next = next, contents{last + 10: "after the snapshot"}
			err = log.StoreLog(&raft.Log{Index: last + 10, Data: []byte("after the snapshot")})
		default:
			var batch []*raft.Log
			for range 1 + rng.IntN(5) {
				last++
				next[last] = fmt.Sprint(last, strings.Repeat("x", rng.IntN(200)))
				batch = append(batch, &raft.Log{Index: last, Data: []byte(next[last])})
			}
			err = log.StoreLogs(batch)
		}
		if err != nil {
			return has, next, err
		}
		has = next
		// Deleting nothing waits for the change to the next segment, so that its operations don't overlap with
		// others.
		if err := log.DeleteRange(1<<60, 1<<60); err != nil {
			return has, has, err
		}
	}
	return has, has, nil
}

// The batch stays readable, so the next start finds it intact. Later batches must not follow a hole.
func TestABatchWhoseSyncFailedIsNotTakenForDurable(t *testing.T) {
	disk := newFaultyDisk(t)
	log := must(disk.open())
	appendEntries(log, 2)
	disk.arm(2, fault{}) // the write succeeds
	if log.StoreLog(&raft.Log{Index: 3, Term: 2, Data: bytes.Repeat([]byte("x"), 2*sectorSize)}) == nil {
		t.Fatal("the sync has not failed")
	}
	check(log.Close())
	log = must(disk.open())
	appendEntries(log, 2)
	want := must(read(log))
	check(log.Close())
	disk.cutPower()
	log, err := disk.open()
	if err != nil {
		t.Fatal("acknowledged entries are lost:", err)
	}
	defer log.Close()
	if got := must(read(log)); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// fillSegment stores entries until the segment is full, and returns the last index. The log may not have
// changed to the next segment yet.
func fillSegment(t *testing.T, log raft.LogStore) (last uint64) {
	t.Helper()
	data := make([]byte, testSegment/4)
	for stored := 0; stored < testSegment; stored += len(data) {
		last++
		if err := log.StoreLog(&raft.Log{Index: last, Data: data}); err != nil {
			t.Fatal(err)
		}
	}
	return last
}

// Stores can be used again after they were closed right after a segment was filled. This test uses the real
// metadata of raft-wal.
func TestStoresCanBeReopenedAfterTheSegmentIsFull(t *testing.T) {
	dir := t.TempDir()
	last := uint64(0)
	for range 3 {
		stores, err := Open(testOptions(dir, nil))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := stores.Log.LastIndex(); got != last || err != nil {
			t.Fatalf("last index: got %d, %v, want %d", got, err, last)
		}
		if last == 0 {
			last = fillSegment(t, stores.Log)
		} else {
			last++
			if err := stores.Log.StoreLog(&raft.Log{Index: last, Data: []byte("one more")}); err != nil {
				t.Fatal(err)
			}
		}
		if err := stores.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// A failed attempt to open the stores must not leave the metadata locked. Otherwise, the next attempt would hang.
func TestStoresCanBeOpenedAfterAFailedAttempt(t *testing.T) {
	dir := t.TempDir()
	stores, err := Open(testOptions(dir, nil))
	if err != nil {
		t.Fatal(err)
	}
	stores.Close()
	misnamed := filepath.Join(dir, "log", "misnamed.wal") // wal.Open refuses it
	if err := os.WriteFile(misnamed, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(testOptions(dir, nil)); !errors.Is(err, ErrDamaged) {
		t.Fatal(err)
	}
	if err := os.Remove(misnamed); err != nil {
		t.Fatal(err)
	}
	if stores, err = Open(testOptions(dir, nil)); err != nil {
		t.Fatal(err)
	}
	if err := stores.Close(); err != nil {
		t.Error(err)
	}
}

// If the first batch of a segment is incomplete, the segment is created again with all its space. Otherwise, an index in
// that batch could mark the segment as full.
func TestSegmentWithIncompleteFirstBatchIsCreatedAgain(t *testing.T) {
	for _, kept := range []int64{0, 100, 3 * testSegment, -8} {
		disk := newFaultyDisk(t)
		log, err := disk.open()
		if err != nil {
			t.Fatal(err)
		}
		if err := log.StoreLog(&raft.Log{Index: 1, Data: make([]byte, 4*testSegment)}); err != nil {
			t.Fatal(err)
		}
		log.Close()
		// Undo the change to the next segment, and the end of the write.
		disk.meta.Segments, disk.meta.NextSegmentID = disk.meta.Segments[:1], 1
		disk.how.power = true
		os.Remove(filepath.Join(disk.dir, markName))
		disk.meta.Segments[0].SealTime = time.Time{}
		path := filepath.Join(disk.dir, segment.FileName(disk.meta.Segments[0]))
		file, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		if kept < 0 {
			kept += file.Size()
		}
		if err := os.Truncate(path, kept); err != nil {
			t.Fatal(err)
		}
		if log, err = disk.open(); err != nil {
			t.Fatal(err)
		}
		if file, err = os.Stat(path); err != nil || file.Size() != testSegment {
			t.Errorf("with %d bytes of the file: got size %d, %v", kept, file.Size(), err)
		}
		if err := log.StoreLog(&raft.Log{Index: 1, Data: []byte("entry")}); err != nil {
			t.Errorf("with %d bytes of the file: store an entry: %v", kept, err)
		}
		log.Close()
	}
}
