package notify

import (
	"context"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

const (
	heartbeatInterval = time.Minute
	// heartbeatRetry replaces it after an error, so that one lost request doesn't look like a dead server.
	heartbeatRetry = 10 * time.Second
	// maxUndeliveredTime is how long an alert may fail to reach anybody before the heartbeat stops.
	maxUndeliveredTime = 3 * time.Minute
)

// beat requests the heartbeat URL while this node can grant locks and deliver alerts, until the context ends.
func (n *Notifier) beat(ctx context.Context, c Config) {
	poll := wakeup.NewTicker(pollInterval)
	defer poll.Stop()
	var due time.Time
	var requested string // a corrected URL is requested at once
	wasCutOff := false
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
		isCutOff := n.losesAlerts(now)
		if isCutOff && !wasCutOff {
			c.Logger.Error("no receiver accepts the alerts; the heartbeat stops until one does")
		}
		wasCutOff = isCutOff
		isDue := !now.Before(due) || address != requested
		if isCutOff || !isDue {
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

// losesAlerts reports whether a receiver has not accepted its messages for too long, and no working receiver learns of that.
// The heartbeat's service is then the only one left that can alert somebody.
func (n *Notifier) losesAlerts(now time.Time) bool {
	receivers, failures := n.Settings().Receivers, n.failures()
	for name, s := range n.currentSenders() {
		failed, since := failures[name], s.blockedSince.Load()
		isBlocked := failed != nil && since != nil && hasLasted(*since, now, maxUndeliveredTime)
		isInformed := func(t config.Target) bool { return failures[t.Name].reachesSomebody() && learnsOf(t, failed) }
		if isBlocked && !slices.ContainsFunc(receivers, isInformed) {
			return true
		}
	}
	return false
}

func heartbeatTarget(address string) config.Target {
	return config.Target{Receiver: config.Receiver{Name: config.HeartbeatName}, URL: address}
}

func canGrant(c Config) bool {
	st := c.State()
	return st.Outage() == nil && st.GracePeriod == 0
}
