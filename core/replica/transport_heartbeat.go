package replica

import (
	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
)

// IsHeartbeat reports whether a request is a heartbeat.
func IsHeartbeat(a *raft.AppendEntriesRequest) bool { return raftfix.IsHeartbeat(a) }

// Heartbeat implements Guard.
func (ri *raftInstance) Heartbeat(rpc raft.RPC) bool {
	<-ri.ready
	return ri.raft != nil && ri.raft.AnswerHeartbeat(rpc)
}
