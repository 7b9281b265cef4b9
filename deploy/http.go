package deploy

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

const httpSetting = "http.listen"

// httpPort returns a node's port for the HTTP API, or 0 if that is off. The default follows the client port, so
// that nodes on one machine differ.
func (s *Spec) httpPort(n *Node) int {
	if !s.HTTP {
		return 0
	}
	return cmp.Or(n.HTTPPort, n.ClientPort+config.DefaultHTTPPort-wire.DefaultPort)
}

// httpHost returns the name of the Kubernetes service that leads to any ready node.
func (s *Spec) httpHost() string { return s.Name + "-http." + s.Namespace + ".svc" }

// httpURLs returns the addresses of the HTTP API, or nil if that is off.
func (s *Spec) httpURLs() (urls []string) {
	if !s.HTTP {
		return nil
	}
	scheme := "https://"
	if s.ClientTLS.Mode == TLSOff {
		scheme = "http://"
	}
	if s.has(TargetKubernetes) {
		return []string{scheme + net.JoinHostPort(s.httpHost(), strconv.Itoa(s.httpPort(&s.Nodes[0])))}
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		urls = append(urls, scheme+joinPort(s.publicHost(n), s.httpPort(n)))
	}
	return urls
}

// http checks the HTTP API of node i.
func (c *checker) http(i int) {
	n := &c.s.Nodes[i]
	port, field := c.s.httpPort(n), fmt.Sprintf("node[%d].http_port", i)
	switch {
	case !c.s.HTTP:
		if n.HTTPPort != 0 {
			c.note(field, "has no effect without http = true")
		}
	case c.s.ClientTLS.Mode == TLSOff && (c.s.inPods() || c.s.onLoopback() || !loopback.Is(n.listenOn(port))):
		if !slices.ContainsFunc(c.faults, func(f Fault) bool { return f.Field == "http" }) {
			c.fault("http", "each HTTP request contains its client token, so other machines need TLS: change client_tls.mode")
		}
	case c.s.has(TargetAppliance) && port != config.DefaultHTTPPort:
		c.fault(field, "the appliance's firewall admits the HTTP API only on port %d: remove the port", config.DefaultHTTPPort)
	case c.s.inPods() && port != c.s.httpPort(&c.s.Nodes[0]):
		c.fault(field, "%s needs the same ports on all nodes", TargetKubernetes)
	case c.s.inPods() && n.ID == "http":
		c.fault(fmt.Sprintf("node[%d].id", i), "reserved ID %q for %s: choose another", n.ID, TargetKubernetes)
	}
}
