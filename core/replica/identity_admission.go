package replica

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Raft assumes that all nodes which reach each other share one log. This file makes that true.
//
// Invariant: raft sees no request, and this node uses no status, of a node that doesn't belong with it. Both nodes come
// to the same result. A node that is admitted for a later life records that life first, so it never serves two.

const (
	// strangerTime is how long a node names a stranger after their last contact.
	strangerTime = time.Minute
	// maxStrangers is how many it names.
	maxStrangers = 16
)

// Introduction is what a node tells another one, to show which cluster it belongs to.
type Introduction struct {
	lock.Lineage
	// Directory is the random ID of its data directory. It is 0 before the node has prepared or stored anything.
	Directory uint64 `json:"directory,omitempty"`
	// Replaces is the life for which it had stopped, before an operator recovered it.
	Replaces uint64 `json:"replaces,omitempty"`
	// Listed depends on its configured members, and on its life or else on Directory. After a move, it tells the moved
	// nodes from their originals.
	Listed uint64 `json:"listed,omitempty"`
	// Blank means that it has never been in a cluster.
	Blank bool `json:"blank,omitempty"`
}

// Introduction returns that of this node.
func (r *Replica) Introduction() Introduction { return r.currentNote().introduction() }

func (n note) introduction() Introduction {
	return Introduction{
		Lineage: n.lineage(), Directory: n.Directory, Replaces: n.lastRecovery().Replaces,
		Listed: listedID(cmp.Or(n.lineage().Life, n.Directory), n.list), Blank: !n.HadState && n.Lineage == nil,
	}
}

// belongsWith reports whether two nodes share a log. Nodes without an identity can't tell, and trust each other.
func (i Introduction) belongsWith(other Introduction) bool {
	return i.Blank || other.Blank || i.Life == other.Life || i.continues(other) || other.continues(i)
}

// continues reports whether the other node is a member that has only missed the beginning of this node's life.
func (i Introduction) continues(other Introduction) bool {
	named := slices.ContainsFunc(i.Continues, func(id uint64) bool { return id == other.Life || id == other.Directory || id == other.Listed })
	return named && i.Generation > other.Generation
}

// Stranger is a node that another one has refused.
type Stranger struct {
	ID       string        `json:"id"`
	Identity lock.Identity `json:"identity"`
}

// Relation says what the stranger is to a cluster with the given identity. It continues a sentence about that node.
func (s Stranger) Relation(to lock.Identity) string {
	switch {
	case s.Identity.Supersedes(to):
		return "continues this cluster after a restore or recovery"
	case to.Supersedes(s.Identity):
		return "has this cluster's data from before a restore or recovery"
	case s.Identity == lock.Identity{}:
		return "has the data of another cluster"
	}
	return "belongs to another cluster"
}

// strangerError is the error for a stream, a request or a status of a Stranger.
type strangerError struct {
	Stranger
	own         lock.Identity
	replacesOwn bool // see Introduction.Replaces
}

func (e *strangerError) Error() string {
	return fmt.Sprintf("node %s is refused: it %s", e.ID, e.Relation(e.own))
}

// meeting is the last contact with a stranger.
type meeting struct {
	identity lock.Identity
	at       time.Time
}

// Admit returns an error unless a node belongs with this one, and remembers the stranger. It is for handshakes.
func (r *Replica) Admit(id string, other Introduction) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	own := r.note.introduction()
	if own.belongsWith(other) {
		return nil
	}
	r.forgetStrangers()
	if _, known := r.strangers[id]; known || len(r.strangers) < maxStrangers {
		r.strangers[id] = meeting{other.Identity, time.Now()}
	}
	return &strangerError{Stranger{id, other.Identity}, own.Identity, other.Replaces == own.Life}
}

// forgetStrangers forgets those that have gone. The caller holds r.mu.
func (r *Replica) forgetStrangers() {
	maps.DeleteFunc(r.strangers, func(_ string, m meeting) bool { return time.Since(m.at) > strangerTime })
}

// ownStrangers returns the nodes that this one has refused lately, ordered by ID.
func (r *Replica) ownStrangers() (list []Stranger) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.forgetStrangers()
	for id, m := range r.strangers {
		list = append(list, Stranger{id, m.identity})
	}
	return sortedBy(list, func(s Stranger) string { return s.ID })
}

// Strangers returns the nodes that this node or another member has refused lately, ordered by ID.
func (r *Replica) Strangers() []Stranger {
	list := r.ownStrangers()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.peers {
		if time.Since(p.at) < strangerTime {
			list = append(list, p.status.Strangers...)
		}
	}
	sortedBy(list, func(s Stranger) string { return s.ID })
	return slices.CompactFunc(list, func(a, b Stranger) bool { return a.ID == b.ID })
}

// ask requests the status of another node. A connection may be older than the identities, so it checks them again.
func (r *Replica) ask(ctx context.Context, m Member) (Status, error) {
	m.Raft = r.moving.route(m.ID, m.Raft)
	st, err := r.opts.Ask(ctx, m)
	if err != nil {
		return st, err
	}
	if err := r.Admit(m.ID, st.Introduction); err != nil {
		return Status{}, err
	}
	r.learnAge(st)
	return st, nil
}

// Screen returns an error if a transport must not pass a request to raft, because of the sender's cluster. Transports
// call it first, for every request.
func Screen(guard Guard, rpc raft.RPC, sender Introduction) error {
	ri, ok := guard.(*raftInstance)
	if !ok {
		return nil
	}
	if joins(ri.r.currentNote(), rpc, sender) {
		err := ri.r.updateNote(func(n *note) {
			if joins(*n, rpc, sender) { // another sender may have been faster
				n.Lineage = new(sender.Lineage)
			}
		})
		if err != nil {
			return ri.failOn(err)
		}
		ri.leadership.poke() // the service announces the identity
	}
	return ri.r.Admit(string(rpc.Command.(raft.WithRPCHeader).GetRPCHeader().ID), sender)
}

// joins reports whether a request makes a node take the sender's lineage. A blank node takes only that of a leader,
// because any forgotten node may ask for its vote.
func joins(n note, rpc raft.RPC, sender Introduction) bool {
	own := n.introduction()
	switch rpc.Command.(type) {
	case *raft.AppendEntriesRequest, *raft.InstallSnapshotRequest:
		if own.Blank {
			return sender.Generation > 0
		}
	}
	return sender.continues(own)
}

// linkScreen implements link.Screen.
type linkScreen struct{ r *Replica }

func (s linkScreen) Introduce() []byte {
	data, _ := json.Marshal(s.r.Introduction()) // it has only numbers
	return data
}

func (s linkScreen) Admit(id string, data []byte) error {
	other, err := decodeIntroduction(data)
	if err != nil {
		return err
	}
	s.r.greeted.Store(true)
	return s.r.Admit(id, other)
}

func decodeIntroduction(data []byte) (i Introduction, err error) {
	if len(data) == 0 {
		return i, nil
	}
	if err := safedecode.Records.JSON(data, &i); err != nil {
		return i, fmt.Errorf("invalid introduction: %w", err)
	}
	if !i.Valid() {
		return i, fmt.Errorf("invalid introduction: incomplete identity %v", i.Identity)
	}
	return i, nil
}
