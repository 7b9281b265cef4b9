package coretest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica"
)

// transport connects one run of a node's raft to the network.
type transport struct {
	net    *Network
	name   string
	guard  replica.Guard
	inbox  chan raft.RPC
	once   sync.Once
	closed chan struct{}

	era       int    // see Network.era
	claims    string // the address that the node gives for itself
	introduce func() replica.Introduction

	heartbeats atomic.Pointer[func(raft.RPC)]
}

func (t *transport) Consumer() <-chan raft.RPC { return t.inbox }

func (t *transport) LocalAddr() raft.ServerAddress { return raft.ServerAddress(t.claims) }

func (t *transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }

func (t *transport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

// SetHeartbeatHandler sets a handler that bypasses raft's main loop. A correct replica sets none.
func (t *transport) SetHeartbeatHandler(handler func(raft.RPC)) { t.heartbeats.Store(&handler) }

// Close ends all calls from and to this transport.
func (t *transport) Close() error {
	t.once.Do(func() { close(t.closed) })
	return nil
}

func (t *transport) isClosed() bool {
	select {
	case <-t.closed:
		return true
	default:
		return false
	}
}

func (t *transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	return call(t, to, cloneAppend(args), nil, rpcTimeout, resp)
}

func (t *transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	args = new(*args)
	return call(t, to, args, nil, voteTimeout, resp)
}

func (t *transport) RequestPreVote(_ raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	args = new(*args)
	return call(t, to, args, nil, rpcTimeout, resp)
}

func (t *transport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	args = new(*args)
	return call(t, to, args, nil, rpcTimeout, resp)
}

func (t *transport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	whole, err := io.ReadAll(data)
	if err != nil {
		return err
	}
	args = new(*args)
	if err = call(t, to, args, whole, 2*rpcTimeout, resp); err == nil && resp.Success {
		t.net.rules.installed(string(to), args)
		t.net.events.count("snapshots sent")
	}
	return err
}

// call sends a request to another node and copies the answer to resp. A slow request arrives even
// if its caller has timed out.
func call[R any](t *transport, to raft.ServerAddress, args any, data []byte, timeout time.Duration, resp *R) error {
	if t.isClosed() {
		return errClosed
	}
	t.net.rules.sent(t.name, args)
	done := make(chan raft.RPCResponse, 1)
	t.net.wg.Go(func() {
		if answer := t.exchange(t.net.resolve(string(to)), args, data); !errors.Is(answer.Error, errTimedOut) {
			done <- answer
		}
	})
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case answer := <-done:
		return copyResponse(answer, resp)
	case <-timer.C:
		return fmt.Errorf("%T to %s: %w", args, to, errTimedOut)
	case <-t.closed:
		return errClosed
	}
}

// exchange takes a request to another node, and its answer back. errTimedOut means that nothing comes back.
func (t *transport) exchange(to string, args any, data []byte) raft.RPCResponse {
	if kindOf(args) != heartbeatRPC {
		time.Sleep(t.net.lateness(t.name, to))
	}
	end, err := t.net.deliver(t, to)
	if err != nil {
		return raft.RPCResponse{Error: err}
	}
	sender := t.introduce()
	m, broken := t.net.mishapOf(to, args), raft.RPCResponse{Error: errReset}
	if m.kind == lateRequest || m.kind == repeatedRequest {
		t.net.wg.Go(func() { // even if the sender has crashed by then
			time.Sleep(m.delay)
			if end := t.net.end(to); t.net.awaitRunning(to, end.closed) == nil && end.era == t.era {
				end.handleFrom(sender, args, data)
			}
		})
	}
	switch m.kind {
	case lateRequest:
		return broken
	case lostRequest:
		time.Sleep(m.delay)
		return broken
	}
	answer := end.handleFrom(sender, args, data)
	switch m.kind {
	case lostReply:
		time.Sleep(m.delay)
		return broken
	case lateReply:
		time.Sleep(m.delay)
	}
	if _, err := t.net.deliver(end, t.name); err != nil {
		return raft.RPCResponse{Error: errTimedOut}
	}
	return answer
}

// copyResponse copies an answer to resp, or returns its error.
func copyResponse[R any](answer raft.RPCResponse, resp *R) error {
	if answer.Error != nil {
		return answer.Error
	}
	*resp = *answer.Response.(*R)
	return nil
}

// handleFrom is handle for the request of another node, which may belong to another cluster.
func (t *transport) handleFrom(sender replica.Introduction, args any, data []byte) raft.RPCResponse {
	if t.isClosed() {
		return raft.RPCResponse{Error: errRefused}
	}
	before := t.introduce()
	if err := replica.Screen(t.guard, raft.RPC{Command: args}, sender); err != nil {
		t.net.events.count("refused requests of strangers")
		return raft.RPCResponse{Error: err}
	}
	t.checkAdmitted(sender, before)
	return t.handle(args, data)
}

// handle passes a request to this node and returns the answer.
func (t *transport) handle(args any, data []byte) raft.RPCResponse {
	answers := make(chan raft.RPCResponse, 1)
	if err := t.accept(raft.RPC{Command: args, Reader: bytes.NewReader(data), RespChan: answers}); err != nil {
		return raft.RPCResponse{Error: err}
	}
	select {
	case answer := <-answers:
		return answer
	case <-t.closed:
		return raft.RPCResponse{Error: errReset}
	}
}

// accept waits until this node has accepted a request, as the real transport does.
func (t *transport) accept(rpc raft.RPC) error {
	if t.isClosed() {
		return errRefused
	}
	switch kindOf(rpc.Command) {
	case preVoteRPC, voteRPC, timeoutNowRPC:
		if !replica.MayVote(t.guard, rpc) {
			return errNoVote
		}
	case heartbeatRPC:
		if handler := t.heartbeats.Load(); handler != nil {
			(*handler)(rpc)
			return nil
		}
	}
	select {
	case t.inbox <- rpc:
		return nil
	default:
	}
	if t.guard.Heartbeat(rpc) {
		return nil
	}
	select {
	case t.inbox <- rpc:
		return nil
	case <-t.closed:
		return errRefused
	}
}

// cloneAppend copies a request, because raft reuses it while the message is in transit.
func cloneAppend(a *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	c := *a
	c.Entries = make([]*raft.Log, len(a.Entries))
	for i, l := range a.Entries {
		entry := *l
		c.Entries[i] = &entry
	}
	return &c
}

// AppendEntriesPipeline returns an error, because replicas use no pipeline.
func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}
