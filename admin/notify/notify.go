// Package notify sends notifications about job problems, cluster health and outages to receivers such as Slack, PagerDuty and
// email. It also calls the heartbeat URL, which tells an outside service that Ticketing is alive. Start reading at Notifier.Run.
//
// One goroutine reads the server's state every second, so a slow receiver never delays a lock. Each receiver has a sender, and a
// ledger that records what the receiver has been told. The sender compares the current state with the ledger, queues the
// differences as events, and sends them. To save time, it compares only the jobs that may have changed (rounds.go).
//
// The ledger isn't in the Raft log, because a node must be able to report an outage when there is no majority. Instead, each node
// saves the ledger in a file, and followers copy the leader's. An event is added to the ledger a second before it is sent. So a
// crash can cause a duplicate message, but the server never forgets a problem that it has reported, and can always report its
// end.
package notify

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

const pollInterval = time.Second

// Config connects a Notifier to its server.
type Config struct {
	// FilePrefix and a receiver's name make the name of its ledger's file. With "", nothing is saved.
	FilePrefix string
	State      func() node.State
	Members    func() []replica.MemberState
	Findings   func() finding.List   // those about the server that notify
	Jobs       func() []*jobs.Status // see board.Board.Look
	Past       func(key string) jobs.Past
	Stuck      func() stuck.Report
	History    *history.Store
	Holders    func(key string) []history.Holding // the current ones
	// KeepRuns gets all runs to which open problems link, when they change (runs.Store.Keep).
	KeepRuns func([]runs.ID)
	// Ping returns if the server works, and blocks if it hangs.
	Ping func()
	// Ask sends a GET request to another node and decodes its answer.
	Ask       func(ctx context.Context, to replica.Member, path string, query url.Values, into any) error
	Transport http.RoundTripper // nil for the default; it can also be a companyNetwork, or a dialer for mail
	Logger    *slog.Logger
}

// Settings are what a reload can change.
type Settings struct {
	config.Targets
	Origin
	Prefixes []string // of all namespaces
}

// Notifier posts to all receivers. The zero value is ready for Configure.
type Notifier struct {
	settings           atomic.Pointer[Settings]
	delivered, dropped atomic.Uint64 // messages
	heartbeat          lastFailure
	fallbackID         string   // the cluster's ID while it has no identity; set by Run
	tests              sync.Map // a lastTest for each receiver's name

	mu      sync.Mutex
	senders map[string]*sender // by the receiver's name
}

// Configure sets or replaces the settings. Call it before Run.
func (n *Notifier) Configure(s Settings) { n.settings.Store(&s) }

// Settings returns the current settings, which are empty before Configure.
func (n *Notifier) Settings() Settings {
	settings := n.settings.Load()
	if settings == nil {
		return Settings{}
	}
	return *settings
}

// Run posts until the context ends.
func (n *Notifier) Run(ctx context.Context, c Config) {
	n.fallbackID = randomClusterID()
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { n.beat(ctx, c) })

	poll := wakeup.NewTicker(pollInterval)
	defer poll.Stop()
	links, ages := linkKeeper{keep: c.KeepRuns}, findingAges{}
	var overlaps overlapSearch
	followedAt := time.Now() // of the last view in which this node didn't lead
	for {
		settings := n.settings.Load()
		senders := n.updateSenders(ctx, c, settings.Receivers, &running)
		if len(senders) > 0 {
			v := look(c, settings)
			if v.leads {
				v.settled, v.failures = ages.settle(v.health, v.now), n.failures()
				v.hasCaughtUp = hasLasted(followedAt, v.now, reliefTime)
			} else {
				followedAt = v.now
			}
			v.overlaps = overlaps.advance(c, v)
			for _, s := range senders {
				s.show(v)
			}
		}

		links.update(senders)

		select {
		case <-ctx.Done():
			return
		case <-poll.C:
		}
	}
}

// updateSenders starts a sender for each new receiver, and stops those of removed ones. It returns the current ones.
func (n *Notifier) updateSenders(ctx context.Context, c Config, receivers []config.Target, running *sync.WaitGroup) map[string]*sender {
	n.mu.Lock()
	defer n.mu.Unlock()
	current := make(map[string]*sender, len(receivers))
	for _, r := range receivers {
		s := n.senders[r.Name]
		if s == nil {
			own, stop := context.WithCancel(ctx)
			s = newSender(n, c, r.Name, stop)
			running.Go(func() { s.run(own) })
		}
		current[r.Name] = s
	}
	for name, s := range n.senders {
		if current[name] == nil {
			s.stop()
			n.tests.Delete(name)
		}
	}
	n.senders = current
	return current
}

// currentSenders returns a map that doesn't change.
func (n *Notifier) currentSenders() map[string]*sender {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.senders
}

// Ledger returns a receiver's ledger for another node, or nil unless its version is greater than after.
// wasTested says that the receiver has just accepted a test from that node.
func (n *Notifier) Ledger(receiver string, after int64, wasTested bool) json.RawMessage {
	s := n.currentSenders()[receiver]
	if s == nil {
		return nil
	}
	s.tested.CompareAndSwap(false, wasTested)
	published := s.published.Load()
	if published == nil || published.version <= after {
		return nil
	}
	return published.Cluster
}

// Messages returns the numbers of messages to all receivers since the start.
func (n *Notifier) Messages() (delivered, dropped uint64) {
	return n.delivered.Load(), n.dropped.Load()
}

// Receivers returns the totals of each receiver since it was configured.
func (n *Notifier) Receivers() (list []metrics.Receiver) {
	for name, s := range n.currentSenders() {
		list = append(list, metrics.Receiver{
			Name: name, Failing: s.last.Load() != nil,
			Delivered: s.events.delivered.Load(), Omitted: s.events.omitted.Load(), Undelivered: s.events.undelivered.Load(),
		})
	}
	return list
}
