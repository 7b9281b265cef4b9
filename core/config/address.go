package config

import (
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

// address is a host, which may be empty, and a port.
type address struct {
	host string
	port int
}

// parseAddress parses HOST:PORT. The host may be empty.
func parseAddress(s string) (address, error) {
	host, port, err := net.SplitHostPort(s)
	n, portErr := strconv.ParseUint(port, 10, 16)
	if err != nil || portErr != nil || host != "" && !validHost(host) {
		return address{}, fmt.Errorf("invalid address %.80q: use HOST:PORT, such as 127.0.0.1:5225 or [::1]:5225", s)
	}
	return address{host, int(n)}, nil
}

// checkRemote checks an address that other machines connect to.
func checkRemote(s string) error {
	a, err := parseAddress(s)
	switch {
	case err != nil:
		return err
	case a.unspecified() || a.port == 0:
		return fmt.Errorf("invalid address %.80q: other machines cannot connect to it; use the host name or IP address and the port of this node", s)
	case len(s) > wire.MaxAddr:
		return fmt.Errorf("invalid address %.80q: longer than %d bytes; use a shorter host name", s, wire.MaxAddr)
	}
	return nil
}

// unspecified reports whether the address stands for all interfaces.
func (a address) unspecified() bool {
	ip, _ := netip.ParseAddr(a.host)
	return ip.Unmap().IsUnspecified() || a.host == ""
}

// reachable reports whether other machines can reach a valid address.
func reachable(s string) bool {
	_, err := parseAddress(s)
	return err == nil && !loopback.Is(s)
}

// overlaps reports whether two listeners can't use both addresses.
func (a address) overlaps(b address) bool {
	return a.port == b.port && a.port != 0 &&
		(a.unspecified() || b.unspecified() || strings.EqualFold(a.host, b.host))
}

// hostName matches a host name in the form of RFC 1123, also with underscores.
var hostName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?(\.[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?)*\.?$`)
})

// validHost reports whether host is an IP address or a host name. Digits and dots alone
// are an IP address, so 10.0.0.256 is invalid.
func validHost(host string) bool {
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	return len(host) <= 253 && hostName().MatchString(host) && strings.Trim(host, "0123456789.") != ""
}
