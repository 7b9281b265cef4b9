package client

import (
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// maxWrite is the maximum size of one write in bytes. It holds a few hundred requests.
	maxWrite = 32 << 10
	// maxYields limits how often the writer yields to callers before a write.
	maxYields = 4
	// enoughFrames is how many frames are enough for a write. Waiting for more would leave
	// the server idle. Measurements showed no difference between 16 and 32.
	enoughFrames = 16
)

// write is the goroutine that sends requests. The first caller wakes it. It then yields to
// other callers, so that one system call can send several requests.
func (s *session) write() {
	b := s.b
	buf := make([]byte, 0, maxWrite+wire.MaxReleaseBody)
	for {
		select {
		case <-s.wake:
		case <-s.stop:
			return
		}
		for {
			s.gather()
			now := b.clock.recent() // before the write; the lease starts no earlier
			b.mu.Lock()
			buf = s.fillBuffer(buf[:0], now)
			b.unlock()
			if len(buf) == 0 {
				break
			}
			if _, err := s.conn.Write(buf); err != nil {
				b.mu.Lock()
				b.end(s, fmt.Errorf("write: %w", err), b.clock.mono())
				b.unlock()
				return
			}
			s.wrote(now.mono)
		}
	}
}

// gather yields to other callers until no more requests arrive, or there are enough.
func (s *session) gather() {
	for range maxYields {
		before := s.unsent()
		runtime.Gosched()
		if n := s.unsent(); n == before || n >= enoughFrames {
			return
		}
	}
}

func (s *session) unsent() int {
	s.b.mu.Lock()
	defer s.b.unlock()
	return s.releases.n + s.acquires.n + len(s.cancels)
}

// fillBuffer appends the requests to send to buf: releases and renewals first, then acquires
// and cancels. All of them may have been sent from now on. now is a time before the write.
// Callers hold b.mu, as for the functions that it calls.
func (s *session) fillBuffer(buf []byte, now instant) []byte {
	if s.state == sessionEnded {
		return buf
	}
	if s.readyAt > 0 && !s.greeted {
		s.greeted = true
		buf = wire.Request{Op: wire.OpIdentify, Key: wire.Hello}.Append(buf)
		buf = wire.Request{Op: wire.OpIdentify, Key: s.b.cfg.Name}.Append(buf)
	}
	if s.helloDue {
		s.helloDue = false
		buf = wire.Request{Op: wire.OpIdentify, Key: wire.Hello}.Append(buf)
	}
	buf = s.appendProbe(buf, now)
	for c := s.releases.head; c != nil && len(buf) < maxWrite && !s.mustNegotiate(c); c = s.releases.head {
		buf = s.appendRelease(buf, c, now)
	}
	for c := s.acquires.head; c != nil && len(buf) < maxWrite && !s.mustNegotiate(c); c = s.acquires.head {
		if s.yieldsToReleases() {
			break
		}
		buf = s.appendAcquire(buf, c, now)
	}
	s.probeBacklog(now.mono)
	buf = s.appendProbe(buf, now) // for mustNegotiate and probeBacklog
	n := 0
	for ; n < len(s.cancels) && len(buf) < maxWrite; n++ {
		buf = wire.Request{Op: wire.OpCancel, Owner: s.cancels[n].owner, Key: s.cancels[n].key}.Append(buf)
	}
	s.cancels = slices.Delete(s.cancels, 0, n)
	s.writingSince = 0
	if len(buf) == 0 {
		s.writing = false
		return buf
	}
	s.writingSince = now.mono
	s.b.sweepBy(now.mono + searchSilence) // the first check of a connection that hangs
	return buf
}

// appendRelease appends a release, a renewal or the cancel of a claim, or ends c if it can't be sent.
func (s *session) appendRelease(buf []byte, c *call, now instant) []byte {
	f := s.unsupported()
	if c.op == wire.OpRenew && c.ticket != nil && c.ticket.currentState() != ticketHeld {
		f = &fault{kind: ErrNotCurrent, detail: "the ticket has ended"}
	} else if f != nil && c.maybeSent {
		f.cause = ErrIndeterminate // the previous server may have done it
	}
	if f != nil {
		s.b.finish(c, f, now.mono)
		return buf
	}
	s.releases.remove(c)
	s.markSent(c, now)
	if s.mayExtend(c) {
		return s.appendExtended(buf, c, 0, now.mono)
	}
	c.owner = 0 // an earlier attempt may have been extended
	return wire.Request{Op: c.op, Lease: c.lease, Token: c.token, Key: c.key}.Append(buf)
}

// appendAcquire appends an acquire or an observer's request, or ends c if it can't be sent.
func (s *session) appendAcquire(buf []byte, c *call, now instant) []byte {
	f := s.unsupported()
	if c.deadline <= now.mono {
		f = s.b.unsentFault(c)
	}
	if f != nil {
		s.b.finish(c, f, now.mono)
		return buf
	}
	if c.isQuery() {
		return s.appendQuery(buf, c, now)
	}
	if !s.backlog.admits(c, now.mono) {
		s.b.finish(c, heldBack, now.mono)
		return buf
	}
	var wait time.Duration
	switch {
	case c.wait == 0:
	case c.hasClaim() && c.endless():
		wait = wire.MaxLongWait // exactly, so that the server recognizes a standby
	case c.hasClaim():
		wait = c.deadline - now.mono
	default:
		c.wait, c.deadline = min(c.wait, wire.MaxWait), min(c.deadline, now.mono+maxPlainWait)
		wait = time.Duration(seconds(c.deadline-now.mono)) * time.Second
	}
	s.acquires.remove(c)
	s.markSent(c, now)
	s.backlog.add(c, now.mono)
	c.answerDueAt += wait
	c.cancelAt = c.deadline
	if c.answerDueAt >= c.deadline && c.answerDueAt-c.deadline < serverTimeoutGrace {
		c.cancelAt = c.answerDueAt + serverTimeoutGrace // the server's own T should arrive first
	}
	if s.mayExtend(c) {
		return s.appendExtended(buf, c, wait, now.mono)
	}
	return wire.Request{Op: wire.OpAcquire, Wait: uint8(wait / time.Second), Lease: c.lease, Owner: c.owner, Key: c.key}.Append(buf)
}

// markSent records that c may have been sent.
func (s *session) markSent(c *call, now instant) {
	c.state, c.sentAt, c.answerDueAt = callSent, now, now.mono
	s.addSent(c)
	c.mayBeReleased = c.mayBeReleased || c.op == wire.OpRelease && c.maybeSent
	c.maybeSent = true
	if c.timeline != nil {
		c.timeline.send(now.mono)
		s.traced = append(s.traced, c.timeline)
	}
	if c.blocking() {
		s.b.sweepBy(now.mono + min(probePause(c.lease), searchSilence))
	}
}

// wrote records the end of the write that began at sent, for the traced calls in it.
func (s *session) wrote(sent time.Duration) {
	if len(s.traced) == 0 {
		return
	}
	now := s.b.clock.mono()
	s.b.mu.Lock()
	for _, t := range s.traced {
		t.wrote(sent, now)
	}
	s.b.unlock()
	clear(s.traced)
	s.traced = s.traced[:0]
}
