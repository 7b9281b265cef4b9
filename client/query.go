package client

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// isQuery reports whether a kind of request is a query: it is safe to repeat, and its caller provides and reads all fields.
// The broker sends it once.
func isQuery(op wire.Op) bool {
	return op == wire.OpObserve || op == wire.OpWatch || op == wire.OpDeclare
}

// query sends a query, and returns the fields of its answer.
func (b *Broker) query(ctx context.Context, r wire.Request) (*wire.Fields, error) {
	c := b.calls.Get().(*call)
	defer b.recycle(c)
	c.op, c.key, c.token, c.fields, c.wait = r.Op, r.Key, r.Token, r.Ext, uint32(seconds(r.Ext.Wait))
	c.began = b.clock.mono()
	c.deadline = c.began + max(r.Ext.Wait+observeGrace, immediateTimeout)

	var bad *fault
	withdraws := r.Op == wire.OpDeclare && r.Key == ""
	switch {
	case ctx.Err() != nil:
		bad = &fault{kind: ErrCancelled, cause: ctx.Err()}
	case !withdraws:
		bad = b.checkKey(r.Key)
	}
	if bad == nil {
		bad = b.submit(c)
	}
	if bad == nil {
		b.awaitOutcome(ctx, c)
	} else {
		c.fault = bad
	}
	return c.fields, c.error(b.clock.mono())
}

// appendQuery appends a query. Callers hold b.mu, as for handleQueryReply.
func (s *session) appendQuery(buf []byte, c *call, now instant) []byte {
	x := *c.fields
	x.Wait = max(0, min(time.Duration(c.wait)*time.Second, c.deadline-observeGrace-now.mono))
	if x.Start != 0 {
		x.Clock = uint64(max(time.Now().UnixMilli(), 1))
	}
	if c.op != wire.OpObserve && x.Outcome == 0 { // the run or the declaration has gone on while the request waited for a session
		x.Waited = min(x.Waited+now.mono-c.began, wire.MaxLongWait)
	}
	s.acquires.remove(c)
	s.markSent(c, now)
	c.answerDueAt += x.Wait
	return wire.Request{Op: c.op, Owner: c.owner, Token: c.token, Key: c.key, Ext: &x}.Append(buf)
}

// handleQueryReply handles the answer to c, or its B.
func (s *session) handleQueryReply(c *call, r wire.Reply, now time.Duration) {
	lacksVersion := r.Op == wire.OpObserve && c.token == 0 && r.Ext.Version == 0
	switch {
	case r.Op == wire.OpBusy:
		s.b.finish(c, refusal(r), now)
	case r.Op == c.op && !lacksVersion:
		c.fields = new(*r.Ext)
		if c.op == wire.OpObserve && s.saysLost(r.Ext) {
			c.fields.Code = wire.CodeLost
		}
		s.b.finish(c, nil, now)
	default:
		s.unexpectedReply(r, now)
	}
}
