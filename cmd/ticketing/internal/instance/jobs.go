package instance

import (
	"cmp"
	"context"
	"os"
	"sync"
	"sync/atomic"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/webhook"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// notifier runs the webhook.
type notifier struct {
	url     atomic.Pointer[string]
	counts  webhook.Counts
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// startWebhook also starts it without a URL, because a reload can set one.
func (i *Instance) startWebhook() error {
	url, err := i.Node.WebhookURL()
	if err != nil {
		return err
	}
	host, _ := os.Hostname()
	source := cmp.Or(host, "an unknown host")
	if i.Node.Clustered() {
		source += ", node " + i.Node.Cluster.NodeID
	}
	n := &i.notifier
	n.url.Store(&url)
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel = cancel
	n.running.Go(func() {
		webhook.Run(ctx, webhook.Config{
			URL: func() string { return *n.url.Load() }, Source: source, Counts: &n.counts, Logger: i.Logger,
			State: i.node.State, Health: i.console.api.Health, Jobs: i.node.Service().Jobs,
		})
	})
	return nil
}

func (n *notifier) stop() {
	if n.cancel != nil {
		n.cancel()
		n.running.Wait()
	}
}

func (i *Instance) jobMetrics() metrics.Jobs {
	m := metrics.Jobs{Delivered: i.notifier.counts.Delivered.Load(), Dropped: i.notifier.counts.Dropped.Load()}
	if i.node.State().Outage() == nil {
		s := i.node.Service()
		m.Records, m.Deadlocks = s.Jobs(), len(s.Deadlocks())
	}
	return m
}
