package replica

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc/test/bufconn"

	"github.com/ticketing-io/ticketing/core/link"
)

// A node learns of its removal only when it connects again. While its old streams work, it keeps running.
func TestTheLeaderDisconnectsARemovedNode(t *testing.T) {
	for _, role := range []Role{Leader, Follower} {
		t.Run(string(role), func(t *testing.T) {
			inMesh(t, 3, withLinks(t), func(t *testing.T, m *mesh) {
				leader := m.leader(t)
				var removed *meshNode
				for _, n := range m.nodes {
					defer n.opts.Link.Close()
					n.opts.Link.Start(n.IsRemoved)
					n.opts.Link.Control()
					if n.Status().Role == role {
						removed = n
					}
				}
				streams := map[*meshNode]net.Conn{}
				for _, n := range m.nodes {
					stream, err := removed.opts.Link.Dial(t.Context(), link.Control, n.opts.Self.Raft, n.opts.NodeID)
					noError(t, err)
					streams[n] = stream
				}

				noError(t, leader.RemoveMember(t.Context(), removed.opts.NodeID))
				leader = m.leader(t, removed)
				noError(t, streams[leader].SetReadDeadline(time.Now().Add(3*askPause)))
				_, err := streams[leader].Read(make([]byte, 1))
				if !errors.Is(err, io.EOF) {
					t.Errorf("the old stream: got %v, want %v", err, io.EOF)
				}
				_, err = removed.opts.Link.Dial(t.Context(), link.Control, leader.opts.Self.Raft, leader.opts.NodeID)
				if !errors.Is(err, link.ErrRemoved) {
					t.Errorf("a new stream: got %v, want %v", err, link.ErrRemoved)
				}
			})
		})
	}
}

// withLinks gives each node of a mesh a link in memory, which the test must start and close. Raft doesn't use it.
func withLinks(t *testing.T) func(*Options) {
	listeners := map[string]*bufconn.Listener{}
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) { return listeners[addr].DialContext(ctx) }
	return func(o *Options) {
		listener := bufconn.Listen(4096)
		listeners[o.Self.Raft] = listener
		l, err := link.Listen(context.Background(), link.Config{NodeID: o.NodeID, Listener: listener, DialContext: dial, Insecure: true})
		noError(t, err)
		o.Link = l
	}
}
