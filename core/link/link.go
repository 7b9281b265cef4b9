package link

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Kind says what a stream is used for.
type Kind byte

// The kinds of streams.
const (
	Raft    Kind = 1 // between nodes only
	Control Kind = 2 // between nodes only: status requests
	Admin   Kind = 3 // from nodes and operators: requests to the admin API
	Locks   Kind = 4 // between nodes only: requests of HTTP clients, for the leader
)

// String returns the name of the kind for logs and errors.
func (k Kind) String() string {
	switch k {
	case Raft:
		return "raft"
	case Control:
		return "control"
	case Admin:
		return "admin"
	case Locks:
		return "locks"
	}
	return fmt.Sprintf("unknown type %d", byte(k))
}

// betweenNodes reports whether only nodes may open streams of this kind. The dialer must then name
// the node that it wants.
func (k Kind) betweenNodes() bool { return k == Raft || k == Control || k == Locks }

// Limits of a link.
const (
	// HandshakeTimeout is how long TLS and the hello may take. It counts from the start of the
	// dial, and on the listening side from when the connection was accepted.
	HandshakeTimeout = 5 * time.Second
	// LastAnswerTime is how long a node's admin streams stay open after Drop.
	LastAnswerTime = 2 * time.Second
	// MaxStreams is the maximum number of incoming streams, including those in their handshake.
	// Streams that are set apart don't count.
	MaxStreams = 48 + MaxControl + MaxAdmin
	// MaxControl and MaxAdmin limit the incoming streams of these kinds. The remaining 48 are
	// enough for three raft streams from each of the up to 15 members.
	MaxControl = 16
	MaxAdmin   = 64
	// maxLocks allows one stream from each member. Only the leader has them, and it has few
	// incoming raft streams.
	maxLocks = 16
	// ApartShare is the room for each member among the streams that are set apart (Conn.SetApart). maxApart limits their sum.
	ApartShare = 96
	maxApart   = 15 * ApartShare
)

// maxByKind is the maximum number of incoming streams of each kind.
var maxByKind = map[Kind]int{Raft: MaxStreams, Control: MaxControl, Admin: MaxAdmin, Locks: maxLocks}

// Config configures a Link.
type Config struct {
	// NodeID is the ID of this node. It is empty for operators, who can only dial admin streams. If
	// an operator uses a node's certificate, the streams come from that node.
	NodeID string
	// Listen is the address for incoming streams, "host:port". If it is empty, the link only dials.
	Listen string
	// TLS names the certificate files of this side. The zero value means plain TCP.
	TLS Files
	// Insecure allows streams to and from other machines without TLS.
	Insecure bool
	Logger   *slog.Logger // nil disables logging

	// Listener and DialContext replace the TCP listener and dialer, for tests without a network.
	// Without TLS, they also need Insecure.
	Listener    net.Listener
	DialContext func(ctx context.Context, network, addr string) (net.Conn, error)
}

// Link accepts and dials streams. Its methods may be called from any goroutine.
type Link struct {
	cfg        Config
	log        *refusals
	creds      atomic.Pointer[credentials] // nil for plain TCP
	ln         net.Listener                // nil if the link only dials
	removed    func(id string) bool        // set by Start
	screen     Screen                      // may be nil
	mismatches atomic.Uint64

	ctx  context.Context // canceled by Close
	stop context.CancelFunc
	wg   sync.WaitGroup // the accept loop, handshakes, dials and Drop

	mu        sync.Mutex
	open      map[*Conn]struct{} // all streams, dialed and incoming
	incoming  int                // number of incoming streams, without those that are set apart
	apart     int                // number of streams that are set apart
	byKind    map[Kind]int       // number of incoming streams of each kind, without the pending ones
	pending   list.List          // incoming *Conn whose hello is not finished, oldest first
	listeners map[Kind]*listener
	cut       bool
	closed    bool
}

// Listen reads the files of cfg.TLS and opens the port. The link accepts connections only after
// Start. ctx applies only to this call.
func Listen(ctx context.Context, cfg Config) (*Link, error) {
	if cfg.NodeID != "" && !ValidID(cfg.NodeID) {
		return nil, fmt.Errorf("cluster: invalid node ID: %q", cfg.NodeID)
	}
	if cfg.NodeID == "" && (cfg.Listen != "" || cfg.Listener != nil) {
		return nil, errors.New("cluster: a node ID is required to listen")
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.DialContext == nil {
		cfg.DialContext = dialTCP
	}
	l := &Link{
		cfg: cfg, log: newRefusals(cfg.Logger), ln: cfg.Listener,
		open: make(map[*Conn]struct{}), byKind: make(map[Kind]int), listeners: make(map[Kind]*listener),
	}
	if cfg.TLS != (Files{}) {
		c, err := load(cfg.TLS, cfg.NodeID)
		if err != nil {
			return nil, fmt.Errorf("cluster: %w", err)
		}
		if err := c.checkTime(); err != nil {
			cfg.Logger.Warn("cluster certificate is not valid", "error", err)
		}
		l.creds.Store(c)
	}
	if l.ln == nil && cfg.Listen != "" {
		ln, err := listenTCP(ctx, cfg.Listen)
		if err != nil {
			return nil, fmt.Errorf("cluster: listen on %s: %w", cfg.Listen, err)
		}
		l.ln = ln
	}
	l.ctx, l.stop = context.WithCancel(context.Background())
	return l, nil
}

// Start begins to accept connections. removed reports whether a node was removed from the cluster;
// such a node gets ErrRemoved. It is called for every stream from another node, from any goroutine,
// and must not block.
func (l *Link) Start(removed func(id string) bool) {
	l.removed = removed
	if l.ln != nil {
		l.wg.Go(l.accept)
	}
}

// Addr returns the address for incoming streams, or nil if the link only dials.
func (l *Link) Addr() net.Addr {
	if l.ln == nil {
		return nil
	}
	return l.ln.Addr()
}

// NodeID returns the ID of this node.
func (l *Link) NodeID() string { return l.cfg.NodeID }

// self returns the identity of this side.
func (l *Link) self() Identity {
	if c := l.creds.Load(); c != nil {
		return c.self
	}
	return Identity{ID: l.cfg.NodeID, Operator: l.cfg.NodeID == ""}
}

// Reload reads the certificate, the key and the CA again, and uses them for new streams. Open
// streams continue. If it returns an error, nothing has changed. It cannot turn TLS on or off.
func (l *Link) Reload(files Files) error {
	if plain := files == (Files{}); plain != (l.creds.Load() == nil) {
		return errors.New("cluster: turning TLS on or off requires a restart")
	} else if plain {
		return nil
	}
	c, err := load(files, l.cfg.NodeID)
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	if err := c.checkTime(); err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	l.creds.Store(c)
	return nil
}

// Cut closes all raft streams and rejects new ones until Restore. It does not block.
func (l *Link) Cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut = true
	l.dropAll(func(c *Conn) bool { return c.kind == Raft })
	if ln := l.listeners[Raft]; ln != nil {
		l.dropQueued(ln)
	}
}

// Restore allows raft streams again after Cut.
func (l *Link) Restore() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut = false
}

// Drop closes all streams to and from a node. A removed node then has to connect again, and learns
// that it was removed. Admin streams close only after LastAnswerTime, because the request to remove
// the node may have come through one of them. Drop does not block.
func (l *Link) Drop(id string) {
	peer := Identity{ID: id}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return
	}
	l.dropAll(func(c *Conn) bool { return c.peer == peer && c.kind != Admin })

	l.wg.Go(func() {
		select {
		case <-time.After(LastAnswerTime):
		case <-l.ctx.Done():
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.dropAll(func(c *Conn) bool { return c.peer == peer }) // of all kinds, because a handshake may have finished since
	})
}

// Close closes the port, all streams and the link's listeners, and cancels dials in progress. It
// waits until they have ended. Further calls do nothing.
func (l *Link) Close() error {
	l.mu.Lock()
	l.closed = true
	l.stop()
	for _, ln := range l.listeners {
		l.endListener(ln)
	}
	l.dropAll(func(*Conn) bool { return true })
	l.mu.Unlock()
	var err error
	if l.ln != nil {
		if err = l.ln.Close(); errors.Is(err, net.ErrClosed) {
			err = nil
		}
	}
	l.wg.Wait()
	return err
}
