package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// checkpointsKept is how many checkpoints a node keeps at least. That covers several seconds of
	// the busiest cluster.
	checkpointsKept = 1 << 14
	// confirmPause is the first pause before a new leader asks a voter again. It doubles each time.
	confirmPause = time.Millisecond
)

// Checkpoint is the hash of a node's state after an entry. It is zero if the node has applied no
// entry since it started or loaded a snapshot.
type Checkpoint struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Hash  uint64 `json:"hash"`
}

// checkpoints are those of the newest entries, oldest first.
type checkpoints []Checkpoint

func (c *checkpoints) add(next Checkpoint) {
	if len(*c) == 2*checkpointsKept {
		*c = slices.Delete(*c, 0, checkpointsKept)
	}
	*c = append(*c, next)
}

// checkpoint returns the newest checkpoint.
func (f *fsm) checkpoint() Checkpoint {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if len(f.checkpoints) == 0 {
		return Checkpoint{}
	}
	return f.checkpoints[len(f.checkpoints)-1]
}

// compare compares another node's checkpoint with this node's state after the same entry. known is
// false if that entry is too old, not applied yet, or was replaced after a torn tail.
func (f *fsm) compare(other Checkpoint) (same, known bool) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	own := f.checkpoints
	i, found := slices.BinarySearchFunc(own, other.Index, func(c Checkpoint, index uint64) int { return cmp.Compare(c.Index, index) })
	return found && own[i] == other, found && own[i].Term == other.Term
}

// compareStates compares the last status of each member with this node's state. If most voters
// differ, it takes this node out of service for good: it could send its state to others.
func (ri *raftInstance) compareStates() {
	voters, differing := 0, 0
	for _, m := range membersOf(ri.servers()) {
		differs := ri.compareWith(m.ID)
		if ri.votes(m.ID) {
			voters++
			if differs {
				differing++
			}
		}
	}
	if 2*differing <= voters {
		return
	}
	ri.fail(errDiverged)
	if err := ri.r.updateNote(func(n *note) { n.Diverged = true }); err != nil {
		ri.r.log.Warn("cannot record that this node has diverged", "error", err)
	}
}

// compareWith reports whether a member's state differed at the last comparison that was possible.
func (ri *raftInstance) compareWith(id string) (differs bool) {
	r := ri.r
	p, _ := r.lastSeen(id)
	if p.status.State == nil {
		return false
	}
	same, known := ri.fsm.compare(*p.status.State)
	if !known {
		return p.differs
	}
	if !same && !p.differs {
		r.log.Error("a member's state differs from this node's", "member", id, "index", p.status.State.Index)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	p = r.peers[id]
	if p.differs = !same; p.differs && p.health != Diverged {
		p.health, p.since = Diverged, time.Now()
	}
	r.peers[id] = p
	return p.differs
}

// provokeCheckpoints proposes an entry without effect if a member has everything from a snapshot.
// In an idle cluster, it would have no checkpoint otherwise.
func (ri *raftInstance) provokeCheckpoints() {
	for _, m := range ri.otherMembers() {
		p, fresh := ri.r.lastSeen(m.ID)
		if st := p.status; fresh && st.State != nil && st.State.Index == 0 && st.Applied >= ri.fsm.checkpoint().Index {
			ri.r.service.ProposeCommand(lock.Command{Kind: lock.KindLevel}, func(lock.Result, error) {})
			return
		}
	}
}

var errUnconfirmed = errors.New("no majority of the voters has confirmed this node's state")

// confirmState waits until a majority of the voters has the state of this new leader.
func (ri *raftInstance) confirmState() error {
	voters := slices.DeleteFunc(ri.otherMembers(), func(m Member) bool { return !ri.votes(m.ID) })
	if len(voters) == 0 {
		return nil
	}
	own := ri.fsm.checkpoint()
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithTimeout(ri.r.ctx, askTimeout)
	defer cancel()
	confirmed := make(chan struct{}, len(voters))
	for _, m := range voters {
		ri.wg.Go(func() { ri.raft.AnnounceCommit(raft.ServerID(m.ID), raft.ServerAddress(m.Raft), own.Index, own.Term) })
		wg.Go(func() {
			if ri.confirms(ctx, m, own.Index) {
				confirmed <- struct{}{}
			}
		})
	}
	for missing := (len(voters) + 1) / 2; missing > 0; {
		select {
		case <-confirmed:
			missing--
		case <-ri.leadership.changed:
			if leads, _ := ri.leadership.get(); !leads {
				return errLeadershipChanged
			}
		case <-ctx.Done():
			return fmt.Errorf("%w at index %d", errUnconfirmed, own.Index)
		case <-ri.stop:
			return errStopped
		}
	}
	return nil
}

// confirms waits until a member has applied the entry at index, and reports whether it has this
// node's state.
//
// This node does not give way for a member that still replays its log when ctx ends: any leader would wait for it.
func (ri *raftInstance) confirms(ctx context.Context, m Member, index uint64) bool {
	var behind []uint64 // its progress in each status that lacked the entry
	for wait := confirmPause; ctx.Err() == nil; wait *= 2 {
		switch st, err := ri.r.ask(ctx, m); {
		case err != nil, st.State == nil:
		case st.State.Index >= index:
			same, _ := ri.fsm.compare(*st.State)
			if !same {
				ri.r.recordAnswer(answer{member: m, status: st}, 0) // for compareStates
			}
			return same
		default:
			behind = append(behind, st.progress())
		}
		pause(ctx, wait)
	}
	if len(behind) > 1 && behind[0] != behind[len(behind)-1] {
		ri.progressed()
	}
	return false
}
