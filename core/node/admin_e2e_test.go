package node_test

import (
	"bytes"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A single server rejects all cluster operations.
func TestASingleServerHasNoMembers(t *testing.T) {
	n, _, _ := start(t, map[string]string{})
	if st := n.State(); st != (node.State{Role: node.Single, Serving: true}) {
		t.Errorf("state: got %+v", st)
	}
	if ln := n.AdminStreams(); ln != nil {
		t.Errorf("AdminStreams: got %v, want nil", ln)
	}
	ctx := t.Context()
	conn, dialErr := n.DialAdmin(ctx, replica.Member{ID: "n2", Raft: "127.0.0.1:1"})
	if conn != nil {
		t.Errorf("DialAdmin: got %v, want nil", conn)
	}
	for what, err := range map[string]error{
		"dial": dialErr,
		"add":  n.AddMember(ctx, replica.Member{ID: "n2"}), "remove": n.RemoveMember(ctx, "n2"), "promote": n.PromoteMember(ctx, "n2"),
		"transfer": n.TransferLeadership(ctx, ""), "snapshot": n.SaveSnapshot(ctx, io.Discard),
	} {
		if !errors.Is(err, node.ErrSingle) {
			t.Errorf("%s: got %v, want %v", what, err, node.ErrSingle)
		}
	}
	if n.Service().Stats().Held != 0 || len(n.Server().OpenConnections()) != 0 {
		t.Error("a new server has locks or connections")
	}
}

// All nodes list the members, but only the leader changes them.
func TestOnlyTheLeaderChangesMembers(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	c.startAll()
	leader := c.leader()
	id := func(i int) string { return "n" + string(rune('1'+i)) }
	for i, n := range c.nodes {
		st := n.State()
		if !st.Clustered || st.ID != id(i) || st.Leader.ID != id(leader) || st.Leader.Client != c.clients[leader] ||
			st.Term == 0 || st.Serving != (i == leader) || (st.Role == replica.Leader) != (i == leader) {
			t.Errorf("state of %s: got %+v", id(i), st)
		}
		if list := n.Members(); len(list) != 3 || !list[leader].Leader || list[leader].Client != c.clients[leader] {
			t.Errorf("%s lists %+v", id(i), list)
		}
		if i != leader {
			if err := n.PromoteMember(t.Context(), "n9"); !errors.Is(err, replica.ErrNotLeader) {
				t.Errorf("PromoteMember on %s: got %v, want %v", id(i), err, replica.ErrNotLeader)
			}
			continue
		}
		var saved bytes.Buffer
		if err := n.SaveSnapshot(t.Context(), &saved); err != nil || saved.Len() == 0 {
			t.Errorf("SaveSnapshot: got %d bytes, %v", saved.Len(), err)
		}
		if _, refused := errors.AsType[*replica.Refusal](n.PromoteMember(t.Context(), "n9")); !refused {
			t.Error("PromoteMember of an unknown node: got no Refusal")
		}
	}
	to := (leader + 1) % 3
	// The leader rejects the transfer until it has a status of the member.
	testenv.AwaitNoError(t, testenv.Patience, func() error {
		return c.nodes[leader].TransferLeadership(t.Context(), id(to))
	})
	if got := c.leader(); got != to {
		t.Errorf("leader: got %s, want %s", id(got), id(to))
	}
}

// An admin stream connects two nodes and identifies them. It ends when one of them stops.
func TestCloseEndsAdminStreams(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	c.startAll()
	streams := c.nodes[0].AdminStreams()
	arrived := make(chan net.Conn, 1)
	go func() {
		far, err := streams.Accept()
		if err != nil {
			t.Error(err)
		}
		arrived <- far
	}()
	near, err := c.nodes[1].DialAdmin(t.Context(), replica.Member{ID: "n1", Raft: c.flags[0]["cluster-listen"]})
	if err != nil {
		t.Fatal(err)
	}
	defer near.Close()
	far := <-arrived
	defer far.Close()
	if who := far.(*link.Conn).Peer(); who != (link.Identity{ID: "n2"}) {
		t.Errorf("peer: got %v, want n2", who)
	}
	if _, err := near.Write([]byte("x")); err != nil {
		t.Error(err)
	}
	if _, err := io.ReadFull(far, make([]byte, 1)); err != nil {
		t.Error(err)
	}
	conn, err := c.nodes[1].DialAdmin(t.Context(), replica.Member{ID: "n3", Raft: c.flags[0]["cluster-listen"]})
	if conn != nil || !errors.Is(err, link.ErrWrongNode) && !errors.Is(err, link.ErrRefused) {
		t.Errorf("DialAdmin to n3 at the address of n1: got %v, %v", conn, err)
	}
	c.stop(0)
	for _, s := range []net.Conn{near, far} {
		s.SetReadDeadline(time.Now().Add(30 * time.Second))
		if _, err := s.Read(make([]byte, 1)); err == nil || isTimeout(err) {
			t.Errorf("the stream is still open after Close: %v", err)
		}
	}
	if _, err := streams.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept after Close: got %v, want %v", err, net.ErrClosed)
	}
}

func isTimeout(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}
