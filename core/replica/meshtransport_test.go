package replica

import (
	"bytes"
	"io"

	"github.com/hashicorp/raft"
)

// meshTransport copies requests, as a network does. After a timeout, raft reuses a request and closes its
// snapshot, while the receiver may still read them.
type meshTransport struct{ *raft.InmemTransport }

func (t meshTransport) AppendEntries(id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	return t.InmemTransport.AppendEntries(id, a, new(*args), resp)
}

func (t meshTransport) InstallSnapshot(id raft.ServerID, a raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	whole, err := io.ReadAll(data)
	if err != nil {
		return err
	}
	return t.InmemTransport.InstallSnapshot(id, a, args, resp, bytes.NewReader(whole))
}
