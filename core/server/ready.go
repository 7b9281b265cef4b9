package server

import (
	"net"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// awaitReady blocks until the ready frame is queued. A cluster node delays it until it
// knows its leader (docs/internals/PROTOCOL.md, section 1). In the meantime, awaitReady reads up to
// one buffer of input without decoding it, to detect that the client closes the connection.
// It returns rest followed by this input.
func (c *conn) awaitReady(rest []byte) []byte {
	early := make([]byte, len(rest), len(rest)+wire.ReadBuffer)
	copy(early, rest)
	for c.watch() && len(early) < cap(early) {
		n, err := c.stream.Read(early[len(early):cap(early)])
		early = early[:len(early)+n]
		if err != nil {
			c.handleReadError(err) // does nothing if Leader interrupted the read
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for !c.ready && !c.ending {
		c.cond.Wait()
	}
	c.watching = false
	if !c.ending {
		c.socket.SetReadDeadline(time.Time{})
	}
	return early
}

// watch reports whether the ready frame is still missing. If so, Leader interrupts the
// following read.
func (c *conn) watch() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watching = !c.ready && !c.ending
	return c.watching
}

// holder returns the holder of the connection's grants until the client identifies itself.
// tokenName may be empty.
func holder(tokenName string, remote net.Addr) lock.Holder {
	return lock.Holder{Name: input.Truncate(tokenName, lock.MaxHolderName), Addr: input.Truncate(remote.String(), lock.MaxHolderAddr)}
}
