package stores

import (
	"context"
	"log/slog"
	"net/url"
	"sync"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/recorder"
	"github.com/ticketing-io/ticketing/telemetry/share"
)

// Node is what Watch needs to know about a node and its cluster.
type Node struct {
	State       func() node.State
	Members     func() []replica.MemberState
	Connections func() []server.Connection
	Deadlocks   func() []service.Deadlock
	Describe    func(service.Deadlock) string
	// Ask sends a GET request to another node and decodes its answer.
	Ask    func(ctx context.Context, to replica.Member, path string, query url.Values, into any) error
	Logger *slog.Logger
}

// Watch records outages, the state of the nodes, deadlocks and the node's own measurements until the context ends. It
// also copies the other nodes' records into memory, which must have the History and the Tables of these stores.
func (s *Stores) Watch(ctx context.Context, n Node, memory share.Memory) {
	var running sync.WaitGroup
	running.Go(func() {
		recorder.Run(ctx, recorder.Config{
			State: n.State, Members: n.Members, Deadlocks: n.Deadlocks, Describe: n.Describe,
			History: s.History, Record: s.Events.Add, Logger: n.Logger,
		})
	})
	running.Go(func() {
		share.Run(ctx, share.Config{
			Memory: memory, State: n.State, Members: n.Members, Ask: n.Ask, Leads: s.recordLeader, Logger: n.Logger,
		})
	})
	running.Go(func() { s.Meter.Run(ctx, &s.Vitals, n.State().ID, n.Connections) })
	running.Wait()
}

func (s *Stores) recordLeader(id string) {
	s.Events.Add(events.Event{Kind: events.Leader, Holder: lock.Holder{Name: id}, Text: "new leader: " + id})
}
