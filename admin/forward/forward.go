package forward

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

// Limits of forwarded requests.
const (
	// answerTime is the timeout of a request, including its answer. It is slightly longer than a
	// change of the cluster may take.
	answerTime = node.ChangeTime + 5*time.Second
	// stallTime is how long the client of a feed may accept no data.
	stallTime = 10 * time.Second
	// silence is how long the leader may send nothing. A feed sends statistics every second, an
	// event stream a heartbeat every 15 s, and a restore an interim answer every 20 s.
	silence = time.Minute

	headerTime = 5 * time.Second  // to receive the header from another node
	idleTime   = 30 * time.Second // between two requests on a stream
	maxHeader  = 16 << 10         // bytes
	maxBody    = 64 << 10         // bytes, except for snapshots
	lingerTime = time.Second      // for a browser to read the last frames of a feed

	// leaderLook is the interval of checks whether the leader has changed. The feeds of a deposed one end by then.
	leaderLook = 500 * time.Millisecond
	// lastAnswerTime is how long a deposed leader may still take to answer a read.
	lastAnswerTime = time.Second
)

// A User is the user of a request.
type User struct {
	Name    string
	Role    string // "" or RoleNone if the user is not authenticated
	Manages access.Manages
	Address string // IP address of the client
	Node    string // the node that forwarded the request; "" if it arrived directly
	Via     string // ViaCertificate or ViaSocket, if Serve authenticated the user; else ""

	Identity string // see access.User
}

// The roles that this package knows, and the values of Who.Via.
const (
	RoleNone  = "none" // not authenticated
	RoleAdmin = "admin"

	ViaCertificate = "certificate"
	ViaSocket      = "socket"
)

// Node is the part of node.Node that a Forwarder uses.
type Node interface {
	// State returns the state of the node. It never blocks.
	State() node.State
	// DialAdmin opens an admin stream to another node.
	DialAdmin(ctx context.Context, p replica.Member) (net.Conn, error)
}

// Config configures a Forwarder.
type Config struct {
	Node Node
	// User returns the authenticated user of a request.
	User func(*http.Request) User
	// WithUser returns a context with the user of a request that another node forwarded. It must
	// treat unknown roles as RoleNone.
	WithUser func(context.Context, User) context.Context
	// LocalUser returns the name of the user at the other end of a local socket.
	LocalUser func(net.Conn) string
	// CheckOrigin reports whether a page may open a WebSocket. This node must check it, because the
	// leader has other host names. If it is nil, no page may.
	CheckOrigin func(*http.Request) bool
	// Ended returns a channel that is closed when the user's session ends. That ends the user's
	// feeds. Ended and the channel may be nil.
	Ended func(*http.Request) <-chan struct{}
	// Withdrawn reports whether the certificate of the operator who sent a request no longer counts. It may be nil.
	Withdrawn func(context.Context) bool
	// DelayOperator returns when Withdrawn can decide about a new request of an operator. It may be nil.
	DelayOperator func(context.Context)
	Logger        *slog.Logger // nil discards the log
}

// Forwarder forwards requests to the leader, and answers those of other nodes.
type Forwarder struct {
	config Config
	log    *slog.Logger
	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	wg     sync.WaitGroup  // all goroutines and requests
	others *http.Transport // for Ask

	requests, feeds slots // that this node forwards

	mu      sync.Mutex
	closed  bool
	route   *route         // to the current leader; nil if it is not used yet
	servers []*http.Server // one for each Serve
}

// New returns a Forwarder. Call Close to stop it.
func New(c Config) *Forwarder {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	f := &Forwarder{config: c, log: c.Logger}
	f.ctx, f.cancel = context.WithCancel(context.Background())
	f.others = f.transport(func(ctx context.Context) replica.Member { return ctx.Value(memberKey{}).(replica.Member) }, true)
	f.wg.Go(f.watch)
	return f
}

// Close aborts all requests and streams, makes Serve return, and waits for everything to end. It is
// idempotent.
func (f *Forwarder) Close() {
	f.mu.Lock()
	f.closed = true
	f.cancel()
	if f.route != nil {
		f.route.retire()
	}
	servers := f.servers
	f.mu.Unlock()
	for _, server := range servers {
		server.Close() // it only returns the error of the listener
	}
	f.others.CloseIdleConnections()
	f.wg.Wait()
	f.others.CloseIdleConnections() // a request may have returned its stream in the meantime
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.route != nil {
		f.route.retire()
	}
}

// enter makes Close wait until wg.Done. It returns false if the Forwarder is already closed.
func (f *Forwarder) enter() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return false
	}
	f.wg.Add(1)
	return true
}

// route leads to one leader.
type route struct {
	leader replica.Member
	ctx    context.Context // ends after a change of leader, which ends the feeds
	end    context.CancelFunc
	// reused keeps streams for later requests. single opens a new stream for each request. Changes
	// use it, because a reused stream may be broken, and then their result would be unknown.
	reused, single *http.Transport
}

func (r *route) isTo(p replica.Member) bool { return r.leader.ID == p.ID && r.leader.Raft == p.Raft }

// retire ends the feeds and reads of a route, but lets actions finish. For example, the old leader
// still has to answer a transfer of leadership.
func (r *route) retire() {
	r.end()
	r.reused.CloseIdleConnections()
	r.single.CloseIdleConnections()
}

// to returns the route to a leader. It retires the previous one if the leader has changed.
func (f *Forwarder) to(leader replica.Member) *route {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.route != nil && f.route.isTo(leader) {
		return f.route
	}
	if f.route != nil {
		f.route.retire()
	}
	r := &route{leader: leader}
	r.ctx, r.end = context.WithCancel(f.ctx)
	to := func(context.Context) replica.Member { return leader }
	r.reused, r.single = f.transport(to, true), f.transport(to, false)
	r.reused.DialContext = fewAtOnce(r.reused.DialContext)
	f.route = r
	return r
}

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// fewAtOnce lets dials wait while maxDials are in progress.
func fewAtOnce(dial dialFunc) dialFunc {
	dialing := make(chan struct{}, maxDials)
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		select {
		case dialing <- struct{}{}:
			defer func() { <-dialing }()
			return dial(ctx, network, address)
		case <-time.After(link.HandshakeTimeout):
			return nil, errors.New("earlier connection attempts have not finished")
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// transport returns a transport for requests to the node that to returns. The argument of to is the
// context of the request.
func (f *Forwarder) transport(to func(context.Context) replica.Member, keep bool) *http.Transport {
	return &http.Transport{
		DialContext:            func(ctx context.Context, _, _ string) (net.Conn, error) { return f.dial(ctx, to(ctx)) },
		DisableKeepAlives:      !keep,
		DisableCompression:     true,
		MaxIdleConnsPerHost:    maxIdle,
		IdleConnTimeout:        idleTime / 2, // before the leader's
		MaxResponseHeaderBytes: maxHeader,
	}
}

// dial opens a stream to another node. It may continue after the request was cancelled.
func (f *Forwarder) dial(ctx context.Context, to replica.Member) (net.Conn, error) {
	if !f.enter() {
		return nil, net.ErrClosed
	}
	defer f.wg.Done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(f.ctx, cancel)()
	c, err := f.config.Node.DialAdmin(ctx, to)
	if err != nil {
		return nil, err
	}
	return silentConn{c}, nil
}

// watch checks regularly whether the leader has changed. An old leader that is cut off may not know
// that, and would not end the feeds itself.
func (f *Forwarder) watch() {
	look := wakeup.NewTicker(leaderLook)
	defer look.Stop()
	for {
		select {
		case <-look.C:
			f.checkLeader()
		case <-f.ctx.Done():
			return
		}
	}
}

func (f *Forwarder) checkLeader() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.route == nil {
		return
	}
	if st := f.config.Node.State(); st.Leads() || !f.route.isTo(st.Leader) {
		f.log.Debug("console feeds closed: the leader changed", "previous", f.route.leader.ID, "leader", st.Leader.ID)
		f.route.retire()
		f.route = nil
	}
}
