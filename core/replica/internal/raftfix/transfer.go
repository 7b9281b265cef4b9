package raftfix

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Bug (hashicorp/raft#696): a second transfer of leadership to a lagging member can block forever. Whenever
// the node is elected again, it rejects all entries because a transfer is in progress. Not even Shutdown ends
// the blocked goroutines. So this file transfers the leadership without raft's help.

// transferPoll is how often a transfer checks whether it can take its next step.
const transferPoll = time.Millisecond

var errTransferTimeout = errors.New("leadership transfer timeout")

// transfer is what a leader needs to transfer its leadership.
type transfer struct {
	active   atomic.Bool
	entering atomic.Int32 // calls that are passing an entry to raft
	storing  func() bool  // see AwaitOwnWrites; may be nil

	mu           sync.Mutex
	term         uint64
	acknowledged map[raft.ServerID]uint64 // the last index of each member in that term
}

// acknowledge records that a member has the log of the leader of a term, up to an index.
func (t *transfer) acknowledge(id raft.ServerID, index, term uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if term > t.term {
		t.term, t.acknowledged = term, make(map[raft.ServerID]uint64)
	}
	if term == t.term {
		t.acknowledged[id] = index
	}
}

func (t *transfer) has(id raft.ServerID, index, term uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return term == t.term && t.acknowledged[id] >= index
}

// Apply proposes an entry, except during a transfer: the target would fall behind and lose its election.
// Barriers and changes of members are rare, and at worst cause an ordinary election.
func (r *Raft) Apply(data []byte, timeout time.Duration) raft.ApplyFuture {
	r.transfer.entering.Add(1)
	defer r.transfer.entering.Add(-1)
	if r.transfer.active.Load() {
		return future(func() error { return raft.ErrLeadershipTransferInProgress })
	}
	return r.Raft.Apply(data, timeout)
}

// AwaitOwnWrites suspends a transfer's timeout while storing returns true. A leader that writes in the background sees no
// acknowledgement meanwhile, so a slow disk would keep it from handing over. The caller must limit the duration of a write, and
// call this before the first transfer.
func (r *Raft) AwaitOwnWrites(storing func() bool) { r.transfer.storing = storing }

// LeadershipTransferToServer waits until a voter has all entries, and makes it start an election. It succeeds
// when this node is no longer the leader. Each of the two steps may take one election timeout.
func (r *Raft) LeadershipTransferToServer(id raft.ServerID, a raft.ServerAddress) raft.Future {
	return r.TransferPatiently(id, a, r.ReloadableConfig().ElectionTimeout)
}

// TransferPatiently is LeadershipTransferToServer with another timeout for each step. A leader that gives up while the voter stores
// its candidacy appends entries again, so the voter loses its election, and the cluster needs another one.
func (r *Raft) TransferPatiently(id raft.ServerID, a raft.ServerAddress, timeout time.Duration) raft.Future {
	var err error
	done := make(chan struct{})
	go func() { err = r.transferTo(id, a, timeout); close(done) }()
	return future(func() error { <-done; return err })
}

func (r *Raft) transferTo(id raft.ServerID, a raft.ServerAddress, timeout time.Duration) error {
	t, term := &r.transfer, r.CurrentTerm()
	if r.State() != raft.Leader {
		return raft.ErrNotLeader
	}
	if !t.active.CompareAndSwap(false, true) {
		return raft.ErrLeadershipTransferInProgress
	}
	defer t.active.Store(false)
	deadline, asked, answer := time.Now().Add(timeout), false, make(chan error, 1)
	for r.State() == raft.Leader && r.CurrentTerm() == term {
		if t.storing != nil && t.storing() {
			deadline = time.Now().Add(timeout)
		}
		if time.Now().After(deadline) {
			return errTransferTimeout
		}
		if !asked && t.entering.Load() == 0 && r.idle() && t.has(id, r.LastIndex(), term) {
			deadline, asked = time.Now().Add(timeout), true
			go func() {
				answer <- r.transport.TimeoutNow(id, a, &raft.TimeoutNowRequest{RPCHeader: r.header}, &raft.TimeoutNowResponse{})
			}()
		}
		select {
		case err := <-answer:
			if err != nil {
				return fmt.Errorf("ask %s to start an election: %w", id, err)
			}
		case <-time.After(transferPoll):
		case <-r.stop:
			return raft.ErrRaftShutdown
		}
	}
	return nil
}

// idle reports whether raft's main loop waits for work. LastIndex then includes all entries that it has
// accepted. The probe is a request of term 0, which raft rejects without any effect.
func (r *Raft) idle() bool {
	select {
	case r.inbox <- raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: r.header}, RespChan: make(chan raft.RPCResponse, 1)}:
		return true
	default:
		return false
	}
}
