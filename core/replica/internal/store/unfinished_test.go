package store

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func unfinishedIn(dir string) []string {
	return must(filepath.Glob(filepath.Join(SnapshotDir(dir), "*"+unfinished)))
}

func TestAnUnfinishedSnapshotIsRemovedAtTheStart(t *testing.T) {
	s, dir := filled(t)
	sink := must(s.Snapshots.Create(1, 40, 2, members, 1, new(raft.InmemTransport)))
	must(sink.Write(make([]byte, syncEvery+1)))
	damaged := filepath.Join(SnapshotDir(dir), "2-5-1"+setAside)
	check(s.Close(), os.Mkdir(damaged, 0o700))
	check(must(Open(testOptions(dir, nil))).Close())
	if left := unfinishedIn(dir); !slices.Equal(left, []string{damaged}) {
		t.Errorf("got %v, want only the damaged one", left)
	}
}

// failingSink fails as raft's does on a full disk: it leaves its directory.
type failingSink struct{ raft.SnapshotSink }

func (failingSink) Cancel() error { return errDisk }
func (failingSink) Close() error  { return errDisk }

func TestAFailedSnapshotIsRemovedAtOnce(t *testing.T) {
	s, dir := filled(t)
	defer s.Close()
	for name, end := range map[string]func(raft.SnapshotSink) error{"Cancel": raft.SnapshotSink.Cancel, "Close": raft.SnapshotSink.Close} {
		sink := must(s.Snapshots.Create(1, 40, 2, members, 1, new(raft.InmemTransport))).(*markingSink)
		sink.SnapshotSink = failingSink{sink.SnapshotSink}
		if err := end(sink); err == nil || len(unfinishedIn(dir)) > 0 {
			t.Errorf("%s: got %v, and the directories %v", name, err, unfinishedIn(dir))
		}
	}
}

// A transaction whose sync has failed is readable, but only another write brings it to the disk.
func TestMetadataIsWrittenAgainAfterAFailedSync(t *testing.T) {
	s, dir := filled(t)
	path, meta, long := lastFile(dir, "log/wal-meta.db"), s.Log.meta.(*metadata), time.Unix(1, 0)
	rewritten := func() bool { return must(os.Stat(path)).ModTime().After(long) }
	term := le.AppendUint64(nil, 4)
	failed := meta.set(termKey, term, func() error {
		check(meta.bolt.SetStable([]byte(termKey), term))
		return errDisk
	})
	check(os.Chtimes(path, long, long))
	check(meta.set(voteTermKey, term, func() error {
		if failed == nil || !rewritten() {
			t.Errorf("the next transaction builds on one that may not be on disk (error: %v)", failed)
		}
		return meta.bolt.SetStable([]byte(voteTermKey), term)
	}))
	check(s.Close(), os.Chtimes(path, long, long))
	s = must(Open(testOptions(dir, nil)))
	defer s.Close()
	if got := must(s.Log.GetUint64([]byte(termKey))); got != 4 || !rewritten() || !s.Log.meta.(*metadata).marked {
		t.Errorf("after the next start: got term %d, rewritten %t", got, rewritten())
	}
}
