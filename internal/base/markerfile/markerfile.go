// Package markerfile reads and rewrites the file has-served, which all servers with their configuration in one directory
// share. Package core/replica defines its content.
package markerfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"
)

// MaxSize is how many bytes of the file are read.
const MaxSize = 64 << 10

const (
	// readTimeout and updateTimeout limit the wait for another server's lock on the file.
	readTimeout   = 2 * time.Second
	updateTimeout = time.Minute
	// lockPoll is the pause between two attempts to get that lock.
	lockPoll = 10 * time.Millisecond
)

// File is the marker file of a server. It implements replica.Notes. Its methods do nothing unless the installation has
// provided the file.
type File struct {
	Path   string
	Server Server
	// DefaultDir is set if the file belongs to an address instead of an installation. It is the default data directory
	// of that address, spelled like Server.DataDir.
	DefaultDir string
}

// Read returns the content of the file.
func (f File) Read() ([]byte, error) {
	file, err := f.open(os.O_RDONLY)
	if file == nil {
		return nil, err
	}
	defer file.Close()
	_ = lock(file, readTimeout) // a frozen server must not hide the content, which has checksums
	return io.ReadAll(io.LimitReader(file, MaxSize))
}

// Write replaces the whole content, including the records of other servers.
func (f File) Write(data []byte) error {
	return f.Update(func([]byte) []byte { return data })
}

// Update replaces the content by the result of change, and keeps other servers from writing in between. It returns
// when the content would survive a crash.
func (f File) Update(change func(old []byte) []byte) error {
	file, err := f.open(os.O_RDWR)
	if file == nil {
		return err
	}
	err = rewrite(file, change)
	return errors.Join(err, file.Sync(), file.Close())
}

// rewrite works in place, because the systemd unit lets the server write this file but not its directory. It truncates
// the file last, so that a crash never leaves it empty.
func rewrite(file *os.File, change func([]byte) []byte) error {
	if err := lock(file, updateTimeout); err != nil {
		return err
	}
	defer unlock(file)

	old, err := io.ReadAll(io.LimitReader(file, MaxSize))
	if err != nil {
		return err
	}
	data := change(old) // written even if unchanged, because after a failed sync it may be only in memory
	if _, err := file.WriteAt(data, 0); err != nil {
		return err
	}
	return file.Truncate(int64(len(data)))
}

// open returns a nil file if the marker is missing or is not a regular file.
func (f File) open(flag int) (*os.File, error) {
	info, err := os.Stat(f.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil || !info.Mode().IsRegular() {
		return nil, err
	}
	return os.OpenFile(f.Path, flag, 0)
}

func lock(file *os.File, timeout time.Duration) error {
	for range timeout / lockPoll {
		isBusy := tryLock(file)
		if !isBusy {
			return nil
		}
		time.Sleep(lockPoll)
	}
	return fmt.Errorf("another process has kept %s locked for %v", file.Name(), timeout)
}
