package raftfix

import (
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// node is the real raft of node "a", in fake time. The test plays the other nodes.
type node struct {
	*Raft
	t         *testing.T
	store     *store
	stable    raft.StableStore // usually store
	snapshots raft.SnapshotStore
	fsm       *fsm
	peers     *peers
	failed    chan error
}

var members = raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}, {ID: "b", Address: "b"}, {ID: "c", Address: "c"}}}

// withNode runs a test on a follower whose log has the configuration as entry 1 of term 1.
func withNode(t *testing.T, do func(t *testing.T, n *node)) {
	synctest.Test(t, func(t *testing.T) {
		snapshots, err := raft.NewFileSnapshotStore(t.TempDir(), 2, io.Discard)
		must(t, err)
		n := &node{t: t, store: &store{InmemStore: raft.NewInmemStore()}, snapshots: snapshots}
		n.stable = n.store
		must(t, n.store.StoreLog(&raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(members)}))
		must(t, n.store.SetUint64([]byte("CurrentTerm"), 1))
		must(t, n.restart())
		defer n.shutDown()
		do(t, n)
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (n *node) shutDown() {
	if n.Raft != nil {
		must(n.t, n.Shutdown().Error())
	}
}

func (n *node) restart() (err error) {
	n.shutDown()
	c := raft.DefaultConfig()
	c.LocalID, c.Logger = "a", hclog.NewNullLogger()
	_, inmem := raft.NewInmemTransport("a")
	n.fsm, n.peers, n.failed = &fsm{}, &peers{InmemTransport: inmem, requests: make(chan raft.RPC)}, make(chan error, 16)
	if err := FinishInstall(n.store, n.snapshots); err != nil {
		return err
	}
	n.Raft, err = New(c, n.fsm, n.store, n.stable, n.snapshots, n.peers, func(err error) { n.failed <- err })
	return err
}

func from(id string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(id)}
}

// send sends a request to the node.
func (n *node) send(request any, data io.Reader) <-chan raft.RPCResponse {
	answer := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: request, Reader: data, RespChan: answer}
	if a, ok := request.(*raft.AppendEntriesRequest); ok && IsHeartbeat(a) && n.peers.handler != nil {
		n.peers.handler(rpc)
	} else {
		n.peers.requests <- rpc
	}
	synctest.Wait()
	return answer
}

// accepted reports whether a request has been answered with a yes.
func accepted(answers <-chan raft.RPCResponse) bool {
	synctest.Wait()
	if len(answers) == 0 {
		return false
	}
	answer := <-answers
	switch r := answer.Response.(type) {
	case *raft.AppendEntriesResponse:
		return r.Success && answer.Error == nil
	case *raft.InstallSnapshotResponse:
		return r.Success && answer.Error == nil
	case *raft.RequestVoteResponse:
		return r.Granted
	}
	return false
}

// entries returns a request with the entries after previous up to last, from the leader of last's term.
func entries(previous, last position, commit uint64) *raft.AppendEntriesRequest {
	a := &raft.AppendEntriesRequest{RPCHeader: from("b"), Term: last.term, PrevLogEntry: previous.index, PrevLogTerm: previous.term, LeaderCommitIndex: commit}
	for i := previous.index + 1; i <= last.index; i++ {
		a.Entries = append(a.Entries, &raft.Log{Index: i, Term: last.term})
	}
	return a
}

func (n *node) mustAppend(previous, last position, commit uint64) {
	n.t.Helper()
	if !accepted(n.send(entries(previous, last, commit), nil)) {
		n.t.Fatalf("the entries after %v up to %v were rejected", previous, last)
	}
}

// snapshotUpTo returns a request with a snapshot of one byte.
func snapshotUpTo(end position) (*raft.InstallSnapshotRequest, io.Reader) {
	return &raft.InstallSnapshotRequest{
		RPCHeader: from("b"), SnapshotVersion: 1, Term: end.term, LastLogIndex: end.index, LastLogTerm: end.term,
		Configuration: raft.EncodeConfiguration(members), ConfigurationIndex: 1, Size: 1,
	}, strings.NewReader("x")
}

func (n *node) mustInstall(end position) {
	n.t.Helper()
	time.Sleep(time.Millisecond) // the time is part of a snapshot's name
	if !accepted(n.send(snapshotUpTo(end))) {
		n.t.Fatalf("the snapshot up to %v was rejected", end)
	}
}

func (n *node) votes(candidate string, term uint64, last position) bool {
	return accepted(n.send(&raft.RequestVoteRequest{
		RPCHeader: from(candidate), Term: term, LastLogIndex: last.index, LastLogTerm: last.term, LeadershipTransfer: true,
	}, nil))
}

// elect makes the node the leader of the next term.
func (n *node) elect() {
	n.t.Helper()
	n.send(&raft.TimeoutNowRequest{RPCHeader: from("b")}, nil)
	if n.State() != raft.Leader {
		n.t.Fatal("the node was not elected")
	}
}

// peers are nodes that grant every vote and accept all entries, but no pre-vote.
type peers struct {
	*raft.InmemTransport
	requests chan raft.RPC
	handler  func(raft.RPC)
	asked    atomic.Int32 // to start an election
	refusing atomic.Bool  // they grant no vote either
	// onAppend may change how c answers. It doesn't see heartbeats.
	onAppend func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error
	pipeline func() (raft.AppendPipeline, error) // to c
}

func (p *peers) Consumer() <-chan raft.RPC            { return p.requests }
func (p *peers) SetHeartbeatHandler(h func(raft.RPC)) { p.handler = h }

func (p *peers) RequestVote(_ raft.ServerID, _ raft.ServerAddress, q *raft.RequestVoteRequest, r *raft.RequestVoteResponse) error {
	r.Term, r.Granted = q.Term, !p.refusing.Load()
	return nil
}

func (p *peers) TimeoutNow(raft.ServerID, raft.ServerAddress, *raft.TimeoutNowRequest, *raft.TimeoutNowResponse) error {
	p.asked.Add(1)
	return nil
}

func (p *peers) AppendEntries(id raft.ServerID, _ raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	r.Term, r.Success = q.Term, true
	if id == "c" && p.onAppend != nil && !IsHeartbeat(q) {
		return p.onAppend(q, r)
	}
	return nil
}

func (p *peers) AppendEntriesPipeline(id raft.ServerID, _ raft.ServerAddress) (raft.AppendPipeline, error) {
	if id == "c" && p.pipeline != nil {
		return p.pipeline()
	}
	return nil, raft.ErrPipelineReplicationNotSupported
}

var errDisk = errors.New("disk error")

// store is a log without gaps, like the real one.
type store struct {
	*raft.InmemStore
	slow, unreadable, undeletable atomic.Bool
	failVote                      atomic.Int32 // the number of the write of a vote that fails, counted from now
}

const slowWrite = 100 * time.Millisecond

func (s *store) IsMonotonic() bool { return true }

func (s *store) StoreLogs(logs []*raft.Log) error {
	if s.slow.Load() {
		time.Sleep(slowWrite)
	}
	if last, _ := s.LastIndex(); last != 0 && logs[0].Index != last+1 {
		return errors.New("gap")
	}
	return s.InmemStore.StoreLogs(logs)
}

func (s *store) GetLog(index uint64, l *raft.Log) error {
	if s.unreadable.Load() {
		return errDisk
	}
	return s.InmemStore.GetLog(index, l)
}

func (s *store) DeleteRange(first, last uint64) error {
	if s.undeletable.Load() {
		return errDisk
	}
	return s.InmemStore.DeleteRange(first, last)
}

func (s *store) Set(key, value []byte) error {
	if s.failVote.Add(-1) == 0 {
		return errDisk
	}
	return s.InmemStore.Set(key, value)
}

func (s *store) SetUint64(key []byte, value uint64) error {
	if string(key) != "CurrentTerm" && s.failVote.Add(-1) == 0 {
		return errDisk
	}
	return s.InmemStore.SetUint64(key, value)
}

// fsm is a state machine without a state, whose snapshots are slow.
type fsm struct{}

func (*fsm) Apply(*raft.Log) any                   { return nil }
func (*fsm) ApplyBatch(logs []*raft.Log) []any     { return make([]any, len(logs)) }
func (*fsm) Restore(io.ReadCloser) error           { return nil }
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) { return f, nil }
func (*fsm) Persist(raft.SnapshotSink) error       { time.Sleep(slowWrite); return nil }
func (*fsm) Release()                              {}
