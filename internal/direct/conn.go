package direct

import "net"

// Conn returns a connection that reads and writes like nc, with the calls of this package where it can.
// One read and one write may be in progress at a time.
func Conn(nc net.Conn) net.Conn {
	s := New(nc)
	if s == nil {
		return nc
	}
	return &conn{Conn: nc, socket: s}
}

type conn struct {
	net.Conn
	socket *Socket
}

func (c *conn) Read(b []byte) (int, error) { return c.socket.Read(b) }

// Write leaves the waiting to package net.
func (c *conn) Write(b []byte) (int, error) {
	n, err := c.socket.TryWrite(b)
	if err != nil || n == len(b) {
		return n, err
	}
	more, err := c.Conn.Write(b[n:])
	return n + more, err
}
