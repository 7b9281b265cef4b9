package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/control"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/rawsocket"
)

const (
	// readyPoll is how often the node checks whether it can open its client port.
	readyPoll = 10 * time.Millisecond
	// handOverTimeout limits a leadership transfer: two elections fit into it. A stopping
	// node needs the rest of its time for its clients.
	handOverTimeout = 3 * time.Second
	// successionTimeout is how long after the start of its shutdown a leader may wait for the others to take over.
	successionTimeout = 10 * time.Second
	// drainPoll is how often a draining node checks whether it was elected. While it is
	// the leader, the cluster doesn't serve. The time doubles after each transfer, up to
	// maxDrainPoll, in case no other voter can take over.
	drainPoll    = 250 * time.Millisecond
	maxDrainPoll = 10 * time.Second
)

// cluster has the parts of a node that replicate its locks. A durable single server has
// them too, but its link reaches no other node.
type cluster struct {
	log       *slog.Logger
	single    bool
	version   string
	link      *link.Link
	replica   *replica.Replica
	poller    *rawsocket.Poller // reads the connections of clients; may be nil
	peers     *control.Client
	control   *control.Server
	ctx       context.Context // ends when the node stops
	cancel    context.CancelFunc
	ended     chan error    // result of the control server
	drain     chan struct{} // closed when the node drains
	drainLoop chan struct{} // closed when transferWhileDraining has returned

	namespaces    func() string // returns the digest of the rules in force
	reloadFailed  func() bool
	facts         func() *facts.Facts
	lostGrants    func() *replica.LostGrants
	limitsReached func() string
}

// newCluster opens the link and locks the data directory. It passes fail to the replica,
// which calls it if the node can't continue.
func newCluster(ctx context.Context, cfg config.Config, log *slog.Logger, fail func(error), given Options) (*cluster, error) {
	c := &cluster{log: log, single: cfg.Durable(), ended: make(chan error, 1), drain: make(chan struct{}), drainLoop: make(chan struct{})}
	c.version = cmp.Or(given.Version, "unknown") // the other nodes take one without a version for too old
	c.ctx, c.cancel = context.WithCancel(context.Background())
	var err error
	c.link, err = link.Listen(ctx, linkConfig(cfg, log))
	if err != nil {
		c.cancel()
		return nil, err
	}
	c.peers = newPeers(c.link)
	o := replicaOptions(cfg, c, log, fail)
	o.Observer, o.EarlierLife, o.HasServed = given.Replica, given.Signs.EarlierLife, given.Signs.HasServed
	o.Marker = given.Signs.Marker
	c.poller = newPoller(log)
	if c.poller != nil {
		o.Poller = c.poller
	}
	c.replica, err = replica.New(o)
	if err != nil {
		c.cancel()
		c.closePoller()
		return nil, errors.Join(err, c.link.Close())
	}
	c.control = control.NewServer(c.status, log)
	if given.Credentials != nil {
		c.control.HandleCredentials(onlyForNodes(given.Credentials))
	}
	return c, nil
}

// newPoller returns nil if the system has no poller. The server then uses Go's.
func newPoller(log *slog.Logger) *rawsocket.Poller {
	poller, err := rawsocket.NewPoller()
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		log.Warn("cannot start the poller for client connections; the server works, but is slower under load", "error", err)
	}
	return poller
}

func (c *cluster) closePoller() {
	if c.poller != nil {
		c.poller.Close()
	}
}

func newPeers(l *link.Link) *control.Client {
	return control.NewClient(func(ctx context.Context, addr, id string) (net.Conn, error) {
		return l.Dial(ctx, link.Control, addr, id)
	})
}

func linkConfig(cfg config.Config, log *slog.Logger) link.Config {
	if cfg.Durable() {
		return link.Config{Logger: log}
	}
	return link.Config{
		NodeID: cfg.Cluster.NodeID, Listen: cfg.Cluster.Listen, TLS: linkFiles(cfg), Insecure: cfg.Insecure, Logger: log,
	}
}

func linkFiles(cfg config.Config) link.Files {
	return link.Files{Cert: cfg.Cluster.Cert, Key: cfg.Cluster.Key, CA: cfg.Cluster.CA}
}

func replicaOptions(cfg config.Config, c *cluster, log *slog.Logger, fail func(error)) replica.Options {
	if c.single {
		return replica.Options{Single: true, DataDir: cfg.DataDir, Logger: slog.New(warnings{log.Handler()}), Fatal: fail}
	}
	one := cfg.Cluster
	o := replica.Options{
		NodeID: one.NodeID, DataDir: one.DataDir, Logger: log, Fatal: fail,
		Self: replica.Member{ID: one.NodeID, Raft: c.link.Addr().String(), Client: cfg.Advertise},
		Timers: replica.Timers{
			Heartbeat: one.Heartbeat, Election: one.Election, LeaderLease: one.LeaderLease,
			SnapshotInterval: one.SnapshotInterval, SnapshotThreshold: uint64(one.SnapshotThreshold),
		},
		Link: c.link, Ask: c.peers.Status, Members: configuredMembers(cfg),
	}
	for _, m := range o.Members {
		if m.ID == one.NodeID {
			o.Self = m
		}
	}
	return o
}

func configuredMembers(cfg config.Config) (members []replica.Member) {
	for _, m := range cfg.Cluster.Members {
		members = append(members, replica.Member{ID: m.ID, Raft: m.Raft, Client: m.Client, Admin: m.Admin})
	}
	return members
}

// status returns the replica's status, with what only the node knows.
func (c *cluster) status() replica.Status {
	st := c.replica.Status()
	st.Version = c.version
	st.Namespaces, st.ReloadFailed = c.namespaces(), c.reloadFailed()
	st.Facts, st.LostGrants, st.LimitsReached = c.facts(), c.lostGrants(), c.limitsReached()
	if c.isDraining() {
		st.Ready, st.Reason, st.Draining = false, ErrDraining.Error(), true
		st.ReasonCode = replica.ReasonDraining
	}
	return st
}

// start joins the cluster.
func (c *cluster) start(s *service.Service) {
	c.link.Start(c.replica.IsRemoved)
	go func() { c.ended <- c.control.Serve(c.link.Control()) }()
	go c.transferWhileDraining()
	c.replica.Start(s)
}

// transferWhileDraining waits until the node drains. From then on, it transfers the
// leadership whenever the node is elected. That can happen, because the node still votes
// and may have the longest log.
func (c *cluster) transferWhileDraining() {
	defer close(c.drainLoop)
	select {
	case <-c.drain:
	case <-c.ctx.Done():
		return
	}
	for pause := drainPoll; ; {
		select {
		case <-time.After(pause):
		case <-c.ctx.Done():
			return
		}
		if c.replica.Status().Role != replica.Leader {
			pause = drainPoll
			continue
		}
		c.handOver(c.ctx)
		pause = min(2*pause, maxDrainPoll)
	}
}

func (c *cluster) isDraining() bool {
	select {
	case <-c.drain:
		return true
	default:
		return false
	}
}

// awaitReady waits until the node serves or knows the leader. It returns false if the node
// stops first.
func (c *cluster) awaitReady() bool {
	tick := time.NewTicker(readyPoll)
	defer tick.Stop()
	for {
		if c.ready() == nil {
			return true
		}
		select {
		case <-tick.C:
		case <-c.ctx.Done():
			return false
		}
	}
}

func (c *cluster) ready() error {
	return c.notReady(new(c.replica.Status()))
}

// notReady returns why a status is not ready, or nil.
func (c *cluster) notReady(st *replica.Status) error {
	switch {
	case st.Ready:
		return nil
	case c.single && st.Role != replica.Stopped && !st.Delayed:
		return errStarting
	}
	return errors.New(st.Reason)
}

func (c *cluster) reload(cfg config.Config) error { return c.link.Reload(linkFiles(cfg)) }

// handOver transfers the leadership, if this node has it.
func (c *cluster) handOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
	defer cancel()
	c.replica.HandOver(ctx)
}

// awaitSuccession keeps a leader in the cluster while the others need it. Its shutdown began at start. It leaves a third of
// ctx's time for closing the data directory.
func (c *cluster) awaitSuccession(ctx context.Context, start time.Time) {
	timeout := successionTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, deadline.Sub(start)/3*2)
	}
	ctx, cancel := context.WithDeadline(ctx, start.Add(timeout))
	defer cancel()
	c.replica.AwaitSuccession(ctx)
}

// close leaves the cluster.
func (c *cluster) close(ctx context.Context) error {
	c.cancel()
	<-c.drainLoop
	err := c.control.Close(ctx)
	if replicaErr := c.replica.Close(ctx); replicaErr != nil {
		err = errors.Join(err, replicaErr)
	}
	c.closePoller()
	c.peers.Close()
	err = errors.Join(err, c.link.Close())
	if serveErr := <-c.ended; serveErr != nil {
		err = errors.Join(err, serveErr)
	}
	if err != nil {
		return fmt.Errorf("stop the cluster node: %w", err)
	}
	return nil
}
