// Package backups names, stores and finds the backup files that "ticketing snapshot save" writes. Log is a server's record of the
// backups that were taken.
//
// A new backup replaces an existing one only if both come from the same cluster, and the new one covers all records of the old
// one. A backup that was taken while the cluster reported lost data never replaces another. So a cluster that has lost its data
// or gone back to an older state can't destroy the backup that would repair it, even if it doesn't know what has happened.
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
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/durable"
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
	File string
	// SetAside is the new name of the backup that had this name and must not be replaced, or "".
	SetAside string
	// SameCluster means that the backup in SetAside is of the same origin, and has records that the cluster has lost since.
	SameCluster bool
}

// headOf returns the head of a verified backup, or zero if it is in a layout that this program can't read.
func headOf(data []byte) lock.BackupHead {
	head, _ := lock.ReadBackupHead(bytes.NewReader(data))
	return head
}

func readHead(name string) (lock.BackupHead, error) {
	file, err := os.Open(name)
	if err != nil {
		return lock.BackupHead{}, err
	}
	defer file.Close()
	return lock.ReadBackupHead(file)
}

// Store writes a verified backup to path, or if that is a directory, to the file in it for the time.
func Store(path string, data []byte, saved time.Time) (Stored, error) {
	name, err := nameFor(path, headOf(data), saved)
	if err != nil {
		return Stored{}, err
	}

	var stored Stored
	err = durable.Replace(name, func(file *os.File) (err error) {
		if err := writeAndCompare(file, data); err != nil {
			return err
		}
		stored, err = makeRoom(name, data)
		return err
	})
	return stored, err
}

func nameFor(path string, own lock.BackupHead, saved time.Time) (string, error) {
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
	written := sha256.New()
	if _, err := io.Copy(written, io.NewSectionReader(file, 0, int64(len(data))+1)); err != nil {
		return err
	}
	if [sha256.Size]byte(written.Sum(nil)) != sha256.Sum256(data) {
		return errors.New("the file differs from what was written")
	}
	return nil
}
