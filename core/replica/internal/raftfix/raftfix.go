// Package raftfix works around the bugs of hashicorp/raft 1.8.0 from outside the library. New wraps the
// stores, the transport and the state machine. No format changes, on disk or on the wire.
//
// This file, inbox.go and transport.go connect the parts. Every other file describes one bug, names its
// upstream issue if we know of one, and has a test that fails without it. When you upgrade the library,
// those tests show which workarounds it still needs.
package raftfix

import (
	"errors"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

var (
	// ErrRestart means that the stores are intact, but raft must be shut down and started again.
	ErrRestart = errors.New("raft is restarting")
	// ErrInconsistent means that raft can't start, because entries are missing or contradict the snapshot.
	ErrInconsistent = errors.New("the log does not continue the newest snapshot")
	// ErrContradicted means that the other nodes have lost committed entries which this node can't take back.
	ErrContradicted = errors.New("the leader's log contradicts this node's snapshot")
)

// Raft is a raft.Raft with the workarounds.
type Raft struct {
	*raft.Raft
	log       raft.LogStore
	transport Transport
	header    raft.RPCHeader // of this node's requests
	fail      func(error)

	inbox        chan raft.RPC            // unbuffered; raft's main loop reads it
	snapshot     atomic.Pointer[position] // the last entry of raft's newest snapshot
	snapshotting chan struct{}            // semaphore: see overtaken.go
	transfer     transfer

	started chan struct{} // closed when Raft is set
	stop    chan struct{} // closed by Shutdown
	once    sync.Once
	wg      sync.WaitGroup
}

// position identifies an entry.
type position struct{ index, term uint64 }

// New starts raft like raft.NewRaft. It calls fail if raft can't continue. The caller must then close the
// transport and call Shutdown, but not from within fail. Call FinishInstall before.
func New(c *raft.Config, fsm raft.BatchingFSM, log raft.LogStore, stable raft.StableStore, snapshots raft.SnapshotStore, t Transport, fail func(error)) (*Raft, error) {
	r := &Raft{
		log: log, transport: t, fail: fail,
		header: raft.RPCHeader{ProtocolVersion: c.ProtocolVersion, ID: []byte(c.LocalID), Addr: t.EncodePeer(c.LocalID, t.LocalAddr())},
		inbox:  make(chan raft.RPC), snapshotting: make(chan struct{}, 1),
		started: make(chan struct{}), stop: make(chan struct{}),
	}
	votes := &voteStore{StableStore: stable, r: r}
	err := withoutPanics(log, fail, func(log raft.LogStore) (err error) {
		r.Raft, err = raft.NewRaft(c, exclusiveFSM{fsm, r}, log, votes, snapshots, transport{t, r})
		return err
	})
	if err != nil {
		return nil, err
	}
	r.RegisterObserver(raft.NewObserver(nil, false, votes.observe))
	r.noteSnapshot()
	close(r.started)
	r.wg.Go(r.receive)
	return r, nil
}

// noteSnapshot records where raft's newest snapshot ends. The store may have a newer one that raft could
// not load.
func (r *Raft) noteSnapshot() { r.snapshot.Store(new(endOf(r.Stats(), "snapshot"))) }

// SnapshotIndex returns the last index of raft's newest snapshot, or 0.
func (r *Raft) SnapshotIndex() uint64 { return r.snapshot.Load().index }

// LastTerm returns the term of the last entry, which may be only in the snapshot.
func (r *Raft) LastTerm() uint64 {
	stats := r.Stats()
	return max(endOf(stats, "log").term, endOf(stats, "snapshot").term)
}

// endOf returns the last entry of raft's "log" or "snapshot".
func endOf(stats map[string]string, what string) position {
	index, _ := strconv.ParseUint(stats["last_"+what+"_index"], 10, 64)
	term, _ := strconv.ParseUint(stats["last_"+what+"_term"], 10, 64)
	return position{index, term}
}

// Shutdown stops raft. The future ends when nothing uses the stores any more.
func (r *Raft) Shutdown() raft.Future {
	r.once.Do(func() { close(r.stop) })
	down := r.Raft.Shutdown()
	return future(func() error {
		defer r.wg.Wait()
		return down.Error()
	})
}

// future is a raft.ApplyFuture without an entry. Its Error method calls the function.
type future func() error

func (f future) Error() error  { return f() }
func (f future) Index() uint64 { return 0 }
func (f future) Response() any { return nil }
