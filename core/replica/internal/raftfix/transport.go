package raftfix

import (
	"io"

	"github.com/hashicorp/raft"
)

// Transport is a raft transport with its optional parts.
type Transport interface {
	raft.Transport
	raft.WithPreVote
	raft.WithClose
}

// transport is the transport that raft sees.
type transport struct {
	Transport
	r *Raft
}

// Consumer returns the requests that receive has checked.
func (t transport) Consumer() <-chan raft.RPC { return t.r.inbox }

// AppendEntries sends entries.
func (t transport) AppendEntries(id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if t.r.deposed(args.Term) {
		return raft.ErrLeadershipLost
	}
	limitCommit(args)
	args.RPCHeader = t.r.dialable(args.RPCHeader)
	err := t.Transport.AppendEntries(id, a, args, resp)
	if err != nil {
		return err
	}
	if resp.Success && !IsHeartbeat(args) {
		t.r.transfer.acknowledge(id, lastOf(args).index, args.Term)
	}
	return t.r.adoptTerm(resp)
}

// InstallSnapshot sends a snapshot.
func (t transport) InstallSnapshot(id raft.ServerID, a raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if t.r.deposed(args.Term) {
		return raft.ErrLeadershipLost
	}
	return t.Transport.InstallSnapshot(id, a, args, resp, data)
}

// lastOf returns the last entry that a request covers.
func lastOf(a *raft.AppendEntriesRequest) position {
	if n := len(a.Entries); n > 0 {
		return position{a.Entries[n-1].Index, a.Entries[n-1].Term}
	}
	return position{a.PrevLogEntry, a.PrevLogTerm}
}
