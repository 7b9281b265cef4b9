package link

import (
	"container/list"
	"net"
	"time"
)

// Conn is a stream between two nodes, or between an operator and a node.
type Conn struct {
	// Conn is raw with the calls of package rawsocket, and TLS around that if it is on. With the calls of package net,
	// each heartbeat would wake the Go runtime's monitor thread, which then polls until the node is idle again.
	net.Conn
	raw      net.Conn
	link     *Link
	incoming bool

	introduction string // of the other side; set during the handshake

	// Guarded by link.mu. An incoming stream has its kind and peer after the hello.
	kind    Kind
	peer    Identity
	pending *list.Element // its place in link.pending, until its hello is finished
	apart   bool          // see SetApart
}

// Peer returns the identity of the other side.
func (c *Conn) Peer() Identity { return c.peer }

// Close closes the stream. With TLS, it can take up to 5 s if the other side has stopped reading,
// because it sends a closing alert.
func (c *Conn) Close() error {
	c.link.remove(c)
	return c.Conn.Close()
}

// abort closes the socket at once, without the closing alert of TLS.
func (c *Conn) abort() {
	c.link.remove(c)
	c.raw.Close()
}

// clearDeadline removes the deadline of the handshake.
func (c *Conn) clearDeadline() { c.raw.SetDeadline(time.Time{}) }

// writeHello sends a hello.
func (c *Conn) writeHello(h hello) error {
	_, err := c.Write(appendHello(make([]byte, 0, maxHello), h))
	return err
}
