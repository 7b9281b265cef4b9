// Package store keeps Raft's log, term, vote and snapshots in a node's data directory, and verifies everything that it reads. It
// uses the file formats of raft-wal and of hashicorp/raft's FileSnapshotStore. Its own additions to those formats are optional,
// so the previous version of Ticketing can still use the directory after a rollback. See core/replica/DESIGN.md.
package store

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"

	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// SegmentSize is the size of one log file in bytes. A new file gets all its space at once, so it must
// be small compared to a small disk. A busy cluster fills one in seconds.
const SegmentSize = 32 << 20

// ErrDamaged means that a file is missing, or differs from what was written.
var ErrDamaged = errors.New("damaged data")

// Damaged returns an ErrDamaged that names a file or directory.
func Damaged(path, format string, args ...any) error {
	return fmt.Errorf("%w: %s: %s", ErrDamaged, path, fmt.Sprintf(format, args...))
}

// LogDir returns the directory of the log, which can be a disk of its own.
func LogDir(dataDir string) string { return filepath.Join(dataDir, "log") }

// SnapshotDir returns the directory of the snapshots.
func SnapshotDir(dataDir string) string { return filepath.Join(dataDir, "snapshots") }

// HasLog reports whether a directory has a segment of a log.
func HasLog(dataDir string) bool {
	names, _ := segmentNames(LogDir(dataDir))
	return slices.ContainsFunc(names, func(name string) bool { _, ok := segmentID(name); return ok })
}

// Options configures Open.
type Options struct {
	Dir         string // the data directory
	SegmentSize uint32 // 0 for the constant
	Logger      *slog.Logger
	RaftLogger  hclog.Logger
	// Torn is called if the end of the log is lost, and the mark can't prove that it was never
	// acknowledged. It must record that durably, because Open then erases the traces.
	Torn func(Loss) error
	// Damaged is called for a damaged snapshot that is found after Open. Raft only logs such errors.
	Damaged func(error)
	// Verified is called for each segment that Open has read. It may be nil.
	Verified func()
	// Place ties all stores of a process to the log that the first one has opened. It may be nil.
	Place *Place
}

// Store is an open data directory.
type Store struct {
	Log       *Log
	Stable    Stable
	Snapshots *Snapshots
	// LeftOpen means that the last process did not close the store, or that this is a copy of an open one.
	LeftOpen bool
	mark     *markFile
}

// Open verifies and opens the log and the snapshots, or creates them. It repairs what a crash can leave
// behind. For anything else that loses data, it returns ErrDamaged and leaves the damaged file as it is.
func Open(o Options) (*Store, error) { return open(o, false) }

// open is Open. With rebuilding, it accepts snapshots without a log.
func open(o Options, rebuilding bool) (_ *Store, err error) {
	o.SegmentSize = cmp.Or(o.SegmentSize, SegmentSize)
	if err := o.Place.Check(); err != nil {
		return nil, err
	}
	if err := makeDirs(o.Dir); err != nil {
		return nil, err
	}
	if err := removeUnfinished(SnapshotDir(o.Dir), ""); err != nil { // first, because the log may need the space
		return nil, err
	}
	snapshots, err := inspectSnapshots(SnapshotDir(o.Dir))
	if err != nil {
		return nil, err
	}
	mark, err := openMark(LogDir(o.Dir), o.Logger)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			mark.file.Close()
		}
	}()
	if err := o.Place.remember(o.Dir); err != nil {
		return nil, err
	}
	found := mark.get()
	meta, err := openMetadata(LogDir(o.Dir), mark, len(snapshots) > 0 && !rebuilding)
	if err != nil {
		return nil, err
	}
	meta.place = o.Place
	s := &Store{mark: mark, LeftOpen: found.Format != 0 && !found.Closed}
	files := logFiles{Options: o, dir: LogDir(o.Dir), vfs: segmentFiles{fs.New()}, meta: meta, mark: mark, marked: meta.marked}
	if len(snapshots) > 0 {
		files.snapshot = snapshots[0].Index
	}
	if s.Log, err = files.open(meta.describe); err != nil {
		return nil, err
	}
	s.Stable = Stable{s.Log, meta}
	if s.Snapshots, err = openSnapshots(o, snapshots, s.Log, mark); err != nil {
		return nil, errors.Join(err, s.Log.Close())
	}
	return s, nil
}

// makeDirs creates the directories. Raft would make them readable for every user.
func makeDirs(dataDir string) error {
	return errors.Join(os.MkdirAll(LogDir(dataDir), 0o700), os.MkdirAll(SnapshotDir(dataDir), 0o700), durable.SyncDir(dataDir))
}

// Close closes the files.
func (s *Store) Close() error {
	return errors.Join(s.Log.Close(), s.mark.commit(func(m *mark) { m.Closed = true }), s.mark.file.Close())
}

// segmentFiles creates log files only if the disk has enough space, and syncs no more of them than is needed.
type segmentFiles struct{ types.VFS }

// Create creates a file and allocates its space. A file that doesn't fit would use up the rest of the disk.
func (f segmentFiles) Create(dir, name string, size uint64) (types.WritableFile, error) {
	if err := checkRoom(dir, size); err != nil {
		return nil, err
	}
	file, err := f.VFS.Create(dir, name, size)
	return withDataSync(file), err
}

func (f segmentFiles) OpenWriter(dir, name string) (types.WritableFile, error) {
	file, err := f.VFS.OpenWriter(dir, name)
	return withDataSync(file), err
}

// checkRoom returns an error if the disk has less than size bytes available.
func checkRoom(dir string, size uint64) error {
	if free, ok := available(dir); ok && free < size {
		return fmt.Errorf("%w: the next log segment needs %d MiB, but only %d MiB are available in %s", syscall.ENOSPC, size>>20, free>>20, dir)
	}
	return nil
}
