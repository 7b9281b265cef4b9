package replica

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
)

// testGuard is a Guard that a test controls.
type testGuard struct {
	votes   atomic.Bool
	removed atomic.Bool
	beats   atomic.Int32 // heartbeats answered
	leads   atomic.Bool  // answer no heartbeats
}

func (g *testGuard) MayVote() bool { return g.votes.Load() }
func (g *testGuard) Removed()      { g.removed.Store(true) }

func (g *testGuard) Heartbeat(rpc raft.RPC) bool {
	if g.leads.Load() {
		return false
	}
	g.beats.Add(1)
	rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
	return true
}

// testTransport is the transport of one node on the loopback interface.
type testTransport struct {
	*transport
	guard  *testGuard
	node   *Replica    // has only a note
	remove atomic.Bool // reject every node as removed
	addr   raft.ServerAddress
}

func newTestTransport(t *testing.T, id string) *testTransport {
	t.Helper()
	j := &testTransport{guard: &testGuard{}, node: new(Replica)}
	l, err := link.Listen(context.Background(), link.Config{NodeID: id, Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	l.Start(func(string) bool { return j.remove.Load() })
	j.addr = raft.ServerAddress(l.Addr().String())
	j.transport = newTransport(l, l.Addr().String(), j.guard, j.node.Identity, newRaftLogger(slog.New(slog.DiscardHandler)))
	t.Cleanup(func() {
		if err := errors.Join(j.transport.Close(), l.Close()); err != nil {
			t.Error(err)
		}
	})
	return j
}

// grantVotes makes a node grant every vote request that reaches raft.
func (j *testTransport) grantVotes(t *testing.T) {
	done := make(chan struct{})
	t.Cleanup(func() { close(done) })
	go func() {
		for {
			select {
			case rpc := <-j.Consumer():
				rpc.Respond(&raft.RequestVoteResponse{Granted: true}, nil)
			case <-done:
				return
			}
		}
	}()
}

func vote(from *testTransport, to *testTransport, toID, says string) error {
	var resp raft.RequestVoteResponse
	args := &raft.RequestVoteRequest{RPCHeader: raft.RPCHeader{ID: []byte(says)}}
	return from.RequestVote(raft.ServerID(toID), to.addr, args, &resp)
}

// The node ID in a request must be that of the authenticated sender. Without a cluster
// configuration, a node doesn't vote.
func TestTransportRejectsForgedSenders(t *testing.T) {
	a, b := newTestTransport(t, "a"), newTestTransport(t, "b")
	b.grantVotes(t)
	if err := vote(a, b, "b", "a"); err == nil || !strings.Contains(err.Error(), "no cluster configuration") {
		t.Errorf("vote request without a configuration: got %v", err)
	}
	b.guard.votes.Store(true)
	if err := vote(a, b, "b", "a"); err != nil {
		t.Errorf("valid vote request: got %v", err)
	}
	if err := vote(a, b, "b", "c"); err == nil || !strings.Contains(err.Error(), "does not match the node that sent it") {
		t.Errorf("vote request with a forged sender: got %v", err)
	}
	beat := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ID: []byte("c"), Addr: []byte("c:1")}, Term: 9}
	if err := a.AppendEntries("b", b.addr, beat, &raft.AppendEntriesResponse{}); err == nil || !strings.Contains(err.Error(), "does not match the node that sent it") {
		t.Errorf("heartbeat with a forged sender: got %v", err)
	}
}

// Only raft's main loop may handle a heartbeat that changes the term. It gets it late rather than never, unless
// the sender has given up.
func TestHeartbeatsOfANewLeaderWaitForTheMainLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard := &testGuard{}
		guard.leads.Store(true)
		tr := &transport{guard: guard, rpcs: make(chan raft.RPC), stop: make(chan struct{})}
		send := func() <-chan raft.RPCResponse {
			beat := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ID: []byte("a")}, Term: 9}
			answer := make(chan raft.RPCResponse, 1)
			go tr.pass(&incoming{id: "a"}, raft.RPC{Command: beat, RespChan: answer}, time.After(rpcTimeout))
			return answer
		}
		send()
		time.Sleep(rpcTimeout - time.Second)
		if rpc := <-tr.rpcs; rpc.Command.(*raft.AppendEntriesRequest).Term != 9 {
			t.Errorf("the main loop got %+v", rpc.Command)
		}
		if late := <-send(); !errors.Is(late.Error, errStalled) {
			t.Errorf("a main loop that hangs: got %v, want %v", late.Error, errStalled)
		}
	})
}

func TestTransportChecksTheTargetNode(t *testing.T) {
	a, b := newTestTransport(t, "a"), newTestTransport(t, "b")
	if err := vote(a, b, "c", "a"); !errors.Is(err, link.ErrWrongNode) {
		t.Errorf("got %v, want %v", err, link.ErrWrongNode)
	}
}

func TestRemovedNodeLearnsThatItWasRemoved(t *testing.T) {
	a, b := newTestTransport(t, "a"), newTestTransport(t, "b")
	b.remove.Store(true)
	if err := vote(a, b, "b", "a"); !errors.Is(err, link.ErrRemoved) {
		t.Errorf("got %v, want %v", err, link.ErrRemoved)
	}
	if !a.guard.removed.Load() {
		t.Error("the removed node's guard was not called")
	}
}
