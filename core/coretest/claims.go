package coretest

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// maxAttempts is how often a client sends a claim before it cancels it.
	maxAttempts = 5
	// maxCooldown limits cooldowns and minimums.
	maxCooldown = 2 * time.Second
	// maxCopyDelay is how long after its grant the copy of an acquire can arrive.
	maxCopyDelay = 4 * time.Second
)

// claim is what an attempt adds to an acquire (docs/internals/PROTOCOL.md, section 6). Each attempt is an Operation.
type claim struct {
	secret  wire.Claim
	attempt uint64
	stamp   wire.Stamp
	minimum time.Duration
	first   moment // when the first attempt was sent
	cancel  bool   // the operation cancels the claim; any answer counts as TimedOut
}

// request returns an acquire as the service receives it.
func (o *Operation) request() service.Acquire {
	a := service.Acquire{Key: o.Key, Owner: o.Owner, Wait: o.Wait, Lease: o.Lease}
	if c := o.claim; c.attempt > 0 {
		a.Ext = &wire.Fields{Claim: c.secret, Attempt: c.attempt, Stamp: c.stamp, Minimum: c.minimum, Options: o.options}
	}
	return a
}

// acquireClaim is like Acquire, but sends a claim until it has a certain answer. If it gives up, it cancels
// the claim and returns nil.
func (c *Client) acquireClaim(ctx context.Context, key string, wait, lease time.Duration, options wire.Options) *Operation {
	var next claim
	binary.BigEndian.PutUint64(next.secret[:], c.random.Uint64()|1)
	if c.random.IntN(4) == 0 && options.Slots <= 1 {
		next.minimum = upTo(c.random, maxCooldown)
	}
	for range 1 + c.random.IntN(maxAttempts) {
		conn := c.connect(ctx)
		if conn == nil {
			break
		}
		next.attempt++
		o := &Operation{Client: c.Number, Key: key, Wait: wait, Lease: lease, claim: next, options: options}
		if c.random.IntN(3) == 0 {
			c.sendHalfOpen(conn.run, o)
		} else if c.do(ctx, o) == nil {
			break
		}
		switch o.Outcome {
		case Granted:
			if c.random.IntN(2) == 0 {
				c.sendLateCopy(conn.run, o)
			}
			return o
		case TimedOut, Skipped:
			c.cluster.Ledger.checkNoGrant(o)
			return o
		}
		next.first = o.claim.first
		if o.stamp != (wire.Stamp{}) {
			next.stamp = o.stamp
		}
		pause(ctx, anyScale(c.random, time.Second))
	}
	ctx, stop := context.WithTimeout(context.Background(), readyTimeout)
	defer stop()
	next.cancel = true
	if o := c.do(ctx, &Operation{Client: c.Number, Key: key, claim: next}); o != nil && o.Outcome != Unknown {
		c.cluster.Ledger.checkNoGrant(o)
	}
	return nil
}

// sendHalfOpen sends an attempt on a connection that the client gives up at once. The node gets it late, notices
// the end of the connection later still, and then releases an undelivered grant.
func (c *Client) sendHalfOpen(r *run, o *Operation) {
	o.Node = r.node.Name
	c.cluster.History.Begin(o)
	c.cluster.History.End(o, Unknown, 0)
	c.cluster.Network.events.count("claims on half-open connections")
	grants, noticed := make(unread, 1), anyScale(c.random, 4*time.Second)
	session := r.service.Open(grants, lock.Holder{})
	c.cluster.after(anyScale(c.random, time.Second), func() {
		r.service.Acquire(session, o.request())
		time.Sleep(noticed)
		if r.service.Leave(session); len(grants) > 0 {
			a := <-grants
			r.service.AbandonAttempt(a.Key, a.Token, a.Attempt)
		}
	})
}

// sendLateCopy sends a copy of a granted acquire after some time, as a follower forwards an HTTP request that was
// delayed. It does so only if the same leader has released the grant by then, because no other knows the claim.
func (c *Client) sendLateCopy(r *run, o *Operation) {
	late, token := o.request(), o.Token
	late.Stateless = true
	epochs := c.cluster.Ledger.Epochs()
	c.cluster.after(upTo(c.random, maxCopyDelay), func() {
		sameLeader := c.cluster.Ledger.Epochs() == epochs && !r.dead.Load()
		if !sameLeader || !c.cluster.History.releasedAt(r.node.Name, token) {
			return
		}
		c.cluster.Network.events.count("late copies of released claims")

		grants := make(unread, 1)
		session := r.service.Open(grants, lock.Holder{})
		r.service.Acquire(session, late)
		time.Sleep(time.Second)
		r.service.Leave(session)
		if len(grants) > 0 {
			c.cluster.Ledger.Violation("a late copy got %s again, after the release of token %d", late.Key, token)
		}
	})
}

// releasedAt reports whether a node has confirmed a client's release of a token.
func (h *History) releasedAt(node string, token uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.operations, func(o *Operation) bool {
		return o.Outcome == Released && o.Token == token && o.Node == node
	})
}

// unread is a session's sink that keeps a grant.
type unread chan service.Answer

func (unread) Flush()                        {}
func (unread) Leader(string)                 {}
func (unread) End(service.EndReason, string) {}

func (u unread) Deliver(a service.Answer) {
	if a.Outcome == service.Granted {
		u <- a
	}
}

// reclaimed records that a grant was handed to another attempt.
func (l *Ledger) reclaimed(index uint64, t *Grant, c *lock.Command) {
	if t.claim != c.Claim || c.Attempt <= t.attempt {
		l.violation("entry %d hands %s, token %d, to something else than a later attempt of its claim", index, c.Key, t.Token)
	}
	t.Owner, t.attempt = c.Owner, c.Attempt
}

// checkNoGrant checks that a claim has no grant after its timeout, skip or cancel.
func (l *Ledger) checkNoGrant(o *Operation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range l.open[o.Key] {
		if !l.forked && t.claim == lock.NewClaim(o.Key, o.claim.secret) {
			l.violation("a claim still has token %d after %v", t.Token, o)
		}
	}
}

// checkCooldowns checks that no key is granted during a cooldown or a minimum that a client knows of.
// If clocks differ, a new leader may end one early. Then only grants of the same epoch count.
func checkCooldowns(operations []Operation, grants []Grant, clocksDiffer bool) error {
	epochs := make(map[uint64]int) // by token
	for _, g := range grants {
		epochs[g.Token] = g.epoch
	}
	for i := range operations {
		o := &operations[i]
		var until time.Duration
		switch {
		case o.Outcome == Released && o.cooldown > 0 && o.options.Outcome != wire.OutcomeInterrupted:
			until = o.call.at + o.cooldown
		case o.Outcome == Granted && o.claim.minimum > 0:
			until = o.claim.first.at + o.claim.minimum
		default:
			continue
		}
		for _, g := range grants {
			early := g.Key == o.Key && g.Token > o.Token && g.Begun < until
			excused := clocksDiffer && g.epoch != epochs[o.Token]
			if early && !excused {
				return fmt.Errorf("token %d was granted at %v, but the key cools down until %v: %v", g.Token, g.Begun, until, o)
			}
		}
	}
	return nil
}
