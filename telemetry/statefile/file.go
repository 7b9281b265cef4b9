package statefile

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/diskspace"
)

const (
	// savePause is the time between two writes. A killed server loses that much history.
	savePause = 500 * time.Millisecond
	// restFactor limits saving to 0.5 % of a core: a pause is this many times as long as the work before it,
	// up to restMax.
	restFactor = 200
	restMax    = 5 * time.Second
	// failurePause is the time until the next attempt after an error.
	failurePause = 30 * time.Second
	// growthMin is how many bytes are at least appended between two rewrites.
	growthMin = 256 << 10
)

var (
	errLowSpace = fmt.Errorf("less than %d MiB of disk space is free", diskspace.Reserve>>20)
	errTooLarge = errors.New("the file has reached its size limit")
	errClosing  = errors.New("the file is being closed")
)

// Spec describes a file.
type Spec struct {
	Name   string // of the content in each record; the file is called "." + Name
	Format int    // of new records; those of earlier formats are read too
	Minor  int    // numbers the additions to Format that its earlier readers can ignore
	Limit  int    // of the file's size in bytes
}

// Content is what a File keeps. Only the File's goroutine calls it.
type Content interface {
	// Merge adds a part from the file. Parts can repeat each other.
	Merge(part json.RawMessage) error
	// Damaged tells that parts of the file were skipped.
	Damaged()
	// Unsaved returns a part with the changes since the last call, or nil if there are none.
	Unsaved() (part any, more bool)
	// Snapshot returns everything, for one iteration. After markSaved, Unsaved returns only later changes.
	Snapshot() (parts iter.Seq[any], markSaved func())
}

// File keeps a Content in a data directory. It appends the changes, and rewrites the file when its size has
// doubled. One goroutine does all of that, so nothing waits for the disk. Errors are only logged.
type File struct {
	spec    Spec
	content Content
	name    string
	log     *slog.Logger
	free    func(dir string) (int64, bool)
	loaded  chan struct{}
	stop    chan struct{}
	done    chan struct{}

	encoder
	out       *output // nil if the file must be rewritten first
	rewriteAt int64   // size of out
	failed    bool
}

// output is an open file with its size.
type output struct {
	*os.File
	size int64
}

// Open starts to load a file in a directory into c, and then to save its changes. The caller must have
// locked the directory, and must call Close.
func Open(c Content, spec Spec, dir string, log *slog.Logger) *File {
	return open(c, spec, dir, log, diskspace.Free)
}

func open(c Content, spec Spec, dir string, log *slog.Logger, free func(string) (int64, bool)) *File {
	// The file is hidden, because all releases ignore hidden files when they check a data directory.
	name := filepath.Join(dir, "."+spec.Name)
	f := &File{
		spec: spec, content: c, name: name, log: log.With("file", name), free: free,
		loaded: make(chan struct{}), stop: make(chan struct{}), done: make(chan struct{}),
	}
	go f.run()
	return f
}

// AwaitLoad waits until the content has all that can be read from the file, or until the context ends.
func (f *File) AwaitLoad(ctx context.Context) {
	select {
	case <-f.loaded:
	case <-ctx.Done():
		f.log.Warn("the history file loads slowly; the server continues without waiting for it")
	}
}

// Close saves the last changes. It waits for that until the context ends.
func (f *File) Close(ctx context.Context) {
	close(f.stop)
	select {
	case <-f.done:
	case <-ctx.Done():
		f.log.Warn("the latest history was not saved in time")
	}
}

func (f *File) run() {
	defer close(f.done)
	err := f.load()
	close(f.loaded)
	if err != nil {
		f.log.Warn("cannot read the history file; history is kept only in memory until you remove the file and restart", "error", err)
		return
	}
	defer f.closeOutput()
	for stopped := false; ; {
		pause, more, err := f.step()
		if errors.Is(err, errTooLarge) && f.out != nil { // a rewrite makes room
			f.closeOutput()
			pause, more, err = savePause, true, nil
		}
		f.report(err)
		if err != nil {
			pause, more = failurePause, false
		}
		if stopped && !more {
			return
		}
		stopped = f.sleep(pause)
	}
}

// sleep returns early after Close.
func (f *File) sleep(d time.Duration) (stopped bool) {
	select {
	case <-time.After(d):
		return false
	case <-f.stop:
		return true
	}
}

func restAfter(began time.Time) time.Duration { return min(restFactor*time.Since(began), restMax) }

// load merges the file's records. Of a file above the size limit, it reads only the end.
func (f *File) load() error {
	in, err := os.Open(f.name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return err
	}
	size := min(info.Size(), int64(f.spec.Limit))
	damaged, err := decode(io.NewSectionReader(in, info.Size()-size, size), f.spec, f.content.Merge)
	if damaged > 0 {
		f.content.Damaged()
		f.log.Warn("a part of the history file is damaged and was skipped; locks are not affected", "bytes", damaged)
	}
	return err
}

// step saves some changes, and returns the pause before the next step.
func (f *File) step() (pause time.Duration, more bool, err error) {
	if err := f.checkSpace(); err != nil {
		return 0, false, err
	}
	if f.out == nil || f.out.size >= f.rewriteAt {
		err := f.rewrite()
		if err != nil && !errors.Is(err, errClosing) {
			return 0, false, err
		}
	}
	began := time.Now()
	more, err = f.appendChanges()
	if !more {
		pause = savePause
	}
	return max(pause, restAfter(began)), more, err
}

// report handles the result of a step. It logs only the first of several failures.
func (f *File) report(err error) {
	if err != nil {
		f.closeOutput()
		os.Remove(f.name + ".new")
	}
	if errors.Is(err, errLowSpace) {
		os.Remove(f.name) // the log may need its space
	}
	switch {
	case err != nil && !f.failed:
		f.log.Warn("cannot save the history; a restart would lose it, but no locks", "error", err)
	case err == nil && f.failed:
		f.log.Info("the history is saved again")
	}
	f.failed = err != nil
}

func (f *File) closeOutput() {
	if f.out != nil {
		f.out.Close()
		f.out = nil
	}
}

func (f *File) checkSpace() error {
	if free, known := f.free(filepath.Dir(f.name)); known && free < diskspace.Reserve {
		return errLowSpace
	}
	return nil
}

// appendChanges appends one part. It doesn't sync, because that would compete with the commits of locks.
func (f *File) appendChanges() (more bool, err error) {
	part, more := f.content.Unsaved()
	if part == nil {
		return false, nil
	}
	return more, f.write(f.out, part)
}

func (f *File) write(to *output, part any) error {
	data, err := f.encode(f.spec, part)
	if err = errors.Join(err, f.grow(to, int64(len(data)))); err == nil {
		_, err = to.Write(data)
	}
	return err
}

// grow checks the limits before a write.
func (f *File) grow(o *output, by int64) error {
	o.size += by
	if o.size > int64(f.spec.Limit) {
		return errTooLarge
	}
	return f.checkSpace()
}

// checkClosing returns errClosing if a rewrite would only take time from the last changes, which the old file can hold.
func (f *File) checkClosing() error {
	select {
	case <-f.stop:
		if f.out != nil {
			return errClosing
		}
	default:
	}
	return nil
}

// rewrite replaces the file by one that has only what is still in memory. After errClosing, the old file stays in use.
func (f *File) rewrite() (err error) {
	if err := f.checkClosing(); err != nil {
		return err
	}
	next := new(output)
	if next.File, err = os.OpenFile(f.name+".new", os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600); err != nil {
		return err
	}
	err = errors.Join(f.fill(next), next.Close())
	if errors.Is(err, errClosing) {
		os.Remove(next.Name())
		return err
	}
	f.closeOutput() // Windows can't rename open files
	if err != nil {
		return err
	}
	if err := os.Rename(next.Name(), f.name); err != nil {
		return err
	}
	if next.File, err = os.OpenFile(f.name, os.O_RDWR|os.O_APPEND, 0); err != nil {
		return err
	}
	f.out, f.rewriteAt = next, next.size+min(max(next.size, growthMin), (int64(f.spec.Limit)-next.size)/2)
	return nil
}

// fill writes the whole content. While the old file is usable, it does so slowly. The changes go to the old
// file meanwhile, and are copied at the end.
func (f *File) fill(next *output) error {
	parts, markSaved := f.content.Snapshot()
	var start int64
	if f.out != nil {
		start = f.out.size
	}
	began := time.Now()
	for p := range parts {
		// Many small syncs delay a commit less than a large one.
		if err := errors.Join(f.write(next, p), next.Sync()); err != nil {
			return err
		}
		if f.out != nil {
			if _, err := f.appendChanges(); err != nil {
				return err
			}
			f.sleep(restAfter(began))
			began = time.Now()
		}
		if err := f.checkClosing(); err != nil {
			return err
		}
	}
	if f.out == nil {
		markSaved()
		return nil
	}
	if err := f.grow(next, f.out.size-start); err != nil {
		return err
	}
	_, err := io.Copy(next, io.NewSectionReader(f.out, start, f.out.size-start))
	return err
}
