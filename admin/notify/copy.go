package notify

import (
	"context"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

// askTimeout is how long a node waits for the ledger of another.
const askTimeout = 2 * time.Second

// copyFromAll takes the newest ledger that a member has. The previous leader's is the newest, if it still runs.
func (s *sender) copyFromAll(ctx context.Context, v *view) {
	answers, version := make([]*ledger, len(v.members)), s.cluster.Version
	var asking sync.WaitGroup
	for i, m := range v.members {
		if m.ID != v.state.ID {
			asking.Go(func() { answers[i] = s.fetch(ctx, m.Member, version, false) })
		}
	}
	asking.Wait()
	for _, l := range answers {
		s.adopt(l)
	}
}

// fetch returns another node's ledger if its version is greater than after, or else nil.
func (s *sender) fetch(ctx context.Context, from replica.Member, after int64, wasTested bool) *ledger {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	query := url.Values{"receiver": {s.name}, "after": {strconv.FormatInt(after, 10)}}
	if wasTested {
		query.Set("tested", "1")
	}
	var l *ledger
	if err := s.Ask(ctx, from, "/notified", query, &l); err != nil {
		s.Logger.Debug("cannot copy from another node what the webhook has posted", "node", from.ID, "error", err)
		return nil
	}
	return l
}

// adopt replaces the cluster's ledger by a newer one. l may be nil.
func (s *sender) adopt(l *ledger) {
	if l != nil && l.Version > s.cluster.Version && l.isWhole() {
		s.cluster.ledger = *l
	}
}
