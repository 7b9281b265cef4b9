package coretest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// vacant is where the old address of a moved node leads.
const vacant = "nobody"

// move stops all nodes, gives some of them new addresses, and starts them. The cluster loses no entry, so all checks stay in
// force. It must begin a new life exactly if most voters have moved.
func (o *operator) move() error {
	var before lock.Identity
	err := o.command("read the identity", func(_ context.Context, r *replica.Replica) error {
		before = r.Identity()
		return nil
	})
	if err != nil {
		return err
	}
	nodes := o.c.existing()
	stopAll(nodes)
	// The manual asks for a healthy cluster, because the others would refuse a node that has missed the previous move.
	hasOutdatedNode := slices.ContainsFunc(nodes, func(n *Node) bool { return before.Supersedes(n.recordedLife()) })
	if hasOutdatedNode || !agreeOnVoters(nodes) {
		restartAll(nodes)
		return nil
	}

	o.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	moved := nodes[:1+o.random.IntN(len(nodes))]
	o.c.readdress(moved...)
	o.c.Network.events.count("moves to new addresses")
	for _, n := range nodes {
		n.restart()
		time.Sleep(anyScale(o.random, 4*time.Second))
	}

	var after lock.Identity
	err = o.change("see the new addresses stored", func(ctx context.Context, r *replica.Replica) error {
		if err := o.c.finishMove(ctx, r, nodes); err != nil {
			return err
		}
		after = r.Identity()
		return checkAddresses(r, nodes)
	})
	if err != nil {
		return err
	}
	needsNewLife := 2*len(moved) > len(nodes)
	if after.Supersedes(before) != needsNewLife {
		return fmt.Errorf("%d of %d voters have moved, and the identity %v has become %v", len(moved), len(nodes), before, after)
	}
	return nil
}

// readdress gives some nodes of a stopped cluster new addresses, and configures those on all nodes.
func (c *Cluster) readdress(moved ...*Node) {
	c.written.forget()
	for _, n := range moved {
		c.assign(n, fmt.Sprintf("%s.%d:5226", n.Name, time.Since(c.History.began)))
	}
	listAll(c.existing())
}

// assign gives a stopped node an address, and vacates its old one.
func (c *Cluster) assign(n *Node, address string) {
	c.Network.redirect(n.address(), vacant)
	n.movedTo.Store(&address)
	c.Network.redirect(address, n.raftAddr())
}

// newestConfiguration is the newest list of members that any node has written to its log, whether or not it was committed.
type newestConfiguration struct {
	mu          sync.Mutex
	term, index uint64
	servers     []raft.Server
}

// note records an entry if it is a newer configuration.
func (c *newestConfiguration) note(l *raft.Log) {
	c.mu.Lock()
	defer c.mu.Unlock()
	isNewer := l.Term > c.term || l.Term == c.term && l.Index > c.index
	if l.Type == raft.LogConfiguration && isNewer {
		c.term, c.index = l.Term, l.Index
		c.servers = raft.DecodeConfiguration(l.Data).Servers
	}
}

// forget drops the configuration, whose term may be from before a restore.
func (c *newestConfiguration) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.term, c.index, c.servers = 0, 0, nil
}

// hadBefore reports whether the configuration has an address, and was written before a term.
func (c *newestConfiguration) hadBefore(address string, term uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	hasAddress := slices.ContainsFunc(c.servers, func(s raft.Server) bool { return string(s.Address) == address })
	return hasAddress && c.term < term
}

// finishMove stores the last address of an interrupted move, as "ticketing apply" does in docs/operate/move-a-cluster.md.
//
// It acts only if an earlier leader has already written that address without committing it. In all other cases, the nodes
// must complete the move by themselves.
func (c *Cluster) finishMove(ctx context.Context, leader *replica.Replica, nodes []*Node) error {
	missing := unstoredNodes(leader, nodes)
	if len(missing) != 1 {
		return nil
	}
	last := missing[0]
	if !c.written.hadBefore(last.address(), leader.Status().Term) {
		return nil
	}
	c.Network.events.count("attempts to finish an interrupted move")
	return leader.AddMember(ctx, last.member())
}

// unstoredNodes returns the nodes whose present address a leader hasn't stored.
func unstoredNodes(leader *replica.Replica, nodes []*Node) []*Node {
	stored := leader.Status().VoterAddresses
	return slices.DeleteFunc(slices.Clone(nodes), func(n *Node) bool {
		return slices.Contains(stored, replica.Member{ID: n.Name, Raft: n.address()})
	})
}

// checkAddresses returns an error unless a leader has stored the present addresses of the nodes.
func checkAddresses(leader *replica.Replica, nodes []*Node) error {
	missing := unstoredNodes(leader, nodes)
	if len(missing) > 0 {
		return fmt.Errorf("%s is at %s, but the voters are %v", missing[0].Name, missing[0].address(), leader.Status().VoterAddresses)
	}
	return nil
}
