package replica

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/test/bufconn"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
)

// A node learns of its removal only when it connects again. While its old streams work, it keeps running.
func TestTheLeaderDisconnectsARemovedNode(t *testing.T) {
	for _, role := range []Role{Leader, Follower} {
		t.Run(string(role), func(t *testing.T) {
			inLinkedMesh(t, func(t *testing.T, m *mesh) {
				removed := m.withRole(role)
				streams := map[*meshNode]net.Conn{}
				for _, n := range m.nodes {
					stream, err := removed.dial(t, n)
					noError(t, err)
					streams[n] = stream
				}

				noError(t, m.leader(t).RemoveMember(t.Context(), removed.opts.NodeID))
				leader := m.leader(t, removed)
				err := readError(streams[leader])
				if !errors.Is(err, io.EOF) {
					t.Errorf("the old stream: got %v, want %v", err, io.EOF)
				}
				_, err = removed.dial(t, leader)
				if !errors.Is(err, link.ErrRemoved) {
					t.Errorf("a new stream: got %v, want %v", err, link.ErrRemoved)
				}
			})
		})
	}
}

func TestAMemberWithANewAddressStaysConnected(t *testing.T) {
	inLinkedMesh(t, func(t *testing.T, m *mesh) {
		leader, follower := m.leader(t), m.withRole(Follower)
		stream, err := follower.dial(t, leader)
		noError(t, err)

		moved := lock.Member{ID: follower.opts.NodeID, Client: "elsewhere:2"}
		noError(t, leader.order(t.Context(), lock.Command{Kind: lock.KindMember, Member: &moved}))
		err = readError(stream)
		if !os.IsTimeout(err) {
			t.Errorf("got %v, want a timeout", err)
		}
	})
}

// inLinkedMesh is inMesh with three nodes that accept control streams on in-memory links. Only the test opens such streams.
func inLinkedMesh(t *testing.T, do func(t *testing.T, m *mesh)) {
	listeners := map[string]*bufconn.Listener{}
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) { return listeners[addr].DialContext(ctx) }
	addLink := func(o *Options) {
		listener := bufconn.Listen(4096)
		listeners[o.Self.Raft] = listener
		l, err := link.Listen(context.Background(), link.Config{NodeID: o.NodeID, Listener: listener, DialContext: dial, Insecure: true})
		noError(t, err)
		o.Link = l
	}
	inMesh(t, 3, addLink, func(t *testing.T, m *mesh) {
		for _, n := range m.nodes {
			defer n.opts.Link.Close()
			n.opts.Link.Start(n.IsRemoved)
			n.opts.Link.Control()
		}
		do(t, m)
	})
}

func (m *mesh) withRole(role Role) *meshNode {
	return m.nodes[slices.IndexFunc(m.nodes, func(n *meshNode) bool { return n.Status().Role == role })]
}

func (n *meshNode) dial(t *testing.T, to *meshNode) (net.Conn, error) {
	return n.opts.Link.Dial(t.Context(), link.Control, to.opts.Self.Raft, to.opts.NodeID)
}

// readError waits for a stream to end. It times out after a new leader has had enough time to update the member list.
func readError(stream net.Conn) error {
	stream.SetReadDeadline(time.Now().Add(3 * askPause))
	_, err := stream.Read(make([]byte, 1))
	return err
}
