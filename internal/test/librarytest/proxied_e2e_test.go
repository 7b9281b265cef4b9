//go:build e2e && unix

package librarytest

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// In seconds: the lease that must survive a frozen node, and the wait that must get a free key.
const frozenLease, frozenWait = 10, "wait=3"

func TestLibrariesThroughProxies(t *testing.T) {
	t.Parallel()
	throughProxies(t, testcluster.Proxies, func(_ *testcluster.Cluster, s *rivalry) { s.pause() })
}

func TestTimingLibrariesPassAFrozenNodeThroughProxies(t *testing.T) {
	t.Parallel()
	proxies := testcluster.Proxies
	if testing.Short() {
		proxies = proxies[:1]
	}
	throughProxies(t, proxies, func(c *testcluster.Cluster, s *rivalry) {
		s.frozenNode(c, "follower", c.Follower())
		s.frozenNode(c, "leader", c.Leader())
	})
}

// throughProxies lets the libraries hand over a lock through each proxy, and then disturbs them. They know only the
// address of a proxy from docs/operate/reverse-proxy.md. Go and Rust pass it in TCP mode.
func throughProxies(t *testing.T, proxies []string, disturb func(*testcluster.Cluster, *rivalry)) {
	libraries := buildLibraries(t)
	for _, program := range proxies {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			c := testcluster.Start(t, testcluster.Options{TLS: true, ProductionTimers: true})
			env := append(os.Environ(), c.StartProxy(program).Env...)
			s := startRivalry(t, libraries, env, env)
			s.ask("plain", scenarioLongLease)
			s.queue()
			s.handOver()
			disturb(c, s)
		})
	}
}

// frozenNode freezes a node for longer than the lease of the first of each pair. Meanwhile, the second gets free
// keys within a short wait, and then waits for the first.
func (s *rivalry) frozenNode(c *testcluster.Cluster, step string, n *testcluster.Node) {
	s.ask(step, frozenLease)
	for _, p := range s.pairs {
		p.token = p.first.held(0)
	}
	n.Freeze()
	leaseOver := time.After((frozenLease + 1) * time.Second)
	c.Leader() // the short wait is for passing the node, and not for an election

	for round := range c.Nodes { // so that the proxy's turn comes to the frozen node
		for _, p := range s.pairs {
			p.second.hold(fmt.Sprint(p.key, "/free-", round), scenarioLongLease, frozenWait)
		}
		for _, p := range s.pairs {
			p.second.held(0)
			p.second.release()
		}
	}
	for _, p := range s.pairs {
		p.second.hold(p.key, scenarioLongLease)
	}
	<-leaseOver
	s.handOver()
	n.Thaw()
	c.Leader()
}
