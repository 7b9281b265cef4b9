package server

import (
	"sync/atomic"
	"time"
)

// A handshake may be displaced when the server has waited for its client for these times in total. The time that the
// server itself needs doesn't count, so the handshakes of a burst don't displace each other.
const (
	// firstBytePatience applies while the client has sent nothing. Without TLS, its first byte takes a round trip.
	firstBytePatience = time.Second
	// handshakePatience covers the three round trips of TLS 1.2, and a client whose machine is overloaded at midnight.
	handshakePatience = 5 * time.Second
)

// patience tells whether a handshake has stalled. Its times count from the accept. Only the reader changes it.
type patience struct {
	waited time.Duration // in the reads that have returned
	overAt atomic.Int64  // 0 while the server has the next step
}

// await runs a read of the handshake.
func (p *patience) await(c *conn, read func()) {
	limit := handshakePatience
	if c.traffic.received.Load() == 0 {
		limit = firstBytePatience
	}
	began := time.Since(c.opened)
	p.overAt.Store(int64(max(began+limit-p.waited, 1)))
	read()
	p.overAt.Store(0)
	p.waited += time.Since(c.opened) - began
}

// end lets the handshake be displaced at once, because it can't succeed.
func (p *patience) end() { p.overAt.Store(-1) }

func (p *patience) isOver(age time.Duration) bool {
	at := time.Duration(p.overAt.Load())
	return at != 0 && age >= at
}
