// Package server implements the server side of the binary lock protocol, over TCP or TLS (docs/internals/PROTOCOL.md, sections 1, 2 and 4).
// It accepts and authenticates connections, passes their requests to core/service, and writes the replies. Start reading at
// Server.Serve and conn.run.
//
// Each connection has one goroutine that reads from it until it closes. Other goroutines can produce replies too, for example
// when they release a lock that this connection's client is waiting for. Such a goroutine writes the reply itself if the socket
// can accept it without blocking, and otherwise leaves it to a temporary goroutine. DESIGN.md explains why.
package server
