package raftfix

import "github.com/hashicorp/raft"

// Bug (hashicorp/raft#612): after a rejected request, raft stops reading the answers of a pipeline, but may
// send more requests. That blocks forever. The follower still gets heartbeats, but no entries.

// AppendEntriesPipeline makes raft send one request at a time. A leader has only one entry in flight anyway.
func (t transport) AppendEntriesPipeline(id raft.ServerID, a raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}
