package store

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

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
