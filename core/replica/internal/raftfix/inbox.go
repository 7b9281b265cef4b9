package raftfix

import "github.com/hashicorp/raft"

// receive passes the requests of other nodes to raft, one at a time. So no entry can arrive between the
// checks of a snapshot and its installation.
func (r *Raft) receive() {
	requests, downloaded := r.transport.Consumer(), make(chan raft.RPC)
	for {
		select {
		case rpc := <-requests:
			switch request := rpc.Command.(type) {
			case *raft.InstallSnapshotRequest:
				go r.download(rpc, downloaded)
			case *raft.AppendEntriesRequest:
				rest, fits := skipSnapshot(request, *r.snapshot.Load())
				if !fits && request.Term >= r.CurrentTerm() {
					rpc.Respond(nil, ErrContradicted)
					r.fail(ErrContradicted)
					return
				}
				rpc.Command = rest
				r.pass(rpc)
			case *raft.TimeoutNowRequest:
				r.passTimeoutNow(rpc)
			case *raft.RequestPreVoteRequest:
				q := r.preVoteByID(*request)
				q.RPCHeader, rpc.Command = r.vouch(q.RPCHeader, position{q.LastLogIndex, q.LastLogTerm}), q
				r.pass(rpc)
			case *raft.RequestVoteRequest:
				q := r.voteByID(*request)
				q.RPCHeader, rpc.Command = r.vouch(q.RPCHeader, position{q.LastLogIndex, q.LastLogTerm}), q
				r.pass(rpc)
			default:
				r.pass(rpc)
			}
		case rpc := <-downloaded:
			if err := r.install(rpc); err != nil {
				r.fail(err)
				return
			}
		case <-r.stop:
			return
		}
	}
}

// pass passes a request to raft's main loop, unless that is busy and the request is a heartbeat.
func (r *Raft) pass(rpc raft.RPC) {
	select {
	case r.inbox <- rpc:
		return
	default:
	}
	if r.AnswerHeartbeat(rpc) {
		return
	}
	select {
	case r.inbox <- rpc:
	case <-r.stop:
		rpc.Respond(nil, raft.ErrRaftShutdown)
	}
}

// call passes a request to raft's main loop and returns the answer.
func (r *Raft) call(rpc raft.RPC) (any, error) {
	answers := make(chan raft.RPCResponse, 1)
	rpc.RespChan = answers
	select {
	case r.inbox <- rpc:
		answer := <-answers
		return answer.Response, answer.Error
	case <-r.stop:
		return nil, raft.ErrRaftShutdown
	}
}

// followNobody makes this node a follower without a leader in a term, unless it is in a later one. Raft records the
// sender of a heartbeat as its leader, and this heartbeat names none.
func (r *Raft) followNobody(term uint64) error {
	anonymous := raft.RPCHeader{ProtocolVersion: r.header.ProtocolVersion}
	_, err := r.call(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: anonymous, Term: term}})
	return err
}

// install answers a request with a snapshot. After an error, raft must get no further requests.
func (r *Raft) install(rpc raft.RPC) error {
	request := rpc.Command.(*raft.InstallSnapshotRequest)
	end := position{request.LastLogIndex, request.LastLogTerm}
	if !r.lockSnapshots() {
		rpc.Respond(nil, raft.ErrRaftShutdown)
		return nil
	}
	defer r.unlockSnapshots()

	// A heartbeat makes raft check the term and follow the sender. It has then also finished all earlier
	// requests, and the log stands still.
	answer, err := r.call(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: request.RPCHeader, Term: request.Term}})
	if err != nil {
		rpc.Respond(nil, err)
		return nil
	}
	beat := answer.(*raft.AppendEntriesResponse)
	covered, err := r.covers(end)
	if err != nil || covered || !beat.Success {
		rpc.Respond(&raft.InstallSnapshotResponse{RPCHeader: beat.RPCHeader, Term: beat.Term, Success: beat.Success}, err)
		return err
	}
	conflict, err := deleteConflict(r.log, end)
	if err != nil {
		rpc.Respond(nil, err)
		return err
	}
	rpc.Respond(r.call(rpc))
	if conflict {
		return errConflict
	}
	return nil
}
