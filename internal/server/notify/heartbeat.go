package notify

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

const (
	heartbeatInterval = time.Minute
	// heartbeatRetry replaces it after an error, so that one lost request doesn't look like a dead server.
	heartbeatRetry = 10 * time.Second
)

// beat requests the heartbeat URL while this node can grant locks, until the context ends.
func (n *Notifier) beat(ctx context.Context, c Config) {
	poll := wakeup.NewTicker(pollInterval)
	defer poll.Stop()
	var due time.Time
	var requested string // a corrected URL is requested at once
	for {
		select {
		case <-ctx.Done():
			return
		case <-poll.C:
		}
		address := n.settings.Load().HeartbeatURL
		if address == "" || !canGrant(c) {
			n.heartbeat.Store(nil)
			continue
		}
		now := time.Now()
		if now.Before(due) && address == requested {
			continue
		}

		requested = address
		c.Ping()
		target := heartbeatTarget(address)
		answer, err := post(ctx, c.Transport, target, nil)
		due = now.Add(heartbeatInterval - pollInterval/2) // ticks are not exactly on time
		if err != nil {
			due = now.Add(max(heartbeatRetry, answer.RetryAfter))
		}
		isFirstError := err != nil && n.heartbeat.Load() == nil && ctx.Err() == nil
		if isFirstError {
			c.Logger.Warn("cannot request the webhook's heartbeat URL; trying again", "error", err)
		}
		n.heartbeat.set(failure{Receiver: target.Receiver, answer: answer, err: err})
	}
}

func heartbeatTarget(address string) config.Target {
	return config.Target{Receiver: config.Receiver{Name: config.HeartbeatName}, URL: address}
}

func canGrant(c Config) bool {
	st := c.State()
	return st.Outage() == nil && st.GracePeriod == 0
}
