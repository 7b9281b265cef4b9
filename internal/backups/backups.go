// Package backups names, stores and finds the files that "snapshot save" writes.
//
// Invariant: a backup replaces only one of the same origin, and none at all if it was saved while records were
// reported lost. So a cluster that has started empty destroys no backup of its predecessor, even if it can't know
// that it has one.
package backups

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/durable"
)

const (
	// Dir is where the timer of a bundle's node saves the daily backups.
	Dir = "/var/lib/ticketing-backup"
	// MaxAfterLoss is how many backups of a cluster with lost records a directory takes.
	MaxAfterLoss = 30

	suffix     = ".snapshot"
	afterLoss  = "after-loss-"
	timeLayout = "20060102T150405Z"
)

// ErrRecordsLost means that a backup was not stored, because no other one may make room for it.
var ErrRecordsLost = errors.New("the cluster has lost its earlier records")

// Stored says what Store has done.
type Stored struct {
	File     string
	SetAside string // the new name of the backup of another origin that had this name, or ""
}

// Provenance says where the records of a backup come from.
type Provenance struct {
	Origin uint64 // 0 below lock.IdentityLevel
	Lost   bool   // it was saved while a loss was reported
}

// ProvenanceOf returns that of a verified backup, or zero if its format has none.
func ProvenanceOf(data []byte) Provenance {
	origin, lost, _ := lock.ReadProvenance(bytes.NewReader(data))
	return Provenance{Origin: origin, Lost: lost}
}

// Store writes a verified backup to path, or if that is a directory, to the file in it for the time.
func Store(path string, data []byte, saved time.Time) (Stored, error) {
	own := ProvenanceOf(data)
	name, err := nameFor(path, own, saved)
	if err != nil {
		return Stored{}, err
	}

	stored := Stored{File: name}
	err = durable.Replace(name, func(file *os.File) (err error) {
		if err := writeAndCompare(file, data); err != nil {
			return err
		}
		stored.SetAside, err = makeRoom(name, own)
		return err
	})
	return stored, err
}

func nameFor(path string, own Provenance, saved time.Time) (string, error) {
	info, err := os.Stat(path)
	isDir := err == nil && info.IsDir()
	if !isDir {
		return path, nil
	}
	if !own.Lost {
		return filepath.Join(path, strings.ToLower(saved.Weekday().String())+suffix), nil
	}

	earlier, err := fs.Glob(os.DirFS(path), afterLoss+"*"+suffix)
	if err != nil {
		return "", err
	}
	if len(earlier) >= MaxAfterLoss {
		return "", fmt.Errorf("%w, and %s already has %d files named %s*", ErrRecordsLost, path, len(earlier), afterLoss)
	}
	return filepath.Join(path, afterLoss+saved.UTC().Format(timeLayout)+suffix), nil
}

// writeAndCompare writes a file, flushes it to disk and reads it back.
func writeAndCompare(file *os.File, data []byte) error {
	if _, err := file.Write(data); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	written, err := os.ReadFile(file.Name())
	if err == nil && !bytes.Equal(written, data) {
		return errors.New("the file differs from what was written")
	}
	return err
}

// makeRoom returns when a backup may take a name. If it has renamed the file with that name, it returns the new one.
func makeRoom(name string, own Provenance) (string, error) {
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil || !info.Mode().IsRegular() {
		return "", err
	}

	old, err := readProvenance(name)
	switch {
	case errors.Is(err, lock.ErrCorrupt): // not a backup, such as an empty temporary file
		return "", nil
	case own.Lost:
		return "", fmt.Errorf("%w, and %s may have them", ErrRecordsLost, name)
	case err == nil && old.Origin == own.Origin:
		return "", nil
	}

	// With the origin in the name, two clusters that share a file need no more than one copy each.
	label := fmt.Sprintf("%016x", old.Origin)
	if old.Origin == 0 {
		label = info.ModTime().UTC().Format(timeLayout)
	}
	aside := strings.TrimSuffix(name, suffix) + "-" + label + suffix
	return aside, os.Rename(name, aside)
}

func readProvenance(name string) (Provenance, error) {
	file, err := os.Open(name)
	if err != nil {
		return Provenance{}, err
	}
	defer file.Close()
	origin, lost, err := lock.ReadProvenance(file)
	return Provenance{Origin: origin, Lost: lost}, err
}

// Backup is a file in a directory.
type Backup struct {
	File  string
	Saved time.Time
}

// Newest returns the last backup of each origin in a directory, the newest first. It skips those that lack lost
// records, and fails if none is left.
func Newest(dir string) ([]Backup, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	whyNone := errors.New("the directory has no file that ends in " + suffix)
	byOrigin := map[uint64]Backup{}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		info, err := os.Stat(path)
		isBackup := err == nil && info.Mode().IsRegular() && filepath.Ext(path) == suffix
		if !isBackup {
			continue
		}
		p, _ := readProvenance(path) // damage must not make an older backup pass for the newest
		switch {
		case p.Lost:
			whyNone = errors.New("the directory has only backups from after a loss of records")
		case info.ModTime().After(byOrigin[p.Origin].Saved):
			byOrigin[p.Origin] = Backup{path, info.ModTime()}
		}
	}
	if len(byOrigin) == 0 {
		return nil, whyNone
	}
	return slices.SortedFunc(maps.Values(byOrigin), func(a, b Backup) int { return b.Saved.Compare(a.Saved) }), nil
}
