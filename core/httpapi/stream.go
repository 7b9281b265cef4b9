package httpapi

import (
	"bufio"
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// A follower sends all its calls over one stream, and the leader replies in any order. Both use package gob.
const (
	// maxForwarded limits the unanswered calls of a stream. A node has at most one for each connection.
	maxForwarded = 2 * wire.MaxConnections
	// sendQueue is how many messages wait for a stream before their senders do.
	sendQueue = 256
	// streamWorkers is how many goroutines a leader keeps for the calls of a stream. While all are busy, a call
	// gets a new one, which must first grow its stack.
	streamWorkers = 32
	// lastAnswerTime is how long the leader has to answer an interrupted call.
	lastAnswerTime = time.Second
	// deposedTime is how long a deposed leader has for its last answers. It may be cut off, and never end the
	// stream itself.
	deposedTime = 200 * time.Millisecond
)

var errLeaderChanged = errors.New("it is no longer the leader")

// outbox has the calls or replies that wait for a stream.
type outbox[T any] struct {
	queue              chan T
	bulk, bulkRenewals chan T // for those with a longer body than maxReleaseBody
}

func newOutbox[T any]() outbox[T] {
	return outbox[T]{queue: make(chan T, sendQueue), bulk: make(chan T), bulkRenewals: make(chan T)}
}

// queueFor returns the channel for a call of an operation, or for its reply.
func (o outbox[T]) queueFor(operation string, body []byte) chan<- T {
	switch {
	case len(body) <= maxReleaseBody:
		return o.queue
	case operation == "renew":
		return o.bulkRenewals
	}
	return o.bulk
}

// transmit writes messages until a write fails or ctx ends. Those that are ready together share one write.
// A write has at most one message from bulk or bulkRenewals, so that no message waits behind many of another channel.
func (o outbox[T]) transmit(ctx context.Context, conn net.Conn) error {
	w := bufio.NewWriter(conn)
	enc := gob.NewEncoder(w)
	for {
		var first T
		select {
		case <-ctx.Done():
			return nil
		case first = <-o.queue:
		case first = <-o.bulk:
		case first = <-o.bulkRenewals:
		}
		runtime.Gosched() // one commit wakes many senders
		err := errors.Join(conn.SetWriteDeadline(time.Now().Add(wire.WriteTimeout)), enc.Encode(first))
		for n := len(o.queue); n > 0 && err == nil; n-- {
			err = enc.Encode(<-o.queue)
		}
		if err = errors.Join(err, w.Flush()); err != nil {
			return err
		}
	}
}

// unanswered has a value for each call of a stream that is in progress.
type unanswered[T any] struct {
	mu   sync.Mutex
	byID map[uint64]T
}

func (u *unanswered[T]) add(id uint64, v T) (count int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.byID == nil {
		u.byID = map[uint64]T{}
	}
	u.byID[id] = v
	return len(u.byID)
}

func (u *unanswered[T]) take(id uint64) (v T, ok bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	v, ok = u.byID[id]
	delete(u.byID, id)
	return v, ok
}

// uplink is a follower's side of a stream.
type uplink struct {
	leader    Leader
	started   time.Time
	ctx       context.Context // ends with the stream
	connected chan struct{}
	lastID    atomic.Uint64
	calls     unanswered[chan reply]
	outbox[*call]
}

func (s *Server) newUplink(leader Leader) *uplink {
	ctx, end := context.WithCancelCause(s.running)
	u := &uplink{leader: leader, started: time.Now(), ctx: ctx, connected: make(chan struct{})}
	u.outbox = newOutbox[*call]()
	s.background(func() {
		s.awaitOtherLeader(ctx, leader)
		pause(ctx, deposedTime)
		end(errLeaderChanged)
	})
	s.background(func() {
		conn, err := s.Cluster.Dial(ctx, leader)
		if err != nil {
			end(err)
			return
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		close(u.connected)
		s.background(func() { end(u.transmit(ctx, conn)) })
		end(u.receive(conn))
	})
	return u
}

func (u *uplink) receive(conn net.Conn) error {
	for dec := gob.NewDecoder(conn); ; {
		var a reply
		if err := dec.Decode(&a); err != nil {
			return err
		}
		if answer, ok := u.calls.take(a.ID); ok {
			answer <- a
		}
	}
}

// forward returns the leader's reply. When ctx ends, it interrupts the call.
func (u *uplink) forward(ctx context.Context, c call) reply {
	select {
	case <-u.connected:
	case <-u.ctx.Done():
	case <-ctx.Done():
	}
	if err := cmp.Or(context.Cause(u.ctx), ctx.Err()); err != nil {
		message := fmt.Sprintf("cannot forward to the leader %s, which may be down: %v", u.leader.ID, err)
		return problem{Code: codeNoLeader, Message: message}.stamped(c.Stamp)
	}
	answer := make(chan reply, 1)
	c.ID = u.lastID.Add(1)
	u.calls.add(c.ID, answer)
	defer u.calls.take(c.ID)
	if a, answered := u.ask(ctx, &c, answer); answered {
		return a
	}

	last, cancelLast := context.WithTimeout(u.ctx, lastAnswerTime)
	defer cancelLast()
	if a, answered := u.ask(last, &call{ID: c.ID}, answer); answered {
		return a
	}
	return unknown.stamped(c.Stamp)
}

// ask sends a message and waits for the answer, until ctx or the stream ends. The queue is full if the leader is frozen.
func (u *uplink) ask(ctx context.Context, c *call, answer <-chan reply) (a reply, answered bool) {
	select {
	case u.queueFor(c.Operation, c.Body) <- c:
	case <-ctx.Done():
	case <-u.ctx.Done():
	}
	select {
	case a := <-answer:
		return a, true
	case <-ctx.Done():
	case <-u.ctx.Done():
	}
	if len(answer) == 0 {
		return reply{}, false
	}
	return <-answer, true
}

// ServeNodes answers the streams of other nodes in the background. The listener must authenticate them.
func (s *Server) ServeNodes(ln net.Listener) {
	context.AfterFunc(s.running, func() { ln.Close() })
	s.background(func() {
		for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
			s.background(func() { s.serveNode(conn) })
		}
	})
}

func (s *Server) serveNode(conn net.Conn) {
	stream, end := context.WithCancelCause(s.running)
	defer end(nil)
	context.AfterFunc(stream, func() { conn.Close() })
	replies := newOutbox[*reply]()
	s.background(func() { end(replies.transmit(stream, conn)) })
	var calls unanswered[context.CancelFunc]
	idle := s.startWorkers()
	defer close(idle)
	for dec := gob.NewDecoder(conn); ; {
		c := new(call)
		if dec.Decode(c) != nil {
			return
		}
		if c.Operation == "" {
			if interrupt, ok := calls.take(c.ID); ok {
				interrupt()
			}
			continue
		}
		ctx, interrupt := context.WithCancel(stream)
		if calls.add(c.ID, interrupt) > maxForwarded {
			return
		}
		work := func() {
			defer interrupt()
			defer calls.take(c.ID)
			a := s.identified(s.answerNode(ctx, c))
			a.ID = c.ID
			select {
			case replies.queueFor(c.Operation, a.Body) <- &a:
			case <-stream.Done():
			}
		}
		select {
		case idle <- work:
		default:
			s.background(work)
		}
	}
}

// startWorkers returns the channel on which idle workers wait. They end when it is closed.
func (s *Server) startWorkers() chan<- func() {
	idle := make(chan func())
	for range streamWorkers {
		s.background(func() {
			for work := range idle {
				work()
			}
		})
	}
	return idle
}

// answerNode answers a forwarded call. It never forwards it again. As on the lock port, the leader's own client
// tokens decide who the caller is.
func (s *Server) answerNode(ctx context.Context, c *call) reply {
	t := &task{call: *c, operation: operations[c.Operation]}
	if t.operation == nil {
		return failure(wire.CodeUnsupported, "the leader doesn't know this request: upgrade it")
	}
	isValid := s.awaitClient(ctx, t)
	switch {
	case !s.leader().Self:
		return draining.stamped(c.Stamp)
	case !isValid:
		return unauthorized.reply()
	}
	err := t.parse(time.Now().Add(-c.Delay))
	if err != nil {
		return failure(wire.CodeUnsupported, "the leader may run an older version: "+err.Error())
	}
	return s.interruptible(ctx, t, s.decide)
}
