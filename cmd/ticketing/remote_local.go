package main

import (
	"context"
	"fmt"
	"net"
	"sync"

	"github.com/ticketing-io/ticketing/admin/access"
)

// localServer is the server on this machine with an admin port, for one command.
type localServer struct {
	p         *program
	port      string
	announced sync.Once
}

// dial connects to the server's local socket. If root falls back to another user's server, it says so before the
// command sends anything.
func (s *localServer) dial(ctx context.Context) (net.Conn, error) {
	find := s.p.findLocal
	if find == nil {
		find = access.FindLocal
	}
	c, other, err := find(ctx, s.port)
	if other != "" {
		s.announce(other)
	}
	return c, err
}

// announce says once which server the command uses. It writes to standard error, because programs read the output.
func (s *localServer) announce(server string) {
	s.announced.Do(func() { fmt.Fprintf(s.p.stderr, "using %s\n", printable(server)) })
}
