package deploy

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

// network returns the network configuration of an appliance, with the cluster's values where the node has none.
func (s *Spec) network(n *Node) volume.Network {
	network := volume.Network{Address: n.Address, DNS: n.DNS, SearchDomains: s.SearchDomains}
	if n.Address != "" {
		network.Gateway = cmp.Or(n.Gateway, s.Gateway)
	}
	if len(n.DNS) == 0 {
		network.DNS = s.DNS
	}
	return network
}

// networkText returns a node's volume.NetworkFile, or "" if DHCP decides everything.
func (s *Spec) networkText(n *Node) string {
	switch {
	case n.Address != "":
		return fmt.Sprintf("# The static address of node %s.\n%s", n.ID, s.network(n).Text())
	case len(s.DNS) > 0 || len(s.SearchDomains) > 0:
		return s.network(n).Text()
	}
	return ""
}

// sharesNetwork reports whether the Spec has network settings for all nodes.
func (s *Spec) sharesNetwork() bool {
	return s.Gateway != "" || len(s.DNS) > 0 || len(s.SearchDomains) > 0
}

// subnet returns the node's static address with its prefix length. The result is invalid if it has none.
func (n *Node) subnet() netip.Prefix {
	subnet, _ := netip.ParsePrefix(n.Address)
	return subnet
}

// ip returns the address of an appliance: its static one, or else the host that DHCP must assign. It is invalid for a name.
func (n *Node) ip() netip.Addr {
	if n.Address != "" {
		return n.subnet().Addr()
	}
	ip, _ := netip.ParseAddr(n.host())
	return ip
}

// sharesAddress reports whether one of two nodes has the other's address as its static address.
func (n *Node) sharesAddress(other Node) bool {
	hasStatic := n.subnet().IsValid() || other.subnet().IsValid()
	return hasStatic && n.ip() == other.ip()
}

// inheritNetwork gives a new node the gateway and the DNS servers of a node in the same subnet.
func (n *Node) inheritNetwork(others []Node) {
	i := slices.IndexFunc(others, func(other Node) bool { return other.subnet().Contains(n.subnet().Addr()) })
	if i < 0 {
		return
	}
	fill(&n.Gateway, others[i].Gateway)
	if len(n.DNS) == 0 {
		n.DNS = others[i].DNS
	}
}

// isHostName reports whether a host needs a DNS server.
func isHostName(host string) bool {
	_, err := netip.ParseAddr(host)
	return err != nil && validHost(host) && !loopback.Is(host)
}

// nodeNetwork checks the form of the network settings of appliance i.
func (c *checker) nodeNetwork(i int) {
	n := &c.s.Nodes[i]
	at := fmt.Sprintf("node[%d].", i)
	if n.Address == "" {
		if n.Gateway != "" || len(n.DNS) > 0 {
			c.fault(at+"address", "gateway and dns need a static address: set address, such as 10.0.0.5/24")
		}
		return
	}
	if !n.subnet().IsValid() || n.subnet().Addr().IsUnspecified() {
		c.fault(at+"address", "%v", volume.CheckAddress(n.Address))
	}
	c.gatewayAndDNS(at, n.Gateway, n.DNS)
}

// gatewayAndDNS checks the form of the fields that both the cluster and its nodes have. Their names start with at.
func (c *checker) gatewayAndDNS(at, gateway string, servers []string) {
	if gateway != "" && volume.CheckServer(gateway) != nil {
		c.fault(at+"gateway", "invalid address %q: use the IP address of the router", gateway)
	}
	for i, server := range servers {
		field := fmt.Sprintf("%sdns[%d]", at, i)
		if err := volume.CheckServer(server); err != nil {
			c.fault(field, "%v", err)
		} else if loopback.Is(server) {
			c.note(field, "%s is the appliance itself: use your network's name server, which \"resolvectl dns\" shows on Ubuntu", server)
		}
	}
}

// network checks the network settings of the whole cluster.
func (c *checker) network() {
	s := &c.s
	if !s.has(TargetAppliance) {
		if s.sharesNetwork() {
			c.fault("target", "only the target %s configures the network: choose it, or remove gateway, dns and search_domains", TargetAppliance)
		}
		return
	}

	c.gatewayAndDNS("", s.Gateway, s.DNS)
	for i, domain := range s.SearchDomains {
		if err := volume.CheckDomain(domain); err != nil {
			c.fault(fmt.Sprintf("search_domains[%d]", i), "%v", err)
		}
	}
	hasStatic := slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.Address != "" })
	if s.Gateway != "" && !hasStatic {
		c.fault("gateway", "a gateway needs static addresses: give each node's address with its prefix length, such as 10.0.0.5/24")
	}

	for _, conflict := range s.networkConflicts() {
		isTolerated := slices.ContainsFunc(c.tolerated, func(f Fault) bool { return f.Text == conflict.Text })
		if isTolerated {
			c.notes = append(c.notes, conflict)
		} else if !slices.Contains(c.faults, conflict) {
			c.faults = append(c.faults, conflict)
		}
	}
	c.noteNetwork()
}

// networkConflicts returns the addresses and gateways that are well-formed, but can't work.
// A text has no position of a node, so that it identifies its conflict after nodes were added or removed.
func (s *Spec) networkConflicts() (list Faults) {
	if len(s.Nodes) > maxNodes { // from a damaged manifest
		return nil
	}
	add := func(field string, err error) {
		if err != nil {
			list = append(list, Fault{field, err.Error()})
		}
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if slices.ContainsFunc(s.Nodes[:i], n.sharesAddress) {
			list = append(list, s.duplicateAddress(i))
		}
		if !n.subnet().IsValid() {
			continue
		}
		at := fmt.Sprintf("node[%d].", i)
		add(at+"address", volume.CheckAddress(n.Address))
		if n.Gateway != "" {
			add(at+"gateway", volume.CheckGateway(n.Gateway, n.Address))
		} else if s.Gateway != "" {
			add("gateway", volume.CheckGateway(s.Gateway, n.Address))
		}
	}
	return list
}

// duplicateAddress returns the fault of node i, whose address an earlier node has too.
func (s *Spec) duplicateAddress(i int) Fault {
	n := &s.Nodes[i]
	text := fmt.Sprintf("duplicate address %s: give node %.80s an address of its own", n.ip(), n.ID)
	return Fault{fmt.Sprintf("node[%d].address", i), text}
}

// noteNetwork says what the appliances expect from their network, and what they won't be able to reach.
func (c *checker) noteNetwork() {
	var withDHCP, withoutGateway, withoutDNS []string
	for i := range c.s.Nodes {
		n := &c.s.Nodes[i]
		if n.Address == "" && n.host() != "" {
			withDHCP = append(withDHCP, n.host())
		}
		if !n.subnet().IsValid() {
			continue
		}

		network, ip := c.s.network(n), n.subnet().Addr()
		gateway, _ := netip.ParseAddr(network.Gateway)
		lacksIPv4Route := network.Gateway == "" || gateway.Is6()
		if ip.Is4() && lacksIPv4Route { // IPv6 routers announce themselves
			withoutGateway = append(withoutGateway, n.ID)
		}
		if len(network.DNS) == 0 {
			withoutDNS = append(withoutDNS, n.ID)
		}
		if host, err := netip.ParseAddr(n.host()); err == nil && host != ip {
			const text = "node %s has the address %s, but clients and other nodes connect to %s: unless you use NAT, correct one of them"
			c.note(fmt.Sprintf("node[%d].hosts", i), text, n.ID, ip, host)
		}
	}

	if withDHCP != nil {
		const text = "you need a DHCP reservation for %s: for a static address instead, give it with its prefix length, such as 10.0.0.5/24"
		c.note("address", text, strings.Join(withDHCP, ", "))
	}
	if withoutGateway != nil {
		c.note("gateway", "without an IPv4 gateway, %s can reach only the local subnet", nodeList(withoutGateway))
	}
	if withoutDNS != nil {
		c.note("dns", "without a DNS server, %s can't find %s", nodeList(withoutDNS), c.s.needsDNS())
	}
}

// needsDNS describes the most important thing that the appliances look up by name.
func (s *Spec) needsDNS() string {
	switch {
	case len(s.Nodes) > 1 && slices.ContainsFunc(s.Nodes, func(n Node) bool { return isHostName(n.host()) }):
		return "other nodes by name, which keeps the cluster from working"
	case len(s.TimeServers) == 0 || slices.ContainsFunc(s.TimeServers, isHostName):
		return "the time servers, or any other host by name"
	}
	return "hosts by name, such as those for notifications"
}

// nodeList returns a phrase such as "nodes a, b".
func nodeList(ids []string) string {
	if len(ids) == 1 {
		return "node " + ids[0]
	}
	return "nodes " + strings.Join(ids, ", ")
}
