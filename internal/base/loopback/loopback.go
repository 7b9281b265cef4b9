// Package loopback recognizes addresses that only their own machine can reach.
package loopback

import (
	"net"
	"net/netip"
	"strings"
)

// Is reports whether only this machine can reach an address: localhost or a loopback IP address,
// with or without a port. Other names don't count, even if they resolve to a loopback address.
func Is(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		host = addr
		if inner, ok := strings.CutPrefix(addr, "["); ok && strings.HasSuffix(inner, "]") {
			host = strings.TrimSuffix(inner, "]")
		}
	}
	ip, _ := netip.ParseAddr(host)
	return ip.Unmap().IsLoopback() || strings.EqualFold(host, "localhost")
}
