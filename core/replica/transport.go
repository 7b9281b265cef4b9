package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// rpcTimeout limits one request to another node. For a snapshot, raft allows this time
	// for every 256 KiB.
	rpcTimeout = 5 * time.Second
	// pooledStreams is how many idle streams to a node are kept open.
	pooledStreams = 3
	// maxPeers is how many different senders one raft instance may have: all members in each of their lives,
	// and some former ones.
	maxPeers = 128
)

// Guard connects a transport to its node.
type Guard interface {
	// MayVote reports whether this node may answer vote requests. Without a configuration
	// it may not: it could have lost its data, and with it the votes that it gave. Transports
	// call it through the function MayVote.
	MayVote() bool
	// Heartbeat answers a heartbeat of the leader that this node follows. For all other requests, it does
	// nothing and returns false. Transports call it when raft's main loop is busy.
	Heartbeat(rpc raft.RPC) bool
	// Removed is called when another node reports that this one was removed.
	Removed()
}

var (
	errForged          = errors.New("raft request does not match the node that sent it")
	errNoConfiguration = errors.New("this node cannot vote: it has no cluster configuration yet, or a log was torn")
)

// transport is a raft transport over core/link. One raft.NetworkTransport sends all
// requests. For the incoming ones, each other node has a raft.NetworkTransport of its own.
// So the transport can check that the node named in a request is the authenticated sender.
type transport struct {
	*raft.NetworkTransport // outgoing
	link                   *link.Link
	guard                  Guard
	identity               func() lock.Identity // of this node
	pooledGeneration       atomic.Uint64        // of the identity in the last target
	logger                 *raftLogger
	self                   raft.ServerAddress
	rpcs                   chan raft.RPC
	listener               net.Listener
	stop                   chan struct{}
	once                   sync.Once
	wg                     sync.WaitGroup

	mu       sync.Mutex
	incoming map[sender]*incoming
}

// newTransport returns a transport over a link. The previous one must be closed.
func newTransport(l *link.Link, self string, guard Guard, identity func() lock.Identity, logger *raftLogger) *transport {
	l.Restore() // the previous transport's Close has cut it
	t := &transport{
		link: l, guard: guard, identity: identity, logger: logger, self: raft.ServerAddress(self),
		rpcs: make(chan raft.RPC), listener: l.Raft(), stop: make(chan struct{}),
		incoming: make(map[sender]*incoming),
	}
	t.NetworkTransport = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Logger: logger, Stream: dialer{t}, MaxPool: pooledStreams, Timeout: rpcTimeout,
	})
	t.wg.Go(t.accept)
	return t
}

// Consumer returns the channel with the requests of the other nodes.
func (t *transport) Consumer() <-chan raft.RPC { return t.rpcs }

// LocalAddr returns the address at which the other nodes reach this one.
func (t *transport) LocalAddr() raft.ServerAddress { return t.self }

// EncodePeer encodes an address.
func (t *transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }

// DecodePeer decodes an address.
func (t *transport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

// Close closes all streams, even those in use, and prevents new ones. A closed
// raft.NetworkTransport alone would continue to send heartbeats.
func (t *transport) Close() error {
	err := t.NetworkTransport.Close()
	t.link.Cut()
	t.NetworkTransport.CloseStreams()
	t.once.Do(func() { close(t.stop) })
	err = errors.Join(err, t.listener.Close())
	t.mu.Lock()
	for _, in := range t.incoming {
		in.close()
	}
	t.mu.Unlock()
	t.wg.Wait()
	return err
}

// targetSeparator separates the parts of the target of an outgoing stream.
const targetSeparator = "\x00"

// target returns the name under which raft dials and pools the streams to a node. The link compares the ID in it with
// the certificate of that node.
//
// A stream carries the introduction of its handshake. So the name also has the generation of this node's identity, and
// requests after a restore use new streams. The first life keeps its streams, because it replaces no identity.
//
// At a new generation, target closes the idle streams, because they count toward the limit of the other node.
func (t *transport) target(id raft.ServerID, a raft.ServerAddress) raft.ServerAddress {
	generation := max(1, t.identity().Generation)
	previous := t.pooledGeneration.Swap(generation)
	if previous != generation {
		t.NetworkTransport.CloseStreams()
	}
	return raft.ServerAddress(string(id) + targetSeparator + string(a) + targetSeparator + strconv.FormatUint(generation, 10))
}

// splitTarget returns the node ID and the address in a target.
func splitTarget(target raft.ServerAddress) (id, addr string) {
	id, rest, _ := strings.Cut(string(target), targetSeparator)
	addr, _, _ = strings.Cut(rest, targetSeparator)
	return id, addr
}

// AppendEntriesPipeline opens a stream for many AppendEntries requests.
func (t *transport) AppendEntriesPipeline(id raft.ServerID, a raft.ServerAddress) (raft.AppendPipeline, error) {
	return t.NetworkTransport.AppendEntriesPipeline(id, t.target(id, a))
}

// AppendEntries sends entries.
func (t *transport) AppendEntries(id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	return t.NetworkTransport.AppendEntries(id, t.target(id, a), args, resp)
}

// RequestVote asks for a vote.
func (t *transport) RequestVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.NetworkTransport.RequestVote(id, t.target(id, a), args, resp)
}

// RequestPreVote asks whether the node would vote for this one.
func (t *transport) RequestPreVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return t.NetworkTransport.RequestPreVote(id, t.target(id, a), args, resp)
}

// InstallSnapshot sends a snapshot.
func (t *transport) InstallSnapshot(id raft.ServerID, a raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return t.NetworkTransport.InstallSnapshot(id, t.target(id, a), args, resp, data)
}

// TimeoutNow makes a node start an election at once.
func (t *transport) TimeoutNow(id raft.ServerID, a raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.NetworkTransport.TimeoutNow(id, t.target(id, a), args, resp)
}

// dialer opens outgoing streams. It accepts none.
type dialer struct{ t *transport }

// Dial opens a stream to a target.
func (d dialer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	id, addr := splitTarget(to)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, err := d.t.link.Dial(ctx, link.Raft, addr, id)
	if err != nil {
		if errors.Is(err, link.ErrRemoved) {
			d.t.guard.Removed()
		}
		return nil, err
	}
	return conn, nil
}

func (d dialer) Accept() (net.Conn, error) {
	<-d.t.stop
	return nil, net.ErrClosed
}

func (d dialer) Close() error {
	d.t.once.Do(func() { close(d.t.stop) })
	return nil
}

func (d dialer) Addr() net.Addr { return d.t.link.Addr() }

// accept passes each incoming stream to the reader for its node.
func (t *transport) accept() {
	for {
		nc, err := t.listener.Accept()
		if err != nil {
			return // the listener was closed: it has no other errors
		}
		c := nc.(*link.Conn)
		if in := t.incomingOf(sender{c.Peer().ID, string(c.Introduction())}); in == nil || !in.deliver(c) {
			nc.Close()
		}
	}
}

// sender is another node, as it has introduced itself. Two nodes of different clusters can have one ID.
type sender struct{ id, introduction string }

// incoming reads the streams of one sender.
type incoming struct {
	id           string
	introduction Introduction
	conns        chan net.Conn
	stop         chan struct{}
	trans        *raft.NetworkTransport
}

func (t *transport) incomingOf(from sender) *incoming {
	t.mu.Lock()
	defer t.mu.Unlock()
	if in := t.incoming[from]; in != nil {
		return in
	}
	select {
	case <-t.stop:
		return nil
	default:
	}
	introduction, err := decodeIntroduction([]byte(from.introduction))
	if err != nil || len(t.incoming) >= maxPeers {
		return nil
	}
	in := &incoming{id: from.id, introduction: introduction, conns: make(chan net.Conn), stop: make(chan struct{})}
	in.trans = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Logger: t.logger, Stream: receiver{in, t}, MaxPool: 1, Timeout: rpcTimeout,
	})
	// Heartbeats must not wait behind other requests of the node. After rpcTimeout, the node sends another.
	in.trans.SetHeartbeatHandler(func(rpc raft.RPC) { t.pass(in, rpc, time.After(rpcTimeout)) })
	t.incoming[from] = in
	t.wg.Go(func() { t.forward(in) })
	return in
}

// forward passes a node's requests to raft, except heartbeats.
func (t *transport) forward(in *incoming) {
	for {
		select {
		case rpc := <-in.trans.Consumer():
			t.pass(in, rpc, nil)
		case <-t.stop:
			return
		}
	}
}

// pass passes a request to raft's main loop. If that waits for a slow disk, the guard answers heartbeats.
// Otherwise, the leader would give up the leadership. A request that raft has not accepted when expired
// fires is rejected.
func (t *transport) pass(in *incoming, rpc raft.RPC, expired <-chan time.Time) {
	if err := t.check(in, rpc); err != nil {
		rpc.Respond(nil, err)
		return
	}
	select {
	case t.rpcs <- rpc:
		return
	default:
	}
	if t.guard.Heartbeat(rpc) {
		return
	}
	select {
	case t.rpcs <- rpc:
	case <-expired:
		rpc.Respond(nil, errStalled)
	case <-t.stop:
		rpc.Respond(nil, raft.ErrTransportShutdown)
	}
}

// check returns an error for a request that raft must not see.
func (t *transport) check(in *incoming, rpc raft.RPC) error {
	if !in.matchesPeer(rpc) {
		return fmt.Errorf("%w: %s", errForged, in.id)
	}
	if err := Screen(t.guard, rpc, in.introduction); err != nil {
		return err
	}
	switch rpc.Command.(type) {
	case *raft.RequestVoteRequest, *raft.RequestPreVoteRequest, *raft.TimeoutNowRequest:
		if !MayVote(t.guard, rpc) {
			return errNoConfiguration
		}
	}
	return nil
}

// matchesPeer reports whether the sender named in a request is the node that sent it.
func (in *incoming) matchesPeer(rpc raft.RPC) bool {
	h, ok := rpc.Command.(raft.WithRPCHeader)
	return ok && string(h.GetRPCHeader().ID) == in.id
}

// deliver passes a stream to the reader. It returns false if the reader has stopped.
func (in *incoming) deliver(c net.Conn) bool {
	select {
	case in.conns <- c:
		return true
	case <-in.stop:
		return false
	}
}

func (in *incoming) close() {
	in.trans.Close()
	in.trans.CloseStreams()
}

// receiver is the stream layer of an incoming raft.NetworkTransport.
type receiver struct {
	in *incoming
	t  *transport
}

func (r receiver) Accept() (net.Conn, error) {
	select {
	case c := <-r.in.conns:
		return c, nil
	case <-r.in.stop:
		return nil, net.ErrClosed
	}
}

func (r receiver) Close() error {
	select {
	case <-r.in.stop:
	default:
		close(r.in.stop)
	}
	return nil
}

func (r receiver) Addr() net.Addr { return r.t.link.Addr() }

func (r receiver) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	return nil, raft.ErrTransportShutdown
}
