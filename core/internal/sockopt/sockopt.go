// Package sockopt has the socket options that package net lacks. See UserTimeout and PeerClosed.
package sockopt

import "net"

// Socket gives access to the descriptor of a socket. A syscall.RawConn is one.
type Socket interface {
	Control(func(fd uintptr)) error
}

// SocketOf returns the socket of a TCP connection, or nil for any other.
func SocketOf(nc net.Conn) Socket {
	switch nc := nc.(type) {
	case Socket:
		return nc
	case *net.TCPConn:
		socket, _ := nc.SyscallConn() // it fails only for the zero value
		return socket
	}
	return nil
}

// HasLeft reports whether the peer is known to have closed or reset a connection. socket may be nil.
func HasLeft(socket Socket) bool {
	if socket == nil {
		return false
	}
	closed, _ := PeerClosed(socket)
	return closed
}
