package client

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// DefaultLease is a reasonable lease for [Broker.Acquire]. After a holder crashes, other
// clients wait at most this long for the lock.
const DefaultLease = 30 * time.Second

// Broker connects a process to a lock server or a cluster. Create one per process and
// share it. It is safe for concurrent use.
type Broker struct {
	brokerHook

	sites         siteBudget
	patience      patience
	hookOfTickets ticketHook

	cfg         Config
	hasLogger   bool        // the program has set Config.Logger
	warnedOfCA  atomic.Bool // see warnOfSkippedCA
	servers     any         // equal for brokers that are known to share their locks
	inherited   wire.Tokens // Config.Holding
	clock       *clock
	ctx         context.Context // ended by Close; dials use it
	stop        context.CancelFunc
	calls       sync.Pool // of *call, so that an acquire and its release don't allocate calls
	tracing     spanStarter
	wakeSweeper chan struct{} // capacity 1: wakes the sweeper before its timer fires

	// Each goroutine is in wg or reporting. The reporter ends last, because it reports the
	// end of the others.
	wg        sync.WaitGroup
	reporting sync.WaitGroup
	notes     chan note // sent to the reporter, which passes them to the application

	closeDone chan struct{} // closed when Close has finished
	closeErr  error         // result of Close

	// mu guards the fields below, and all calls, sessions, slots and nodes. It is never held
	// during a system call. Always release it with unlock, which does the deferred work.
	mu          sync.Mutex
	closing     bool // Close was called: new calls are rejected
	closed      bool // all sessions end, no new dials
	notesClosed bool // the channel notes is closed
	owner       uint64
	acquires    limiter
	releases    limiter
	renewals    limiter
	observers   limiter

	addrs   []string // of the configured nodes; a replaced client file changes them
	nodes   []*node
	leader  *node    // node of the current or last serving session; nil if another leader was named
	serving *session // receives the requests that the decision allows; nil if no session can
	changed chan struct{}

	following follow.State
	decision  follow.Decision
	round     round
	term      uint64 // rises when another session serves, or the followed identity changes

	namings      uint64        // counts the ready frames and L frames of all sessions
	named        naming        // the last one of the identity that takes the requests
	disconnected chan struct{} // closed by reconnect; nil unless the broker has left a crowded server
	resting      bool          // it has left because the server closed an idle session

	credentials credentialsHash // current credentials, which new sessions use

	compensations         int // pending
	dropped               uint64
	givenUp               uint64 // compensations that were dropped or got no answer
	nextUnreleasedWarning time.Duration

	held        [wire.MaxLease + 1]ticketList // by the seconds left when tracked, so that each list is ordered by expiry
	heldCount   int
	withContext map[*Ticket]struct{} // tickets whose context was requested
	upcoming    renewalHeap          // locks that Hold renews later, by renewal time
	urgent      renewalHeap          // locks whose renewal is due, by expiry
	holds       int                  // running calls of Hold

	drained    chan struct{} // closed when Close has no more locks to release
	isDrained  bool
	unreleased int
	unreported int // successes that Close has given up
	awaited    map[*Ticket]awaitedSuccess

	nextSweep      time.Duration // when the sweeper runs next
	nextLeaseCheck time.Duration // when expireTickets runs next
	sweeping       bool

	// These explain a lost lock.
	pulse          pulse
	renewedAt      time.Duration // when a server last confirmed the renewal of a ticket
	tokenRefusedAt time.Duration // when a connection last failed because of the client token
	mismatchAt     time.Duration // when one last failed because of the configuration

	// Collected while mu is held, done by unlock.
	finished     chain
	cancelFuncs  []func()
	connsToClose []net.Conn
}

// chain is a list of finished calls, linked by call.next.
type chain struct{ head, tail *call }

// Connect returns a broker for the given server addresses, with the default configuration. Without addresses, it uses
// the client file that the environment variable TICKETING_CLIENT_FILE names. Like [New], it doesn't wait for a
// connection.
func Connect(addrs ...string) (*Broker, error) { return New(Config{Addrs: addrs}) }

// New returns a broker without waiting for a connection. Until you call Close, the broker connects, reconnects and
// follows the cluster's leader in the background. New fails only if the configuration is invalid. The error then
// matches ErrConfig and lists every mistake.
func New(cfg Config) (*Broker, error) {
	b, err := newBroker(cfg)
	if err != nil {
		return nil, err
	}
	if !clienthook.IsManual(&cfg.configHook) {
		b.start()
	}
	return b, nil
}

func newBroker(cfg Config) (*Broker, error) {
	ownDial, hasLogger := cfg.Dial != nil, cfg.Logger != nil
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	b := &Broker{
		cfg:         cfg,
		hasLogger:   hasLogger,
		addrs:       cfg.Addrs,
		clock:       newClock(),
		tracing:     newTracing(cfg.TracerProvider),
		wakeSweeper: make(chan struct{}, 1),
		notes:       make(chan note, maxNotes),
		acquires:    limiter{limit: cfg.MaxPending, shares: newKeyShares(cfg.MaxPending)},
		releases:    limiter{limit: maxReleases},
		renewals:    limiter{limit: maxRenewals},
		observers:   limiter{limit: wire.MaxObservers},
		inherited:   inheritedTokens(cfg.Holding),
		changed:     make(chan struct{}),
		withContext: make(map[*Ticket]struct{}),
		awaited:     make(map[*Ticket]awaitedSuccess),
		drained:     make(chan struct{}),
		closeDone:   make(chan struct{}),
		nextSweep:   never,
		pulse:       pulse{wakesIn: never},
	}
	b.servers = strings.Join(slices.Sorted(slices.Values(cfg.Addrs)), " ")
	if ownDial { // an address may lead anywhere
		b.servers = b
	}
	b.setHooks()
	b.calls.New = func() any { return &call{done: make(chan struct{}, 1)} }
	return b, nil
}

func (b *Broker) start() {
	b.ctx, b.stop = context.WithCancel(context.Background())
	b.wg.Go(b.runSweeper)
	if b.cfg.reloadsCredentials() {
		b.wg.Go(b.refreshCredentials)
	}
	if b.cfg.file != nil {
		b.wg.Go(b.followClientFile)
	}
	b.reporting.Go(b.report)
	b.mu.Lock()
	for _, addr := range b.addrs {
		b.addNode(addr, true)
	}
	b.review(b.clock.mono())
	b.unlock()
}

// unlock releases mu and then does the work that was collected while it was held: it
// cancels contexts, delivers outcomes to callers, and closes connections. Contexts come first: when
// an outcome says that a lock is lost, the ticket's context has ended.
func (b *Broker) unlock() {
	c, cancelFuncs, conns := b.finished.head, b.cancelFuncs, b.connsToClose
	b.finished, b.cancelFuncs, b.connsToClose = chain{}, nil, nil
	b.mu.Unlock()
	for _, cancel := range cancelFuncs {
		cancel()
	}
	for c != nil {
		next := c.next // after the send, the caller owns c
		c.next = nil
		if c.purpose == forCaller {
			c.done <- struct{}{}
		} else {
			b.recycle(c)
		}
		c = next
	}
	for _, conn := range conns {
		conn.Close()
	}
}

func (b *Broker) recycle(c *call) {
	c.reset()
	b.calls.Put(c)
}

// signal wakes the goroutines that wait for a change of the broker's status.
func (b *Broker) signal() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// WaitReady waits until the broker is connected to a server that can grant locks. If it fails, the error says why no
// server is available, and matches one of these:
//
//   - ErrAuthFailed, as soon as every server has rejected the client token.
//   - ErrConfig, as soon as the configuration turns out to work with none of the servers.
//   - ErrNotConnected and the context's error, when ctx ends.
//   - ErrClosed, if the broker is closed.
func (b *Broker) WaitReady(ctx context.Context) error {
	began := b.clock.mono()
	for {
		b.mu.Lock()
		b.reconnect()
		changed := b.changed
		ready, refusal, closing, inConflict := b.ready(), b.refusal(), b.closing, b.awaitsEndOfConflict()
		b.unlock()
		switch {
		case closing:
			return fmt.Errorf("wait ready: %w", ErrClosed)
		case ready:
			return nil
		case refusal != nil:
			why, _ := b.whyNotServing()
			return fmt.Errorf("wait ready: %w: %s", refusal, why)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			why, kind := b.whyNotServing()
			if inConflict {
				kind = errConflict
			}
			took := (b.clock.mono() - began).Round(time.Millisecond)
			return fmt.Errorf("wait ready after %s: %w: %w: %s", took, ctx.Err(), kind, why)
		}
	}
}

// Stats returns the broker's current counters.
func (b *Broker) Stats() Stats {
	b.mu.Lock()
	defer b.unlock()
	s := Stats{
		Serving:              b.ready() || b.resting,
		Pending:              b.acquires.used,
		Held:                 b.heldCount,
		Compensations:        b.compensations,
		CompensationsDropped: b.dropped,
	}
	for _, n := range b.nodes {
		for _, sl := range n.slots {
			if sl.sess != nil && sl.sess.state != sessionOpening {
				s.Sessions++
			}
		}
	}
	return s
}
