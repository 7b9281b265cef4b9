package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/bundle/description"
	"github.com/ticketing-io/ticketing/internal/bundle/revision"
)

// Source is the part of the nodes' admin API that Fetch needs.
type Source interface {
	// State is that of Cluster.
	State(ctx context.Context, id string) (api.Bundle, error)
	// Description returns the description that a node keeps.
	Description(ctx context.Context, id string) ([]byte, error)
}

// Fetched is the newest description of a cluster.
type Fetched struct {
	Data     []byte
	Revision revision.Revision
	From     string // the ID of the node that had it
	// Warnings give the reasons why a newer description could exist.
	Warnings []string
}

// Fetch returns a description that no reachable node is ahead of. It doesn't need a leader. known is the result of an earlier
// call for other nodes, or nil. The error is a *Problem.
//
// A member without an ID is only an address to start from. Its description may be outdated, but it lists the nodes to ask next.
func Fetch(ctx context.Context, source Source, members []config.Member, known *Fetched) (*Fetched, error) {
	all := survey(ctx, source.State, members)
	var nodes []Node
	var warnings []string
	for _, n := range all {
		switch {
		case n.Forbidden() != nil:
			message := "node " + cmp.Or(n.ID, n.Raft) + " refuses: " + n.Forbidden().Message
			return nil, &Problem{Node: n.ID, Message: message, Hint: n.Forbidden().Hint}
		case n.Err != nil:
			warnings = append(warnings, fmt.Sprintf("a node that didn't answer may have a newer revision: %v", n.Err))
		default:
			nodes = append(nodes, n)
		}
	}
	if nodes == nil {
		return nil, &Problem{
			Message: fmt.Sprintf("no node is reachable: %v", all[0].Err),
			Hint:    "Check that the nodes run, and that this machine may connect to their cluster ports. If they have moved, name one with --node.",
		}
	}

	slices.SortStableFunc(nodes, func(a, b Node) int { return cmp.Compare(b.Revision().Number, a.Revision().Number) })
	newest, err := fetchNewest(ctx, source, nodes, known)
	if err != nil {
		return nil, err
	}
	for _, n := range nodes {
		if n.ID == "" {
			continue
		}
		if err := n.checkNotAhead(newest.Revision); err != nil {
			return nil, err
		}
	}
	isConfirmed := slices.ContainsFunc(nodes, func(n Node) bool { return n.Revision().ID == newest.Revision.ID && n.State.Unconfirmed == "" })
	if !isConfirmed {
		warnings = append(warnings, "no node can confirm that this revision is the newest, as after a loss of data. "+
			"It may contain revoked credentials, so ask your colleagues for a newer bundle before you apply it")
	}
	newest.Warnings = warnings
	return &newest, nil
}

// fetchNewest returns the description of the first node's revision, unless known is as new. Any node with that revision may have it.
func fetchNewest(ctx context.Context, source Source, nodes []Node, known *Fetched) (Fetched, error) {
	isKnown := known != nil && known.Revision.Number >= nodes[0].Revision().Number
	if isKnown {
		return *known, nil
	}

	var failure error
	for _, n := range nodes {
		if n.Revision().ID != nodes[0].Revision().ID {
			continue
		}
		f, err := n.fetch(ctx, source)
		if err == nil {
			return f, nil
		}
		failure = cmp.Or(failure, err)
	}
	return Fetched{}, &Problem{
		Node: nodes[0].ID, Message: fmt.Sprintf("cannot get the description from node %s: %v", nodes[0].State.Node, failure),
		Hint: "The nodes need version 0.8.0 or later. Ask the admin who has the newest bundle to run: ticketing generate render DIR --apply",
	}
}

func (n *Node) fetch(ctx context.Context, source Source) (Fetched, error) {
	data, err := source.Description(ctx, n.ID)
	if err != nil {
		return Fetched{}, err
	}
	d, err := description.Parse(data)
	if err != nil {
		return Fetched{}, err
	}
	if !d.Revision.Descends(n.Revision()) { // an older installer leaves the file in place
		return Fetched{}, fmt.Errorf("it describes revision %s, but the node has %s", d.Revision, n.Revision())
	}
	return Fetched{Data: data, Revision: d.Revision, From: n.State.Node}, nil
}

// checkNotAhead returns a *Problem if the node has files or credentials that a revision lacks.
func (n *Node) checkNotAhead(described revision.Revision) error {
	has := n.Revision()
	switch {
	case n.State.TakenRevision > described.Number:
		const message = "node %s has the credentials of revision %d, but the newest reachable description is of revision %d"
		return &Problem{
			Node: n.ID, Message: fmt.Sprintf(message, n.State.Node, n.State.TakenRevision, described.Number),
			Hint: "It could bring back revoked credentials. Start the nodes that are down, or ask the admin who made that change to apply it again.",
		}
	case !has.IsZero() && !described.Descends(has):
		const message = "the nodes have different copies of the bundle: revision %s doesn't descend from revision %s of node %s"
		return &Problem{
			Node: n.ID, Message: fmt.Sprintf(message, described, has, n.State.Node),
			Hint: `Agree with your colleagues on one copy, run "ticketing apply" with it, and follow the advice.`,
		}
	}
	return nil
}
