package replica

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// firstEntryWait is how long a request waits for each of a new leader's first entries, which usually come at once.
	firstEntryWait = 50 * time.Millisecond
	// firstEntryPoll is how often it looks for that entry.
	firstEntryPoll = time.Millisecond
)

// newTermTransport saves a follower two syncs after an election. Raft would send the entries that it has missed, the
// no-op that begins the term, and the leader's next entry in three requests. This transport adds the later ones to the
// first request. Raft still sends them, and the follower then acknowledges them without a write.
type newTermTransport struct {
	Transport
	ri *raftInstance
}

// AppendEntries sends entries.
func (t newTermTransport) AppendEntries(
	id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	for next := t.entryToAdd(args); next != nil; next = t.entryToAdd(args) {
		longer := *args
		longer.Entries = append(slices.Clip(args.Entries), next)
		args = &longer
	}
	return t.Transport.AppendEntries(id, a, args, resp)
}

// entryToAdd returns the entry that follows a request, if that is one of the first two of the request's term.
// Otherwise, or if that entry doesn't arrive in time, it returns nil.
func (t newTermTransport) entryToAdd(args *raft.AppendEntriesRequest) *raft.Log {
	if len(args.Entries) == 0 {
		return nil
	}
	last := args.Entries[len(args.Entries)-1]
	if last.Term == args.Term && last.Type != raft.LogNoop {
		return nil
	}

	<-t.ri.ready
	for start := time.Now(); t.ri.raft.LastIndex() <= last.Index; time.Sleep(firstEntryPoll) {
		if time.Since(start) >= firstEntryWait {
			return nil
		}
	}
	next := new(raft.Log)
	err := t.ri.log.GetLog(last.Index+1, next)
	if err != nil || next.Term != args.Term { // it is older, or a later leader has replaced it meanwhile
		return nil
	}
	return next
}
