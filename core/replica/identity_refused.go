package replica

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A node of 0.3.0 can't introduce itself, so a cluster with an identity refuses it. But it may be a voter that has lost
// its data and booted an old image. It would start a second cluster unless it receives a raft request (firststart_listen.go).
//
// So it gets one request of term 0, which a node with data rejects without any effect. Its answer is ignored.

// knockIfOlder sends that request if a dial has failed because of a stranger without an identity.
func (t *transport) knockIfOlder(to raft.ServerAddress, dialErr error) {
	stranger, refused := errors.AsType[*strangerError](dialErr)
	if !refused || stranger.Identity != (lock.Identity{}) {
		return
	}
	once := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Logger: t.logger, Stream: &knocker{dialer{t}, make(chan struct{})}, Timeout: rpcTimeout,
	})
	defer once.Close()
	defer once.CloseStreams()
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(t.link.NodeID()), Addr: []byte(t.self)}
	_ = once.AppendEntries("", to, &raft.AppendEntriesRequest{RPCHeader: header}, new(raft.AppendEntriesResponse))
}

// knocker is the stream layer for that request.
type knocker struct {
	dialer
	closed chan struct{}
}

func (k *knocker) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	id, addr := splitTarget(to)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return k.t.link.DialOlder(ctx, addr, id)
}

func (k *knocker) Accept() (net.Conn, error) {
	<-k.closed
	return nil, net.ErrClosed
}

func (k *knocker) Close() error {
	close(k.closed)
	return nil
}
