package volume

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"unicode"
)

// maxDomain is the length limit of a DNS name, in bytes.
const maxDomain = 253

// Network is the network configuration of an appliance. All fields are optional.
type Network struct {
	// Address is a static address with its prefix length, such as 10.0.0.5/24. Without it, the appliance uses DHCP.
	Address string
	// Gateway needs Address.
	Gateway string
	// DNS replaces the servers that DHCP announces.
	DNS []string
	// SearchDomains complete short names.
	SearchDomains []string
}

// Check returns the first error in the fields.
func (n Network) Check() error {
	var errs []error
	if n.Address != "" {
		errs = append(errs, CheckAddress(n.Address))
	}
	if n.Gateway != "" {
		errs = append(errs, CheckGateway(n.Gateway, n.Address))
	}
	for _, server := range n.DNS {
		errs = append(errs, CheckServer(server))
	}
	for _, domain := range n.SearchDomains {
		errs = append(errs, CheckDomain(domain))
	}
	return cmp.Or(errs...)
}

// Text returns a file for systemd-networkd. The fields must have been checked, because it doesn't quote them.
//
// The same fields must always give the same text: a running appliance refuses a configuration in which it differs.
func (n Network) Text() string {
	lines := []string{"[Match]", "Type=ether", "", "[Network]"}
	if n.Address == "" {
		lines = append(lines, "DHCP=yes")
	} else {
		lines = append(lines, "Address="+n.Address)
	}
	isOnLink := isGatewayOnLink(n.Gateway, n.Address)
	if n.Gateway != "" && !isOnLink {
		lines = append(lines, "Gateway="+n.Gateway)
	}
	for _, server := range n.DNS {
		lines = append(lines, "DNS="+server)
	}
	if len(n.SearchDomains) > 0 {
		lines = append(lines, "Domains="+strings.Join(n.SearchDomains, " "))
	}

	if isOnLink {
		lines = append(lines, "", "[Route]", "Gateway="+n.Gateway, "GatewayOnLink=yes")
	}
	if n.Address == "" {
		lines = append(lines, "", "[DHCPv4]", "ClientIdentifier=mac") // as without this file, so that the address stays
		if len(n.DNS) > 0 {
			lines = append(lines, "UseDNS=no", "", "[DHCPv6]", "UseDNS=no", "", "[IPv6AcceptRA]", "UseDNS=no")
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

// CheckAddress returns an error unless a text is the address of one machine, with its prefix length.
func CheckAddress(address string) error {
	subnet, err := netip.ParsePrefix(address)
	if err != nil || subnet.Bits() == 0 {
		return fmt.Errorf("invalid address %.80q: use an IP address with its prefix length, such as 10.0.0.5/24", address)
	}
	if !isAssignable(subnet.Addr(), subnet) {
		return fmt.Errorf("reserved address %s: use the address of one machine, such as 10.0.0.5/24", address)
	}
	return nil
}

// isAssignable reports whether a machine can have an address of a subnet. IPv4 reserves the first and the last one,
// unless the subnet has no others.
func isAssignable(ip netip.Addr, subnet netip.Prefix) bool {
	isUnicast := ip.IsGlobalUnicast() || ip.IsLinkLocalUnicast()
	reservesEnds := ip.Is4() && subnet.Bits() < 31
	isEnd := !subnet.Contains(ip.Prev()) || !subnet.Contains(ip.Next())
	isReserved := reservesEnds && isEnd
	return isUnicast && !isReserved
}

// CheckGateway returns an error unless a machine with a static address can use a gateway.
func CheckGateway(gateway, address string) error {
	ip, isValid := parseIP(gateway)
	if !isValid {
		return fmt.Errorf("invalid address %.80q: use the IP address of the router", gateway)
	}
	subnet, err := netip.ParsePrefix(address)
	switch {
	case err != nil:
		return fmt.Errorf("gateway %s needs a static address, such as 10.0.0.5/24", ip)
	case ip.Zone() != "": // systemd-networkd would ignore the line
		return fmt.Errorf("gateway %.80q names an interface: use %s", gateway, ip.WithZone(""))
	case ip.Is6() && ip.IsLinkLocalUnicast(): // reachable from any subnet
		return nil
	case !subnet.Contains(ip) && !isGatewayOnLink(gateway, address):
		return fmt.Errorf("gateway %s is outside the subnet %s: use a router in that subnet, or correct the address", ip, subnet.Masked())
	case !isAssignable(ip, subnet):
		return fmt.Errorf("gateway %s is a reserved address: use the IP address of the router", ip)
	case ip == subnet.Addr():
		return fmt.Errorf("gateway %s is an appliance's own address: use the IP address of the router", ip)
	}
	return nil
}

// isGatewayOnLink reports whether a gateway must be declared as directly reachable. Hosting providers assign addresses such as
// 203.0.113.5/32, whose subnet has no room for a router.
func isGatewayOnLink(gateway, address string) bool {
	ip, isValid := parseIP(gateway)
	subnet, _ := netip.ParsePrefix(address)
	isAlwaysReachable := ip.Is6() && ip.IsLinkLocalUnicast()
	return isValid && subnet.IsSingleIP() && ip.Is4() == subnet.Addr().Is4() && !isAlwaysReachable
}

// CheckServer returns an error unless a text is an IP address for a DNS server.
func CheckServer(server string) error {
	if _, isValid := parseIP(server); !isValid {
		return fmt.Errorf("invalid address %.80q: use the IP address of a name server", server)
	}
	return nil
}

// parseIP parses an address that fits on one line of a file. Package netip accepts any text as a zone.
func parseIP(text string) (ip netip.Addr, isValid bool) {
	ip, err := netip.ParseAddr(text)
	return ip, err == nil && !strings.ContainsFunc(text, unicode.IsControl) && !strings.ContainsAny(text, ` \`)
}

var domainName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\w[\w-]{0,62}(\.\w[\w-]{0,62})*\.?$`)
})

// CheckDomain returns an error unless a text is a search domain.
func CheckDomain(domain string) error {
	_, isIP := parseIP(domain)
	if isIP || len(domain) > maxDomain || !domainName().MatchString(domain) {
		return fmt.Errorf("invalid search domain %.80q: use a name such as corp.example.com", domain)
	}
	return nil
}
