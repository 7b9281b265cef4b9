package coretest

import (
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// maxRequests is the maximum number of requests on a connection that the node has not read yet.
const maxRequests = 16

// conn is a client's connection to one run of a node, and the sink of its session there. It has no
// buffers: the client receives an answer as soon as the node sends it.
type conn struct {
	run           *run
	history       *History
	session       *service.Session
	requests      chan request  // read by the node
	ended         chan struct{} // closed when the session has ended
	leaderChanged chan struct{} // signals a new value of leader; capacity 1
	reader        sync.WaitGroup

	mu      sync.Mutex
	leader  string // from the ready frame and L frames; empty before
	next    string // the leader's address in an M frame
	closed  bool
	broken  bool                         // the node's process has ended
	pending map[*Operation]chan struct{} // closed when the operation has its outcome
	reply   chan service.Answer          // for the one report that the connection carries instead; may be nil
	delayed []func()                     // messages of a paused node
}

// request is an operation, the cancel of an acquire, or the report of a watched run.
type request struct {
	*Operation
	cancel bool
	report *wire.Fields // then the operation has only its key
}

// dial connects a client to a node. It returns errDown if the node is not running.
func dial(n *Node, name string) (*conn, error) {
	r := n.current()
	if r == nil || n.hidden.Load() || n.cluster.hidden.Load() {
		return nil, errDown
	}
	c := &conn{
		run: r, history: n.cluster.History,
		requests: make(chan request, maxRequests), ended: make(chan struct{}), leaderChanged: make(chan struct{}, 1),
		pending: make(map[*Operation]chan struct{}),
	}
	r.mu.Lock()
	if r.dead.Load() {
		r.mu.Unlock()
		return nil, errDown
	}
	r.conns[c] = struct{}{}
	r.mu.Unlock()
	c.session = r.service.Open(c, lock.Holder{Name: name})
	c.reader.Go(c.read)
	return c, nil
}

// read passes the client's requests to the node's service. It waits while the node is paused.
func (c *conn) read() {
	for o := range c.requests {
		for c.run.node.isPaused() && !c.hasEnded() {
			select {
			case <-c.ended:
			case <-c.run.node.cluster.Network.resumed(c.run.node.raftAddr()):
			}
		}
		if c.hasEnded() {
			continue
		}
		switch s := c.run.service; {
		case o.report != nil:
			s.ReportRun(c.session, 1, o.Key, o.report)
			continue
		case o.cancel:
			s.Cancel(c.session, o.Key, o.Owner)
			continue
		case o.claim.cancel:
			s.CancelClaim(c.session, o.Owner, o.Key, o.claim.secret)
		case o.watches != 0:
			s.WatchGrant(c.session, o.Owner, o.Key, o.watches, &wire.Fields{Wait: o.Wait})
		case o.observes:
			s.Observe(c.session, o.Owner, o.Key, &wire.Fields{Wait: o.Wait, Options: o.options}, false)
		case o.acquire():
			s.Acquire(c.session, o.request())
		case o.cooldown > 0 || o.options.Outcome != 0:
			x := &wire.Fields{Cooldown: o.cooldown, Options: o.options, Idle: time.Millisecond, InTime: o.inTime}
			s.ReleaseWith(c.session, 0, o.Key, o.Token, x)
		case o.reserves:
			s.RenewWith(c.session, 0, o.Key, o.Token, &wire.Fields{Reserve: o.Lease})
		case o.renewal() && o.options.Stoppable:
			s.RenewWith(c.session, 0, o.Key, o.Token, &wire.Fields{Lease: o.Lease})
		case o.renewal():
			s.Renew(c.session, o.Key, o.Token, o.Lease)
		default:
			s.Release(c.session, o.Key, o.Token)
		}
		if c.run.node.serving.Load() == o.Period {
			c.history.Accept(o.Operation)
		}
	}
}

func (c *conn) hasEnded() bool {
	select {
	case <-c.ended:
		return true
	default:
		return false
	}
}

// send sends an operation and returns a channel that is closed when it has its outcome.
func (c *conn) send(o *Operation) <-chan struct{} {
	decided := make(chan struct{})
	o.Node, o.Period, o.applied = c.run.node.Name, c.run.node.serving.Load(), c.run.node.cluster.Ledger.newest()
	c.history.Begin(o)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		c.history.End(o, Unknown, 0)
		close(decided)
		return decided
	}
	c.pending[o] = decided
	c.requests <- request{Operation: o}
	return decided
}

// sendReport sends the report of a watched run, and returns the channel for its answer. The history leaves it out.
func (c *conn) sendReport(key string, x *wire.Fields) <-chan service.Answer {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reply = make(chan service.Answer, 1)
	if !c.closed {
		c.requests <- request{Operation: &Operation{Key: key}, report: x}
	}
	return c.reply
}

// cancel sends a cancel for an acquire. The acquire then gets its outcome as usual.
func (c *conn) cancel(o *Operation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		c.history.Cancel(o)
		c.requests <- request{Operation: o, cancel: true}
	}
}

// close closes the connection. Operations without an answer end as unknown.
func (c *conn) close() {
	c.run.service.Leave(c.session)
	c.finish("")
	c.run.mu.Lock()
	delete(c.run.conns, c)
	c.run.mu.Unlock()
	close(c.requests)
	c.reader.Wait()
}

// disconnect breaks the connection, because the node's process has ended.
func (c *conn) disconnect() {
	c.mu.Lock()
	c.broken, c.delayed = true, nil
	c.mu.Unlock()
	c.finish("")
}

// finish ends the session for the client. next is the leader's address, if the node sent it.
func (c *conn) finish(next string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}
	c.closed, c.next = true, next
	for o, decided := range c.pending {
		c.history.End(o, Unknown, 0)
		close(decided)
	}
	clear(c.pending)
	close(c.ended)
}

// deliver handles a message from the node. It keeps the message until a paused node resumes, and
// drops it if the process has ended.
func (c *conn) deliver(handle func()) {
	paused := c.run.node.isPaused()
	c.mu.Lock()
	switch {
	case c.broken || c.run.dead.Load():
		c.mu.Unlock()
	case paused || len(c.delayed) > 0:
		c.delayed = append(c.delayed, handle)
		c.mu.Unlock()
	default:
		c.mu.Unlock()
		handle()
	}
}

// deliverDelayed handles the messages from the time when the node was paused.
func (c *conn) deliverDelayed() {
	for {
		c.mu.Lock()
		if len(c.delayed) == 0 {
			c.mu.Unlock()
			return
		}
		handle := c.delayed[0]
		c.delayed = c.delayed[1:]
		c.mu.Unlock()
		handle()
	}
}

// Deliver receives an answer.
func (c *conn) Deliver(a service.Answer) { c.deliver(func() { c.answer(a) }) }

func (c *conn) answer(a service.Answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.reply != nil {
		c.reply <- a
		return
	}
	for o, decided := range c.pending {
		if o.isAnsweredBy(&a) {
			if a.Ext != nil {
				c.history.setFields(o, a.Ext)
			}
			switch {
			case a.Outcome == service.Queued:
				return
			case a.Outcome == service.Observed && o.watches != 0:
				c.run.node.cluster.Ledger.watched(o, a.Ext.Options)
			case a.Outcome == service.Observed:
				c.run.node.cluster.Ledger.observed(o, a.Ext.Options)
			case a.Outcome == service.Failed && a.Ext.Code == wire.CodeOverQuota:
				c.run.node.cluster.Network.events.count("claims over a quota")
				a.Outcome = service.Busy
			case a.Outcome == service.Failed && a.Ext.Code == wire.CodeLevel && o.reserves:
				c.run.node.cluster.Network.events.count("reservations below their level")
				a.Outcome = service.Busy
			case a.Outcome == service.Failed:
				c.run.node.cluster.Ledger.Violation("the request of owner %d failed: %s", o.Owner, a.Ext.Message)
			case a.Outcome == service.NotCurrent && o.renewal() && c.run.node.cluster.Ledger.doubted(o.Token):
				a.Outcome = service.Busy // rejected, but no proof that the grant has ended
			case o.claim.cancel:
				a.Outcome = service.TimedOut
			}
			c.history.End(o, outcomeOf(&a), a.Token)
			close(decided)
			delete(c.pending, o)
			return
		}
	}
	if !c.closed {
		c.run.node.cluster.Ledger.Violation("%s sent an answer without a pending operation: %+v", c.run.node.Name, a)
	}
}

func outcomeOf(a *service.Answer) Outcome {
	if a.Ext != nil && a.Ext.Code == wire.CodeLate {
		return RecordedLate
	}
	return outcomes[a.Outcome]
}

// isAnsweredBy reports whether an answer belongs to a pending operation. Releases and renewals have no
// owner. A failure names neither key nor token, but only a release with a cooldown and a reservation can fail.
func (o *Operation) isAnsweredBy(a *service.Answer) bool {
	switch {
	case o.Owner != 0 || a.Owner != 0:
		return o.Owner == a.Owner
	case a.Outcome == service.Failed:
		return o.cooldown > 0 || o.reserves
	}
	return o.Key == a.Key && o.Token == a.Token
}

// Flush does nothing, because Deliver has no buffer.
func (c *conn) Flush() {}

// Leader receives the leader's address.
func (c *conn) Leader(addr string) {
	c.deliver(func() {
		c.mu.Lock()
		c.leader = addr
		c.mu.Unlock()
		select {
		case c.leaderChanged <- struct{}{}:
		default:
		}
	})
}

// End receives the end of the session.
func (c *conn) End(_ service.EndReason, addr string) { c.deliver(func() { c.finish(addr) }) }

// leaderAddrs returns the leader's address from the ready frame or an L frame, and from an M frame.
func (c *conn) leaderAddrs() (leader, next string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leader, c.next
}
