package client

import (
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// longestProbePause is the maximum time between two probes.
const longestProbePause = time.Second

// probePause returns the time between two probes while an acquire with this lease waits. A
// grant can lose this much of its lease, so it is at most a tenth.
func probePause(lease uint8) time.Duration {
	return min(time.Duration(lease)*time.Second/10, longestProbePause)
}

// probe is the state of the probes on a session. A probe is a release of token 0. If its N
// arrives before an A, that grant was made after the probe was sent (DESIGN.md).
type probe struct {
	key     string  // key of the next or current probe; empty if none
	sent    bool    // the current probe may have been sent
	at      instant // the moment before the last probe was sent
	floor   instant // value of at for the last answered probe: later replies contain no older grants
	pause   time.Duration
	dueNext time.Duration
}

// appendProbe appends the probe to buf if one is due. Callers hold b.mu, as for all functions
// below.
func (s *session) appendProbe(buf []byte, now instant) []byte {
	p := &s.probe
	if p.key == "" || p.sent {
		return buf
	}
	p.sent, p.at, p.dueNext = true, now, now.mono+p.pause
	return wire.Request{Op: wire.OpRelease, Key: p.key}.Append(buf)
}

// scheduleProbe wakes the writer if a probe is due, and returns when the next one is. oldest is
// the oldest waiting acquire, or nil. shortest is the shortest lease that is waited for.
func (s *session) scheduleProbe(oldest *call, shortest uint8, now time.Duration) (next time.Duration) {
	p := &s.probe
	if p.key != "" || oldest == nil {
		return never
	}
	p.pause = probePause(shortest)
	if due := max(oldest.sentAt.mono+p.pause, min(p.dueNext, p.at.mono+p.pause)); now < due {
		return due
	}
	p.key = oldest.key
	s.wakeWriter()
	return now + p.pause
}

// handleProbeReply handles the N of the current probe. A server answers the hello first, unless it is too old.
func (s *session) handleProbeReply(now time.Duration) {
	if !s.extended {
		s.b.end(s, errTooOld, now)
		return
	}
	s.noteQueued(now)
	p := &s.probe
	p.floor = p.at
	p.key, p.sent = "", false
	s.b.sweepBy(p.dueNext)
	s.endNegotiation()
}
