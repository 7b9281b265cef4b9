package webhook

import (
	"context"
	"time"
)

const (
	heartbeatInterval = time.Minute
	// heartbeatRetry replaces it after an error, so that one lost request doesn't look like a dead server.
	heartbeatRetry = 10 * time.Second
)

// beat requests the heartbeat URL while this node can grant locks, until the context ends.
func (n *Notifier) beat(ctx context.Context, c Config) {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	var due time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		address := n.settings.Load().HeartbeatURL
		if address == "" || !canGrant(c) {
			n.heartbeat.set(nil)
			continue
		}
		now := time.Now()
		if now.Before(due) {
			continue
		}

		c.Ping()
		_, err := post(ctx, c.Transport, address, nil)
		due = now.Add(heartbeatInterval - pollInterval/2) // ticks are not exactly on time
		if err != nil {
			due = now.Add(heartbeatRetry)
		}
		isFirstError := err != nil && n.heartbeat.get() == nil && ctx.Err() == nil
		if isFirstError {
			c.Logger.Warn("cannot request the webhook's heartbeat URL; trying again", "error", err)
		}
		n.heartbeat.set(err)
	}
}

func canGrant(c Config) bool {
	st := c.State()
	return st.Outage() == nil && st.GracePeriod == 0
}
