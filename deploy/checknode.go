package deploy

import (
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

func (c *checker) node(i int) {
	n := &c.s.Nodes[i]
	at := func(field string) string { return fmt.Sprintf("node[%d].%s", i, field) }
	m := config.Member{ID: n.ID, Raft: "a:1", Client: "a:1"}
	if m.Validate() != nil || !validStart(n.ID) {
		c.fault(at("id"), "invalid ID %q: use 1 to %d letters, digits, dots, underscores and hyphens, starting with a letter or digit", n.ID, link.MaxID)
	}
	hasInvalidAddress := n.Address != "" && !n.subnet().IsValid() // on the Deploy page, a valid one becomes the host
	if len(n.Hosts) == 0 && !hasInvalidAddress {
		c.fault(at("hosts"), "no host: set the name or address at which clients and other nodes reach this node")
	}
	for j, host := range n.Hosts {
		c.host(at(fmt.Sprintf("hosts[%d]", j)), host)
	}
	for j, host := range n.SANs {
		c.host(at(fmt.Sprintf("sans[%d]", j)), strings.TrimPrefix(host, "*."))
	}
	if n.Listen != "" {
		isPublished := c.s.has(TargetCompose) && n.Listen == publishedOn
		if _, err := netip.ParseAddr(n.Listen); err != nil {
			c.fault(at("listen"), "invalid address %q: use an IP address of the machine, such as 10.0.0.1 or fd00::1", n.Listen)
		} else if loopback.Is(n.Listen) && !loopback.Is(n.host()) && !isPublished {
			c.fault(at("listen"), "listens only on %s: other machines can't reach it at %s", n.Listen, n.host())
		}
	}
	for _, p := range c.s.portsOf(n) {
		if p.port < 1 || p.port > 65535 {
			c.fault(at(p.field), "invalid port %d: use 1 to 65535", p.port)
		} else if p.port < 1024 && c.s.has(TargetDeb) {
			c.fault(at(p.field), "the package's service can't listen on port %d: use 1024 or higher", p.port)
		}
	}
	c.dataDir(at("data_dir"), n.DataDir)
	c.appliance(i)
	c.http(i)
}

// nodePort is a port with the name of its field.
type nodePort struct {
	field string
	port  int
}

func (s *Spec) portsOf(n *Node) []nodePort {
	list := []nodePort{{"client_port", n.ClientPort}, {"raft_port", n.RaftPort}, {"admin_port", n.AdminPort}}
	if s.HTTP {
		list = append(list, nodePort{"http_port", s.httpPort(n)})
	}
	return list
}

// unusableDirs are directories that systemd hides from the service, or that a reboot clears.
var unusableDirs = []string{"home", "root", "run", "tmp", "var/tmp", "dev", "proc", "sys"}

func (c *checker) dataDir(field, dir string) {
	switch {
	case plain(dir) != dir || len(dir) > maxPath || strings.ContainsAny(dir, "%#"):
		c.fault(field, "invalid path %q: use letters, digits, dots, hyphens, underscores and slashes", dir)
	case path.Clean(dir) != dir || dir == "/" || dir == "." || strings.HasPrefix(dir, ".."):
		c.fault(field, "invalid path %q: use a directory such as %s", dir, defaultDataDir)
	case !c.s.services():
	case !path.IsAbs(dir):
		c.fault(field, "a service needs an absolute path, such as %s", defaultDataDir)
	case slices.ContainsFunc(unusableDirs, func(folder string) bool { return strings.HasPrefix(dir+"/", "/"+folder+"/") }):
		c.fault(field, "the service can't store data in %s: use a directory such as %s", dir, defaultDataDir)
	case !c.s.has(TargetSystemd) && dir != defaultDataDir:
		c.fault(field, "the package's service stores its data in %s: use that, and mount other storage there", defaultDataDir)
	}
}

func (c *checker) host(field, host string) {
	ip, err := netip.ParseAddr(host)
	switch {
	case err == nil && ip.Zone() != "":
		c.fault(field, "invalid address %q: a zone has a meaning only on its own machine", host)
	case err == nil && (ip.IsUnspecified() || ip.IsMulticast()):
		c.fault(field, "invalid address %q: use the address of one machine", host)
	case err == nil:
	case strings.Contains(host, "://"):
		c.fault(field, "invalid host %q: use the host without the rest of the URL", host)
	case strings.Contains(host, "/") && c.s.has(TargetAppliance):
		c.fault(field, "invalid host %q: a node has one static address, and only its field address takes a prefix length", host)
	case !validHost(host):
		c.fault(field, "invalid host %q: use a host name or IP address, without port and brackets", host)
	}
}

// validHost reports whether a host name is valid for the server and can be written without quotes.
func validHost(host string) bool {
	return config.Member{ID: "a", Raft: host + ":1", Client: "a:1"}.Validate() == nil && plain(host) == host && !strings.ContainsAny(host, "_,=%#")
}

// clashes checks for duplicate IDs, for ports that are used twice, and for nodes on the same machine.
func (c *checker) clashes() {
	ids, addrs := map[string]int{}, map[string]string{}
	for i := range c.s.Nodes {
		n := &c.s.Nodes[i]
		if first, ok := ids[strings.ToLower(n.ID)]; ok {
			c.fault(fmt.Sprintf("node[%d].id", i), "duplicate ID %q: node[%d] has it too", n.ID, first)
		}
		ids[strings.ToLower(n.ID)] = i
		if c.s.has(TargetAppliance) {
			continue // its ports are fixed, so sharedMachines has the better advice
		}
		for j, host := range n.Hosts {
			for _, p := range c.s.portsOf(n) {
				if strings.EqualFold(host, "localhost") {
					host = "127.0.0.1"
				}
				addr := fmt.Sprint(canonical(host), " ", p.port)
				field := fmt.Sprintf("node[%d].%s", i, p.field)
				if other, ok := addrs[addr]; ok && other != field {
					c.fault(field, "port %d of %s is already used by %s", p.port, n.Hosts[j], other)
				}
				addrs[addr] = field
			}
		}
	}
	c.sharedMachines()
	c.loopbackPorts()
	if machines := c.machines(); len(c.s.Nodes) > 1 && machines == 1 && c.s.Nodes[0].host() != "" {
		c.note("node", "all nodes are on one machine: if it fails, the cluster fails")
	}
}

// sharedMachines checks nodes that run on the same machine.
func (c *checker) sharedMachines() {
	services, plain := c.s.services(), c.s.Target == ""
	for i := range c.s.Nodes {
		n := &c.s.Nodes[i]
		j := slices.IndexFunc(c.s.Nodes[:i], n.sharesMachine)
		switch {
		case j < 0:
		case n.sharesAddress(c.s.Nodes[j]):
			c.faults = append(c.faults, c.s.duplicateAddress(i))
		case services:
			c.fault(fmt.Sprintf("node[%d].hosts", i), "same machine as node[%d]: a machine can run only one node as a service", j)
		case c.s.has(TargetCompose):
			c.fault(fmt.Sprintf("node[%d].hosts", i), "same name as node[%d]: each container needs a name of its own", j)
		case plain && path.IsAbs(n.DataDir) && n.DataDir == c.s.Nodes[j].DataDir:
			c.fault(fmt.Sprintf("node[%d].data_dir", i), "same data directory as node[%d], which is on the same machine", j)
		}
	}
}

// sharesMachine reports whether two nodes run on the same machine.
func (n *Node) sharesMachine(other Node) bool {
	return slices.ContainsFunc(n.Hosts, func(host string) bool {
		return slices.ContainsFunc(other.Hosts, func(second string) bool { return machine(host) == machine(second) })
	})
}

// machine returns a key that is equal for hosts on the same machine, as far as their names show
// it.
func machine(host string) string {
	if loopback.Is(host) {
		return "localhost"
	}
	return canonical(host)
}

// canonical returns a host in the form in which hosts are compared.
func canonical(host string) string {
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.Unmap().String()
	}
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

func (c *checker) machines() int {
	hosts := map[string]bool{}
	for i := range c.s.Nodes {
		hosts[machine(c.s.Nodes[i].host())] = true
	}
	return len(hosts)
}

// container checks a node that runs in a container.
func (c *checker) container(target string, i int) {
	n := &c.s.Nodes[i]
	if !label().MatchString(n.ID) || len(c.s.Name)+1+len(n.ID) > maxLabel {
		c.fault(fmt.Sprintf("node[%d].id", i), "invalid ID %q for %s: use lower-case letters, digits and hyphens, and at most %d characters together with the cluster's name", n.ID, target, maxLabel-1)
	}
	if _, err := netip.ParseAddr(n.host()); target == TargetCompose && (err == nil || loopback.Is(n.host())) {
		c.fault(fmt.Sprintf("node[%d].hosts[0]", i), "%s connects containers by name: put a name such as %s first", target, n.ID)
	}
	if target == TargetKubernetes && n.ID == "nodes" {
		c.fault(fmt.Sprintf("node[%d].id", i), "reserved ID %q for %s: choose another", n.ID, target)
	}
	if !path.IsAbs(n.DataDir) {
		c.fault(fmt.Sprintf("node[%d].data_dir", i), "%s needs an absolute path, such as %s", target, defaultDataDir)
	}
	if target == TargetKubernetes && i > 0 && (n.ClientPort != c.s.Nodes[0].ClientPort || n.RaftPort != c.s.Nodes[0].RaftPort || n.AdminPort != c.s.Nodes[0].AdminPort || n.DataDir != c.s.Nodes[0].DataDir) {
		c.fault(fmt.Sprintf("node[%d].client_port", i), "%s needs the same ports and data directory on all nodes", target)
	}
}
