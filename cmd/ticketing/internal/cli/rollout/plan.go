package rollout

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

// Action is the kind of a Step.
type Action string

// The actions.
const (
	Update  Action = "update"  // send a node its files
	Restart Action = "restart" // for settings that need it
	Add     Action = "add"     // as a non-voter
	Move    Action = "move"    // tell the cluster a member's new address
	Promote Action = "promote"
	Remove  Action = "remove"
)

// Step is one action on one node.
type Step struct {
	Action Action `json:"action"`
	Node   string `json:"node"`
}

// Plan is the result of Prepare.
type Plan struct {
	Nodes   []Node            // of the bundle, ordered by ID
	Members []apitypes.Member // nil if no leader answered
	Steps   []Step            // in their order
	// Refusals forbid all steps.
	Refusals []Problem
	// Obstacles allow the steps, but the cluster won't match the bundle afterwards. An unreachable node must not
	// keep the others from revoking a token.
	Obstacles []Problem
	// Warnings name the new certificates that clients may reject.
	Warnings []string
	// ShutOut has the parts of the change that shut out clients, and Affected the connections whose token it revokes.
	// With AffectedUnknown, both may lack clients.
	ShutOut         []Exclusion
	Affected        []Connection
	AffectedUnknown bool

	noLeader error
}

// Reachable returns the number of the bundle's nodes that have answered.
func (p *Plan) Reachable() (count int) {
	for _, n := range p.Nodes {
		if n.Err == nil {
			count++
		}
	}
	return count
}

// IsNew reports whether the leader doesn't know a node as a member.
func (p *Plan) IsNew(id string) bool { return p.Members != nil && members(p.Members).find(id) == nil }

// hasLostDisk reports whether the leader knows that a voter has stopped because its data directory is empty.
func (p *Plan) hasLostDisk(id string) bool {
	m := members(p.Members).find(id)
	return m != nil && m.Empty && m.Votes() && !counts(m)
}

func (p *Plan) node(id string) *Node {
	return &p.Nodes[slices.IndexFunc(p.Nodes, func(n Node) bool { return n.ID == id })]
}

func (p *Plan) add(action Action, id string) { p.Steps = append(p.Steps, Step{action, id}) }

// chooseSteps fills in Steps and Obstacles.
//
// The files come first, in the order of the IDs. So of two operators with diverged copies, the same first node
// accepts one, and the other stops before it has changed anything.
//
// The cluster grows before the restarts and shrinks after them, so that it has the most voters during them.
func (p *Plan) chooseSteps(b *Bundle) {
	p.Obstacles = b.unreachable(p)
	for _, n := range p.Nodes {
		if n.Err == nil && !p.IsNew(n.ID) && n.needsFiles(b) {
			p.add(Update, n.ID)
		}
		if files := n.Changes.NeedInstall; len(files) > 0 {
			p.Obstacles = append(p.Obstacles, Problem{
				Node:    n.ID,
				Message: fmt.Sprintf("node %s has another version of %s, which apply can't replace", n.ID, strings.Join(files, ", ")),
				Hint:    "Install the node again:\n" + b.Install(n.Member),
			})
		}
		if files := n.Changes.NeedKey; len(files) > 0 {
			p.Obstacles = append(p.Obstacles, Problem{
				Node:    n.ID,
				Message: fmt.Sprintf("node %s keeps its old %s, because this bundle lacks the new keys", n.ID, strings.Join(files, ", ")),
				Hint:    "Ask the admin who replaced the certificates to pull and apply. If their keys are lost, renew the certificates.",
			})
		}
	}
	wait, isStarting := errors.AsType[*firstStart](p.noLeader)
	if errors.Is(p.noLeader, errOutdatedFounders) || isStarting && p.AwaitsRestore() {
		p.restartFounders(b)
		return
	}
	if isStarting {
		p.Obstacles = append(p.Obstacles, Problem{
			Node: wait.node, Message: wait.Error(), Hint: "Restarts and membership changes can be planned only after that, so the next apply waits for it.",
		})
		return
	}
	if p.Members == nil {
		p.Obstacles = append(p.Obstacles, Problem{
			Message: fmt.Sprintf("no leader answers, so no node is restarted and no member is changed: %v", p.noLeader),
			Hint:    p.noLeaderHint(),
		})
		return
	}

	p.noteStrangers(b)
	newNodeMissing := slices.ContainsFunc(p.Nodes, func(n Node) bool { return n.Err != nil && !members(p.Members).votes(n.ID) })
	if !newNodeMissing {
		p.grow(b)
	}
	if p.Reachable() < len(p.Nodes) {
		p.notePostponed(b)
		return
	}

	p.restarts()
	for _, id := range p.leaving(b) {
		p.add(Remove, id)
	}
}

// needsFiles reports whether sending its files would change a node.
func (n *Node) needsFiles(b *Bundle) bool {
	current := n.Revision().ID == b.Revision.ID && len(n.Changes.Files) == 0
	return !current || n.State.Unconfirmed != "" || n.State.Returned != ""
}

// leaving returns the members that the bundle lists as removed, and that no step removes yet.
func (p *Plan) leaving(b *Bundle) (ids []string) {
	for _, m := range p.Members {
		planned := slices.Contains(p.Steps, Step{Remove, m.ID})
		if slices.Contains(b.Removed, m.ID) && !b.has(m.ID) && !planned {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// grow adds the steps that make all reachable nodes of the bundle voters.
//
// A dead member leaves after its replacement has caught up, but before that gets a vote: two of three voters are
// a better majority than three of four. It leaves first only if the replacement needs its address.
func (p *Plan) grow(b *Bundle) {
	list := members(p.Members)
	for _, id := range p.leaving(b) {
		usesAddress := func(n Node) bool { return n.Err == nil && n.Raft == list.find(id).Raft }
		if slices.ContainsFunc(p.Nodes, usesAddress) {
			p.add(Remove, id)
		}
	}

	for _, n := range p.Nodes {
		switch m := list.find(n.ID); {
		case m == nil:
			p.add(Add, n.ID)
			if n.needsFiles(b) {
				p.add(Update, n.ID)
			}
		case n.Err == nil && m.Raft != n.Raft:
			p.add(Move, n.ID)
		}
	}

	for _, id := range p.leaving(b) {
		if !counts(list.find(id)) {
			p.add(Remove, id)
		}
	}
	for _, n := range p.Nodes {
		if !list.votes(n.ID) {
			p.add(Promote, n.ID)
		}
	}
}

// needsRestart reports whether a node has, or will get, settings that only a restart applies.
func (n *Node) needsRestart() bool {
	return len(n.State.NeedRestart) > 0 || len(n.Changes.NeedRestart) > 0
}

// restarts adds the steps that restart nodes. A node that has failed to start before is first, so that the same
// mistake stops no other node. The leader is last, so that clients change the leader only once.
func (p *Plan) restarts() {
	var failed, followers, leader []string
	for _, n := range p.Nodes {
		m := members(p.Members).find(n.ID)
		mayNeedOne := m == nil && slices.Contains(p.Steps, Step{Update, n.ID}) // it has not validated its files yet
		switch {
		case !n.needsRestart() && !mayNeedOne:
		case n.State.Returned != "":
			failed = append(failed, n.ID)
		case m != nil && m.Role == apitypes.RoleLeader:
			leader = append(leader, n.ID)
		default:
			followers = append(followers, n.ID)
		}
	}
	for _, id := range slices.Concat(failed, followers, leader) {
		p.add(Restart, id)
	}
}

// notePostponed adds an obstacle for the steps that would risk the majority while a node is unreachable.
func (p *Plan) notePostponed(b *Bundle) {
	var steps []string
	for _, n := range p.Nodes {
		if n.Err == nil && n.needsRestart() {
			steps = append(steps, "restart "+n.ID)
		}
	}
	for _, id := range p.leaving(b) {
		steps = append(steps, "remove "+id)
	}
	if steps != nil {
		p.Obstacles = append(p.Obstacles, Problem{
			Message: "postponed to keep the majority safe: " + strings.Join(steps, ", "),
			Hint:    "Apply again when all nodes are reachable.",
		})
	}
}

// noteStrangers adds an obstacle for each member that the bundle has never had. Such a member stays.
func (p *Plan) noteStrangers(b *Bundle) {
	for _, m := range p.Members {
		if b.has(m.ID) || slices.Contains(b.Removed, m.ID) {
			continue
		}
		host, _, _ := net.SplitHostPort(m.Raft) // the cluster has checked it
		p.Obstacles = append(p.Obstacles, Problem{
			Node:    m.ID,
			Message: fmt.Sprintf("node %s is a member, but not in the bundle: it keeps its own tokens and users", m.ID),
			Hint: fmt.Sprintf("Add it to the bundle: ticketing generate add-node %s --id %s --host %s\n"+
				"Or remove it, on a node: ticketing members remove %[2]s", b.Dir, m.ID, host),
		})
	}
}
