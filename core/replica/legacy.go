package replica

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// convertLegacy makes the stores return what release 98929e1 wrote in the current layout. Raft, the machine
// and other nodes never see the old one. No file is rewritten, so a crash can't interrupt anything. The old
// entries and snapshots disappear as raft compacts the log.
func (s *Stores) convertLegacy() error {
	last, err := lastLegacyEntry(s.Log)
	if err != nil {
		return err
	}
	if last > 0 {
		s.Log = &legacyLog{LogStore: s.Log, last: last}
	}
	s.Snapshots = legacySnapshots{s.Snapshots}
	return nil
}

// lastLegacyEntry returns the index of the last entry that needs a conversion, or 0. Such entries come before
// those of later releases. An entry proves its layout by being invalid in the other one. If it has a
// different meaning in each, the entries around it must prove which one applies.
func lastLegacyEntry(log raft.LogStore) (legacy uint64, err error) {
	first, err := log.FirstIndex()
	if err != nil {
		return 0, err
	}
	last, err := log.LastIndex()
	if err != nil {
		return 0, err
	}
	var ambiguous uint64
	var entry lock.Entry
	later := false // an entry is not from 98929e1
	for i := max(first, 1); i <= last && !later; i++ {
		var l raft.Log
		if err := log.GetLog(i, &l); err != nil {
			return 0, fmt.Errorf("read entry %d: %w", i, err)
		}
		switch converted, ok := lock.ConvertLegacyEntry(l.Data); {
		case l.Type != raft.LogCommand:
		case !ok:
			later = true
		case lock.DecodeEntry(l.Data, &entry) != nil:
			legacy = i
		case !bytes.Equal(converted, l.Data):
			ambiguous = i
		}
	}
	if ambiguous > legacy && (legacy > 0 || !later) {
		return 0, fmt.Errorf("log is %w or ambiguous: cannot tell whether release 98929e1 or a later one wrote entry %d; "+
			"start the previous program, acquire any lock, and upgrade again", lock.ErrCorrupt, ambiguous)
	}
	return legacy, nil
}

// legacyLog is a log that starts with entries of release 98929e1.
type legacyLog struct {
	raft.LogStore
	mu   sync.Mutex
	last uint64 // index of the last of them
}

func (l *legacyLog) GetLog(index uint64, log *raft.Log) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.LogStore.GetLog(index, log); err != nil || index > l.last || log.Type != raft.LogCommand {
		return err
	}
	converted, ok := lock.ConvertLegacyEntry(log.Data)
	if !ok {
		return fmt.Errorf("convert entry %d: %w", index, lock.ErrCorrupt)
	}
	log.Data = converted
	return nil
}

// StoreLogs stores entries, which may take the indexes of old ones that were never committed.
func (l *legacyLog) StoreLogs(logs []*raft.Log) error {
	if len(logs) > 0 {
		l.mu.Lock()
		l.last = min(l.last, logs[0].Index-1)
		l.mu.Unlock()
	}
	return l.LogStore.StoreLogs(logs)
}

func (l *legacyLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

func (l *legacyLog) IsMonotonic() bool { return isMonotonic(l.LogStore) }

// snapshotHeadSize is enough bytes for lock.SnapshotLevel.
const snapshotHeadSize = 64

// legacySnapshots is a store that may have snapshots of release 98929e1.
type legacySnapshots struct{ raft.SnapshotStore }

func (s legacySnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, file, err := s.SnapshotStore.Open(id)
	if err != nil {
		return nil, nil, err
	}
	content := bufio.NewReader(file)
	head, _ := content.Peek(snapshotHeadSize) // an error comes again
	hasOneLayout := lock.SnapshotLevel(head) > 1
	if hasOneLayout { // it may be so large that a copy would stall the leader
		return meta, struct {
			io.Reader
			io.Closer
		}{content, file}, nil
	}

	defer file.Close()
	data, err := io.ReadAll(content)
	if err == nil {
		data, err = lock.ConvertLegacySnapshot(data)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("open snapshot %s: %w", id, err)
	}
	converted := *meta
	converted.Size = int64(len(data))
	return &converted, io.NopCloser(bytes.NewReader(data)), nil
}
