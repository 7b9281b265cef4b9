package coretest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// upgrading comes before all other procedures, because some of them rely on the identity that it brings.
var upgrading = procedure{"upgrade", (*operator).upgrade}

// firstLevel chooses a feature level below the base level that has all commands of the workload.
func (s Simulation) firstLevel(random *rand.Rand) uint32 {
	switch {
	case s.watchedJobs:
		return lock.FleetLevel
	case s.clockSteps:
		return lock.IdentityLevel
	case s.Claims:
		return lock.PauseLevel
	}
	return pick(random, []uint32{1, lock.RecoveryLevel, lock.IdentityLevel - 1})
}

// upgrade restarts each node with this version, and waits until the cluster has raised its feature level.
func (o *operator) upgrade() error {
	for _, n := range o.c.existing() {
		time.Sleep(upTo(o.random, 3*time.Second))
		n.stop()
		n.level.Store(lock.Level)
		n.restart()
	}
	err := o.command("see the feature level rise", func(_ context.Context, r *replica.Replica) error {
		if level := r.Status().Level; level < lock.BaseLevel || r.Identity() == (lock.Identity{}) {
			return fmt.Errorf("the level is %d, and the identity %v", level, r.Identity())
		}
		return nil
	})
	o.c.Network.events.count("upgrades")
	return err
}
