// Package durable replaces files so that readers, and a restart after a power loss, find either the old
// or the new content. google/renameio doesn't fit: it doesn't sync the directory or support Windows.
package durable

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
)

// WriteFile replaces a file that has only one writer. Only its owner can read it. The temporary file is
// always name + ".new", so crashes leave at most one behind.
func WriteFile(name string, data []byte) error {
	temp, err := os.OpenFile(name+".new", os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = temp.Write(data)
	return finish(temp, name, err)
}

// sectorSize is how many bytes a disk writes completely or not at all.
const sectorSize = 512

// Overwrite is WriteFile with one sync instead of two, if the file keeps its size and fits into a sector. It then writes in
// place, so a reader can see a mix of both contents during the call.
func Overwrite(name string, data []byte) error {
	info, err := os.Lstat(name)
	keepsSize := err == nil && info.Mode().IsRegular() && info.Size() == int64(len(data))
	if !keepsSize || len(data) > sectorSize {
		return WriteFile(name, data)
	}
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil { // it may belong to another user
		return WriteFile(name, data)
	}
	_, err = file.Write(data)
	return errors.Join(err, file.Sync(), file.Close())
}

// Replace replaces a file with a new temporary file that write fills and leaves open. Only its owner can
// read it, unless write changes that. If write fails, Replace returns its error and changes nothing.
// Several writers may replace the same file at once.
func Replace(name string, write func(*os.File) error) error {
	temp, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+".*")
	if err != nil {
		return err
	}
	return finish(temp, name, write(temp))
}

// finish renames temp to name, or removes it if writing it failed with err.
func finish(temp *os.File, name string, err error) error {
	if err == nil {
		err = temp.Sync()
	}
	if closeErr := temp.Close(); err == nil {
		err = closeErr
	}
	if err == nil {
		err = os.Rename(temp.Name(), name)
	}
	if err != nil {
		os.Remove(temp.Name())
		return err
	}
	return SyncDir(filepath.Dir(name))
}

// SyncDir flushes the entries of a directory, so that new and renamed files survive a power loss. It does
// nothing on Windows, which rejects that for a directory that os.Open has opened.
func SyncDir(name string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	dir, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
