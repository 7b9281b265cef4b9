package client

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/core/wire"
)

// parseAddress checks a server address and adds the default port if it has none. It changes
// nothing else, because addresses are compared as strings with those that nodes advertise
// (docs/internals/PROTOCOL.md, section 2).
func parseAddress(addr string) (string, error) {
	if addr == "" {
		return "", errors.New("must not be empty")
	}
	if strings.ContainsFunc(addr, func(r rune) bool { return r <= ' ' || r == 0x7f || r == '\uFFFD' }) {
		return "", errors.New("contains a space, a control character or invalid UTF-8")
	}
	full, bare := addr, addr
	if strings.HasPrefix(addr, "[") && strings.HasSuffix(addr, "]") && strings.Contains(addr, ":") {
		bare = addr[1 : len(addr)-1] // an IPv6 address in brackets without a port
	}
	if ip, err := netip.ParseAddr(bare); err == nil || !strings.Contains(addr, ":") {
		host := bare
		if ip.IsValid() {
			host = ip.String()
		}
		full = net.JoinHostPort(host, strconv.Itoa(wire.DefaultPort))
	}
	host, port, err := net.SplitHostPort(full)
	if err != nil {
		return "", errors.New("must be HOST:PORT")
	}
	if host == "" {
		return "", errors.New("missing host")
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return "", fmt.Errorf("port must be 1 to 65535, not %q", port)
	}
	if len(full) > wire.MaxAddr {
		return "", fmt.Errorf("longer than %d bytes", wire.MaxAddr)
	}
	return full, nil
}
