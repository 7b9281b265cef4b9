package client

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"
)

// Limits and timeouts of nodes and their sessions.
const (
	// maxNodes is the maximum number of nodes, including those learned from hints.
	maxNodes = 32
	// backoffFirst and backoffLongest limit the pause between dials.
	backoffFirst   = 100 * time.Millisecond
	backoffLongest = 3200 * time.Millisecond
	// stableTime is how long a session must have lived to reset the backoff.
	stableTime = backoffLongest
	// forgetAfter is the number of consecutive failed dials after which a node that was
	// learned from a hint is forgotten.
	forgetAfter = 8
)

// node is the address of a server, or of a load balancer. It usually has one session, and more
// while that one is being replaced. The broker's mu guards it.
type node struct {
	addr       string
	configured bool // false if learned from a hint, or no longer in the client file
	slots      []*slot
	extended   bool // one of its sessions has received an S
	search     search
	failedAt   time.Duration // when its last session or dial ended, or 0
}

// current returns the session of n that is serving or on standby, or nil.
func (n *node) current() *session {
	for _, sl := range n.slots {
		if s := sl.sess; s != nil && (s.state == sessionServing || s.state == sessionStandby) {
			return s
		}
	}
	return nil
}

// opening reports whether a session to n is being opened or will be after a pause.
func (n *node) opening() bool {
	return slices.ContainsFunc(n.slots, func(sl *slot) bool { return sl.sess == nil || sl.sess.state == sessionOpening })
}

// slot is a goroutine that keeps one session to a node open. It dials, reads replies, and
// dials again when the session has ended.
type slot struct {
	node    *node
	dialNow chan struct{} // capacity 1: skips the rest of the pause

	// Guarded by the broker's mu.
	sess       *session // nil if there is none
	dialing    bool
	since      time.Duration // when the dial began
	fails      int           // consecutive failed dials
	rejected   bool          // the server rejected the client token in the last attempt
	mismatches int           // consecutive connections to a server that doesn't fit the configuration
	err        error         // the last connection error; nil before the first attempt has ended
}

// sessions iterates over the sessions that have not ended. Callers hold b.mu.
func (b *Broker) sessions(yield func(*session) bool) {
	for _, n := range b.nodes {
		for _, sl := range n.slots {
			if s := sl.sess; s != nil && s.state != sessionEnded && !yield(s) {
				return
			}
		}
	}
}

// addNode adds a node and opens a session to it. Callers hold b.mu.
func (b *Broker) addNode(addr string, configured bool) {
	n := &node{addr: addr, configured: configured}
	b.nodes = append(b.nodes, n)
	b.addSlot(n)
}

// addSlot opens another session to n. Callers hold b.mu.
func (b *Broker) addSlot(n *node) {
	if b.closed {
		return
	}
	sl := &slot{node: n, dialNow: make(chan struct{}, 1)}
	n.slots = append(n.slots, sl)
	sl.dialing, sl.since = true, b.clock.mono()
	b.wg.Go(func() { b.runSlot(sl) })
}

// runSlot is the goroutine of a slot.
func (b *Broker) runSlot(sl *slot) {
	for {
		s, err := b.open(sl)
		if err == nil {
			err = s.run()
		}
		pause, again := b.ended(sl, s, err)
		if !again || !b.sleep(sl, pause) || !b.awaitReconnect() {
			return
		}
		b.mu.Lock()
		sl.dialing, sl.since = !b.closed, b.clock.mono()
		b.unlock()
	}
}

// sleep waits for pause, or less after endBackoff. It returns false when the broker
// closes.
func (b *Broker) sleep(sl *slot, pause time.Duration) bool {
	// Hints can't shorten the pause below backoffFirst.
	first := min(pause, backoffFirst)
	return b.sleepUntil(nil, first) && b.sleepUntil(sl.dialNow, pause-first)
}

func (b *Broker) sleepUntil(kick <-chan struct{}, pause time.Duration) bool {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-kick:
	case <-b.ctx.Done():
		return false
	}
	return b.ctx.Err() == nil
}

// ended handles the end of a session, or a failed attempt to open one. It returns whether to
// dial again, and after which pause.
func (b *Broker) ended(sl *slot, s *session, err error) (pause time.Duration, again bool) {
	b.mu.Lock()
	defer b.unlock()
	now := b.clock.mono()
	n := sl.node
	ready := s != nil && s.readyAt > 0
	sl.sess, sl.dialing, n.failedAt = nil, false, now
	b.noteEnd(sl, s, err, now)
	hasLeft := errors.Is(err, errLeft) || b.resting

	switch {
	case ready && (errors.Is(err, errRetired) || errors.Is(err, errReplaced) || hasLeft || now-s.readyAt >= stableTime):
		sl.fails = 0
		pause = backoff(0)
	case b.leaseAtRisk(n):
		sl.fails = max(sl.fails, 1) // quick dials don't count, or the node would soon be forgotten
		pause = backoff(0)
	default:
		pause = backoff(sl.fails)
		sl.fails++
	}
	sl.err = err
	sl.countMismatch(err, ready)
	sl.rejected = !ready && errors.Is(err, ErrAuthFailed)
	if errors.Is(err, ErrAuthFailed) {
		b.tokenRefusedAt = now
	} else if sl.mismatches > 0 {
		b.mismatchAt = now
	}
	if sl.rejected || isLastingMismatch(err) {
		pause = backoffLongest
	}

	n.removeSlot(sl)
	again = !b.closed && n.current() == nil && !n.opening() && (n.configured || sl.fails < forgetAfter)
	if again {
		n.slots = append(n.slots, sl)
	} else {
		b.forgetNode(n)
	}
	b.review(now)
	b.useOtherRoute(now)
	b.searchLeader(now)
	b.failParked(now)
	b.signal()
	return pause, again
}

func (n *node) removeSlot(sl *slot) {
	n.slots = slices.DeleteFunc(n.slots, func(o *slot) bool { return o == sl })
}

// forgetNode removes a node that was learned from a hint and has no slots left.
func (b *Broker) forgetNode(n *node) {
	if len(n.slots) > 0 || n.configured {
		return
	}
	b.nodes = slices.DeleteFunc(b.nodes, func(o *node) bool { return o == n })
	if b.leader == n {
		b.leader = nil
	}
}

// backoff returns the pause after a failed dial. fails is the number of consecutive failures
// before it. The pause doubles and has jitter, so that clients don't dial in step.
func backoff(fails int) time.Duration {
	ceil := min(2*backoffFirst<<min(fails, 8), backoffLongest)
	return ceil/2 + rand.N(ceil/2+1)
}
