// Package instance assembles the complete server that "ticketing serve" runs, from the lock server (core/node), the telemetry and
// the web console. Start reading at Start.
package instance

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/cmd/internal/support"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/deploy/catchup"
	"github.com/ticketing-io/ticketing/internal/base/diskspace"
	"github.com/ticketing-io/ticketing/telemetry"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
	"github.com/ticketing-io/ticketing/telemetry/stores"
)

const (
	// watchEndTime is the timeout for the last traces and scrapes after the node has stopped: a
	// collector that hangs must not delay a restart.
	watchEndTime = 2 * time.Second
	// historyEndTime is the timeout for saving the last history. It overlaps with watchEndTime.
	historyEndTime = 3 * time.Second
	// failedStartTime is the timeout for stopping a node whose console failed to start.
	failedStartTime = 10 * time.Second
)

// Config configures an Instance.
type Config struct {
	Node      config.Config
	Outbound  *outbound.Network // at the start; may be nil
	File      string            // absolute path of the configuration file, or ""
	Files     Files             // nil in a server without a configuration to manage
	Version   string
	Revision  string
	Generator api.Generator         // renders bundles for the console
	Update    func(io.Reader) error // receives updates on an appliance; nil elsewhere
	Appliance api.Appliance         // nil elsewhere
	Env       func(string) (string, bool)
	Links     io.Writer // receives the one-time sign-in link; nil if none may be printed
	Traces    io.Writer // receives the traces of the exporter "console"; it may block, or be nil
	Logger    *slog.Logger
	Level     *slog.LevelVar

	// Reference returns the manual's page with the full help of all commands. It may be nil.
	Reference func() string
	// NewEditor returns what carries out changes from the console. It may be nil.
	NewEditor func(edit.Call) edit.Editor

	// EarlierLife, HasServed and Marker are those of node.Signs.
	EarlierLife func() string
	HasServed   func() bool
	Marker      replica.Notes

	FromBundle bool // the node's files were generated
}

// Files is the part of nodeconfig.Manager that an Instance uses.
type Files interface {
	api.Bundles
	catchup.Files
	Describe(*facts.Facts)
	Withdrawn(operator *x509.Certificate) bool
}

// EnvironmentError reports an invalid variable of OpenTelemetry.
type EnvironmentError struct{ error }

// Unwrap returns what is wrong with the variable.
func (e EnvironmentError) Unwrap() error { return e.error }

// Instance is a running server.
type Instance struct {
	Config
	node      *node.Node
	telemetry *telemetry.Telemetry
	stores    *stores.Stores
	jobs      *board.Board
	stopBoard func()
	sightings inventory.Sightings
	backups   *backups.Log // nil without a data directory
	console   *console
	notifier  notifier
	failed    atomic.Bool
	config    atomic.Pointer[config.Config]
	network   *outbound.Current

	catchUp     *catchup.CatchUp // nil outside a cluster
	stopCatchUp func()
	publishing  sync.Mutex // keeps the facts of a reload, the catch-up and the space checks in order

	space           atomic.Pointer[diskspace.Reading]
	stopSpaceChecks func()

	applianceFaults     atomic.Pointer[applianceFaults] // nil until there is one
	stopApplianceChecks func()
}

// Start starts a server. It fails with an EnvironmentError, or as node.Start does.
func Start(ctx context.Context, c Config) (*Instance, error) {
	network := new(outbound.Current)
	network.Store(c.Outbound)
	t, err := telemetry.Setup(ctx, telemetry.Config{
		Network: network,
		Node:    c.Node, Version: c.Version, Revision: c.Revision, Env: c.Env, Console: c.Traces, Logger: c.Logger,
	})
	if err != nil {
		return nil, EnvironmentError{err}
	}
	i := &Instance{Config: c, telemetry: t, network: network}
	i.stores = stores.New(c.Node.Admin.HistoryMemory<<20, c.Node.Admin.OutputMemory<<20)
	i.config.Store(&c.Node)
	i.sightings.Configure(c.Node.ClientTokens)
	i.space.Store(new(diskspace.Reading))
	signs := &node.Signs{EarlierLife: c.EarlierLife, HasServed: c.HasServed, Marker: c.Marker}
	options := node.Options{Version: c.Version, Logger: c.Logger, Level: c.Level, Signs: signs}
	i.node, err = node.Start(ctx, c.Node, i.observe(i.withCatchUp(options)))
	if err != nil {
		i.stopWatching(ctx)
		return nil, err
	}
	i.stopSpaceChecks = i.startSpaceChecks()
	i.PublishFacts()
	i.stopCatchUp = i.startCatchUp()
	i.stopApplianceChecks = i.startApplianceChecks()
	serves := func() bool { return i.node.State().Outage() == nil }
	i.stores.StartCollecting(i.node.Service(), serves, func() time.Time { return i.node.ReplicaStats().HeardLeader })
	if dir := support.DataDir(&c.Node); dir != "" { // the node has checked and locked it
		i.backups = backups.OpenLog(dir, c.Logger)
		i.keepLinkedRuns()
		i.stores.OpenFiles(ctx, dir, c.Logger)
	}
	if err := i.watch(ctx); err != nil {
		end, cancel := context.WithTimeout(context.WithoutCancel(ctx), failedStartTime)
		defer cancel()
		if err := i.Close(end); err != nil {
			c.Logger.Warn("shutdown did not complete cleanly", "error", err)
		}
		return nil, err
	}
	return i, nil
}

// watch starts the node's telemetry and console.
func (i *Instance) watch(ctx context.Context) error {
	n := i.node
	i.jobs, i.stopBoard = i.stores.StartBoard(n.Service(), func() []string { return prefixesOf(i.config.Load()) })
	sources := metrics.Sources{
		Service: n.ServiceStats, LongestHeld: n.Service().LongestHeld, Server: n.ServerStats, Ready: n.Ready, Jobs: i.jobMetrics,
		LongestWaits: n.Service().LongestWaits,
		Stuck:        i.stores.Stuck.Report,
		Namespaces:   n.Service().Namespaces,
		OutOfService: func() bool { return n.State().Reason != "" },
		ConfigHash:   func() string { return i.config.Load().Hash() },
		Certificates: i.certificateMetrics,
		ConsoleURL:   i.notifier.consoleURL,
		Refusals:     n.Refusals,
		Disagreeing:  i.countDisagreeing,
		DiskSpace:    i.spaceMetrics,
	}
	if i.backups != nil {
		sources.Replica = i.replicaMetrics
	}
	i.telemetry.Watch(sources)
	c, err := startConsole(ctx, i)
	if err != nil {
		return err
	}
	i.console = c
	return i.startWebhook()
}

// Served receives the error that ends the server, if one does.
func (i *Instance) Served() <-chan error { return i.node.Served() }

// fullVersion returns the version with the start of the commit, as in "0.11.0+1a2b3c4".
func (i *Instance) fullVersion() string {
	const short = 7
	if len(i.Revision) <= short { // "unknown"
		return i.Version
	}
	return i.Version + "+" + i.Revision[:short]
}

// votes reports whether the node is a voter, or a single server.
func (i *Instance) votes() bool {
	return slices.Contains([]replica.Role{node.Single, replica.Leader, replica.Follower, replica.Candidate}, i.node.State().Role)
}

// Opened reports whether the server's data is open.
func (i *Instance) Opened() bool { return i.node.Opened() }

// Opening returns the progress of opening the data, and false after an attempt has failed.
func (i *Instance) Opening() (progress uint64, ok bool) { return i.node.Opening() }

// Ping returns if the server works. It blocks if the server hangs.
func (i *Instance) Ping() {
	i.node.State()
	i.node.ServiceStats()
}

// Reload applies those settings that can change while the server runs.
func (i *Instance) Reload(cfg config.Config, network *outbound.Network) error {
	targets, err := cfg.WebhookTargets()
	if err != nil {
		return err
	}
	if err := i.console.reload(&cfg, network); err != nil {
		return err
	}
	if err := i.node.Reload(cfg); err != nil {
		return err
	}
	i.network.Store(network)
	i.configureWebhook(&cfg, targets)
	i.sightings.Configure(cfg.ClientTokens)
	i.config.Store(&cfg)
	return nil
}

// SetReloadFailed records the result of a reload for the health.
func (i *Instance) SetReloadFailed(failed bool) { i.node.SetReloadFailed(failed) }

// Close stops the server. The context limits how long that takes.
func (i *Instance) Close(ctx context.Context) error {
	i.stopCatchUp()
	i.stopSpaceChecks()
	i.stopApplianceChecks()
	i.notifier.stop()
	i.stopBoard()
	i.announceShutdown(ctx)
	err := i.node.Close(ctx)
	i.stopWatching(ctx)
	return err
}

// stopWatching stops the console and the telemetry. Close calls it last, so that the console can show
// the shutdown.
func (i *Instance) stopWatching(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, watchEndTime)
	defer cancel()
	var err error
	if i.console != nil {
		err = i.console.stop(ctx)
	}
	i.stores.Stop()
	saving, cancelSaving := context.WithTimeout(context.WithoutCancel(ctx), historyEndTime)
	defer cancelSaving()
	defer i.stores.CloseFiles(saving)
	if err := errors.Join(err, i.telemetry.Shutdown(ctx)); err != nil {
		i.Logger.Debug("some telemetry could not be sent", "error", err)
	}
}
