package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A node keeps the members that an apply brings in its data directory. If it loses that, it returns to the members of its
// installation, and may wait for one that was replaced long ago. So an apply restarts such nodes, after it has sent their files.
//
// The members that a node gives up may still be running, cut off from it. If they could be a majority, the empty nodes would
// start a second cluster. Only an admin can rule that out, so an apply doesn't restart such a node.

// errOutdatedFounders is the reason for a missing leader if all nodes are empty, and some have other members than the bundle.
var errOutdatedFounders = errors.New("the nodes are empty, and some have an outdated list of members")

// isFounder reports whether a node is known to be empty, and not in a cluster yet.
func (n *Node) isFounder() bool { return n.Err == nil && len(n.State.Founders) > 0 }

func areFounders(nodes []Node) bool {
	return !slices.ContainsFunc(nodes, func(n Node) bool { return !n.isFounder() })
}

// AwaitsRestore reports whether all nodes are empty, although the cluster has served before.
func (p *Plan) AwaitsRestore() bool {
	return areFounders(p.Nodes) && slices.ContainsFunc(p.Nodes, func(n Node) bool { return n.State.LostData })
}

// founders returns the bundle's nodes in the form of api.Bundle.Founders.
func (b *Bundle) founders() map[string]string {
	addresses := map[string]string{}
	for _, m := range b.Nodes {
		addresses[m.ID] = m.Raft
	}
	return addresses
}

// isOutdated reports whether an empty node would start a cluster with other members than the bundle has.
func (b *Bundle) isOutdated(n Node) bool { return !maps.Equal(n.State.Founders, b.founders()) }

// givenUp returns the members of an empty node that the bundle lacks, or has at another address.
func (b *Bundle) givenUp(n *Node) (members []string) {
	current := b.founders()
	for _, id := range slices.Sorted(maps.Keys(n.State.Founders)) {
		if address := n.State.Founders[id]; address != current[id] {
			members = append(members, id+" at "+address)
		}
	}
	return members
}

// restartFounders adds the steps that let empty nodes use the bundle's members and settings. They grant nothing, so they need no turns.
func (p *Plan) restartFounders(b *Bundle) {
	for _, n := range p.Nodes {
		givenUp := b.givenUp(&n)
		keepsMajority := 2*len(givenUp) < len(n.State.Founders)
		switch {
		case !keepsMajority:
			p.Obstacles = append(p.Obstacles, Problem{
				Node:    n.ID,
				Message: fmt.Sprintf("node %s has no data, and waits for former members: %s", n.ID, strings.Join(givenUp, ", ")),
				Hint: "Make sure that the former members are stopped for good, or two clusters could grant the same locks.\n" +
					"Then restart the node on its machine, and apply again:\n" + b.Restart(n.Member),
			})
		case b.isOutdated(n) || n.needsRestart():
			p.add(Restart, n.ID)
		}
	}
}

// restartFounder restarts an empty node, and returns when it answers again. It leaves a node alone that has got into a cluster.
func (r *Rollout) restartFounder(ctx context.Context, n *Node) error {
	err := r.retry(ctx, patience, func() error {
		state, err := r.Cluster.State(ctx, n.ID)
		switch {
		case err != nil:
			return err
		case state.Start != n.State.Start:
			return nil // another operator has restarted it, or an earlier attempt whose answer was lost
		case len(state.Founders) == 0:
			return final{errNoRestartNeeded}
		}
		return r.Cluster.Restart(ctx, n.ID)
	})
	if err != nil {
		return err
	}
	return r.awaitNewProcess(ctx, n)
}

// noLeaderHint says what to do if no leader answers. The advice of an empty node is to apply, so it must not refer back to that.
func (p *Plan) noLeaderHint() string {
	var lost, others []string
	for _, n := range p.Nodes {
		if n.State.LostData {
			lost = append(lost, n.ID)
		} else if n.Err == nil && !n.isFounder() {
			others = append(others, n.ID)
		}
	}

	switch {
	case areFounders(p.Nodes):
		return "The nodes are empty, and start their cluster when they reach each other. Check DNS and the firewall between them:\n" +
			`"ticketing status" on each node names the members that it can't reach. Then apply again.`
	case lost != nil && others != nil:
		return fmt.Sprintf("Only some nodes have lost their data: %s. If a mount is missing there, mount it and restart them.\n"+
			"Otherwise, stop them, and recover the cluster from the others (%s): ticketing help recover",
			strings.Join(lost, ", "), strings.Join(others, ", "))
	case lost != nil:
		return "The nodes that answer have lost their data. Start or replace the others, and apply again."
	}
	return `Run "ticketing status" on a node, and follow its advice. Then apply again.`
}
