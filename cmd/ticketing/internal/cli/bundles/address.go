package bundles

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/deploy"
)

// WithAddress completes a new node whose static address the admin has stated once, in Address or as a host such as 10.0.0.5/24.
// The result has it in both places, so that the node's certificates are valid for the address on its screen.
func WithAddress(n deploy.Node) deploy.Node {
	n.Hosts = slices.Clone(n.Hosts)
	hasIP := false
	for i, host := range n.Hosts {
		ip, _, hasLength := strings.Cut(host, "/")
		if _, err := netip.ParseAddr(ip); err != nil {
			continue
		}
		hasIP = true
		if hasLength && n.Address == "" {
			n.Address, n.Hosts[i] = host, ip
		}
	}

	subnet, err := netip.ParsePrefix(n.Address)
	if err == nil && !hasIP {
		n.Hosts = append(n.Hosts, subnet.Addr().String())
	}
	return n
}
