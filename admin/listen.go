package admin

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

// ErrExposed means that other machines could reach an address without TLS and admin tokens.
var ErrExposed = errors.New("without TLS and admin tokens, the admin server can only listen on a loopback address")

// Listen listens on a TCP address. If secured is false, there is no TLS or no credential: Listen
// then fails with ErrExposed unless the address is a loopback address.
func Listen(ctx context.Context, addr string, secured bool) (net.Listener, error) {
	if !secured && !loopback.Is(addr) {
		return nil, fmt.Errorf("listen on %s: %w", addr, ErrExposed)
	}
	var lc net.ListenConfig
	ln, err := lc.Listen(ctx, "tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", addr, err)
	}
	// A host name may resolve to an address that is not on loopback.
	if !secured && !loopback.Is(ln.Addr().String()) {
		return nil, errors.Join(fmt.Errorf("listen on %s: %w", addr, ErrExposed), ln.Close())
	}
	return ln, nil
}
