package backups

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Backup is a file in a directory.
type Backup struct {
	File string
	lock.BackupHead
	// Unreadable means that the head could not be read, and is zero.
	Unreadable bool

	modified time.Time
}

// String says when the backup was taken and how many jobs it has.
func (b Backup) String() string {
	if b.Unreadable {
		return "damaged or not readable"
	}
	text := TakenText(b.Taken) + fmt.Sprintf(", jobs: %d", b.Jobs)
	if b.Lost {
		text += ", from after a loss of data"
	}
	return text
}

// TakenText says when a backup was taken. The time is zero if the backup's format has none.
func TakenText(taken time.Time) string {
	if taken.IsZero() {
		return "taken at an unknown time"
	}
	return "taken at " + taken.UTC().Format(time.RFC3339)
}

// Newest returns the last backup of each origin in a directory, the newest first. It reads only the start of each file.
//
// Backups from after a loss of records count only for an origin that has no others, and come last. Newest fails if the directory
// has nothing else.
func Newest(dir string) ([]Backup, error) {
	all, err := list(dir)
	if err != nil {
		return nil, err
	}
	byOrigin := map[uint64]Backup{}
	for _, b := range all {
		best, found := byOrigin[b.Origin]
		if !found || byPreference(b, best) < 0 {
			byOrigin[b.Origin] = b
		}
	}

	newest := slices.SortedFunc(maps.Values(byOrigin), byPreference)
	switch {
	case len(newest) == 0:
		return nil, errors.New("the directory has no file that ends in " + suffix)
	case newest[0].Lost:
		return nil, errors.New("the directory has only backups from after a loss of records")
	}
	return newest, nil
}

func list(dir string) (all []Backup, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		info, err := os.Stat(path)
		isBackup := err == nil && info.Mode().IsRegular() && filepath.Ext(path) == suffix
		if !isBackup {
			continue
		}
		head, err := readHead(path)
		all = append(all, Backup{File: path, BackupHead: head, Unreadable: err != nil, modified: info.ModTime()})
	}
	return all, nil
}

// byPreference puts the backup first that an admin would rather restore. The content decides, because copying a file changes its
// time. But a damaged file has only that time, and damage must not make an older backup pass for the newest.
func byPreference(a, b Backup) int {
	byFileTime := cmp.Or(b.modified.Compare(a.modified), cmp.Compare(a.File, b.File))
	switch {
	case a.Lost && !b.Lost:
		return 1
	case b.Lost && !a.Lost:
		return -1
	case a.Unreadable || b.Unreadable:
		return byFileTime
	}
	return cmp.Or(b.Compare(a.BackupHead), byFileTime)
}
