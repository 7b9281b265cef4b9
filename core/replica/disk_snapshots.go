package replica

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

var errInterrupted = errors.New("raft is stopping")

// watchedSnapshots is a snapshot store that reports each stored or failed snapshot once.
// It doesn't report snapshots that raft cancels, for example because the leader that sent
// one is gone.
type watchedSnapshots struct {
	raft.SnapshotStore
	report func(took time.Duration, err error)
}

// Create starts a snapshot.
func (w watchedSnapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	start := time.Now()
	sink, err := w.SnapshotStore.Create(version, index, term, configuration, configurationIndex, trans)
	if err != nil {
		w.report(time.Since(start), err)
		return nil, err
	}
	return &watchedSink{SnapshotSink: sink, report: w.report, start: start}, nil
}

// watchedSink is a snapshot that is being written, by one goroutine.
type watchedSink struct {
	raft.SnapshotSink
	report func(took time.Duration, err error)
	start  time.Time
	done   bool // reported or canceled
}

// Write writes a part of the snapshot.
func (s *watchedSink) Write(p []byte) (int, error) {
	n, err := s.SnapshotSink.Write(p)
	if err != nil && !errors.Is(err, errInterrupted) {
		s.reportOnce(err)
	}
	return n, err
}

// Close stores the snapshot durably. Raft may call it twice.
func (s *watchedSink) Close() error {
	err := s.SnapshotSink.Close()
	s.reportOnce(err)
	return err
}

// Cancel discards the snapshot.
func (s *watchedSink) Cancel() error {
	s.done = true
	return s.SnapshotSink.Cancel()
}

func (s *watchedSink) reportOnce(err error) {
	if !s.done {
		s.done = true
		s.report(time.Since(s.start), err)
	}
}

// snapshotStored reports a snapshot to the observer, and logs a failure. Raft tries again
// later, but logs only for debugging.
func (r *Replica) snapshotStored(took time.Duration, err error) {
	if err != nil {
		r.log.Warn("cannot write a snapshot; until one succeeds, the log grows and restarts take longer", "error", err)
	}
	if r.opts.Observer != nil {
		r.opts.Observer.SnapshotStored(took, err)
	}
}

// snapshotPart is how many bytes of a snapshot are written at once.
const snapshotPart = 256 << 10

// interruptibleSnapshots is a snapshot store whose writes count as progress, and end with the raft instance.
// Otherwise, raft would wait for a long snapshot at its shutdown, which would look like a hanging disk.
type interruptibleSnapshots struct {
	raft.SnapshotStore
	ri *raftInstance
}

// Create starts a snapshot.
func (s interruptibleSnapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, configuration, configurationIndex, trans)
	if err != nil {
		return nil, err
	}
	return interruptibleSink{sink, s.ri}, nil
}

type interruptibleSink struct {
	raft.SnapshotSink
	ri *raftInstance
}

// Write writes a part of the snapshot. It returns errInterrupted if the raft instance has ended.
func (s interruptibleSink) Write(p []byte) (written int, err error) {
	for part := range slices.Chunk(p, snapshotPart) {
		select {
		case <-s.ri.stop:
			return written, errInterrupted
		default:
		}
		n, err := s.SnapshotSink.Write(part)
		written += n
		if err != nil {
			return written, err
		}
		s.ri.r.progress.Add(1)
	}
	return written, nil
}
