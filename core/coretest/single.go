package coretest

import (
	"math/rand/v2"
	"slices"

	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
)

// singleName is the node ID that a single server gives itself.
const singleName = "single server"

// singleSimulation returns a simulation of a single server, whose commits bypass raft.
func singleSimulation(seed uint64) Simulation {
	s := clusterSimulation(seed)
	s.Nodes, s.single = 1, true
	s.upgrades, s.wildcards, s.quietPeriods = false, false, false
	s.Faults = localFaults
	if seed/2%4 == 0 {
		s.Faults = slices.Concat(localFaults, []Fault{{"damaged last batch of", damageOnlyTail}})
	}
	return s
}

// damageOnlyTail damages the only copy of a batch, so the server recovers without an election.
func damageOnlyTail(c *Cluster, n *Node, _ *rand.Rand) (undo func()) {
	c.Ledger.fork(false)
	return c.damageTails(n)
}

// notingOpenings returns open, which also records each start of raft. A single server opens no transport that could.
func (r *run) notingOpenings(open func() (*replica.Stores, error)) func() (*replica.Stores, error) {
	return func() (*replica.Stores, error) {
		r.noteOpening()
		return open()
	}
}

// namedService announces an address as the leader's, which a single server doesn't do, but simulated clients wait for.
type namedService struct {
	*service.Service
	address string
}

func (s namedService) Lead(string) { s.Service.Lead(s.address) }
