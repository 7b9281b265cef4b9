package coretest

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica"
)

// Timing and capacity of the network.
const (
	// latency is the time that a message takes in one direction.
	latency = 200 * time.Microsecond
	// rpcTimeout is how long a call waits for its answer. A snapshot may take twice as long.
	rpcTimeout = 2 * time.Second
	// voteTimeout is that of the real transport, because a vote takes six syncs.
	voteTimeout = 5 * time.Second
)

var (
	errTimedOut = errors.New("no answer in time")
	errClosed   = errors.New("the transport is closed")
	errRefused  = errors.New("connection refused")
	errReset    = errors.New("connection reset")
	errNoVote   = errors.New("the node may not vote")
)

// link is the connection from one node to another, in one direction.
type link struct{ from, to string }

// linkState is the state of a link.
type linkState struct {
	cut   bool
	delay time.Duration // minimum time added to latency; the maximum is twice as long
	loss  float64       // fraction of lost messages
	late  time.Duration // added to all requests except heartbeats
}

// Network connects the nodes of a cluster in memory. Each direction has its own faults, so a node
// may receive messages from another one that it can't reach. A lost message acts like a hanging
// connection: the caller gets a timeout.
type Network struct {
	mu     sync.Mutex
	random *rand.Rand
	ends   map[string]*transport // by node
	links  map[link]*linkState
	held   map[string]chan struct{} // paused nodes; closed by Resume
	moved  map[string]string        // the nodes that have taken over the addresses of destroyed ones
	era    int                      // rises when all nodes return to an older copy; no message crosses that
	wg     sync.WaitGroup           // messages in transit

	mishaps mishaps
	rules   rules
	events  events
}

// NewNetwork returns a network without nodes. The seed determines the delays and losses.
func NewNetwork(seed uint64) *Network {
	n := &Network{
		random: rand.New(rand.NewPCG(seed, 1)),
		ends:   make(map[string]*transport),
		links:  make(map[link]*linkState),
		moved:  make(map[string]string),
		held:   make(map[string]chan struct{}),
	}
	n.rules.reset()
	return n
}

// Join returns a new transport for a node. The name is also its address. Join closes an earlier
// transport with the same name.
func (n *Network) Join(name string, guard replica.Guard) replica.Transport {
	return n.join(name, name, guard, func() replica.Introduction { return replica.Introduction{} })
}

// join is Join for a node that has an identity, and gives another address for itself.
func (n *Network) join(name, claims string, guard replica.Guard, introduce func() replica.Introduction) *transport {
	t := &transport{net: n, name: name, claims: claims, introduce: introduce, guard: guard, inbox: make(chan raft.RPC), closed: make(chan struct{})}
	n.mu.Lock()
	old := n.ends[name]
	n.ends[name], t.era = t, n.era
	n.mu.Unlock()
	if old != nil {
		old.Close()
	}
	return t
}

// redirect gives the address of a destroyed node to another one.
func (n *Network) redirect(addr, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.moved[addr] = to
}

// resolve returns the node that has an address.
func (n *Network) resolve(addr string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return cmp.Or(n.moved[addr], addr)
}

// rewind forgets the messages in transit and the past of the log, because all nodes return to an older copy.
func (n *Network) rewind() {
	n.rules.rewind()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.era++
}

// Cut cuts the link from one node to another. The other direction still works.
func (n *Network) Cut(from, to string) { n.change(from, to, func(w *linkState) { w.cut = true }) }

// Slow delays each message from one node to another by delay to twice as long.
func (n *Network) Slow(from, to string, delay time.Duration) {
	n.change(from, to, func(w *linkState) { w.delay = delay })
}

// Lossy drops a fraction of the messages from one node to another.
func (n *Network) Lossy(from, to string, loss float64) {
	n.change(from, to, func(w *linkState) { w.loss = loss })
}

// Late delays all requests from one node to another except heartbeats. These use a connection of their
// own, so they can overtake requests of which a packet was lost.
func (n *Network) Late(from, to string, delay time.Duration) {
	n.change(from, to, func(w *linkState) { w.late = delay })
}

// Elect makes a node start an election, although there is a leader. This happens if the request for a
// transfer of leadership arrives after the leader has given up the transfer.
func (n *Network) Elect(name string) {
	if end := n.end(name); end != nil {
		n.wg.Go(func() {
			end.handle(&raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}, nil)
		})
	}
}

// end returns the newest transport of a node, or nil.
func (n *Network) end(name string) *transport {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.ends[name]
}

func (n *Network) change(from, to string, change func(*linkState)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	w := n.links[link{from, to}]
	if w == nil {
		w = &linkState{}
		n.links[link{from, to}] = w
	}
	change(w)
}

// Close closes all transports and waits for their goroutines.
func (n *Network) Close() {
	n.mu.Lock()
	for _, end := range n.ends {
		end.Close()
	}
	n.mu.Unlock()
	n.wg.Wait()
}

// Heal undoes Cut, Slow and Lossy for all links.
func (n *Network) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.links)
}

// Hold holds back all messages to and from a paused node until Resume.
func (n *Network) Hold(name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.held[name] == nil {
		n.held[name] = make(chan struct{})
	}
}

// Resume delivers the messages that Hold held back.
func (n *Network) Resume(name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if held := n.held[name]; held != nil {
		close(held)
		delete(n.held, name)
	}
}

// deliver takes a message to another node and returns the transport there. If the message is lost,
// it returns errTimedOut.
func (n *Network) deliver(from *transport, to string) (*transport, error) {
	if err := n.awaitRunning(from.name, from.closed); err != nil {
		return nil, err
	}
	if from.isClosed() {
		return nil, errClosed
	}
	n.mu.Lock()
	w := n.links[link{from.name, to}]
	era := n.era
	delay := latency
	lost := false
	if w != nil {
		lost = w.cut || n.random.Float64() < w.loss
		if w.delay > 0 {
			delay += w.delay + time.Duration(n.random.Int64N(int64(w.delay)))
		}
	}
	n.mu.Unlock()
	if lost {
		return nil, errTimedOut
	}
	time.Sleep(delay)

	if err := n.awaitRunning(to, from.closed); err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if w := n.links[link{from.name, to}]; w != nil && w.cut {
		return nil, errTimedOut // cut while the message was in transit
	}
	if n.era != era {
		return nil, errTimedOut // no connection survives the reboot of all nodes
	}
	end := n.ends[to]
	if end == nil || end.isClosed() {
		return nil, fmt.Errorf("%s: %w", to, errRefused)
	}
	return end, nil
}

// lateness returns the extra delay of a request that isn't a heartbeat.
func (n *Network) lateness(from, to string) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	if w := n.links[link{from, to}]; w != nil {
		return w.late
	}
	return 0
}

// awaitRunning waits while a node is paused.
func (n *Network) awaitRunning(name string, closed <-chan struct{}) error {
	n.mu.Lock()
	held := n.held[name]
	n.mu.Unlock()
	if held == nil {
		return nil
	}
	select {
	case <-held:
		return nil
	case <-closed:
		return errClosed
	}
}

// leave closes the transport of a crashed node.
func (n *Network) leave(name string) {
	if end := n.end(name); end != nil {
		end.Close()
	}
}

// connected reports whether two nodes can exchange messages.
func (n *Network) connected(from, to string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, d := range []link{{from, to}, {to, from}} {
		if w := n.links[d]; w != nil && w.cut {
			return false
		}
	}
	return n.held[from] == nil && n.held[to] == nil
}

// resumed returns a channel that is closed when a node is not paused.
func (n *Network) resumed(name string) <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	if held := n.held[name]; held != nil {
		return held
	}
	runs := make(chan struct{})
	close(runs)
	return runs
}
