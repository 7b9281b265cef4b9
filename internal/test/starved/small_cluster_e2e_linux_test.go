//go:build e2e

package starved

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// smallCluster has three nodes with TLS and the default timers, each in a control group.
type smallCluster struct {
	*testcluster.Cluster
	b      *testing.B
	env    []string // of a client
	groups []group
}

func startSmallCluster(b *testing.B, program string, flags ...string) *smallCluster {
	c := &smallCluster{b: b}
	for range 3 {
		c.groups = append(c.groups, newGroup(b)) // first, so that the nodes end before their groups are removed
	}
	options := testcluster.Options{TLS: true, ProductionTimers: true, Prebuilt: program, Flags: flags}
	c.Cluster = testcluster.New(b, options)
	var addrs, urls []string
	for i, n := range c.Nodes {
		n.Wrapper = c.groups[i].wrapper()
		addrs, urls = append(addrs, n.Addr), append(urls, n.URL)
	}
	c.Start()
	c.env = trustingEnv(b, c.Cluster, addrs, urls)
	return c
}

// limit gives the nodes a CPU limit, which NODE_CORES can replace.
func (c *smallCluster) limit(cores float64) {
	cores = setting(c.b, "NODE_CORES", fmt.Sprint(cores), parseFloat)
	for _, g := range c.groups {
		g.limit(cores)
	}
}

// term returns the leader's term, which rises with each election, whether or not that finds a leader.
func (c *smallCluster) term() (term uint64) {
	for term == 0 {
		term = c.Leader().State().Term
	}
	return term
}

// stepDowns returns how often the other nodes have given up their leadership because their leader lease ran out.
func (c *smallCluster) stepDowns(except *testcluster.Node) (count int) {
	for _, n := range c.Running(except) {
		count += strings.Count(n.Log(), "lost contact with the majority of the voters")
	}
	return count
}
