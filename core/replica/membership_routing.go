package replica

import (
	"io"

	"github.com/hashicorp/raft"
)

// routedTransport sends requests to the addresses of an agreed move (membership_move.go). Leaders use no pipeline.
type routedTransport struct {
	Transport
	moving *moving
}

func (t routedTransport) route(id raft.ServerID, a raft.ServerAddress) raft.ServerAddress {
	return raft.ServerAddress(t.moving.route(string(id), string(a)))
}

// AppendEntries sends entries.
func (t routedTransport) AppendEntries(id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	return t.Transport.AppendEntries(id, t.route(id, a), args, resp)
}

// RequestVote asks for a vote.
func (t routedTransport) RequestVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.Transport.RequestVote(id, t.route(id, a), args, resp)
}

// RequestPreVote asks whether the node would vote for this one.
func (t routedTransport) RequestPreVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return t.Transport.RequestPreVote(id, t.route(id, a), args, resp)
}

// InstallSnapshot sends a snapshot.
func (t routedTransport) InstallSnapshot(id raft.ServerID, a raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return t.Transport.InstallSnapshot(id, t.route(id, a), args, resp, data)
}

// TimeoutNow makes a node start an election at once.
func (t routedTransport) TimeoutNow(id raft.ServerID, a raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.Transport.TimeoutNow(id, t.route(id, a), args, resp)
}
