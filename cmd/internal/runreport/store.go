package runreport

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Limits of a store, for all its destinations together.
const (
	// MaxResults is the number of results. A further one displaces the oldest.
	MaxResults = 5000
	// MaxAge is how long after its run's end a result is dropped.
	MaxAge = 7 * 24 * time.Hour
	// maxFileSize is the size of a file in bytes. It has room for the longest request.
	maxFileSize = 12 << 10
	// maxDestinations is of how many destinations the store remembers the cluster.
	maxDestinations = 64
)

// The kinds of files. Those of a result are named ORDER-RANDOM-DESTINATION.KIND, and the others after their destination.
const (
	kindResult  = ".result"  // no server has it
	kindSent    = ".sent"    // a result that a server may have
	kindNote    = ".note"    // why a result is gone, until a run has printed that
	kindCluster = ".cluster" // what is known about a destination
	kindTrouble = ".trouble" // why its sender has last failed
	kindLock    = ".lock"    // locked by its sender, whose process ID it has
	kindNew     = ".new"     // not complete yet
)

var errLocked = errors.New("another sender has the lock")

// store is a private directory with the results that wait for a server. Several processes use it at once. Each call can hang.
//
// Invariant: a file appears by a rename, so it is complete. A result leaves only after a server's answer, or after its note
// is written.
type store struct{ root *os.Root }

func (s *store) dir() string { return s.root.Name() }

// close may be called on nil.
func (s *store) close() {
	if s != nil {
		s.root.Close()
	}
}

// entry is the name of a file in the store.
type entry string

func (e entry) kind() string         { return path.Ext(string(e)) }
func (e entry) stem() string         { return strings.TrimSuffix(string(e), e.kind()) }
func (e entry) as(kind string) entry { return entry(e.stem() + kind) }
func (e entry) isResult() bool       { return e.kind() == kindResult || e.kind() == kindSent }

// list returns the files for which wanted is true. Results and notes come oldest first.
func (s *store) list(wanted func(entry) bool) (list []entry) {
	dir, err := s.root.Open(".")
	if err != nil {
		return nil // it was removed, with all its results
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1) // likewise
	for _, name := range names {
		if wanted(entry(name)) {
			list = append(list, entry(name))
		}
	}
	slices.Sort(list)
	return list
}

func ofKind(kind string) func(entry) bool {
	return func(e entry) bool { return e.kind() == kind }
}

// results returns those of a destination.
func (s *store) results(destination string) []entry {
	return s.list(func(e entry) bool { return e.isResult() && strings.HasSuffix(e.stem(), "-"+destination) })
}

// put adds a result after all others, even if the clock was set back. It doesn't sync: see sync.
func (s *store) put(destination string, r *result, resent bool) (entry, error) {
	order := uint64(max(r.ended.Wall.UnixMicro(), 0))
	all := s.list(entry.isResult)
	if len(all) > 0 {
		digits, _, _ := strings.Cut(string(all[len(all)-1]), "-")
		last, _ := strconv.ParseUint(digits, 10, 63) // 0 for a foreign file
		order = max(order, last+1)
	}

	e := entry(fmt.Sprintf("%020d-%08x-%s%s", order, rand.Uint32(), destination, kindResult))
	if resent {
		e = e.as(kindSent)
	}
	return e, s.write(e, r.encode())
}

func (s *store) write(e entry, data []byte) error {
	if len(data) > maxFileSize {
		return fmt.Errorf("the file would exceed %d bytes", maxFileSize)
	}
	temporary := fmt.Sprintf("%016x%s", rand.Uint64(), kindNew)
	err := s.root.WriteFile(temporary, data, 0o600)
	if err == nil {
		err = s.root.Rename(temporary, string(e))
	}
	if err != nil {
		s.remove(entry(temporary))
	}
	return err
}

// sync makes a result survive a loss of power, if it is still there. A process can't exit during that, so only senders call it.
func (s *store) sync(e entry) {
	for _, name := range []entry{e, e.as(kindSent), "."} {
		f, err := s.root.Open(string(name))
		if err == nil {
			_ = f.Sync() // nothing else could save it
			f.Close()
		}
	}
}

func (s *store) read(e entry) ([]byte, error) {
	f, err := s.root.OpenFile(string(e), os.O_RDONLY|openFlags, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxFileSize))
}

// load returns a result. Its error is errNewer, errDamaged or that of the file system.
func (s *store) load(e entry) (*result, error) {
	data, err := s.read(e)
	if err != nil {
		return nil, err
	}
	return decodeResult(data)
}

// recall leaves value alone if the file is missing or unusable.
func (s *store) recall(e entry, value any) {
	data, err := s.read(e)
	if err == nil {
		_ = decodeFile(data, value)
	}
}

// remember writes a file that the store can do without.
func (s *store) remember(e entry, value any) { _ = s.write(e, encodeFile(value)) }

func (s *store) remove(e entry) { _ = s.root.Remove(string(e)) } // another process may have been quicker

func (s *store) rename(e entry, kind string) (entry, error) {
	return e.as(kind), s.root.Rename(string(e), string(e.as(kind)))
}

// fileAge returns the time since a file was written, or 0 if it is gone.
func (s *store) fileAge(e entry, now moment) time.Duration {
	info, err := s.root.Lstat(string(e))
	if err != nil {
		return 0
	}
	return now.Wall.Sub(info.ModTime())
}

// drop replaces a result with a note for the next run. On a full disk, the result's own file becomes the note.
func (s *store) drop(e entry, note string) error {
	const longestNote = 1024
	err := s.write(e.as(kindNote), encodeFile(note[:min(len(note), longestNote)]))
	if err != nil {
		_, err = s.rename(e, kindNote)
		return err
	}
	return s.root.Remove(string(e))
}

// lock makes the caller the only sender of a destination on this machine. Machines that share a home each have their own,
// because one of them may be cut off.
func (s *store) lock(destination string) (unlock func(), err error) {
	return s.lockFile(entry(destination + "-" + shortHash(hostName()) + kindLock))
}

func (s *store) lockFile(e entry) (unlock func(), err error) {
	const mostAttempts = 8
	for range mostAttempts {
		f, err := s.root.OpenFile(string(e), os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return nil, err
		}
		err = tryLock(f)
		if err != nil {
			f.Close()
			return nil, err
		}
		if !s.isAt(f, e) { // the last holder has removed it meanwhile
			f.Close()
			continue
		}

		_, _ = f.WriteAt(fmt.Appendf(nil, "%-10d\n", os.Getpid()), 0) // only for people
		return func() {
			s.remove(e)
			f.Close()
		}, nil
	}
	return nil, errLocked
}

func (s *store) isAt(f *os.File, e entry) bool {
	opened, _ := f.Stat()
	named, _ := s.root.Lstat(string(e))
	return os.SameFile(opened, named) // false for nil
}

func isGone(err error) bool { return errors.Is(err, fs.ErrNotExist) }
