package store

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/slowdisks"
)

// What voteIn returns for a filled store: at first, after enterTerm, and after castVote.
const (
	oldTerm = "term 3, voted for a:1 in 3"
	newTerm = "term 4, voted for a:1 in 3"
	newVote = "term 4, voted for b:1 in 4"
)

// writeSyncs are the files that one write of the metadata syncs, in order.
var writeSyncs = []string{metadb.FileName, metadb.FileName, markName}

func enterTerm(s *Store) error { return s.Stable.SetUint64([]byte(termKey), 4) }
func castVote(s *Store) error  { return s.Stable.SetVote(4, []byte("b:1")) }

func voteIn(s raft.StableStore) string {
	term, voted := must(s.GetUint64([]byte(termKey))), must(s.GetUint64([]byte(voteTermKey)))
	return fmt.Sprintf("term %d, voted for %s in %d", term, must(s.Get([]byte(candidateKey))), voted)
}

// image is the content of the database and of the mark.
type image struct{ database, mark []byte }

func imageOf(dir string) image {
	read := func(name string) []byte { return must(os.ReadFile(filepath.Join(LogDir(dir), name))) }
	return image{read(metadb.FileName), read(markName)}
}

// restore returns a copy of a data directory in which the image replaces the two files.
func (i image) restore(t *testing.T, dir string) string {
	copied := t.TempDir()
	check(os.CopyFS(copied, os.DirFS(dir)))
	check(os.WriteFile(filepath.Join(LogDir(copied), metadb.FileName), i.database, 0o600))
	check(os.WriteFile(filepath.Join(LogDir(copied), markName), i.mark, 0o600))
	return copied
}

// watchedDisk sees the real system calls with which a store syncs its metadata, including those of bbolt.
type watchedDisk struct {
	dir    string
	failAt int // the number of the sync that fails; 0 for none

	mu      sync.Mutex
	synced  []string // the file of each sync
	durable image
	crashes []image // what a crash or a power cut before each sync can leave
}

// watch calls write, and returns its error. Everything that was written before counts as durable.
func (d *watchedDisk) watch(t *testing.T, write func() error) (err error) {
	d.durable = imageOf(d.dir)
	if err := slowdisks.ReplaceSyncs(t, d.sync, func() { err = write() }); err != nil {
		need.Missing(t, "%v", err)
	}
	d.mu.Lock() // shows the race detector that the syncs are over
	defer d.mu.Unlock()
	d.synced = slices.Clip(d.synced)
	return err
}

func (d *watchedDisk) sync(fd int) syscall.Errno {
	d.mu.Lock()
	defer d.mu.Unlock()
	name, cached := filepath.Base(must(os.Readlink(fmt.Sprint("/proc/self/fd/", fd)))), imageOf(d.dir)
	onlyDatabase, onlyMark := image{cached.database, d.durable.mark}, image{d.durable.database, cached.mark}
	d.crashes = append(d.crashes, d.durable, onlyDatabase, onlyMark, cached)
	d.synced = append(d.synced, name)
	switch {
	case len(d.synced) == d.failAt:
		return syscall.EIO
	case name == markName:
		d.durable = onlyMark
	default:
		d.durable = onlyDatabase
	}
	return 0
}

// voteAfterStart returns what a store has when it is opened with an image.
func voteAfterStart(t *testing.T, dir string, i image) string {
	s, err := Open(testOptions(i.restore(t, dir), nil))
	if err != nil {
		return err.Error()
	}
	defer s.Close()
	return voteIn(s.Stable)
}

func TestATermAndAVoteCostThreeSyncs(t *testing.T) {
	s, dir := filled(t)
	defer s.Close()
	disk := &watchedDisk{dir: dir}
	check(disk.watch(t, func() error { return castVote(s) }))
	if !slices.Equal(disk.synced, writeSyncs) {
		t.Errorf("got syncs of %v, want %v", disk.synced, writeSyncs)
	}
}

func TestACrashLeavesAllOfATermOrAVoteOrNothing(t *testing.T) {
	t.Parallel()
	for _, step := range []struct {
		write         func(*Store) error
		before, after string
	}{{enterTerm, oldTerm, newTerm}, {castVote, newTerm, newVote}, {castVote, oldTerm, newVote}} {
		s, dir := filled(t)
		defer s.Close()
		if step.before == newTerm {
			check(enterTerm(s))
		}
		disk, previous := &watchedDisk{dir: dir}, imageOf(dir)
		check(disk.watch(t, func() error { return step.write(s) }))
		for i, crash := range disk.crashes {
			if got := voteAfterStart(t, dir, crash); got != step.before && got != step.after {
				t.Errorf("crash %d: got %q, want %q or %q", i, got, step.before, step.after)
			}
		}
		if got := voteAfterStart(t, dir, disk.durable); got != step.after {
			t.Errorf("a power cut after the write: got %q, want %q", got, step.after)
		}
		forgetful := image{previous.database, disk.durable.mark}.restore(t, dir)
		if _, err := Open(testOptions(forgetful, nil)); !errors.Is(err, ErrDamaged) {
			t.Errorf("a disk that has lost %q: got %v", step.after, err)
		}
	}
}

func TestAVoteWhoseSyncFailsCountsOnlyAfterAnotherAttempt(t *testing.T) {
	t.Parallel()
	for i := range writeSyncs {
		s, dir := filled(t)
		check(enterTerm(s))
		disk := &watchedDisk{dir: dir, failAt: i + 1}
		var failure error
		var afterFailure string
		check(disk.watch(t, func() error {
			failure = castVote(s)
			afterFailure = voteIn(s.Stable)
			return castVote(s)
		}))
		if !errors.Is(failure, syscall.EIO) || afterFailure != newTerm {
			t.Errorf("sync %d fails: got %v, and then %q", disk.failAt, failure, afterFailure)
		}
		for _, crash := range disk.crashes {
			if got := voteAfterStart(t, dir, crash); got != newTerm && got != newVote {
				t.Errorf("sync %d fails, and a crash follows: got %q", disk.failAt, got)
			}
		}
		if now, later := voteIn(s.Stable), voteAfterStart(t, dir, disk.durable); now != newVote || later != newVote {
			t.Errorf("sync %d fails: the next attempt leaves %q, and %q after a power cut", disk.failAt, now, later)
		}
		recovered := &watchedDisk{dir: dir}
		check(recovered.watch(t, func() error { return castVote(s) }), s.Close())
		if !slices.Equal(recovered.synced, writeSyncs) {
			t.Errorf("sync %d fails: a later write still syncs %v", disk.failAt, recovered.synced)
		}
	}
}

// failVote leaves a vote that is readable in the file, but whose last sync by bbolt has failed.
func failVote(t *testing.T, s *Store, dir string) {
	check(enterTerm(s))
	disk := &watchedDisk{dir: dir, failAt: 2}
	if disk.watch(t, func() error { return castVote(s) }) == nil {
		t.Fatal("the vote has succeeded")
	}
}

// A transaction whose sync has failed is readable, but only another write brings it to the disk.
func TestMetadataIsWrittenAgainAfterAFailedSync(t *testing.T) {
	s, dir := filled(t)
	failVote(t, s, dir)
	path, long := lastFile(dir, "log/wal-meta.db"), time.Unix(1, 0)
	rewritten := func() bool { return must(os.Stat(path)).ModTime().After(long) }
	check(os.Chtimes(path, long, long))
	disk, readable := &watchedDisk{dir: dir, failAt: 1}, imageOf(dir)
	err := disk.watch(t, func() error { return castVote(s) })
	isUnchanged := bytes.Equal(imageOf(dir).database, readable.database)
	if err == nil || !rewritten() || !isUnchanged {
		t.Errorf("the next transaction builds on one that may not be on disk (error: %v)", err)
	}

	check(s.Close(), os.Chtimes(path, long, long))
	s = must(Open(testOptions(dir, nil)))
	defer s.Close()
	if got := voteIn(s.Stable); got != newVote || !rewritten() || !s.Stable.meta.marked {
		t.Errorf("after the next start: got %q, rewritten %t", got, rewritten())
	}
}

func TestAClosedStoreTakesNoVote(t *testing.T) {
	s, dir := filled(t)
	failVote(t, s, dir)
	check(s.Close())
	path, long := lastFile(dir, "log/wal-meta.db"), time.Unix(1, 0)
	check(os.Chtimes(path, long, long))
	if err := castVote(s); err == nil || must(os.Stat(path)).ModTime().After(long) {
		t.Errorf("got %v, want an error and an untouched file", err)
	}
}

// Older versions read the vote with raft-wal.
func TestOlderVersionsFindTheVote(t *testing.T) {
	s, dir := filled(t)
	check(castVote(s), s.Close())
	old := must(wal.Open(LogDir(dir), wal.WithSegmentSize(testSegment)))
	defer old.Close()
	if got := voteIn(old); got != newVote {
		t.Errorf("got %q, want %q", got, newVote)
	}
}
