package admincli

import (
	"context"
	"fmt"
	"net"
	"sync"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// LocalServer is the server on this machine with an admin port, for one command.
type LocalServer struct {
	Program   *cli.Program
	Port      string
	announced sync.Once
}

// Dial connects to the server's local socket. If root falls back to another user's server, it says so before the
// command sends anything.
func (s *LocalServer) Dial(ctx context.Context) (net.Conn, error) {
	find := s.Program.FindLocal
	if find == nil {
		find = access.FindLocal
	}
	c, other, err := find(ctx, s.Port)
	if other != "" {
		s.announce(other)
	}
	return c, err
}

// announce says once which server the command uses. It writes to standard error, because programs read the output.
func (s *LocalServer) announce(server string) {
	s.announced.Do(func() { fmt.Fprintf(s.Program.Stderr, "using %s\n", cli.Printable(server)) })
}
