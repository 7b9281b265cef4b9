package coretest

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// storeOldData gives the empty nodes the log of a cluster that an old version has founded at a level without an identity.
func (c *Cluster) storeOldData(level uint32) {
	var configuration raft.Configuration
	epoch := lock.Entry{First: uint64(time.Now().UnixMicro())}
	epoch.Commands = []lock.Command{{Kind: lock.KindLevel, Level: level}}
	for _, n := range c.existing() {
		server := raft.Server{ID: raft.ServerID(n.Name), Address: raft.ServerAddress(n.address())}
		configuration.Servers = append(configuration.Servers, server)
		member := &lock.Member{ID: n.Name, Client: n.clientAddr()}
		epoch.Commands = append(epoch.Commands, lock.Command{Kind: lock.KindMember, Member: member})
	}

	log := []*raft.Log{
		{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(configuration)},
		{Index: 2, Term: 1, Type: raft.LogCommand, Data: lock.AppendEntry(nil, &epoch), AppendedAt: time.Now()},
	}
	for _, n := range c.existing() {
		_ = n.Disk.OpenStable().SetUint64([]byte("CurrentTerm"), 1) // a new disk has no faults
		_ = n.Disk.OpenLog().StoreLogs(log)
		_ = n.Disk.OpenNote().Write(fmt.Appendf(nil, `{"node_id":%q,"began":true}`, n.Name))
	}
}

// awaitUpgrade waits until the cluster serves its old data. The other procedures need a cluster that has served.
// Half of the operators then finalize the upgrade.
func (o *operator) awaitUpgrade() error {
	o.c.Network.events.count("upgrades")
	if o.random.IntN(2) == 0 {
		return o.command("finalize", func(ctx context.Context, r *replica.Replica) error { return r.Finalize(ctx) })
	}
	return o.command("see the feature level rise", func(context.Context, *replica.Replica) error { return nil })
}
