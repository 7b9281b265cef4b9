package backups

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Provenance says where the records of a test's backup come from.
type Provenance struct {
	Origin uint64
	Lost   bool
}

func readProvenance(name string) (Provenance, error) {
	head, err := readHead(name)
	return Provenance{head.Origin, head.Lost}, err
}

var (
	first  = Provenance{Origin: 1}
	second = Provenance{Origin: 2}
	lost   = Provenance{Origin: 2, Lost: true}
)

// noonOf returns the time of a day's backup. Day 0 is a Monday.
func noonOf(day int) time.Time { return time.Date(2026, 11, 30+day, 12, 0, 0, 0, time.UTC) }

// emptyBackup returns a backup without jobs. Each day has another life, as after a move or a recovery.
func emptyBackup(p Provenance, day int) []byte {
	e := lock.Entry{First: 1}
	if p.Origin != 0 {
		life := &lock.Lineage{Identity: lock.Identity{Origin: p.Origin, Life: uint64(day + 1), Generation: 1}}
		e.Commands = append(e.Commands, lock.Command{Kind: lock.KindLife, Lineage: life})
	}
	if p.Lost {
		e.Commands = append(e.Commands, lock.Command{Kind: lock.KindLoss, Wall: 1})
	}
	m := lock.New()
	m.Apply(&e, &lock.Outcome{})
	return backupOf(m, noonOf(day))
}

func backupOf(m *lock.Machine, taken time.Time) []byte {
	var data bytes.Buffer
	s := m.Snapshot()
	s.SetTaken(taken)
	s.WriteTo(&data) // a buffer takes everything
	return data.Bytes()
}

// save stores a backup on a day.
func save(path string, p Provenance, day int) (Stored, error) {
	at := noonOf(day)
	stored, err := Store(path, emptyBackup(p, day), at)
	if err != nil {
		return stored, err
	}
	return stored, os.Chtimes(stored.File, at, at)
}

func saveDays(t *testing.T, path string, p Provenance, from, days int) {
	t.Helper()
	for day := range days {
		if _, err := save(path, p, from+day); err != nil {
			t.Fatal(err)
		}
	}
}

func count(t *testing.T, dir string) map[Provenance]int {
	t.Helper()
	entries, _ := os.ReadDir(dir)
	counts := map[Provenance]int{}
	for _, entry := range entries {
		p, err := readProvenance(filepath.Join(dir, entry.Name()))
		if err != nil {
			t.Fatal(err)
		}
		counts[p]++
	}
	return counts
}

func TestEachOriginKeepsItsLastWeek(t *testing.T) {
	dir, none := t.TempDir(), Provenance{}
	for i, p := range []Provenance{none, first, second, first, second} {
		saveDays(t, dir, p, 10*i, 10)
	}
	if got := count(t, dir); got[none] != 7 || got[first] != 7 || got[second] != 14 {
		t.Errorf("got %v", got)
	}
	if list, err := Newest(dir); len(list) != 3 || filepath.Base(list[0].File) != "monday.snapshot" {
		t.Errorf("the newest of each origin: got %v, %v", list, err)
	}
	if p, err := readProvenance(filepath.Join(dir, "monday.snapshot")); p != second {
		t.Errorf("the released name has %+v, %v", p, err)
	}
}

func TestNothingIsReplacedWhileRecordsAreLost(t *testing.T) {
	dir := t.TempDir()
	saveDays(t, dir, first, 0, 9)
	saveDays(t, dir, lost, 9, MaxAfterLoss)
	tuesday := filepath.Join(dir, "tuesday.snapshot")
	for _, path := range []string{dir, tuesday} {
		if _, err := save(path, lost, 100); !errors.Is(err, ErrRecordsLost) {
			t.Errorf("%s: got %v", path, err)
		}
	}
	if got := count(t, dir); got[first] != 7 || got[lost] != MaxAfterLoss {
		t.Errorf("got %v", got)
	}
	if list, err := Newest(dir); len(list) != 2 || list[0].File != tuesday || !list[1].Lost {
		t.Errorf("the newest is %v, %v", list, err)
	}
}

func TestNamedFileOfAnotherOriginIsSetAside(t *testing.T) {
	name := filepath.Join(t.TempDir(), "locks")
	saveDays(t, name, first, 0, 1)
	stored, err := save(name, second, 1)
	if p, _ := readProvenance(stored.SetAside); err != nil || stored.File != name || p != first {
		t.Errorf("got %+v, %v, and set aside %+v", stored, err, p)
	}
}

func TestEmptyFileTakesAnyBackup(t *testing.T) {
	name := filepath.Join(t.TempDir(), "from-mktemp")
	if err := os.WriteFile(name, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if stored, err := save(name, lost, 0); err != nil || stored != (Stored{File: name}) {
		t.Errorf("got %+v, %v", stored, err)
	}
}

func TestNewestGoesByTheContentAfterACopy(t *testing.T) {
	dir := t.TempDir()
	saveDays(t, dir, first, 0, 2)
	saveDays(t, dir, second, 2, 2)
	for i, day := range []string{"thursday", "wednesday", "tuesday", "monday"} {
		if err := os.Chtimes(filepath.Join(dir, day+suffix), time.Time{}, noonOf(100+i)); err != nil {
			t.Fatal(err)
		}
	}
	list, err := Newest(dir)
	if len(list) != 2 || filepath.Base(list[0].File) != "thursday.snapshot" || filepath.Base(list[1].File) != "tuesday.snapshot" {
		t.Fatalf("got %v, %v", list, err)
	}
	if got := list[0].String(); got != "taken at 2026-12-03T12:00:00Z, jobs: 0" {
		t.Errorf("got %q", got)
	}
}

func TestDamagedNewestFileIsNotPassedOver(t *testing.T) {
	dir := t.TempDir()
	saveDays(t, dir, first, 0, 1)
	name := filepath.Join(dir, "tuesday.snapshot")
	if err := errors.Join(os.WriteFile(name, []byte("damaged"), 0o600), os.Chtimes(name, time.Time{}, noonOf(1))); err != nil {
		t.Fatal(err)
	}
	if list, err := Newest(dir); err != nil || list[0].File != name || !list[0].Unreadable {
		t.Errorf("got %v, %v", list, err)
	}
}
