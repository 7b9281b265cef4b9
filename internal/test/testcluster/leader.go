package testcluster

import (
	"bufio"
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Leader waits until all running nodes reach one leader, and returns it. Frozen nodes don't count.
func (c *Cluster) Leader() (leader *Node) {
	c.t.Helper()
	testenv.Await(c.t, "a leader", func() bool {
		leader = c.agreedLeader()
		return leader != nil
	})
	return leader
}

// Follower returns a running node that is not the leader.
func (c *Cluster) Follower() *Node {
	c.t.Helper()
	leader := c.Leader()
	for _, n := range c.Nodes {
		if n != leader && n.Runs() {
			return n
		}
	}
	c.t.Fatal("no follower runs")
	return nil
}

// agreedLeader returns nil unless all running nodes can answer a request.
func (c *Cluster) agreedLeader() (leader *Node) {
	if c.bare {
		return c.namedLeader()
	}
	for _, n := range c.Running() {
		answer := n.Post("holders", `{"key": "any"}`)
		if answer.Status != http.StatusOK {
			return nil
		}
		if !answer.Forwarded {
			leader = n
		}
	}
	return leader
}

// namedLeader is agreedLeader without the HTTP API: it returns the running node that all running nodes name.
func (c *Cluster) namedLeader() (leader *Node) {
	named := map[string]bool{}
	for _, n := range c.Running() {
		addr := n.LeaderAddr()
		named[addr] = true
		if addr == n.Addr {
			leader = n
		}
	}
	if len(named) > 1 {
		return nil
	}
	return leader
}

// LeaderAddr returns the address to which the node sends a client of its lock port: its own if it leads or is a single
// server, and "" if it knows no leader or doesn't answer. It needs a cluster without TLS.
func (n *Node) LeaderAddr() string {
	c := n.cluster
	conn, err := c.hub.dial(context.Background(), "tcp", n.Addr)
	if err != nil {
		return ""
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(answerLimit))

	in := bufio.NewScanner(conn)
	in.Scan()
	nonce, err := wire.ParseChallenge(in.Bytes())
	if err != nil {
		return ""
	}
	digest := wire.Digest([]byte(c.Token()), nonce)
	conn.Write(append(digest[:], '\n')) // after an error, no frame comes
	if !in.Scan() {
		return ""
	}

	if in.Text() == "" {
		return n.Addr
	}
	addr, named := strings.CutPrefix(in.Text(), string(rune(wire.OpLeader)))
	if !named {
		return ""
	}
	return addr
}
