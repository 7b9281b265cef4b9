package server

import (
	"errors"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// maxReplyFrame is the length of the longest reply with a key, including its newline.
const maxReplyFrame = 1 + 8 + 8 + wire.MaxKey + 1

// batches is a pool of write buffers. So idle connections need none.
var batches = sync.Pool{New: func() any {
	b := make([]byte, 0, wire.MaxWriteBatch*maxReplyFrame)
	return &b
}}

// leaderOutcome marks a queued L frame, whose address is in Answer.Key. It is in the same
// queue as the replies, because their order matters.
const leaderOutcome service.Outcome = 0

// ops maps the service's outcomes to the ops of the replies.
var ops = [...]wire.Op{
	leaderOutcome:      wire.OpLeader,
	service.Granted:    wire.OpAcquire,
	service.TimedOut:   wire.OpTimeout,
	service.Busy:       wire.OpBusy,
	service.Released:   wire.OpRelease,
	service.Renewed:    wire.OpRenew,
	service.NotCurrent: wire.OpNotCurrent,
	service.Queued:     wire.OpQueued,
	service.Failed:     wire.OpFailed,
	service.State:      wire.OpState,
	service.Skipped:    wire.OpDone,
	service.Observed:   wire.OpObserve,
	service.Watched:    wire.OpWatch,
	service.Declared:   wire.OpDeclare,
}

// appendReply appends the frame of an answer.
func appendReply(dst []byte, a *service.Answer) []byte {
	if a.Outcome == leaderOutcome && a.Key == "" {
		return wire.Reply{Op: wire.OpEmpty}.Append(dst) // a single server's ready frame
	}
	r := wire.Reply{Op: ops[a.Outcome], Token: a.Token, Owner: a.Owner, Text: a.Key, Ext: a.Ext}
	if a.Blocker.Count > 0 {
		x := *a.Ext // other answers may share it
		x.SetBlocker(a.Blocker)
		r.Ext = &x
	}
	return r.Append(dst)
}

// Deliver implements service.Sink. It queues a reply.
func (c *conn) Deliver(a service.Answer) {
	isCrowded := a.Outcome == service.Busy && a.Ext != nil && a.Ext.Code == wire.CodeCrowded
	if isCrowded {
		c.server.refused(limits.Connections)
	}
	c.mu.Lock()
	if a.Outcome == service.Watched {
		c.replaceWatched(&a)
	}
	c.queue = append(c.queue, a)
	c.mu.Unlock()
}

// Leader implements service.Sink. It queues a frame with the leader's address. The first
// such frame is the ready frame.
func (c *conn) Leader(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.ready && addr == "" {
		return // a durable single server serves again
	}
	c.queue = append(c.queue, service.Answer{Outcome: leaderOutcome, Key: addr})
	if c.ready {
		return
	}
	if addr == "" && c.server.durable {
		c.queue = append(c.queue, service.Answer{Outcome: leaderOutcome}) // two empty frames
	}
	c.ready = true
	if c.watching && !c.ending {
		c.socket.SetReadDeadline(pastDeadline)
	}
	c.cond.Broadcast()
}

// End implements service.Sink. The connection ends after the queued replies are sent.
func (c *conn) End(reason service.EndReason, addr string) {
	switch reason {
	case service.EndMoved:
		c.endGracefully(ClosedMoved, wire.Reply{Op: wire.OpMoved, Text: addr})
	case service.EndNoLeader:
		c.endGracefully(ClosedNoLeader, errorReply(wire.NoLeader))
	case service.EndNotActive:
		c.endGracefully(ClosedNotActive, errorReply(wire.NotActive))
	case service.EndSilent:
		c.endWithTimeout(wire.WriteTimeout, ClosedSilent, noReply)
	}
}

// SilentFor implements service.LastingSink.
func (c *conn) SilentFor() time.Duration {
	return time.Since(c.opened) - time.Duration(c.traffic.heardAt.Load())
}

// Flush implements service.Sink. It sends replies that another goroutine caused. It writes
// one batch itself if the socket accepts it at once, because waking another goroutine would
// delay the client more than the write costs the caller. The rest is written in the
// background.
func (c *conn) Flush() {
	if c.socket.direct != nil && !c.flushDirectly() {
		return
	}
	c.flushInBackground()
}

// flushDirectly writes one batch without blocking. It returns false if the caller has
// nothing more to do.
func (c *conn) flushDirectly() bool {
	batch := batches.Get().(*[]byte)
	defer batches.Put(batch)
	if !c.startWrite(batch) {
		return false
	}
	_, err := c.stream.Write(*batch)
	if err == nil && !c.socket.unsent.IsEmpty() {
		c.drainInBackground()
		return false
	}
	return c.endWrite(err)
}

// drainInBackground completes a write in a new goroutine, and then flushes the queue.
func (c *conn) drainInBackground() {
	// The counter is not zero here: the reader is counted until no write is in progress.
	c.server.wg.Add(1)
	go func() {
		defer c.server.wg.Done()
		c.endWrite(c.socket.drain())
		c.flush()
	}()
}

// flushInBackground flushes the queue in a new goroutine. It does nothing if a write is in
// progress, because the writer checks the queue again, or if such a goroutine was already
// started.
func (c *conn) flushInBackground() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.writing || c.flushPending || len(c.queue) == 0 {
		return
	}
	c.flushPending = true
	c.server.wg.Add(1) // not zero before: the reader is counted until closed is set
	go func() {
		defer c.server.wg.Done()
		c.mu.Lock()
		c.flushPending = false
		c.mu.Unlock()
		c.flush()
	}()
}

// flush sends the queue in batches, and blocks until the client has accepted them. If
// another goroutine is already writing, flush leaves the queue to it. It returns whether it has
// sent anything.
func (c *conn) flush() (sent bool) {
	batch := batches.Get().(*[]byte)
	defer batches.Put(batch)
	for more := true; more && c.startWrite(batch); sent = true {
		err := c.write(*batch)
		more = c.endWrite(err)
	}
	return sent
}

// write blocks until the system has accepted b.
func (c *conn) write(b []byte) error {
	_, err := c.stream.Write(b)
	if err != nil {
		return err
	}
	return c.socket.drain()
}

// flushAll returns when the queue is empty or the connection is closed.
func (c *conn) flushAll() {
	for {
		c.flush()
		c.mu.Lock()
		for c.writing && !c.closed {
			c.cond.Wait()
		}
		done := c.closed || len(c.queue) == 0
		c.mu.Unlock()
		if done {
			return
		}
	}
}

// startWrite starts a write: it moves up to a batch of replies from the queue into buf.
// From now on they count as delivered, whatever the write returns, because the client may
// have read them. finish uses the same lock to determine the undelivered replies.
// startWrite returns false if there is nothing to write or a write is in progress.
func (c *conn) startWrite(buf *[]byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.writing || len(c.queue) == 0 {
		return false
	}
	n := min(len(c.queue), wire.MaxWriteBatch)
	out := (*buf)[:0]
	for i := range c.queue[:n] {
		out = appendReply(out, &c.queue[i])
		if f := c.queue[i].Sent; f != nil {
			c.onSent = append(c.onSent, f)
		}
	}
	*buf = out
	c.activity.answered(c.queue[:n], c.server.uptime())
	c.dequeue(n)
	c.writing, c.blockedSince = true, time.Time{}
	c.cond.Broadcast()
	return true
}

// dequeue removes the first n replies. It releases the queue's memory after a burst.
func (c *conn) dequeue(n int) {
	rest := c.queue[n:]
	switch {
	case len(rest) > 0:
		c.queue = rest
	case cap(c.queue) > wire.MaxWriteBatch:
		c.queue = nil
	default:
		clear(c.queue)
		c.queue = c.queue[:0]
	}
}

// endWrite ends a write, and reports whether more replies are queued. After an error, it also
// marks the connection as closed, under the same lock. Otherwise, another write could start
// and take grants that the client never reads.
func (c *conn) endWrite(err error) (more bool) {
	c.mu.Lock()
	sent := c.onSent
	c.writing, c.onSent = false, nil
	more = len(c.queue) > 0
	switch {
	case errors.Is(err, errSlow):
		c.closeLocked(ClosedSlow)
	case err != nil:
		c.closeLocked(ClosedWrite)
	}
	c.cond.Broadcast()
	c.mu.Unlock()
	for _, f := range sent {
		f()
	}
	if err != nil {
		c.disconnect()
	}
	return more
}

// earlyFlush is the queue length at which replies are sent although the server still has
// requests of the same read to handle. So the client can continue in the meantime. With 64
// callers on one connection, this gives an eighth more throughput than full batches.
const earlyFlush = wire.MaxWriteBatch / 2

// beginRequest notes a request that is about to be handled. It flushes the queue if that is long enough, and blocks while
// it is full. It returns false if the connection is closed, or was ended as idle.
func (c *conn) beginRequest(req *wire.Request) bool {
	c.mu.Lock()
	full, closed := len(c.queue) >= earlyFlush || c.queueFull(), c.closed || c.dismissed
	c.activity.requested(req)
	c.setSpare(c.spare && c.activity.unanswered == 0)
	c.mu.Unlock()
	if full && !closed {
		c.socket.detach()
		c.flush()
		c.waitForQueueSpace()
	}
	return !closed
}

// queueFull reports whether MaxPendingReplies replies are waiting, so no more requests may
// be read or handled. Replies to probes that the service holds back count too.
func (c *conn) queueFull() bool {
	return len(c.queue)+c.session.HeldProbes() >= wire.MaxPendingReplies
}

// waitForQueueSpace blocks while the queue is full and can still be sent. It returns false if the
// connection is ending.
func (c *conn) waitForQueueSpace() bool {
	for {
		c.mu.Lock()
		if c.queueFull() {
			c.socket.detach()
		}
		for !c.closed && c.queueFull() && (c.writing || len(c.queue) == 0 && !c.ending) {
			c.cond.Wait() // for the current write, or for replies that the service holds back
		}
		done, ending := c.closed || !c.queueFull() || len(c.queue) == 0, c.ending
		c.mu.Unlock()
		if done {
			return !ending
		}
		c.flush()
	}
}

// waitForWriter blocks while a write is in progress.
func (c *conn) waitForWriter() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.writing {
		c.cond.Wait()
	}
}
