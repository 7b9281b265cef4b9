package replica

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
)

// A node that lists only itself continues the data directory of a single server. Both are the sole voter of the same
// log, so for leases, tokens and the identity this is a restart.
//
// Invariant: at most one of the two can be elected, wherever the node crashes. The log's last configuration names
// one voter, and the directory's lock admits one process. The note changes last, so the node repeats an unfinished takeover.

// mayTakeOver reports whether these are the options of a one-node cluster.
func (o *Options) mayTakeOver() bool {
	return !o.Single && len(o.Members) == 1 && o.Members[0].ID == o.NodeID
}

// checkTakeover returns an error if this node must leave the data of a single server alone. A failed mount can uncover
// a forgotten one, whose records would replace those of the node in silence.
func (o *Options) checkTakeover(single note) error {
	hasServed := o.HasServed != nil && o.HasServed()
	if hasServed && single.HadState {
		return fmt.Errorf("%w: it belongs to a single server, and node %q may have had other data: check its mount. "+
			"If the node is new, empty the file has-served beside its configuration to take this data over", ErrNotData, o.NodeID)
	}
	return single.check(singleID)
}

func (r *Replica) isTakingOver() bool { return !r.opts.Single && r.currentNote().NodeID == singleID }

// takeOver makes the data of a single server that of this node. It does nothing with other data.
func (ri *raftInstance) takeOver(log raft.LogStore, stable raft.StableStore) error {
	r := ri.r
	if !r.isTakingOver() {
		return nil
	}

	self := raft.Server{ID: raft.ServerID(r.opts.NodeID), Address: raft.ServerAddress(r.opts.Self.Raft)}
	change := recovery{plan: &plan{Servers: []raft.Server{self}}, log: log, stable: stable}
	err := change.readPosition(ri.stores.Snapshots)
	if err == nil && change.own.Last > 0 { // otherwise, the single server has never served, and a first start follows
		err = ri.replaceVoter(&change)
	}
	if err != nil {
		return fmt.Errorf("take over the data of a single server: %w", err)
	}
	return r.updateNote(func(n *note) { n.NodeID = r.opts.NodeID })
}

// replaceVoter appends the configuration of the new cluster. Like any founder, the node first makes sure that
// its cluster doesn't exist already: the single server's data says nothing about the leases of that one.
func (ri *raftInstance) replaceVoter(change *recovery) error {
	r := ri.r
	err := ri.listenForCluster()
	if errors.Is(err, ErrEmptied) { // the calls end when an admin removes this node, and it must not start then either
		return errors.Join(err, r.updateNote(func(n *note) { n.Removed = true }))
	}
	if err != nil {
		return err
	}

	r.setWaiting(nil)
	r.log.Info("taking over the locks and job records of a single server", "data_dir", r.opts.DataDir)
	return change.append([]*raft.Log{configurationEntry(change.own.LastTerm, change.Servers)})
}

// setAsideFile is what install.sh leaves beside grantedFile when it moves the records of a single server away.
const setAsideFile = ".trial-set-aside"

// followsTrial reports whether grantedFile is that of such a server, and so does not indicate lost records.
func (r *Replica) followsTrial() bool {
	_, err := os.Stat(filepath.Join(r.opts.DataDir, setAsideFile))
	return err == nil
}
