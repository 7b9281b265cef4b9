package raftfix

import (
	"bytes"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// Bug: a follower's main loop reads a snapshot from the network without a deadline. If the leader freezes
// meanwhile, the follower neither votes nor follows the next leader. Two of three nodes are then lost.

// download reads a snapshot into memory, and then sends its request to done. It ends at the latest with the
// request's connection. The transport limits the number of connections, and closes them at the end.
func (r *Raft) download(rpc raft.RPC, done chan<- raft.RPC) {
	size := rpc.Command.(*raft.InstallSnapshotRequest).Size
	data, err := io.ReadAll(io.LimitReader(rpc.Reader, size))
	if err == nil && int64(len(data)) != size {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		rpc.Respond(nil, fmt.Errorf("receive a snapshot: %w", err))
		return
	}
	rpc.Reader = bytes.NewReader(data)
	select {
	case done <- rpc:
	case <-r.stop:
		rpc.Respond(nil, raft.ErrRaftShutdown)
	}
}
