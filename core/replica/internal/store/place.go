package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
)

// ErrDisplaced means that the path of the data directory no longer leads to the log that was opened.
var ErrDisplaced = errors.New("the data directory was deleted, emptied or replaced")

// Place remembers which log a process has opened, also after the store is closed. The zero value knows none yet.
//
// It keeps the log's mark open. That file is never replaced, and no other can get its inode while it is open.
type Place struct{ mark atomic.Pointer[os.File] }

// remember does nothing if the place is nil, or knows its log already.
func (p *Place) remember(dataDir string) error {
	if p == nil || p.mark.Load() != nil {
		return nil
	}
	file, err := os.Open(filepath.Join(LogDir(dataDir), markName))
	p.mark.Store(file)
	return err
}

// Check returns ErrDisplaced or nil. A disk that fails proves nothing. p may be nil.
func (p *Place) Check() error {
	if p == nil || p.mark.Load() == nil {
		return nil
	}
	file := p.mark.Load()
	opened, errOpened := file.Stat()
	found, errFound := os.Stat(file.Name())

	isGone := errors.Is(errFound, fs.ErrNotExist) || errors.Is(errFound, syscall.ENOTDIR)
	isAnother := errOpened == nil && errFound == nil && !os.SameFile(opened, found)
	if isGone || isAnother {
		return ErrDisplaced
	}
	return nil
}

// Close releases the file.
func (p *Place) Close() error {
	if file := p.mark.Load(); file != nil {
		return file.Close()
	}
	return nil
}
