package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

// Source is the part of the nodes' admin API that Fetch needs.
type Source interface {
	// State is that of Cluster.
	State(ctx context.Context, id string) (apitypes.Bundle, error)
	// Description returns the description that a node keeps.
	Description(ctx context.Context, id string) ([]byte, error)
}

// Fetched is the newest description of a cluster.
type Fetched struct {
	Data     []byte
	Revision revision.Revision
	From     string // the ID of the node that had it
	// Overruled has the encoded revisions of the nodes whose copy of the bundle conflicts with the preferred one.
	Overruled [][]byte
	// Warnings give the reasons why a newer description could exist.
	Warnings []string
}

// Fetch finds a cluster's newest description. It doesn't need a leader.
type Fetch struct {
	Source Source
	// Members are the nodes to ask. One without an ID is only an address to start from: its description may be outdated,
	// but it lists the nodes to ask next.
	Members []config.Member
	// Prefer is the ID of the node that wins if the nodes have conflicting copies of the bundle. Without it, that is an error.
	// It also overrules a revision of which the reachable nodes have only the credentials.
	Prefer string
	// Known is the result for other Members, or nil.
	Known *Fetched
}

// Run returns a description that no reachable node is ahead of. Its error is a *Problem.
func (f Fetch) Run(ctx context.Context) (*Fetched, error) {
	nodes, warnings, err := f.reachable(ctx)
	if err != nil {
		return nil, err
	}
	if nodes[0].ID == "" {
		return f.fetchRevision(ctx, nodes, nodes[0].Revision())
	}

	newest, err := f.newest(nodes)
	if err != nil {
		return nil, err
	}
	fetched, err := f.fetchRevision(ctx, nodes, newest)
	if err != nil {
		return nil, err
	}
	for _, n := range nodes {
		own := n.CredentialRevision()
		conflicts := !own.IsZero() && !fetched.Revision.Descends(own)
		hasLater := n.State.TakenRevision > max(fetched.Revision.Number, nodes[0].Revision().Number)
		knowsTaken := own.ID != n.Revision().ID
		if knowsTaken {
			hasLater = revision.Follows(own, fetched.Revision)
		}
		hasFiles := func(other Node) bool { return other.Revision().Descends(own) }
		mayBeLost := hasLater && !slices.ContainsFunc(nodes, hasFiles)
		switch {
		case mayBeLost && f.Prefer == "":
			return nil, n.lostDescriptionProblem(fetched)
		case hasLater && !mayBeLost:
			return nil, n.newerCredentialsProblem(fetched)
		case conflicts && f.Prefer == "":
			return nil, n.conflictProblem(fetched)
		case conflicts:
			fetched.Overruled = append(fetched.Overruled, own.Encode())
		}
	}

	confirms := func(n Node) bool { return fetched.Revision.Descends(n.Revision()) && n.State.Unconfirmed == "" }
	if !slices.ContainsFunc(nodes, confirms) {
		warnings = append(warnings, "no node can confirm that this revision is the newest, as after a loss of data. "+
			"It may contain revoked credentials, so ask your colleagues for a newer bundle before you apply it")
	}
	fetched.Warnings = warnings
	return fetched, nil
}

// reachable returns the nodes that answer, with the highest revision first, and a warning for each other one.
func (f Fetch) reachable(ctx context.Context) (nodes []Node, warnings []string, err error) {
	all := Survey(ctx, f.Source.State, f.Members)
	for _, n := range all {
		switch {
		case n.Forbidden() != nil:
			message := "node " + cmp.Or(n.ID, n.Raft) + " refuses: " + n.Forbidden().Message
			return nil, nil, &Problem{Node: n.ID, Message: message, Hint: n.Forbidden().Hint}
		case n.Err != nil:
			warnings = append(warnings, fmt.Sprintf("a node that didn't answer may have a newer revision: %v", n.Err))
		default:
			nodes = append(nodes, n)
		}
	}
	if nodes == nil {
		hint := "Check that the nodes run, and that this machine may connect to them. If they have moved, name one with --node."
		if all[0].Distrusts() {
			hint = fmt.Sprintf("Check that this is the node's cluster port, which is %d by default.\n", config.DefaultClusterPort) +
				"If a colleague has replaced the cluster CA, ask for your new files, and name them with --cert, --key and --ca."
		}
		return nil, nil, &Problem{Message: fmt.Sprintf("no node is reachable: %v", all[0].Err), Hint: hint}
	}
	slices.SortStableFunc(nodes, func(a, b Node) int { return cmp.Compare(b.Revision().Number, a.Revision().Number) })
	return nodes, warnings, nil
}

// newest returns the highest revision that descends from the preferred node's. So preferring an outdated node undoes nothing.
func (f Fetch) newest(nodes []Node) (revision.Revision, error) {
	if f.Prefer == "" {
		return nodes[0].Revision(), nil
	}
	i := slices.IndexFunc(nodes, func(n Node) bool { return n.ID == f.Prefer })
	if i < 0 || nodes[i].Revision().IsZero() {
		return revision.Revision{}, &Problem{Message: fmt.Sprintf("no node %q has reported a revision", f.Prefer), Hint: "Prefer another node."}
	}
	preferred := nodes[i].CredentialRevision()
	for _, n := range nodes {
		if n.Revision().Descends(preferred) {
			return n.Revision(), nil
		}
	}
	return preferred, nil
}

// fetchRevision returns the description of a revision or a later one. It tries each node that has that revision,
// and those that have taken later credentials, because the console stores its description on all nodes before it updates one.
func (f Fetch) fetchRevision(ctx context.Context, nodes []Node, wanted revision.Revision) (*Fetched, error) {
	var best *Fetched
	if f.Known != nil && f.Known.Revision.Descends(wanted) {
		best = &Fetched{Data: f.Known.Data, Revision: f.Known.Revision, From: f.Known.From}
	}
	problem := &Problem{
		Hint: "Ask the admin who has the newest bundle to run: ticketing generate render DIR --apply\n" +
			`If that bundle is lost, see "Apply refuses or stops" in the manual.`,
	}
	for _, n := range nodes {
		hasWanted := best == nil && (n.Revision().ID == wanted.ID || n.CredentialRevision().ID == wanted.ID)
		mayHaveLater := best != nil && n.State.TakenRevision > best.Revision.Number
		if !hasWanted && !mayHaveLater {
			continue
		}
		fetched, err := n.fetch(ctx, f.Source)
		if err != nil {
			problem.Node, problem.Message = n.ID, fmt.Sprintf("cannot get the description from node %s: %v", n.State.Node, err)
		} else if best == nil || fetched.Revision.Descends(best.Revision) {
			best = fetched
		}
	}
	if best == nil {
		return nil, problem
	}
	return best, nil
}

func (n *Node) fetch(ctx context.Context, source Source) (*Fetched, error) {
	data, err := source.Description(ctx, n.ID)
	if err != nil {
		return nil, err
	}
	d, err := description.Parse(data)
	if err != nil {
		return nil, err
	}
	if !d.Revision.Descends(n.Revision()) { // an older installer leaves the file in place
		return nil, fmt.Errorf("it describes revision %s, but the node has %s", d.Revision, n.Revision())
	}
	return &Fetched{Data: data, Revision: d.Revision, From: n.State.Node}, nil
}

func (n *Node) newerCredentialsProblem(f *Fetched) *Problem {
	const message = "node %s has the credentials of revision %d, but the newest reachable description is of revision %d"
	return &Problem{
		Node: n.ID, Message: fmt.Sprintf(message, n.ID, n.State.TakenRevision, f.Revision.Number),
		Hint: "It could bring back revoked credentials. Start the nodes that are down, or ask the admin who made that change to apply it again.",
	}
}

// lostDescriptionProblem is newerCredentialsProblem if no reachable node has the files of those credentials.
func (n *Node) lostDescriptionProblem(f *Fetched) *Problem {
	p := n.newerCredentialsProblem(f)
	p.Hint += "\nIf those nodes are lost, update your bundle in one of these ways, and run ticketing apply DIR.\n" +
		"With a download of that revision: ticketing generate pull DIR --from FILE\n" +
		"Otherwise, run this, and repeat every revocation that it lacks: ticketing generate pull DIR --prefer " + n.ID
	return p
}

func (n *Node) conflictProblem(f *Fetched) *Problem {
	const message = "the nodes have conflicting copies of the bundle: node %s has revision %s, and node %s has %s"
	return &Problem{
		Node: n.ID, Message: fmt.Sprintf(message, f.From, f.Revision, n.ID, n.CredentialRevision()),
		Hint: fmt.Sprintf("Choose one by adding --prefer %s or --prefer %s. That shows what the other copy would lose.", f.From, n.ID),
	}
}
