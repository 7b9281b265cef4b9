package testcluster

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// subnet is the start of the hosts' addresses. It has no route to or from the machine's own network.
const subnet = "10.77.0."

// host is a network namespace that lasts until the test ends. A nil host is the machine itself.
type host struct {
	t         testing.TB
	ip        string
	namespace *os.File
}

func newHost(t testing.TB, number int) *host {
	need.Tool(t, "ip")
	namespace, err := newNamespace()
	if err != nil {
		t.Skipf("needs root and network namespaces: %v", err)
	}
	t.Cleanup(func() { namespace.Close() })
	return &host{t: t, ip: fmt.Sprint(subnet, number), namespace: namespace}
}

// newHub returns the host that has the bridge between all others.
func newHub(t testing.TB) *host {
	hub := newHost(t, 254)
	hub.configure("link", "add", "eth0", "type", "bridge")
	hub.bringUp()
	return hub
}

// attach returns a new host on the bridge of a hub.
func (h *host) attach(number int) *host {
	added := newHost(h.t, number)
	port := fmt.Sprint("port", number)
	namespace := fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), added.namespace.Fd())
	h.configure("link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", namespace)
	h.configure("link", "set", port, "master", "eth0", "up")
	added.bringUp()
	return added
}

func (h *host) bringUp() {
	h.configure("address", "add", h.ip+"/24", "dev", "eth0")
	h.configure("link", "set", "eth0", "up")
	h.configure("link", "set", "lo", "up")
}

// configure runs the program ip in the namespace. It panics for a nil host, and so never changes the machine.
func (h *host) configure(args ...string) {
	h.t.Helper()
	var out []byte
	err := inNamespace(h.namespace, func() (err error) {
		out, err = exec.Command("ip", args...).CombinedOutput()
		return err
	})
	if err != nil {
		h.t.Fatalf("ip %v: %v\n%s", args, err, out)
	}
}

// do calls f. The sockets and processes that f itself creates belong to the host.
func (h *host) do(f func() error) error {
	if h == nil {
		return f()
	}
	return inNamespace(h.namespace, f)
}

func (h *host) dial(ctx context.Context, network, addr string) (conn net.Conn, err error) {
	err = h.do(func() (err error) {
		conn, err = new(net.Dialer).DialContext(ctx, network, addr)
		return err
	})
	return conn, err
}

// Cut drops all packets between the node and the others. Clients still reach all of them. It needs Options.Hosts.
func (n *Node) Cut(others ...*Node) { n.blackhole("add", others) }

// Heal ends a Cut.
func (n *Node) Heal(others ...*Node) { n.blackhole("delete", others) }

func (n *Node) blackhole(change string, others []*Node) {
	for _, other := range others {
		n.host.configure("route", change, "blackhole", other.host.ip)
		other.host.configure("route", change, "blackhole", n.host.ip)
	}
}
