package server

import "time"

// Observer receives events of connections. Its methods are called concurrently and must not
// block.
type Observer interface {
	// ConnectionOpened is called for each accepted connection, before its handshake.
	ConnectionOpened()
	// ConnectionClosed is called exactly once for each accepted connection.
	ConnectionClosed(reason CloseReason, lasted time.Duration)
	// ClientLeft says whose connection has ended, on either port. It gets no health checks.
	ClientLeft(ClosedConnection)
	// AcceptFailed is called when an accept fails, for example because there are no free
	// file descriptors. The server retries.
	AcceptFailed(err error)
}

type noopObserver struct{}

func (noopObserver) ConnectionOpened()                           {}
func (noopObserver) ConnectionClosed(CloseReason, time.Duration) {}
func (noopObserver) ClientLeft(ClosedConnection)                 {}
func (noopObserver) AcceptFailed(error)                          {}
