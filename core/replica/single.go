package replica

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica/internal/store"
)

// singleID is the node ID of a durable single server. The IDs of cluster nodes can't
// contain a space. So neither kind of server takes the data directory of the other for its own. See also firststart_takeover.go.
const singleID = "single server"

// singleAddress is its raft address. Raft needs one, but never dials it.
const singleAddress = "local"

// singleTimeout replaces raft's timeouts, because raft wakes up once per leader lease. No promise rests on them here:
// a sole voter is always its own majority, and singleTransport starts its election.
const singleTimeout = 5 * time.Second

func singleServers() []raft.Server { return []raft.Server{{ID: singleID, Address: singleAddress}} }

// asSingle sets the options that the caller of a durable single server leaves out.
func (o *Options) asSingle() {
	o.NodeID = singleID
	o.Self = Member{ID: singleID, Raft: singleAddress}
	o.Members = []Member{o.Self}
	o.Timers.SnapshotInterval = cmp.Or(o.Timers.SnapshotInterval, DefaultTimers().SnapshotInterval)
	o.Timers.SnapshotThreshold = cmp.Or(o.Timers.SnapshotThreshold, DefaultTimers().SnapshotThreshold)
	o.Timers.Heartbeat, o.Timers.Election, o.Timers.LeaderLease = singleTimeout, singleTimeout, singleTimeout
}

// singleTransport is a transport without other nodes. Its only request makes raft start
// an election at once, instead of waiting for a leader.
type singleTransport struct {
	*raft.InmemTransport
	rpcs chan raft.RPC
}

func newSingleTransport() singleTransport {
	_, inmem := raft.NewInmemTransport(singleAddress)
	t := singleTransport{inmem, make(chan raft.RPC, 1)}
	t.rpcs <- raft.RPC{
		Command:  &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}},
		RespChan: make(chan raft.RPCResponse, 1),
	}
	return t
}

// Consumer returns the channel with that request.
func (t singleTransport) Consumer() <-chan raft.RPC { return t.rpcs }

// checkUnused returns ErrNotData if a directory without a note has files of another
// program. With a mistyped /var, for example, raft's log would be written to /var/log.
// Hidden files are ignored. If the files are those of a server, it returns ErrDamaged.
func checkUnused(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, noteFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if hasStores(dir) {
		return store.Damaged(filepath.Join(dir, noteFile), "the file is missing")
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the data directory: %w", err)
	}
	for _, e := range entries {
		if name := e.Name(); name != lockFile && name != noteFile+".new" && name != "lost+found" && !strings.HasPrefix(name, ".") {
			return fmt.Errorf("%w: %s contains %s", ErrNotData, dir, name)
		}
	}
	return nil
}

// hasStores reports whether a server has opened its stores in a directory.
func hasStores(dir string) bool {
	file, errLock := os.Stat(filepath.Join(dir, lockFile))
	_, err := os.Stat(store.SnapshotDir(dir))
	return store.HasLog(dir) || errLock == nil && file.Mode().IsRegular() && err == nil
}
