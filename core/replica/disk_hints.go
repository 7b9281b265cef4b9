package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// Two files in the data directory start with a decimal number, for scripts that can't read the log.
const (
	// levelFile has the feature level that a program needs to open the directory. It rises before the
	// first entry or snapshot of that level is stored.
	levelFile = ".level"
	// grantedFile exists before the first grant is acknowledged, and has the number of skipped tokens.
	// Whatever discards the locks keeps it: see firststart_discarded.go.
	grantedFile = ".granted"
)

// reachedLabel precedes the second number in grantedFile: see token_time.go.
const reachedLabel = " reached="

// hint is a file with a number that only rises. Without a path, it stores nothing and never has a number.
type hint struct {
	path    string
	writing sync.Mutex
	value   atomic.Pointer[uint64] // nil if there is no file
	reached atomic.Uint64          // only in grantedFile; 0 if it has none. It only rises, too
}

// load reads the file. One without a multiple of unit counts as unknown.
func (h *hint) load(dir, name string, unit, unknown uint64) error {
	h.path = filepath.Join(dir, name)
	data, err := os.ReadFile(h.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	text, whole := strings.CutSuffix(string(data), "\n")
	first, second, hasSecond := strings.Cut(text, reachedLabel)
	n, firstIsValid := parseMultiple(first, unit)
	reached, secondIsValid := parseMultiple(second, reachedStep)
	isIntact := whole && firstIsValid && secondIsValid == hasSecond
	if !isIntact {
		n, reached = unknown, 0
	}
	h.reached.Store(reached)
	h.value.Store(&n)
	return nil
}

func parseMultiple(text string, unit uint64) (n uint64, ok bool) {
	n, err := strconv.ParseUint(text, 10, 64)
	return n, err == nil && n%unit == 0
}

// raise returns when the file has at least n, also after a crash.
func (h *hint) raise(n uint64) error { return h.raiseBoth(n, 0) }

// raiseBoth is raise for both numbers of grantedFile.
func (h *hint) raiseBoth(n, reached uint64) error {
	h.writing.Lock()
	defer h.writing.Unlock()
	old, oldReached := h.value.Load(), h.reached.Load()
	isCurrent := old != nil && *old >= n && oldReached >= reached
	if h.path == "" || isCurrent {
		return nil
	}
	if old != nil {
		n, reached = max(n, *old), max(reached, oldReached)
	}

	text := strconv.FormatUint(n, 10)
	if reached > 0 {
		text += reachedLabel + strconv.FormatUint(reached, 10)
	}
	write := durable.WriteFile
	onlyTimeRises := oldReached > 0 && *old == n
	if onlyTimeRises { // a commit waits for that every few minutes, and would time out on a slow disk
		write = durable.Overwrite
	}
	if err := write(h.path, fmt.Appendln(nil, text)); err != nil {
		return fmt.Errorf("write %s: %w", h.path, err)
	}
	h.reached.Store(reached)
	h.value.Store(new(n))
	return nil
}

// hints are the files of a data directory.
type hints struct{ level, granted hint }

// load reads the files. Tokens are skipped in multiples of 2^24, which serves as a checksum: no change of
// one digit gives another multiple.
func (h *hints) load(dir string) error {
	return errors.Join(h.level.load(dir, levelFile, 1, lock.Level), h.granted.load(dir, grantedFile, lock.TailJump, unknownSkipped))
}

// record updates the files after the machine has changed.
func (h *hints) record(m *lock.Machine) error {
	hasGranted := m.HasGranted() || h.granted.value.Load() != nil // if only with earlier data
	if err := h.level.raise(uint64(m.Level())); err != nil || !hasGranted {
		return err
	}
	return h.granted.raise(m.Skipped())
}

// watch makes the stores keep levelFile up to date.
func (h *hints) watch(s *Stores) {
	s.Log, s.Snapshots = levelLog{s.Log, &h.level}, levelSnapshots{s.Snapshots, &h.level}
}

// levelLog is a log that keeps levelFile up to date.
type levelLog struct {
	raft.LogStore
	level *hint
}

func (l levelLog) StoreLogs(logs []*raft.Log) error {
	for _, log := range logs {
		if log.Type != raft.LogCommand {
			continue
		}
		if err := l.level.raise(uint64(lock.EntryLevel(log.Data))); err != nil {
			return err
		}
	}
	return l.LogStore.StoreLogs(logs)
}

func (l levelLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

func (l levelLog) IsMonotonic() bool { return isMonotonic(l.LogStore) }

// levelSnapshots is a snapshot store that keeps levelFile up to date.
type levelSnapshots struct {
	raft.SnapshotStore
	level *hint
}

func (s levelSnapshots) Create(version raft.SnapshotVersion, index, term uint64, c raft.Configuration, cIndex uint64, t raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, c, cIndex, t)
	if err != nil {
		return nil, err
	}
	return &levelSink{SnapshotSink: sink, level: s.level}, nil
}

type levelSink struct {
	raft.SnapshotSink
	level *hint
	head  []byte
}

func (s *levelSink) Write(p []byte) (int, error) {
	const maxHead = 64
	s.head = append(s.head, p[:min(len(p), maxHead-len(s.head))]...)
	if err := s.level.raise(uint64(lock.SnapshotLevel(s.head))); err != nil {
		return 0, err
	}
	return s.SnapshotSink.Write(p)
}
