//go:build e2e

package librarytest

import (
	"errors"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// sharedName is in the certificates of all nodes of a testcluster.
const sharedName = "locks.example.com"

// sharedNameIPs have equally long prefixes in common with 127.0.0.1, so resolvers keep their order.
var sharedNameIPs = []string{"127.0.0.4", "127.0.0.5", "127.0.0.6"}

var hasMountNamespaces = sync.OnceValue(func() bool { return exec.Command("unshare", "--mount", "true").Run() == nil })

// withOwnHosts returns a library whose driver resolves sharedName, and never asks a name server.
func withOwnHosts(t *testing.T, l library) library {
	if !hasMountNamespaces() {
		return l // the cases that need the name are skipped
	}
	hosts := "127.0.0.1 localhost\n"
	for _, ip := range sharedNameIPs {
		hosts += ip + " " + sharedName + "\n"
	}
	dir := t.TempDir()
	save(t, dir, "hosts", hosts)
	save(t, dir, "nsswitch.conf", "hosts: files\n")
	const script = `for file in hosts nsswitch.conf; do mount --bind "$0/$file" "/etc/$file"; done; RESOLV_MULTI=on exec "$@"`
	l.command = slices.Concat([]string{"unshare", "--mount", "--propagation", "private", "sh", "-ec", script, dir}, l.command)
	return l
}

// prepareName sets up what the variable $name or $cluster stands for, and returns the case without that variable.
func (p *play) prepareName(played laneCase) laneCase {
	needsCluster := played.has("$cluster")
	if !needsCluster && !played.has("$name") {
		return played
	}
	if !hasMountNamespaces() {
		p.t.Skip("needs root and mount namespaces")
	}
	c, nodes := p.cluster, slices.Repeat(p.cluster.Nodes, len(sharedNameIPs))
	if needsCluster {
		c = testcluster.Start(p.t, testcluster.Options{TLS: true})
		leader := c.Leader()
		nodes = append(c.Running(leader), leader)
	}

	t := lasting{p.t, p.root} // the driver's client outlives the case
	port, httpPort := fmt.Sprint(":", testenv.FreePort(t)), fmt.Sprint(":", testenv.FreePort(t))
	addresses := make([]namedAddress, len(nodes))
	for i, n := range nodes {
		addresses[i].open(t, sharedNameIPs[i]+port, n.Addr)
		addresses[i].open(t, sharedNameIPs[i]+httpPort, n.HTTP)
	}
	first := &addresses[0]
	p.ownSteps = map[string]runnerStep{
		"address refuse": silent(func(*play, string) { first.refuse() }),
		"address drop":   silent(func(*play, string) { first.drop(t) }),
		"follower kill": silent(func(*play, string) {
			first.refuse()
			nodes[0].Kill()
		}),
	}
	if needsCluster {
		p.t.Cleanup(func() { // other tests may get the ports of these nodes
			for i := range addresses {
				addresses[i].refuse()
			}
		})
	}
	file := saveTLSClientFile(p.root, sharedName+port, sharedName+httpPort, load(p.t, c.CAFile), c.Token())
	return played.with("$name", file).with("$cluster", file)
}

// namedAddress is one IP address of sharedName, which leads to one node.
type namedAddress struct {
	route     route
	listeners []*net.TCPListener
}

func (a *namedAddress) open(t testing.TB, addr, node string) {
	var config net.ListenConfig
	config.SetMultipathTCP(false) // such a socket can't have a filter
	listener, err := config.Listen(t.Context(), "tcp", addr)
	check(t, err)
	a.listeners = append(a.listeners, listener.(*net.TCPListener))
	acceptFrom(t, listener, func(client net.Conn) { a.route.forward(client, node) })
}

func (a *namedAddress) refuse() {
	for _, listener := range a.listeners {
		listener.Close()
	}
}

// drop silences the open connections, and makes the kernel discard the packets of new ones.
func (a *namedAddress) drop(t testing.TB) {
	mend := a.route.cut()
	t.Cleanup(mend)
	discardAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	for _, listener := range a.listeners {
		socket, err := listener.SyscallConn()
		check(t, err)
		var filterErr error
		err = socket.Control(func(fd uintptr) {
			filterErr = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, discardAll)
		})
		check(t, errors.Join(err, filterErr))
	}
}
