package store

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(errs ...error) {
	if err := errors.Join(errs...); err != nil {
		panic(err)
	}
}

var members = raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a:1"}, {ID: "b", Address: "b:1", Suffrage: raft.Nonvoter}}}

func appendEntries(log raft.LogStore, n int) {
	for range n {
		index := must(log.LastIndex()) + 1
		check(log.StoreLog(&raft.Log{Index: index, Term: 2, Data: fmt.Appendf(nil, "entry %03d", index)}))
	}
}

func addSnapshot(s raft.SnapshotStore, index uint64) {
	sink := must(s.Create(1, index, 2, members, 1, new(raft.InmemTransport)))
	must(fmt.Fprint(sink, "state ", index))
	check(sink.Close())
}

// filled returns an open store with a vote, snapshots at 10 and 30, and entries 21 to 44 in two segments.
func filled(t testing.TB) (*Store, string) {
	dir := t.TempDir()
	s := must(Open(testOptions(dir, nil)))
	check(s.Log.SetUint64([]byte(termKey), 3))
	appendEntries(s.Log, 44)
	addSnapshot(s.Snapshots, 10)
	addSnapshot(s.Snapshots, 30)
	check(s.Log.DeleteRange(1, 20), s.Stable.SetVote(3, []byte("a:1")))
	return s, dir
}

// lastFile returns the last file that matches a pattern.
func lastFile(dir, pattern string) string {
	return slices.Max(must(filepath.Glob(filepath.Join(dir, pattern))))
}

// edit changes a file in place.
func edit(path string, change func([]byte)) {
	data := must(os.ReadFile(path))
	change(data)
	f := must(os.OpenFile(path, os.O_WRONLY, 0))
	must(f.Write(data))
	check(f.Close())
}

// content returns everything that raft can read.
func content(s *Store) string {
	meta, state, err := s.Snapshots.Open(must(s.Snapshots.List())[0].ID)
	check(err)
	return fmt.Sprint(must(read(s.Log)), must(s.Log.Get([]byte(termKey))), must(s.Log.Get([]byte(voteTermKey))), must(s.Log.Get([]byte(candidateKey))),
		meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, must(io.ReadAll(state)))
}

// A tail counts as torn unless the mark proves that nothing acknowledged is lost, or more than one batch.
func TestEndOfTheLog(t *testing.T) {
	t.Parallel()
	if thisBoot() == (bootID{}) {
		t.Skip("needs a boot ID")
	}
	const batch = 48 // bytes
	ends := []func(s *Store, dir string){
		func(s *Store, _ string) { check(s.Close()) },
		func(s *Store, _ string) { check(s.Log.Close(), s.mark.file.Close()) },
		func(s *Store, _ string) {
			check(s.mark.write(func(m *mark) { m.Boot[0]++; m.Batch.Start, m.Batch.End = 0, segmentHeaderLen+batch }), s.Log.Close(), s.mark.file.Close())
		},
		func(s *Store, dir string) { check(s.Close(), os.Remove(lastFile(dir, "log/mark"))) },
	}
	for _, c := range []struct {
		name   string
		change func(b []byte, end int64) []byte // nil deletes the file
		want   string                           // after a stop, a kill, a power cut, and an older version
	}{
		{"nothing", func(b []byte, _ int64) []byte { return b }, "whole whole whole whole"},
		{"half a batch more", func(b []byte, end int64) []byte { copy(b[end:], b[end-batch:end-20]); return b }, "whole whole torn torn"},
		{"last batch changed", func(b []byte, end int64) []byte { b[end-30]++; return b }, "torn torn torn torn"},
		{"commit frame before it changed", func(b []byte, end int64) []byte { b[end-batch-8]++; return b }, "damaged damaged damaged damaged"},
		{"two batches erased", func(b []byte, end int64) []byte { clear(b[end-batch-20:]); return b }, "damaged damaged torn torn"},
		{"cut between batches", func(b []byte, end int64) []byte { return b[:end-2*batch] }, "damaged damaged damaged damaged"},
		{"cut in the zeros", func(b []byte, end int64) []byte { return b[:end+8] }, "whole whole whole whole"},
		{"deleted", func([]byte, int64) []byte { return nil }, "damaged damaged damaged torn"},
	} {
		var got []string
		for _, end := range ends {
			s, dir := filled(t)
			path, at := lastFile(dir, "log/*.wal"), s.mark.get().Batch.End
			end(s, dir)
			data := c.change(must(os.ReadFile(path)), at)
			if check(os.Remove(path)); data != nil {
				check(os.WriteFile(path, data, 0o600))
			}
			o := testOptions(dir, nil)
			o.Torn = func(Loss) error { return errDisk }
			switch s, err := Open(o); {
			case errors.Is(err, ErrDamaged):
				got = append(got, "damaged")
			case errors.Is(err, errDisk):
				got = append(got, "torn")
			case err == nil && must(s.Log.LastIndex()) == 44:
				got = append(got, "whole")
				check(s.Close())
				continue
			}
			if now, _ := os.ReadFile(path); !bytes.Equal(now, data) {
				t.Errorf("%s: the file was changed before the loss was recorded", c.name)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", c.name, got, c.want)
		}
	}
}

// Older versions use the libraries directly. Nothing that they do looks like damage.
func TestOlderVersionsCanUseTheDirectory(t *testing.T) {
	for i, use := range []func(*wal.WAL, raft.SnapshotStore){
		func(log *wal.WAL, _ raft.SnapshotStore) { check(log.SetUint64([]byte(voteTermKey), 4)) },
		func(log *wal.WAL, _ raft.SnapshotStore) { appendEntries(log, 100) },
		func(log *wal.WAL, _ raft.SnapshotStore) { check(log.DeleteRange(35, 44)) },
		func(log *wal.WAL, s raft.SnapshotStore) {
			addSnapshot(s, 50)
			addSnapshot(s, 60)
			check(log.DeleteRange(21, 44))
		},
	} {
		s, dir := filled(t)
		check(s.Close())
		old := must(wal.Open(LogDir(dir), wal.WithSegmentSize(testSegment)))
		check(old.SetUint64([]byte(termKey), 4))
		use(old, must(raft.NewFileSnapshotStore(dir, snapshotsKept, io.Discard)))
		want, torn := fmt.Sprint(read(old)), false
		check(old.Close())
		s = must(Open(testOptions(dir, &torn)))
		if got := fmt.Sprint(read(s.Log)); torn || got != want || len(must(s.Snapshots.List())) != 2 {
			t.Errorf("case %d: torn %v, got %s, want %s", i, torn, got, want)
		}
		check(s.Close())
	}
}

// What an older version has written has no checksum, so it can only be checked for plausibility.
func TestAVoteInALaterTermThanTheCurrentOneIsDamage(t *testing.T) {
	s, dir := filled(t)
	check(s.Close())
	old := must(wal.Open(LogDir(dir), wal.WithSegmentSize(testSegment)))
	check(old.SetUint64([]byte(voteTermKey), 4), old.Close())
	if _, err := Open(testOptions(dir, nil)); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v", err)
	}
}

func TestDamageIsFoundWhileTheStoreIsOpen(t *testing.T) {
	s, dir := filled(t)
	defer s.Close()
	id := must(s.Snapshots.List())[0].ID
	for _, c := range []struct {
		pattern, text string
		use           func() error
	}{
		{"log/*0.wal", "entry 025", func() error { return s.Log.GetLog(25, new(raft.Log)) }},
		{"log/*1.wal", "\x2b\x02\x00\x09entry 043", func() error { return s.Log.GetLog(43, new(raft.Log)) }},
		{"log/wal-meta.db", "a:1", func() error { return s.Log.SetUint64([]byte(termKey), 9) }},
		{"snapshots/*/state.bin", "state", func() error { _, _, err := s.Snapshots.Open(id); return err }},
		{"snapshots/*/meta.json", "{", func() error { _, err := s.Snapshots.List(); return err }},
	} {
		path := lastFile(dir, c.pattern)
		edit(path, func(b []byte) { copy(b, bytes.ReplaceAll(b, []byte(c.text), bytes.Repeat([]byte{0xff}, len(c.text)))) })
		if err := c.use(); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s: got %v", c.pattern, err)
		}
	}
}

func TestTheSpareSnapshotIsUsedIfTheLogHasTheRest(t *testing.T) {
	for _, lost := range []string{"snapshots/2-40-*", "snapshots/2-40-*/state.bin"} {
		s, dir := filled(t)
		want := content(s)
		addSnapshot(s.Snapshots, 40)
		check(s.Close(), os.RemoveAll(lastFile(dir, lost)))
		s = must(Open(testOptions(dir, nil)))
		if got := content(s); got != want {
			t.Errorf("without %s: got %s, want %s", lost, got, want)
		}
		addSnapshot(s.Snapshots, 90) // from the leader
		check(s.Log.DeleteRange(21, 44), s.Close(), os.RemoveAll(lastFile(dir, strings.Replace(lost, "40", "90", 1))))
		if _, err := Open(testOptions(dir, nil)); !errors.Is(err, ErrDamaged) {
			t.Errorf("without the log: got %v", err)
		}
	}
}

// batches accepts any bytes, and finds the same batch when the rest of the file is missing.
func FuzzBatches(f *testing.F) {
	s, dir := filled(f)
	check(s.Close())
	f.Add(must(os.ReadFile(lastFile(dir, "log/*0.wal"))))
	f.Fuzz(func(t *testing.T, file []byte) {
		for b := range batches(file) {
			if again, ok := batchAt(file[:b.end], b.start); !ok || len(again.entries) != len(b.entries) {
				t.Fatalf("got %+v, then %+v", b, again)
			}
		}
	})
}

// bbolt can read and change each file that parseBolt accepts.
func FuzzParseBolt(f *testing.F) {
	s, dir := filled(f)
	check(s.Close())
	path := lastFile(dir, "log/wal-meta.db")
	sound := must(os.ReadFile(path))
	f.Add(uint8(3), uint8(10), []byte{1})
	f.Add(uint8(0), uint8(20), []byte{9})
	f.Fuzz(func(t *testing.T, page, at uint8, patch []byte) {
		file := slices.Clone(sound)
		copy(file[(int(page)*os.Getpagesize()+int(at))%len(file):], patch)
		db, err := parseBolt(file)
		if err != nil {
			return
		}
		check(os.WriteFile(path, file, 0o600))
		var bolt metadb.BoltMetaDB
		defer bolt.Close()
		if _, err := bolt.Load(LogDir(dir)); err != nil {
			return
		}
		check(bolt.SetStable([]byte(termKey), db.values[termKey]))
		if after := must(parseBolt(must(os.ReadFile(path)))); after.digest() != db.digest() {
			t.Errorf("got %q, want %q", after.values, db.values)
		}
	})
}

// BenchmarkStoreLog writes in turn with raft-wal alone and with the mark and the checksums, and reports the
// median time of each.
func BenchmarkStoreLog(b *testing.B) {
	o := testOptions(b.TempDir(), nil)
	o.SegmentSize = SegmentSize
	s, plain := must(Open(o)), must(wal.Open(b.TempDir(), wal.WithSegmentSize(SegmentSize)))
	defer s.Close()
	defer plain.Close()
	took := map[string][]time.Duration{}
	for b.Loop() {
		for unit, log := range map[string]raft.LogStore{"ns/plain": plain, "ns/verified": s.Log} {
			for range 50 {
				start := time.Now()
				appendEntries(log, 1)
				took[unit] = append(took[unit], time.Since(start))
			}
		}
	}
	for unit, times := range took {
		slices.Sort(times)
		b.ReportMetric(float64(times[len(times)/2]), unit)
	}
}
