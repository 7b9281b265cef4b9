package store

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// twoSegments returns a closed log with a full segment, and a few entries in the next.
func twoSegments(t *testing.T) *faultyDisk {
	disk := newFaultyDisk(t)
	log := must(disk.open())
	fillSegment(t, log)
	appendEntries(log, 3)
	check(log.Close())
	return disk
}

func (d *faultyDisk) segmentPath(i int) string {
	return filepath.Join(d.dir, segment.FileName(d.meta.Segments[i]))
}

// verify returns what is wrong with the segments, apart from the end of the last.
func (d *faultyDisk) verify() error {
	_, err := (&logFiles{dir: d.dir}).verify(d.meta, new(Log))
	return err
}

// After an older version has run, no checksum covers the list.
func TestAnImpossibleListOfSegmentsIsDamage(t *testing.T) {
	disk := twoSegments(t)
	sound := disk.meta
	type list = types.PersistentState
	for name, change := range map[string]func(l *list){
		"a new file of another codec": func(l *list) { l.Segments[1].Codec++; l.Segments[1].ID++; l.NextSegmentID++ },
		"no size":                     func(l *list) { l.Segments[1].SizeLimit = 0 },
		"entry 0":                     func(l *list) { l.Segments = l.Segments[1:]; l.Segments[0].BaseIndex, l.Segments[0].MinIndex = 0, 0 },
		"a start before the file":     func(l *list) { l.Segments[0].MinIndex = 0 },
		"a start behind the file":     func(l *list) { l.Segments[0].MinIndex = l.Segments[0].MaxIndex + 1 },
		"an end behind the file":      func(l *list) { l.Segments[0].MaxIndex++; l.Segments[1].BaseIndex++; l.Segments[1].MinIndex++ },
		"a sealed last segment":       func(l *list) { l.Segments[1].SealTime = time.Unix(1, 0) },
		"an open first segment":       func(l *list) { l.Segments[0].SealTime = time.Time{} },
		"a lost last segment":         func(l *list) { l.NextSegmentID++ },
		"a gap between segments":      func(l *list) { l.Segments[0].MaxIndex-- },
		"a gap in the last segment":   func(l *list) { l.Segments[1].MinIndex++ },
		"another index":               func(l *list) { l.Segments[0].IndexStart += frameHeaderLen },
		"a sealed segment without an index": func(l *list) {
			l.Segments[1].SealTime, l.Segments[1].MaxIndex = time.Unix(1, 0), l.Segments[1].BaseIndex
			next := l.Segments[1]
			next.ID, next.BaseIndex, next.MinIndex, next.SealTime = next.ID+1, next.BaseIndex+1, next.BaseIndex+1, time.Time{}
			l.Segments, l.NextSegmentID = append(l.Segments, next), next.ID+1
		},
	} {
		disk.meta = list{NextSegmentID: sound.NextSegmentID, Segments: slices.Clone(sound.Segments)}
		check(disk.verify())
		change(&disk.meta)
		if err := disk.verify(); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// A write can land in the wrong place, and a file can get the wrong name.
func TestBatchesWithRightChecksumsCanBeDamage(t *testing.T) {
	const size = 48 // of a batch of appendEntries
	const first, second, third = segmentHeaderLen, segmentHeaderLen + size, segmentHeaderLen + 2*size
	sign := func(batch []byte) { le.PutUint32(batch[len(batch)-4:], checksum(batch[:len(batch)-frameHeaderLen])) }
	for name, change := range map[string]func(b []byte){
		"a repeated batch":           func(b []byte) { copy(b[third:], b[second:third]) },
		"a batch behind a gap":       func(b []byte) { copy(b[third+size:], b[third:third+size]); clear(b[third : third+size]) },
		"the header of another file": func(b []byte) { b[16]++; sign(b[:second]) },
		"an entry that has no proper end": func(b []byte) {
			b[first+frameHeaderLen+3] = 30 // the length of its data
			sign(b[:second])
		},
	} {
		disk := twoSegments(t)
		edit(disk.segmentPath(1), change)
		if err := disk.verify(); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// An empty last segment would be deleted.
func TestAnUnreadableSegmentIsNotTakenForAnEmptyOne(t *testing.T) {
	disk := twoSegments(t)
	path := disk.segmentPath(1)
	check(os.Remove(path), os.Symlink(path, path))
	if err := disk.verify(); err == nil || errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want the system's error", err)
	}
}

// storedMark returns the mark that a power cut would leave.
func (d *faultyDisk) storedMark() mark {
	m, _ := decodeMark(d.files[markName].stored)
	return m
}

// Raft acknowledges every entry that it finds. And a mark that stays closed would pass for exact after a power cut.
func TestAStartRecordsTheLogDurablyInTheMark(t *testing.T) {
	for _, last := range []raft.LogType{raft.LogCommand, raft.LogConfiguration} {
		disk := newFaultyDisk(t)
		log := must(disk.open())
		appendEntries(log, 1)
		before := log.mark.get().Batch
		check(log.StoreLog(&raft.Log{Index: 2, Type: last}))
		want := log.mark.get().Batch
		check(log.mark.commit(func(m *mark) { m.Batch, m.Closed, m.Boot = before, true, bootID{1} }), log.Close())
		log = must(disk.open())
		if got := disk.storedMark(); got.Batch != want || got.Closed || got.Boot != thisBoot() {
			t.Errorf("%v: got %+v, want batch %+v", last, got, want)
		}
		check(log.Close())
	}
}

func TestAStartRecordsTheMetadataOfAnOlderVersionInTheMark(t *testing.T) {
	s, dir := filled(t)
	want := s.mark.get()
	check(s.Close(), os.Remove(lastFile(dir, "log/mark")))
	s = must(Open(testOptions(dir, nil)))
	defer s.Close()
	if got := s.mark.get(); got.Transaction < want.Transaction || got.Digest != want.Digest {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// tornSegment returns a closed log whose last batch is damaged. It has a number of intact ones before it.
func tornSegment(t *testing.T, intact int) (disk *faultyDisk, end int64) {
	disk = newFaultyDisk(t)
	log := must(disk.open())
	appendEntries(log, intact+1)
	last := log.mark.get().Batch
	check(log.Close())
	edit(disk.segmentPath(0), func(b []byte) { b[last.End-20]++ })
	delete(disk.files, filepath.Base(disk.segmentPath(0))) // the device has the damage too
	return disk, last.Start
}

// A start that succeeds has erased the batch durably. One that fails leaves a log that the next can repair.
func TestATornBatchIsErasedWhateverFails(t *testing.T) {
	for intact := range 2 {
		for n, failed := 1, true; failed; n++ {
			for _, how := range []fault{{}, {crash: true, power: true}} {
				disk, end := tornSegment(t, intact)
				disk.arm(n, how)
				log, err := disk.open()
				failed = disk.ops >= n
				if failed == (err == nil) {
					t.Fatalf("%d intact, operation %d of %d %s: got %v", intact, n, disk.ops, how, err)
				}
				if failed {
					if how.power {
						disk.cutPower()
					}
					disk.arm(0, how)
					log, err = disk.open()
				}
				if err != nil {
					t.Fatalf("%d intact, operation %d %s: %v", intact, n, how, err)
				}
				check(log.Close())
				if !failed {
					disk.cutPower()
				}
				data, _ := os.ReadFile(disk.segmentPath(0))
				if !disk.torn || int64(len(bytes.TrimRight(data, "\x00"))) > end {
					t.Errorf("%d intact, operation %d %s: torn %t, or the batch is still there", intact, n, how, disk.torn)
				}
			}
		}
	}
}

// Otherwise, a power cut in a later write would look like a truncated file.
func TestAShortenedSegmentGetsItsSizeBack(t *testing.T) {
	disk := twoSegments(t)
	check(os.Truncate(disk.segmentPath(1), testSegment/2))
	check(must(disk.open()).Close())
	if size := must(os.Stat(disk.segmentPath(1))).Size(); size != testSegment {
		t.Errorf("got %d bytes", size)
	}
}

func TestTheLossOfASegmentOfAnOlderVersionIsReportedAsLong(t *testing.T) {
	s, dir := filled(t)
	check(s.Close(), os.Remove(lastFile(dir, "log/mark")), os.Remove(lastFile(dir, "log/*.wal")))
	o, got := testOptions(dir, nil), NoLoss
	o.Torn = func(loss Loss) error { got = loss; return nil }
	check(must(Open(o)).Close())
	if got != LastSegment {
		t.Errorf("got loss %d", got)
	}
}

// An older version goes on after a failed sync, and keeps no mark.
func TestEveryBatchBehindTheMarkIsWrittenAgain(t *testing.T) {
	disk := newFaultyDisk(t)
	log := must(disk.open())
	appendEntries(log, 1)
	file := disk.cached(filepath.Base(disk.segmentPath(0)))
	stored, marked := file.stored, log.mark.get().Batch
	appendEntries(log, 22) // several sectors
	want := must(read(log))
	check(log.mark.commit(func(m *mark) { m.Batch = marked }), log.Close())
	file.stored = stored
	check(must(disk.open()).Close())
	disk.cutPower()
	log = must(disk.open())
	defer log.Close()
	if got := must(read(log)); len(got) != len(want) {
		t.Errorf("got %d entries, want %d", len(got), len(want))
	}
}

func TestAStartThatFinishesAChangeOfSegmentIgnoresNoFailure(t *testing.T) {
	for n, failed := 1, true; failed; n++ {
		disk := newFaultyDisk(t)
		log := must(disk.open())
		before := disk.meta
		last := fillSegment(t, log)
		check(log.DeleteRange(last+1, last+1), log.Close()) // waits for the change
		check(os.Remove(disk.segmentPath(1)))
		disk.meta = before
		disk.arm(n, fault{})
		log, err := disk.open()
		failed = disk.ops >= n
		if failed == (err == nil) {
			t.Errorf("operation %d of %d: got %v", n, disk.ops, err)
		}
		if err == nil {
			check(log.Close())
		}
	}
}
