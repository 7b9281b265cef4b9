package backups

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
)

// maxSetAside is how many backups of one origin can be set aside from one name.
const maxSetAside = 30

// makeRoom frees a name for a backup. If the file with that name must be kept, it gets another name.
func makeRoom(name string, data []byte) (Stored, error) {
	stored := Stored{File: name}
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return stored, nil
	}
	if err != nil || !info.Mode().IsRegular() {
		return stored, err
	}

	own := headOf(data)
	old, err := readHead(name)
	stored.SameCluster = err == nil && old.Origin == own.Origin
	switch {
	case errors.Is(err, lock.ErrCorrupt): // not a backup, such as an empty temporary file
		return stored, nil
	case own.Lost:
		return stored, fmt.Errorf("%w, and %s may have them", ErrRecordsLost, name)
	case stored.SameCluster && mayReplace(bytes.NewReader(data), name):
		return Stored{File: name}, nil
	}

	label := originLabel(old.Origin)
	if old.Origin == 0 {
		label = info.ModTime().UTC().Format(timeLayout)
	}
	stored.SetAside, err = setAside(name, strings.TrimSuffix(name, suffix)+"-"+label)
	return stored, err
}

func originLabel(origin uint64) string { return fmt.Sprintf("%016x", origin) }

// SetAsideBefore returns the older backups of the same cluster that were set aside in the directory of a backup.
func SetAsideBefore(newest Backup) []Backup {
	all, _ := list(filepath.Dir(newest.File)) // Newest reports a directory that can't be read
	return slices.DeleteFunc(all, func(b Backup) bool {
		isSetAside := strings.Contains(filepath.Base(b.File), "-"+originLabel(newest.Origin))
		return !isSetAside || b.Compare(newest.BackupHead) >= 0
	})
}

// setAside renames a backup to the first of STEM.snapshot, STEM-2.snapshot and so on that is free, or that has nothing which this
// backup lacks. So two clusters that keep saving to one file need no more than one further file each.
func setAside(name, stem string) (string, error) {
	aside := stem + suffix
	for number := 2; !mayMove(name, aside); number++ {
		if number > maxSetAside {
			return "", fmt.Errorf("%s must be kept, but %d files named %s* exist already: delete some of them", name, maxSetAside, stem)
		}
		aside = fmt.Sprintf("%s-%d%s", stem, number, suffix)
	}
	return aside, os.Rename(name, aside)
}

// mayMove reports whether renaming a backup would destroy no records.
func mayMove(name, target string) bool {
	_, err := os.Lstat(target)
	if errors.Is(err, fs.ErrNotExist) {
		return true
	}
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	if !hasValidChecksum(file) {
		return false
	}
	return mayReplace(io.NewSectionReader(file, 0, lock.MaxBackup), target)
}

// hasValidChecksum reports whether a file ends with the SHA-256 of the rest, as an intact backup of any format does.
func hasValidChecksum(file *os.File) bool {
	info, err := file.Stat()
	if err != nil {
		return false
	}
	sum := sha256.New()
	if _, err := io.CopyN(sum, file, info.Size()-sha256.Size); err != nil {
		return false
	}
	stored := make([]byte, sha256.Size)
	_, err = io.ReadFull(file, stored)
	return err == nil && bytes.Equal(stored, sum.Sum(nil))
}

// mayReplace reports whether an intact backup covers the one in a file. A damaged file can't be restored, so it may be replaced.
// A file that can't be read now may be intact, so it must stay.
func mayReplace(backup io.Reader, name string) bool {
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	covers, err := lock.BackupCovers(backup, file)
	return covers || errors.Is(err, lock.ErrCorrupt)
}
