package coretest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

const (
	// readyTimeout is how long a client waits for the ready frame.
	readyTimeout = 2 * time.Second
	// dialPause is the minimum pause before a client tries another node. The maximum is twice as long.
	dialPause = 20 * time.Millisecond
)

// Client runs one operation at a time. It follows the leader as described in client/DESIGN.md,
// section 6: it sends requests only to a node that has named itself as the leader.
type Client struct {
	Number  int
	cluster *Cluster
	random  *rand.Rand
	conn    *conn
	next    string // the node to try first
}

// NewClient returns a client that is not connected yet. Call Close when done.
func (c *Cluster) NewClient(number int) *Client {
	return &Client{Number: number, cluster: c, random: rand.New(rand.NewPCG(c.config.Seed, 1000+uint64(number)))}
}

// Acquire acquires a key, and returns the finished operation. If ctx ends while the acquire waits, the
// client disconnects, and the outcome is unknown. If no node serves before ctx ends, Acquire returns nil.
func (c *Client) Acquire(ctx context.Context, key string, wait, lease time.Duration) *Operation {
	return c.do(ctx, &Operation{Client: c.Number, Key: key, Wait: wait, Lease: lease})
}

// AcquireOrCancel is like Acquire, but if ctx ends, it cancels the acquire and waits for the node's answer.
func (c *Client) AcquireOrCancel(ctx context.Context, key string, wait, lease time.Duration) *Operation {
	o := &Operation{Client: c.Number, Key: key, Wait: wait, Lease: lease}
	conn := c.connect(ctx)
	if conn == nil {
		return nil
	}
	decided := conn.send(o)
	select {
	case <-decided:
	case <-ctx.Done():
		conn.cancel(o)
		<-decided
	}
	return o
}

// Renew renews a grant.
func (c *Client) Renew(ctx context.Context, key string, token uint64, lease time.Duration) *Operation {
	return c.do(ctx, &Operation{Client: c.Number, Key: key, Token: token, Lease: lease})
}

// Release releases a grant.
func (c *Client) Release(ctx context.Context, key string, token uint64) *Operation {
	return c.do(ctx, &Operation{Client: c.Number, Key: key, Token: token})
}

func (c *Client) do(ctx context.Context, o *Operation) *Operation {
	conn := c.connect(ctx)
	if conn == nil {
		return nil
	}
	select {
	case <-conn.send(o):
	case <-ctx.Done():
		c.Leave()
	}
	return o
}

// Leave closes the connection. Operations without an answer end as unknown, and the client's waiter
// leaves its queue.
func (c *Client) Leave() {
	if c.conn != nil {
		c.conn.close()
		c.conn = nil
	}
}

// Close closes the client.
func (c *Client) Close() { c.Leave() }

// connect returns a connection to a node that has named itself as the leader, or nil if ctx ends first.
func (c *Client) connect(ctx context.Context) *conn {
	for ctx.Err() == nil {
		if c.conn != nil {
			if c.connectedToLeader(ctx) {
				return c.conn
			}
			c.Leave()
		}
		n := c.cluster.Node(c.next)
		if n == nil {
			n = pick(c.random, c.cluster.Nodes())
		}
		c.next = ""
		conn, err := dial(n, fmt.Sprintf("client %d", c.Number))
		if err == nil {
			c.conn = conn
			if c.connectedToLeader(ctx) {
				return conn
			}
			c.Leave()
		}
		pause(ctx, dialPause+time.Duration(c.random.Int64N(int64(dialPause))))
	}
	return nil
}

// connectedToLeader reports whether the connected node names itself as the leader. If it names
// another node, the client tries that one next.
func (c *Client) connectedToLeader(ctx context.Context) bool {
	timer := time.NewTimer(readyTimeout)
	defer timer.Stop()
	for {
		leader, next := c.conn.leaderAddrs()
		if c.conn.hasEnded() {
			c.next = next
			return false
		}
		switch leader {
		case c.conn.run.node.clientAddr():
			return true
		case "":
		default:
			c.next = leader
			return false
		}
		select {
		case <-c.conn.leaderChanged:
		case <-c.conn.ended:
		case <-timer.C:
			return false
		case <-ctx.Done():
			return false
		}
	}
}

func pause(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
