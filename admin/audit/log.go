package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// recentMax is how many lines are kept in memory for Last.
const recentMax = 1000

// ErrBroken means that the file was modified or damaged. The log doesn't append to it.
var ErrBroken = errors.New("file is damaged")

// Log is an audit log. Its methods are safe for concurrent use, and only Write and Close wait for the disk.
type Log struct {
	name string

	// writing is held while the file is in use, which can take forever on a broken disk.
	writing sync.Mutex
	size    int64 // of all complete lines
	last    Line
	closed  bool
	sync    func(*os.File) error

	// Readers only take mu. A change of these fields needs both mutexes.
	mu     sync.Mutex
	file   *os.File  // nil if it is not open
	began  time.Time // of the first line
	recent []Line    // the oldest first
}

// New returns a log without opening its file. Write opens it. So the server can start even if the
// file can't be opened now. Restarting it later could lose all locks.
func New(name string) *Log { return &Log{name: name, sync: (*os.File).Sync} }

// Open opens or creates an audit log, and makes it private if this user owns it. It reads the whole file and
// fails with ErrBroken if a line is invalid. It removes an incomplete last line: the server stopped
// while writing it, so the action of that entry did not start.
func Open(name string) (*Log, error) {
	l := New(name)
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	if err := l.load(file); err != nil {
		return nil, errors.Join(fmt.Errorf("audit log %s: %w", name, err), file.Close())
	}
	l.file = file
	return l, nil
}

// renamedOutcomes has the current names of the outcomes that old lines of a log may have.
var renamedOutcomes = map[string]string{"asked": "requested", "refused": "rejected"}

// load reads all lines and prepares the file for appending.
func (l *Log) load(file *os.File) error {
	// Only the owner may change the mode. A container whose user ID has changed still writes to the file through its group.
	err := file.Chmod(0o600)
	if err != nil && !errors.Is(err, fs.ErrPermission) {
		return err
	}
	if err := lock(file); err != nil {
		return fmt.Errorf("in use by another server: %w", err)
	}
	err = eachLine(file, func(line Line, size int) {
		line.Outcome = cmp.Or(renamedOutcomes[line.Outcome], line.Outcome)
		l.remember(line)
		l.size += int64(size)
	})
	if err != nil && !errors.Is(err, errIncomplete) {
		return fmt.Errorf("%w: %w", ErrBroken, err)
	}
	if err := file.Truncate(l.size); err != nil {
		return err
	}
	_, err = file.Seek(l.size, io.SeekStart)
	return err
}

func (l *Log) remember(line Line) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if line.Seq == 1 {
		l.began = line.At
	}
	l.last = line
	if len(l.recent) >= 2*recentMax {
		l.recent = append(l.recent[:0], l.recent[len(l.recent)-recentMax+1:]...)
	}
	l.recent = append(l.recent, line)
}

// Write sets the number, time and hashes of a line, appends it, and waits until it is on disk.
// After an error, nothing was added, and the next call tries again. If the file was moved away,
// Write starts a new one. If another program modified it, Write fails with ErrBroken until the file
// is moved away.
func (l *Log) Write(line Line) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.closed {
		return fmt.Errorf("audit log %s: %w", l.name, os.ErrClosed)
	}
	if err := l.ensureOpen(); err != nil {
		return err
	}
	line.Seq, line.At, line.Previous = l.last.Seq+1, time.Now().UTC().Truncate(time.Millisecond), l.last.Hash
	if l.last.Seq == 0 {
		line.Previous = noHash
	}
	data, err := line.seal()
	if err != nil {
		return fmt.Errorf("audit log %s: %w", l.name, err)
	}
	if err := l.append(data); err != nil {
		return fmt.Errorf("audit log %s: %w", l.name, err)
	}
	l.remember(line)
	return nil
}

// ensureOpen opens the file if it is not open or was moved away. It fails with ErrBroken if the
// file was modified.
func (l *Log) ensureOpen() error {
	if l.file != nil {
		there, err := l.inPlace()
		if there || err != nil {
			return err
		}
		l.closeFile()
	}
	next, err := Open(l.name)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.file, l.size, l.began, l.last, l.recent = next.file, next.size, next.began, next.last, next.recent
	return nil
}

// inPlace reports whether the open file still has its name. It fails with ErrBroken if another
// program modified it.
func (l *Log) inPlace() (bool, error) {
	mine, err := l.file.Stat()
	if err != nil {
		return false, nil // for example, the disk was removed; try to open the file again
	}
	there, err := os.Stat(l.name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("audit log: %w", err)
	case !os.SameFile(there, mine):
		return false, nil
	case mine.Size() != l.size:
		return false, fmt.Errorf("audit log %s: %w: modified by another program; move the file away, and the server starts a new one", l.name, ErrBroken)
	}
	return true, nil
}

// closeFile closes the file. All complete lines are already on disk.
func (l *Log) closeFile() {
	_ = l.file.Close()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.file = nil
}

func (l *Log) append(data []byte) error {
	_, err := l.file.Write(data)
	if err == nil {
		err = l.sync(l.file)
	}
	if err == nil {
		l.size += int64(len(data))
		return nil
	}
	// Remove a partly written line, so that the next one can be appended.
	undo := l.file.Truncate(l.size)
	if undo == nil {
		_, undo = l.file.Seek(l.size, io.SeekStart)
	}
	if undo != nil {
		l.closeFile()
	}
	return errors.Join(err, undo)
}

// Last returns up to n lines, the newest first. It returns at most 1000.
func (l *Log) Last(n int) []Line {
	l.mu.Lock()
	defer l.mu.Unlock()
	n = min(n, len(l.recent), recentMax)
	list := make([]Line, 0, n)
	for i := range n {
		list = append(list, l.recent[len(l.recent)-1-i])
	}
	return list
}

// Began returns the time of the file's first line, or the zero time if it has none.
func (l *Log) Began() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.began
}

// Name returns the name of the file, or "" if it is not open.
func (l *Log) Name() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return ""
	}
	return l.name
}

// Close closes the file. After that, Write fails.
func (l *Log) Close() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.closed = true
	if l.file == nil {
		return nil
	}
	return l.file.Close()
}
