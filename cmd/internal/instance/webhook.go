package instance

import (
	"context"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/notify"
	"github.com/ticketing-io/ticketing/cmd/internal/support"
	"github.com/ticketing-io/ticketing/core/config"
)

// notifier runs the webhook.
type notifier struct {
	notify.Notifier
	cancel  context.CancelFunc
	running sync.WaitGroup
	console atomic.Pointer[string] // the URL that its messages link to
}

// consoleURL returns the address at which people open this node's console. It is "" until the console has started.
func (n *notifier) consoleURL() string {
	if url := n.console.Load(); url != nil {
		return *url
	}
	return ""
}

// startWebhook also starts it without a receiver, because a reload can add one.
func (i *Instance) startWebhook() error {
	targets, err := i.Node.WebhookTargets()
	if err != nil {
		return err
	}
	i.configureWebhook(&i.Node, targets)

	n := &i.notifier
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel = cancel
	n.running.Go(func() {
		n.Run(ctx, notify.Config{
			FilePrefix: i.ledgerPrefix(), State: i.node.State, Members: i.node.Members, Findings: i.console.api.Findings,
			History: i.console.api.Memory.History, Holders: i.console.api.Holdings, Jobs: i.jobs.Look,
			Ping: i.Ping, Ask: i.console.forward.Ask, Logger: i.Logger,
			KeepRuns: i.stores.Runs.Keep, Past: i.jobs.Past, Transport: i.network, Stuck: i.stores.Stuck.Report,
		})
	})
	return nil
}

func (i *Instance) configureWebhook(cfg *config.Config, targets config.Targets) {
	running := *cfg
	running.Admin.Listen = i.console.addr // a reload doesn't move the console
	origin := notify.OriginOf(&running)
	i.notifier.console.Store(&origin.Console)
	i.notifier.Configure(notify.Settings{Targets: targets, Origin: origin, Prefixes: prefixesOf(cfg)})
}

// receivers is api.Config.Receivers.
func (i *Instance) receivers() (list []config.Receiver, heartbeat bool) {
	targets := i.notifier.Settings().Targets
	for _, t := range targets.Receivers {
		list = append(list, t.Receiver)
	}
	return list, targets.HeartbeatURL != ""
}

// testReceivers is api.Config.TestReceivers.
func (i *Instance) testReceivers(ctx context.Context, name string) ([]apitypes.ReceiverTest, error) {
	return i.notifier.Try(ctx, i.network, name)
}

// keepLinkedRuns must precede the loading of the runs, which evicts older ones.
func (i *Instance) keepLinkedRuns() {
	targets, _ := i.Node.WebhookTargets() // startWebhook reports the error
	i.stores.Runs.Keep(notify.SavedLinks(i.ledgerPrefix(), targets.Receivers))
}

// ledgerPrefix returns where the webhook saves what it has posted. A server in memory saves it too, beside its audit
// log: it forgets its jobs in a restart, and must then close their problems.
func (i *Instance) ledgerPrefix() string {
	const name = ".notified-"
	if dir := support.DataDir(&i.Node); dir != "" {
		return filepath.Join(dir, name)
	}
	if audit := i.Node.AuditFile(i.Env); audit != "" {
		return audit + name
	}
	return ""
}

func (n *notifier) stop() {
	if n.cancel != nil {
		n.cancel()
		n.running.Wait()
	}
}
