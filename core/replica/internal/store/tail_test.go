package store

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

// lastWrite is a closed store whose last batch covers several sectors.
type lastWrite struct {
	dir   string
	batch extent
	mark  mark // before the batch
}

func newLastWrite(t *testing.T) lastWrite {
	if thisBoot() == (bootID{}) {
		t.Skip("needs a boot ID")
	}
	w := lastWrite{dir: t.TempDir()}
	s := must(Open(w.options(nil)))
	check(s.Log.SetUint64([]byte(termKey), 2))
	appendEntries(s.Log, 3)
	w.mark = s.mark.get()
	data := bytes.Repeat([]byte("x"), 700)
	check(s.Log.StoreLogs([]*raft.Log{{Index: 4, Term: 2, Data: data}, {Index: 5, Term: 2, Data: data}, {Index: 6, Term: 2, Data: data}}))
	w.batch = s.mark.get().Batch
	check(s.Close())
	return w
}

func (w lastWrite) options(loss *Loss) Options {
	o := testOptions(w.dir, nil)
	o.SegmentSize = 16 * sectorSize
	o.Torn = func(l Loss) error { *loss = l; return errDisk } // so the files stay as they are
	return o
}

// judge returns the loss after a change of the segment, and of the mark from before the batch and another boot.
func (w lastWrite) judge(t *testing.T, change func([]byte), changeMark func(*mark)) (loss Loss) {
	t.Helper()
	sound := w.dir
	w.dir = t.TempDir()
	check(os.CopyFS(w.dir, os.DirFS(sound)))
	edit(lastFile(w.dir, "log/*.wal"), change)
	file := must(openMark(LogDir(w.dir), nil))
	check(file.write(func(m *mark) {
		*m = w.mark
		m.Boot[0]++
		changeMark(m)
	}), file.file.Close())
	s, err := Open(w.options(&loss))
	if err == nil {
		check(s.Close())
	} else if !errors.Is(err, errDisk) {
		t.Fatal(err)
	}
	return loss
}

// erase returns a change that leaves out the sectors of the batch whose bits are set.
func (w lastWrite) erase(sectors int) func([]byte) {
	return func(b []byte) {
		for at := w.batch.Start; at < w.batch.End; at++ {
			if sectors>>(at/sectorSize)&1 == 1 {
				b[at] = 0
			}
		}
	}
}

func TestAPowerCutLosesOnlyAnUnsyncedBatch(t *testing.T) {
	w := newLastWrite(t)
	all := 1<<((w.batch.End-1)/sectorSize+1) - 1
	for sectors := range all + 1 {
		want := UnsyncedBatch
		if sectors == 0 || sectors == all {
			want = NoLoss
		}
		if got := w.judge(t, w.erase(sectors), func(*mark) {}); got != want {
			t.Errorf("without the sectors %b: got loss %d, want %d", sectors, got, want)
		}
	}
}

func TestABlankSectorAloneProvesNothing(t *testing.T) {
	w := newLastWrite(t)
	for name, change := range map[string]func(*mark){
		"the mark has the batch":     func(m *mark) { m.Batch = w.batch },
		"the boot is unknown":        func(m *mark) { m.Boot = bootID{} },
		"an older version has run":   func(m *mark) { m.Transaction -= 2 },
		"closed, and with the batch": func(m *mark) { m.Batch, m.Closed = w.batch, true },
	} {
		if got := w.judge(t, w.erase(1<<2), change); got != LastBatch {
			t.Errorf("%s: got loss %d, want %d", name, got, LastBatch)
		}
	}
}

func TestOtherDamageIsNotTakenForAPowerCut(t *testing.T) {
	w := newLastWrite(t)
	data := must(os.ReadFile(lastFile(w.dir, "log/*.wal")))[:w.batch.End]
	for at := w.batch.Start; at < w.batch.End; at++ {
		for bit := range 8 {
			data[at] ^= 1 << bit
			if cutByPower(data, w.batch.Start) {
				t.Errorf("bit %d of byte %d", bit, at)
			}
			data[at] ^= 1 << bit
		}
	}
	for name, change := range map[string]func([]byte){
		"the end of a sector is blank": func(b []byte) { clear(b[w.batch.End-20:]) },
		"parts of two are blank":       func(b []byte) { clear(b[sectorSize+8 : 3*sectorSize-8]) },
		"a changed batch, then a part of another": func(b []byte) {
			b[w.batch.End-30]++
			b[w.batch.End+3*sectorSize] = 1
		},
	} {
		if got := w.judge(t, change, func(*mark) {}); got != LastBatch {
			t.Errorf("%s: got loss %d, want %d", name, got, LastBatch)
		}
	}
}

// copyingMark is the file of a mark. At each sync, it copies the directory as a power cut just before would leave it.
type copyingMark struct {
	*os.File
	t      *testing.T
	stored []byte
	copies []string
}

func (f *copyingMark) Sync() error {
	dir := f.t.TempDir()
	check(os.CopyFS(dir, os.DirFS(filepath.Dir(filepath.Dir(f.Name())))), os.WriteFile(lastFile(dir, "log/mark"), f.stored, 0o600))
	f.stored, f.copies = must(os.ReadFile(f.Name())), append(f.copies, dir)
	return nil
}

func TestAPowerCutAtAChangeOfSegmentLosesNothing(t *testing.T) {
	dir, torn := t.TempDir(), false
	s := must(Open(testOptions(dir, nil)))
	file := &copyingMark{File: s.mark.file.(*os.File), t: t, stored: must(os.ReadFile(lastFile(dir, "log/mark")))}
	s.mark.file = file
	fillSegment(t, s.Log)
	appendEntries(s.Log, 1)
	check(s.Close())
	for i, dir := range file.copies {
		check(must(Open(testOptions(dir, &torn))).Close())
		if torn {
			t.Fatalf("the tail counts as torn after a cut before sync %d of the mark", i)
		}
	}
}
