package stores

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// StartCollecting collects the contention profile, the request counts and the stuck locks until Stop. serves reports
// whether the node grants locks. heardLeader returns Raft's last contact with a leader; it is nil without Raft.
func (s *Stores) StartCollecting(locks *service.Service, serves func() bool, heardLeader func() time.Time) {
	s.Profile = contention.New(&s.contention, locks, func(leadership time.Time) time.Time {
		var heard time.Time
		if heardLeader != nil {
			heard = heardLeader()
		}
		return s.lastLeader(leadership, heard)
	})
	ctx, cancel := context.WithCancel(context.Background())
	s.stopCollecting = cancel
	s.collecting.Go(func() { s.Profile.Run(ctx) })
	s.collecting.Go(func() { s.Requests.Run(ctx, serves) })
	s.collecting.Go(func() { s.Stuck.Run(ctx, locks) })
}

// lastLeader returns when a leader was last seen serving before a leadership of this node, or zero.
//
// The history owns the outages. Raft's last contact is more exact, but unknown after a restart, and a vote renews
// it too.
func (s *Stores) lastLeader(leadership, heard time.Time) time.Time {
	outage, found := s.History.OutageUntil(leadership)
	if ended := s.History.Outages(units.UnixMicros(leadership.Add(-time.Second))); len(ended) > 0 {
		outage, found = ended[0], true
	}
	began := outage.From.Time()
	confirmed := heard.Sub(began).Abs() < contention.Frozen
	if !found || confirmed {
		return heard
	}
	return began
}
