package coretest

import (
	"context"
	"fmt"
	"slices"
	"time"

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
	if !agreeOnVoters(nodes) {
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
	err = o.change("see the new addresses stored", func(_ context.Context, r *replica.Replica) error {
		after = r.Identity()
		return checkAddresses(r, nodes)
	})
	if err != nil {
		return err
	}
	needsNewLife := 2*len(moved) > len(nodes) && before != lock.Identity{}
	if after.Supersedes(before) != needsNewLife {
		return fmt.Errorf("%d of %d voters have moved, and the identity %v has become %v", len(moved), len(nodes), before, after)
	}
	return nil
}

// readdress gives some nodes of a stopped cluster new addresses, and configures those on all nodes.
func (c *Cluster) readdress(moved ...*Node) {
	for _, n := range moved {
		c.Network.redirect(n.address(), vacant)
		n.movedTo.Store(new(fmt.Sprintf("%s.%d:5226", n.Name, time.Since(c.History.began))))
		c.Network.redirect(n.address(), n.raftAddr())
	}
	listAll(c.existing())
}

// checkAddresses returns an error unless a leader has stored the present addresses of the nodes.
func checkAddresses(leader *replica.Replica, nodes []*Node) error {
	stored := leader.Status().VoterAddresses
	for _, n := range nodes {
		if !slices.Contains(stored, replica.Member{ID: n.Name, Raft: n.address()}) {
			return fmt.Errorf("%s is at %s, but the voters are %v", n.Name, n.address(), stored)
		}
	}
	return nil
}
