package history

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"
)

const (
	// fileName is hidden, because all releases ignore hidden files when they check a data directory.
	fileName = ".history"
	// savePause is the time between two writes. A killed server loses that much history.
	savePause = 500 * time.Millisecond
	// restFactor limits saving to 0.5 % of a core: a pause is this many times as long as the work before it,
	// up to restMax.
	restFactor = 200
	restMax    = 5 * time.Second
	// failurePause is the time until the next attempt after an error.
	failurePause = 30 * time.Second
	// spaceReserve is the free space that is left to the raft log and its snapshots, in bytes.
	spaceReserve = 256 << 20
	// growthMin is how many bytes are at least appended between two rewrites.
	growthMin = 256 << 10
)

var (
	errLowSpace = fmt.Errorf("less than %d MiB of disk space is free", spaceReserve>>20)
	errTooLarge = errors.New("the file has reached the size of admin.history_memory")
)

// File keeps a Store in a data directory. It appends the changes, and rewrites the file when its size has
// doubled. One goroutine does all of that, so nothing waits for the disk. Errors are only logged.
type File struct {
	store *Store
	name  string
	log   *slog.Logger
	free  func(dir string) (int64, bool)
	stop  chan struct{}
	done  chan struct{}

	encoder
	out       *output // nil if the file must be rewritten first
	rewriteAt int64   // size of out
	saved     Cursor
	minutes   minutes // the counts of all keys, as saved
	failed    bool
}

// output is an open file with its size.
type output struct {
	*os.File
	size int64
}

// Open starts to load the history in a directory into s, and then to save its changes. The caller must have
// locked the directory, and must call Close.
func Open(s *Store, dir string, log *slog.Logger) *File { return open(s, dir, log, freeSpace) }

func open(s *Store, dir string, log *slog.Logger, free func(string) (int64, bool)) *File {
	name := filepath.Join(dir, fileName)
	f := &File{store: s, name: name, log: log.With("file", name), free: free, stop: make(chan struct{}), done: make(chan struct{})}
	go f.run()
	return f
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
	if err := f.load(); err != nil {
		f.log.Warn("cannot read the history file; history is kept only in memory until you remove the file and restart", "error", err)
		return
	}
	defer f.closeOutput()
	for stopped := false; ; {
		pause, more, err := f.step()
		if f.report(err); err != nil {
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

func (f *File) load() error {
	data, err := readEnd(f.name, int64(f.store.limit))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	damaged, err := decode(data, f.store.Merge)
	if damaged > 0 {
		f.store.Add(nil, 1) // timelines now say that events may be missing
		f.log.Warn("a part of the history file is damaged and was skipped; locks are not affected", "bytes", damaged)
	}
	return err
}

// readEnd returns up to limit bytes from the end of a file.
func readEnd(name string, limit int64) ([]byte, error) {
	in, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return nil, err
	}
	data := make([]byte, min(info.Size(), limit))
	_, err = in.ReadAt(data, info.Size()-int64(len(data)))
	return data, err
}

// step saves some changes, and returns the pause before the next step.
func (f *File) step() (pause time.Duration, more bool, err error) {
	if err := f.checkSpace(); err != nil {
		return 0, false, err
	}
	if f.out == nil || f.out.size >= f.rewriteAt {
		if err := f.rewrite(); err != nil {
			return 0, false, err
		}
	}
	began := time.Now()
	if more, err = f.appendChanges(); !more {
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
	if free, known := f.free(filepath.Dir(f.name)); known && free < spaceReserve {
		return errLowSpace
	}
	return nil
}

// appendChanges appends one part. It doesn't sync, because that would compete with the commits of locks.
func (f *File) appendChanges() (more bool, err error) {
	p, all := f.store.Part(f.saved), f.store.totals()
	p.Minutes = slices.DeleteFunc(slices.Clone(all), func(m Minute) bool {
		saved, found := f.minutes.find(m.Minute)
		return found && saved == m
	})
	if f.saved, f.minutes = p.Next, all; len(p.Events)+len(p.Keys)+len(p.Minutes) == 0 {
		return false, nil
	}
	return p.More, f.write(f.out, &p)
}

func (f *File) write(to *output, p *Part) error {
	data, err := f.encode(p)
	if err = errors.Join(err, f.grow(to, int64(len(data)))); err == nil {
		_, err = to.Write(data)
	}
	return err
}

// grow checks the limits before a write.
func (f *File) grow(o *output, by int64) error {
	if o.size += by; o.size > int64(f.store.limit) {
		return errTooLarge
	}
	return f.checkSpace()
}

// rewrite replaces the file by one that has only what the store still knows.
func (f *File) rewrite() (err error) {
	next := new(output)
	if next.File, err = os.OpenFile(f.name+".new", os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600); err != nil {
		return err
	}
	err = errors.Join(f.fill(next), next.Close())
	if f.closeOutput(); err != nil { // Windows can't rename open files
		return err
	}
	if err := os.Rename(next.Name(), f.name); err != nil {
		return err
	}
	if next.File, err = os.OpenFile(f.name, os.O_RDWR|os.O_APPEND, 0); err != nil {
		return err
	}
	f.out, f.rewriteAt = next, next.size+min(max(next.size, growthMin), (int64(f.store.limit)-next.size)/2)
	return nil
}

// fill writes the whole store. While the old file is usable, it does so slowly. The changes go to the old
// file meanwhile, and are copied at the end.
func (f *File) fill(next *output) error {
	parts, at := f.store.snapshot()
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
	}
	if f.out == nil {
		f.saved = at
		return nil
	}
	if err := f.grow(next, f.out.size-start); err != nil {
		return err
	}
	_, err := io.Copy(next, io.NewSectionReader(f.out, start, f.out.size-start))
	return err
}
