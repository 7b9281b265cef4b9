package replica

import (
	"context"
	"sync"
	"time"
)

// A restore can give a cluster another origin, and a client that sees two origins at once refuses both. The nodes can't
// change at the same moment, so all stop announcing the old identity before the first announces the new one.
//
// A follower is silent while it has parts of a backup: it treats clients as if it knew no leader. The leader waits for
// that before it commits the restore. No grant depends on these waits, so their timeouts are not errors.

const (
	// switchoverTimeout limits each of the two waits of a restore for the other members.
	switchoverTimeout = 5 * time.Second
	// switchoverPoll is the pause before a member is asked again.
	switchoverPoll = 10 * time.Millisecond
)

// awaitSilentMembers waits until no reachable member announces an identity. The parts of the backup must be committed.
// It returns an error if this node stops or loses the leadership.
func (ri *raftInstance) awaitSilentMembers() error {
	if len(ri.otherMembers()) == 0 {
		return nil
	}
	err := ri.barrier() // tells the followers that the parts are committed
	if err != nil {
		return err
	}
	ri.progressed()
	ri.awaitMembers(func(st Status) bool {
		isSilent := !st.Ready
		isDeposed := !ri.isRaftLeader() // the leading loop must then refer clients to the next leader
		return isSilent || isDeposed
	})
	if !ri.isRaftLeader() {
		return errLeadershipChanged
	}
	select {
	case <-ri.r.stop: // it ends the wait before ri.stop is closed
		return errStopped
	case <-ri.stop:
		return errStopped
	default:
		return nil
	}
}

// awaitRestoredMembers waits until all reachable members announce this node's identity.
func (ri *raftInstance) awaitRestoredMembers() {
	restored := ri.r.Identity()
	ri.awaitMembers(func(st Status) bool {
		hasIdentity := st.Introduction.Identity == restored
		return st.Ready && hasIdentity
	})
}

// awaitMembers waits until each other member has a wanted status or is unreachable, for at most switchoverTimeout.
func (ri *raftInstance) awaitMembers(isWanted func(Status) bool) {
	ctx, cancel := context.WithTimeout(ri.r.ctx, switchoverTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, m := range ri.otherMembers() {
		wg.Go(func() { ri.awaitMember(ctx, m, isWanted) })
	}
	wg.Wait()
}

func (ri *raftInstance) awaitMember(ctx context.Context, m Member, isWanted func(Status) bool) {
	for {
		askCtx, cancel := context.WithTimeout(ctx, askTimeout)
		st, err := ri.r.ask(askCtx, m)
		cancel()
		isUnreachable := err != nil
		isDone := isUnreachable || isWanted(st)
		if isDone {
			return
		}
		select {
		case <-time.After(switchoverPoll):
		case <-ctx.Done():
			return
		case <-ri.stop:
			return
		}
	}
}
