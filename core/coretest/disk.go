package coretest

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

var (
	errCrashed = errors.New("the process has crashed")
	errMisused = errors.New("the stores were misused")
	errBroken  = errors.New("the log is broken because a write has failed")
	errSync    = fmt.Errorf("sync: %w", syscall.EIO)
)

// Disk holds what a node stores: the raft log, raft's stable values, snapshots and a note. A
// finished write survives a crash. Of an unfinished write, a prefix of any length survives. Each
// store belongs to one run of the node, and does nothing after its crash.
type Disk struct {
	mu     sync.Mutex
	random *rand.Rand
	run    int // number of crashes so far; stores of earlier runs do nothing
	opened int // number of open store sets; must not exceed 1

	log       map[uint64]raft.Log
	first     uint64 // first index in log; 0 if it is empty
	last      uint64 // last index in log; 0 if it is empty
	values    map[string][]byte
	note      []byte
	snapshots []*storedSnapshot // newest first

	writing map[*write]struct{}
	slow    time.Duration
	hanging chan struct{} // closed by Resume; nil if the disk doesn't hang
	full    bool

	slowReads time.Duration
	syncsFail bool
	unsynced  []*raft.Log // the batch whose sync has failed; see FailSyncs

	stored  func(l *raft.Log)                  // called for each stored entry, with mu held
	saved   func(index uint64, content []byte) // called for each stored snapshot
	deleted func(logs []raft.Log)              // called for deleted entries that no snapshot covers
	crashes func(writeKind, *rand.Rand) bool   // called before each write, with mu held; true if Crash will follow

	gap     error      // set if an entry was rejected because of its index
	torn    bool       // the log has a torn tail
	cut     bool       // that tail is certainly from a power cut
	batch   uint64     // first index of the last batch; 0 if unknown
	damaged []raft.Log // destroyed by damageTail

	batchOf map[position]uint64 // the first index of the batch in which each entry was stored
}

// NewDisk returns an empty disk. The seed determines how much of an unfinished write survives a crash.
func NewDisk(seed uint64) *Disk {
	return &Disk{
		random:  rand.New(rand.NewPCG(seed, 2)),
		log:     make(map[uint64]raft.Log),
		values:  make(map[string][]byte),
		batchOf: make(map[position]uint64),
		writing: make(map[*write]struct{}),
	}
}

// Slow makes each sync take delay. Some writes need several.
func (d *Disk) Slow(delay time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slow = delay
}

// SlowReads makes reading an entry take delay, so that a replay is long.
func (d *Disk) SlowReads(delay time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slowReads = delay
}

// FailSyncs makes the syncs of the log and of snapshots fail, or ends that. As on Linux, a batch whose sync
// has failed stays readable, and a reboot loses it. Like the real store, the disk writes it again when it is
// opened. So a node can find entries that it has reported as failed.
func (d *Disk) FailSyncs(fail bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.syncsFail = fail
}

// Hang blocks all writes until Resume. They don't fail.
func (d *Disk) Hang() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.hanging == nil {
		d.hanging = make(chan struct{})
	}
}

// Resume ends Hang.
func (d *Disk) Resume() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.resumeLocked()
}

func (d *Disk) resumeLocked() {
	if d.hanging != nil {
		close(d.hanging)
		d.hanging = nil
	}
}

// SetFull makes writes of the log and of snapshots fail with ENOSPC, or ends that. A log store that
// has failed stays broken until it is opened again, like the real one.
func (d *Disk) SetFull(full bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.full = full
}

// HasRoom reports whether the disk is not full.
func (d *Disk) HasRoom() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return !d.full
}

// Has reports whether an entry is on disk, in the log or in a snapshot.
func (d *Disk) Has(index uint64, data []byte) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.snapshots) > 0 && d.snapshots[0].meta.Index >= index {
		return true
	}
	l, ok := d.log[index]
	return ok && bytes.Equal(l.Data, data)
}

// had reports whether an entry is on disk, or was until damageTail.
func (d *Disk) had(index uint64, data []byte) bool {
	if d.Has(index, data) {
		return true
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(d.damaged, func(l raft.Log) bool { return l.Index == index && bytes.Equal(l.Data, data) })
}

// erase deletes everything on the disk.
func (d *Disk) erase() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.log)
	clear(d.values)
	d.first, d.last, d.snapshots, d.note, d.unsynced = 0, 0, nil, nil, nil
}

// compact deletes the applied log entries before the newest snapshot.
func (d *Disk) compact(applied uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.snapshots) == 0 || d.first == 0 {
		return
	}
	for ; d.first < d.last && d.first <= min(applied, d.snapshots[0].meta.Index); d.first++ {
		delete(d.log, d.first)
	}
}

// Last returns the index of the last log entry, or 0 if there is none.
func (d *Disk) Last() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.last
}

// appendBatch adds entries to the log.
func (d *Disk) appendBatch(logs []*raft.Log) error {
	for _, l := range logs {
		if err := d.appendEntry(l); err != nil {
			return err
		}
		d.batch = logs[0].Index
		at := position{l.Index, l.Term}
		d.batchOf[at] = max(d.batchOf[at], d.batch)
	}
	return nil
}

// appendEntry adds an entry to the log.
func (d *Disk) appendEntry(l *raft.Log) error {
	if d.last != 0 && l.Index != d.last+1 {
		d.gap = fmt.Errorf("entry %d does not follow entry %d", l.Index, d.last)
		return d.gap
	}
	entry := *l
	entry.Data = append([]byte(nil), l.Data...)
	entry.Extensions = append([]byte(nil), l.Extensions...)
	d.log[l.Index] = entry
	if d.first == 0 {
		d.first = l.Index
	}
	d.last = l.Index
	if d.stored != nil {
		d.stored(&entry)
	}
	return nil
}

// write waits as long as a write takes, and then does it. It returns errCrashed if the run ends first.
func (d *Disk) write(run int, w *write) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.run != run {
		return errCrashed
	}
	w.crashed = make(chan struct{})
	d.writing[w] = struct{}{}
	defer delete(d.writing, w)
	wait := func(resumed <-chan struct{}, done <-chan time.Time) {
		d.mu.Unlock()
		defer d.mu.Lock()
		select {
		case <-resumed:
		case <-done:
		case <-w.crashed:
		}
	}
	if d.crashes != nil && d.crashes(w.kind, d.random) {
		wait(nil, nil)
	}
	if d.slow > 0 {
		wait(nil, time.After(syncs[w.kind]*d.slow))
	}
	for d.run == run && d.hanging != nil {
		wait(d.hanging, nil)
	}
	if d.run != run {
		return errCrashed
	}
	return w.do()
}

// open marks the stores as open, and returns a function that closes them. It fails if they are
// already open, because two rafts on one disk would be two voters.
func (d *Disk) open(run int) (closed func() error, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.run != run:
		return nil, errCrashed
	case d.gap != nil:
		return nil, fmt.Errorf("%w: %w", errMisused, d.gap)
	case d.full:
		return nil, syscall.ENOSPC
	case d.syncsFail:
		return nil, errSync
	case d.opened > 0:
		return nil, fmt.Errorf("%w: they are already open", errMisused)
	}
	if err := d.appendBatch(d.unsynced); err != nil {
		return nil, fmt.Errorf("%w: %w", errMisused, err)
	}
	d.unsynced = nil
	d.opened++
	return func() error {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.run == run {
			d.opened--
		}
		return nil
	}, nil
}

// LogStore is the raft log of a disk during one run of the node.
type LogStore struct {
	disk   *Disk
	run    int
	broken bool
}

// OpenLog returns the log store for the current run.
func (d *Disk) OpenLog() *LogStore {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &LogStore{disk: d, run: d.run}
}

// IsMonotonic returns true, because the log has no gaps. The real store does the same.
func (s *LogStore) IsMonotonic() bool { return true }

// FirstIndex returns the index of the first entry, or 0 if there is none.
func (s *LogStore) FirstIndex() (uint64, error) {
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	return s.disk.first, nil
}

// LastIndex returns the index of the last entry, or 0 if there is none.
func (s *LogStore) LastIndex() (uint64, error) {
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	return s.disk.last, nil
}

// GetLog reads an entry.
func (s *LogStore) GetLog(index uint64, l *raft.Log) error {
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	if delay := s.disk.slowReads; delay > 0 && s.disk.run == s.run {
		s.disk.mu.Unlock()
		time.Sleep(delay)
		s.disk.mu.Lock()
	}
	if s.disk.run != s.run {
		return errCrashed
	}
	entry, ok := s.disk.log[index]
	if !ok {
		return raft.ErrLogNotFound
	}
	*l = entry
	l.Data = append([]byte(nil), entry.Data...)
	return nil
}

// StoreLog stores one entry.
func (s *LogStore) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs stores entries. They are synced when it returns.
func (s *LogStore) StoreLogs(logs []*raft.Log) error {
	return s.disk.write(s.run, &write{kind: appendWrite, logs: logs, do: func() error {
		if err := s.checkWritable(); err != nil {
			return err
		}
		if s.disk.syncsFail {
			s.broken, s.disk.unsynced = true, logs
			return errSync
		}
		return s.disk.appendBatch(logs)
	}})
}

// checkWritable returns an error if the log can't be written.
func (s *LogStore) checkWritable() error {
	switch {
	case s.broken:
		return errBroken
	case s.disk.full:
		s.broken = true
		return fmt.Errorf("append to the log: %w", syscall.ENOSPC)
	}
	return nil
}

// DeleteRange deletes entries at the start or the end of the log.
func (s *LogStore) DeleteRange(low, high uint64) error {
	d := s.disk
	var gone []raft.Log
	err := d.write(s.run, &write{kind: deleteWrite, do: func() error {
		if low > d.first && high < d.last {
			return fmt.Errorf("delete entries %d to %d in the middle of %d to %d", low, high, d.first, d.last)
		}
		gone = d.deleteRange(low, high)
		return nil
	}})
	if len(gone) > 0 && d.deleted != nil {
		d.deleted(gone)
	}
	return err
}

// deleteRange deletes entries, and returns those that no snapshot covers.
func (d *Disk) deleteRange(low, high uint64) (gone []raft.Log) {
	if d.first == 0 || high < d.first || low > d.last {
		return nil
	}
	for i := max(low, d.first); i <= min(high, d.last); i++ {
		if len(d.snapshots) == 0 || i > d.snapshots[0].meta.Index {
			gone = append(gone, d.log[i])
		}
		delete(d.log, i)
	}
	switch {
	case low <= d.first && high >= d.last:
		d.first, d.last, d.batch = 0, 0, 0
	case low <= d.first:
		d.first = high + 1
	default:
		d.last, d.batch = low-1, 0
	}
	return gone
}

// StableStore holds raft's stable values during one run of the node. It works on a full disk,
// because the values are overwritten in place.
type StableStore struct {
	disk *Disk
	run  int
}

// errNoValue has the text that raft expects for a missing value.
var errNoValue = errors.New("not found")

// OpenStable returns the stable store for the current run.
func (d *Disk) OpenStable() *StableStore {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &StableStore{disk: d, run: d.run}
}

// Set stores a value. After a crash, it does nothing and returns no error, because raft would panic on one.
func (s *StableStore) Set(key, value []byte) error {
	_ = s.disk.write(s.run, &write{kind: valueWrite, do: func() error {
		s.disk.values[string(key)] = bytes.Clone(value)
		return nil
	}})
	return nil
}

// votingStore is a StableStore that stores a term and a vote in one write, like the real one.
type votingStore struct{ *StableStore }

// SetVote stores a term and the vote in it, or nothing. Like Set, it returns no error after a crash.
func (s votingStore) SetVote(term uint64, candidate []byte) error {
	_ = s.disk.write(s.run, &write{kind: valueWrite, do: func() error {
		s.disk.values["CurrentTerm"] = fmt.Appendf(nil, "%d", term)
		s.disk.values["LastVoteTerm"] = fmt.Appendf(nil, "%d", term)
		s.disk.values["LastVoteCand"] = bytes.Clone(candidate)
		return nil
	}})
	return nil
}

// Get returns a value.
func (s *StableStore) Get(key []byte) ([]byte, error) {
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	value, ok := s.disk.values[string(key)]
	if !ok {
		return nil, errNoValue
	}
	return append([]byte(nil), value...), nil
}

// SetUint64 stores a number.
func (s *StableStore) SetUint64(key []byte, n uint64) error {
	return s.Set(key, fmt.Appendf(nil, "%d", n))
}

// GetUint64 returns a number.
func (s *StableStore) GetUint64(key []byte) (n uint64, err error) {
	value, err := s.Get(key)
	if err != nil {
		return 0, err
	}
	_, err = fmt.Sscanf(string(value), "%d", &n)
	return n, err
}

// NoteStore holds the node's note during one run of the node.
type NoteStore struct {
	disk *Disk
	run  int
}

// OpenNote returns the note store for the current run.
func (d *Disk) OpenNote() *NoteStore {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &NoteStore{disk: d, run: d.run}
}

// Read returns the note, or nil if there is none.
func (s *NoteStore) Read() ([]byte, error) {
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	return s.disk.note, nil
}

// Write replaces the note.
func (s *NoteStore) Write(note []byte) error {
	return s.disk.write(s.run, &write{kind: noteWrite, do: func() error {
		s.disk.note = bytes.Clone(note)
		return nil
	}})
}
