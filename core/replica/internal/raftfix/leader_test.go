package raftfix

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestHeartbeatChangesNoTermBesideTheMainLoop(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.elect()
		n.store.slow.Store(true)
		n.Apply(nil, 0)
		answer := n.send(&raft.AppendEntriesRequest{RPCHeader: from("b"), Term: 3}, nil)
		if n.CurrentTerm() != 2 {
			t.Error("the term changed while the leader stored an entry")
		}
		time.Sleep(slowWrite)
		if !accepted(answer) || n.CurrentTerm() != 3 {
			t.Error("the heartbeat was lost")
		}
	})
}

func TestRequestsCommitOnlyTheEntriesThatTheyCover(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		var commit atomic.Uint64
		n.peers.onAppend = func(q *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) error {
			if last := lastOf(q).index; q.LeaderCommitIndex > last {
				t.Errorf("a request up to entry %d commits entry %d", last, q.LeaderCommitIndex)
			}
			commit.Store(q.LeaderCommitIndex)
			time.Sleep(time.Millisecond)
			return nil
		}
		n.elect()
		for range 200 { // more than fit into one request
			must(t, n.Apply(nil, 0).Error())
		}
		time.Sleep(time.Second)
		if commit.Load() != n.LastIndex() {
			t.Errorf("the follower commits up to %d, want %d", commit.Load(), n.LastIndex())
		}
	})
}

func TestDeposedLeaderSendsNoEntriesOfItsSuccessor(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.peers.onAppend = func(q *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) error {
			if last := lastOf(q); last.term > q.Term {
				t.Errorf("a request of term %d has entry %v", q.Term, last)
			}
			return io.EOF
		}
		n.elect()
		time.Sleep(15 * time.Second) // in the middle of a long pause
		n.mustAppend(start, position{2, 3}, 0)
		time.Sleep(15 * time.Second)
	})
}

func TestFailedTransfersBlockNothing(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.peers.onAppend = func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error {
			time.Sleep(5 * time.Second)
			return nil
		}
		n.elect()
		for range 2 {
			if n.LeadershipTransferToServer("c", "c").Error() == nil || n.peers.asked.Load() > 0 {
				t.Fatal("a member that lacks an entry was asked to take over")
			}
			synctest.Wait()
		}
		n.elect()
		time.Sleep(time.Minute)
		must(t, n.Apply(nil, 0).Error())
	})
}

func TestTransferWaitsForTheLastEntry(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.elect()
		n.store.slow.Store(true)
		last := n.Apply(nil, 0)
		transfer := n.LeadershipTransferToServer("c", "c")
		time.Sleep(slowWrite / 2)
		if n.peers.asked.Load() > 0 {
			t.Error("the member was asked before it had the last entry")
		}
		must(t, last.Error())
		time.Sleep(slowWrite)
		for _, f := range []raft.Future{n.Apply(nil, 0), n.LeadershipTransferToServer("b", "b")} {
			if err := f.Error(); !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
				t.Errorf("during the transfer: got %v", err)
			}
		}
		if n.peers.asked.Load() != 1 || !n.votes("c", 3, position{last.Index(), 2}) {
			t.Fatal("the member was not asked once, or not elected")
		}
		must(t, transfer.Error())
		if err := n.LeadershipTransferToServer("b", "b").Error(); !errors.Is(err, raft.ErrNotLeader) {
			t.Errorf("after the transfer: got %v", err)
		}
	})
}

// pipes is a stream layer that connects a transport with itself.
type pipes chan net.Conn

func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Addr() net.Addr { return &net.UnixAddr{} }

func (p pipes) Accept() (net.Conn, error) {
	if c, ok := <-p; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	near, far := net.Pipe()
	p <- far
	return near, nil
}

// The follower is behind raft's own network transport, and rejects every fifth request.
func TestRejectionsDoNotStopReplication(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		wire := raft.NewNetworkTransport(make(pipes), 0, time.Second, io.Discard)
		defer wire.Close()
		defer n.shutDown()
		var has atomic.Uint64
		go func() {
			for i := 1; ; i++ {
				select {
				case rpc := <-wire.Consumer():
					time.Sleep(5 * time.Millisecond)
					has.Store(lastOf(rpc.Command.(*raft.AppendEntriesRequest)).index)
					rpc.Respond(&raft.AppendEntriesResponse{Success: i%5 != 0, LastLog: has.Load(), NoRetryBackoff: true}, nil)
				case <-t.Context().Done():
					return
				}
			}
		}()
		running, end := context.WithCancel(t.Context())
		defer end()
		n.peers.pipeline = func() (raft.AppendPipeline, error) {
			p, err := wire.AppendEntriesPipeline("c", "c")
			context.AfterFunc(running, func() { p.Close() }) // a blocked one would keep raft from shutting down
			return p, err
		}
		n.peers.onAppend = func(q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
			return wire.AppendEntries("c", "c", q, r)
		}
		n.elect()
		for range 1000 {
			must(t, n.Apply(nil, 0).Error())
			time.Sleep(time.Millisecond)
		}
		time.Sleep(5 * time.Second)
		if has.Load() != n.LastIndex() {
			t.Errorf("the follower has the entries up to %d of %d", has.Load(), n.LastIndex())
		}
	})
}

func TestLeaderAdoptsTheTermOfAMemberThatIsFarAhead(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		const ahead = 1000
		n.elect()
		n.peers.onAppend = func(_ *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
			r.Term, r.Success = ahead, false
			return nil
		}
		n.Apply(nil, 0)
		synctest.Wait()
		_, leader := n.LeaderWithID()
		if n.CurrentTerm() != ahead || n.State() != raft.Follower || leader != "" {
			t.Errorf("got a %v of %q in term %d, want a follower without a leader in term %d", n.State(), leader, n.CurrentTerm(), ahead)
		}
	})
}
