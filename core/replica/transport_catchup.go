package replica

import (
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// maxRequestBytes is how many bytes of entries one request has, unless a single entry is larger. Each request
// must succeed within rpcTimeout, also on a slow link.
const maxRequestBytes = 1 << 20

// catchUpTransport sends a member what it has missed, however much that is.
type catchUpTransport struct {
	Transport
	progress *atomic.Uint64 // see Replica.progress
	lastStep *atomic.Uint64 // see fsm.lastStep
}

// AppendEntries sends entries, in several requests if they are large or continue after a step of the token counter.
// Raft limits only their number. The response is that to the last request that was sent.
func (t catchUpTransport) AppendEntries(id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	for {
		n := fitInRequest(t.upToLastStep(args))
		if n == len(args.Entries) {
			return t.Transport.AppendEntries(id, a, args, resp)
		}
		first, rest, last := *args, *args, args.Entries[n-1]
		first.Entries, rest.Entries = args.Entries[:n], args.Entries[n:]
		first.LeaderCommitIndex = min(args.LeaderCommitIndex, last.Index) // see raftfix/commit.go
		rest.PrevLogEntry, rest.PrevLogTerm = last.Index, last.Term
		if err := t.Transport.AppendEntries(id, a, &first, resp); err != nil || !resp.Success {
			return err
		}
		args, *resp = &rest, raft.AppendEntriesResponse{}
	}
}

// upToLastStep returns the entries up to this leader's last step, or all if that step isn't among them. A follower stores
// a request in one write, and must not lose that step together with a later grant: see token_clock.go.
func (t catchUpTransport) upToLastStep(args *raft.AppendEntriesRequest) []*raft.Log {
	step := t.lastStep.Load()
	for i, e := range args.Entries {
		if e.Index == step && e.Term == args.Term {
			return args.Entries[:i+1]
		}
	}
	return args.Entries
}

// fitInRequest returns how many of the entries the next request has.
func fitInRequest(entries []*raft.Log) int {
	bytes := 0
	for i, e := range entries {
		bytes += len(e.Data)
		if i > 0 && bytes > maxRequestBytes {
			return i
		}
	}
	return len(entries)
}

// InstallSnapshot sends a snapshot. Raft's transport allows time in proportion to its size.
func (t catchUpTransport) InstallSnapshot(id raft.ServerID, a raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return t.Transport.InstallSnapshot(id, a, args, resp, progressReader{data, t.progress})
}

// progressReader counts each read as progress.
type progressReader struct {
	io.Reader
	progress *atomic.Uint64
}

func (r progressReader) Read(p []byte) (int, error) {
	r.progress.Add(1)
	return r.Reader.Read(p)
}
