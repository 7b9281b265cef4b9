package servecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/cmd/internal/instance"
	"github.com/ticketing-io/ticketing/cmd/internal/logqueue"
	"github.com/ticketing-io/ticketing/cmd/internal/systemd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/servecmd/editor"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/deploy/machine"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
	"github.com/ticketing-io/ticketing/telemetry/logs"
)

// drainTime is the timeout for a graceful shutdown. Requests without an answer by then have an unknown
// result for their clients. A leader may spend ten seconds of it waiting for the others to take over. The generated
// systemd units and Compose files allow 20 seconds.
const drainTime = 15 * time.Second

func newServe(p *cli.Program) *cobra.Command {
	var file string
	var printLink bool
	cmd := &cobra.Command{
		Use:               "serve",
		Short:             "Run the lock server",
		Args:              cli.ExactArgs(),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			stderr := logqueue.New(systemd.WithLevels(p.Stderr))
			p.Stderr, p.AtExit = stderr, stderr.Close // the message of a failure must neither overtake the log nor hang
			return serve(cmd.Context(), p, stderr, printLink, config.Sources{
				File:  file,
				Env:   p.LookupEnv,
				Flags: cli.GivenFlags(cmd.Flags()),
			})
		},
	}
	cmd.Flags().SortFlags = false
	cli.TextVar(cmd.Flags(), &file, "config", "FILE", "configuration file in TOML format")
	cmd.Flags().BoolVar(&printLink, "print-link", false,
		"print the console's one-time sign-in link even if the output may be stored, as in a pipe or a container")
	AddKeyFlags(cmd.Flags())
	return cmd
}

// AddKeyFlags adds a flag for each setting of the configuration.
func AddKeyFlags(fs *pflag.FlagSet) {
	for _, k := range config.Keys() {
		if k.Switch() {
			fs.Bool(k.Flag, false, k.Help)
			continue
		}
		value := k.Default
		cli.TextVar(fs, &value, k.Flag, k.Value, k.Help)
		if k.Secret {
			fs.Lookup(k.Flag).Hidden = true // config.Load rejects it, and explains why
		}
	}
}

// serve runs a server until it receives TERM or INT, or until it fails.
func serve(ctx context.Context, p *cli.Program, stderr *logqueue.Queue, printLink bool, sources config.Sources) error {
	received := make(chan os.Signal, signals.Queue)
	// There is no signal.Stop: while the process exits, a second signal would otherwise kill it and
	// change the exit code.
	signal.Notify(received, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	signals.SurvivePipes() // keep the locks even if nothing reads the log
	var links io.Writer
	if printLink || isUnloggedTerminal(p.Stdout) {
		p.KeepStdoutPrivate()
		queue := logqueue.New(p.Stdout)
		defer queue.Close()
		links = queue
	}
	collectorErr := setCollectorVariables(p, sources.File)
	_, hasOwnGCPercent := p.LookupEnv("GOGC")
	if !hasOwnGCPercent {
		running, end := context.WithCancel(ctx)
		defer end()
		go limitGarbage(running)
	}

	store := &storage{env: sources.Env}
	defer store.close()
	sources.DefaultPlace = store.finder(ctx)

	for {
		s := &serving{
			storage: store, version: p.Version, reference: p.Reference, stdout: p.Stdout, links: links, stderr: stderr,
			unknownEnv: p.UnknownEnv(), sources: sources, received: received,
		}
		if err := s.start(ctx); err != nil {
			return err
		}
		if collectorErr != nil {
			s.log.Warn("can't use the collector's address or API key: correct it, and restart the server", "error", collectorErr)
		}
		restart, err := s.run(ctx)
		if !restart {
			return err
		}
		systemd.Restarting(s.log)
	}
}

// serving is one run of a server. A restart after "ticketing apply" begins another one in the same process, so it
// needs no supervisor, and the same program runs again.
type serving struct {
	version    string
	stdout     io.Writer
	links      io.Writer // leads to stdout; nil if no sign-in link may be printed
	stderr     *logqueue.Queue
	unknownEnv config.Warnings
	sources    config.Sources
	storage    *storage
	reference  func() string // see cli.Program.Reference
	received   <-chan os.Signal

	files  *nodeconfig.Manager
	server *instance.Instance
	log    *slog.Logger
}

// start starts the server, with its previous settings if it can't use received ones.
func (s *serving) start(ctx context.Context) error {
	c := instance.Config{
		File: s.sources.File, Version: s.version, Revision: cli.Revision(), Generator: bundles.NewGenerator(s.version), Update: machine.Updates(s.version),
		Env: s.sources.Env, Links: s.links, Traces: s.stdout, Level: new(slog.LevelVar), Reference: s.reference,
	}
	if abs, err := filepath.Abs(c.File); err == nil && c.File != "" {
		c.File = abs
	}
	if machine.Here() {
		host := &machine.Machine{ConfigFile: c.File}
		s.files = nodeconfig.NewManager(s.sources, host)
		host.Reload, host.Undoes, c.Appliance = s.files.Reload, s.files.Undoes, host
	} else {
		s.files = nodeconfig.NewManager(s.sources, nil)
	}
	c.Files, c.EarlierLife, c.HasServed = s.files, s.files.EarlierLife, s.files.HasServed

	err := s.files.Start(func(l *nodeconfig.Loaded) (_ nodeconfig.Server, _ *slog.Logger, err error) {
		c.Level.Set(l.Config.LogLevel)
		newLogger := func(w io.Writer) *slog.Logger { return logs.New(w, l.Config.LogFormat, c.Level) }
		s.stderr.ReportWith(newLogger)
		s.log = newLogger(s.stderr)
		nodeconfig.LogWarnings(s.log, slices.Concat(s.unknownEnv, l.Warnings))
		if err := s.storage.open(&l.Config, s.log); err != nil {
			return nil, nil, err
		}
		s.storage.markAddress(ctx, &l.Config, s.sources.File, s.log)
		c.Node, c.Outbound, c.Logger, c.Marker = l.Config, l.Outbound, s.log, l.Marker()
		c.FromBundle = !l.Revision.IsZero()
		c.NewEditor = func(call edit.Call) edit.Editor {
			return &editor.Editor{Self: l.Config.Cluster.NodeID, Version: s.version, Files: s.files, Call: call}
		}
		s.server, err = instance.Start(ctx, c)
		if err != nil {
			return nil, nil, startFault(l.Config, err)
		}
		return s.server, s.log, nil
	})
	if _, explained := errors.AsType[*cli.Fault](err); err == nil || explained {
		return err
	}
	cli.PrintWarnings(s.stderr, s.unknownEnv)
	return settings.Fault(err, cli.Advice{Means: "The server was not started.", Todo: "Correct the errors listed above."})
}

// run returns when the server has stopped, and reports whether it must start again.
func (s *serving) run(ctx context.Context) (restart bool, err error) {
	supervised, end := context.WithCancel(ctx)
	defer end()
	go systemd.Supervise(supervised, s.server, s.log)
	for {
		select {
		case sig := <-s.received:
			if sig == syscall.SIGHUP {
				_, _ = s.files.Reload(ctx) // both are in the log
				continue
			}
			s.log.Info("received signal", "signal", sig.String())
			return false, drain(s.log, s.server, s.received, sig)
		case <-s.files.NextSecretCheck():
			s.files.CheckSecrets(ctx)
		case <-ctx.Done():
			return false, drain(s.log, s.server, s.received, nil)
		case answered := <-s.files.Restarts():
			<-answered
			s.log.Info("restarting at the request of an operator")
			err := drain(s.log, s.server, nil, nil)
			return !s.stopRequested(), err
		case err := <-s.server.Served():
			s.log.Error("server failed; shutting down", "error", err)
			s.server.SetFailed()
			if errors.Is(err, replica.ErrRemoved) {
				awaitLastAnswer(ctx)
			}
			drain(s.log, s.server, s.received, nil)
			a, ok := clusterAdvice(s.server.Node, err)
			if !ok {
				a = cli.Advice{Means: "The server has stopped.", Todo: "Start it again."}
			}
			return false, &cli.Fault{Exit: exitcode.Error, Err: err, Advice: a}
		}
	}
}

// awaitLastAnswer delays the shutdown of a removed node, which may still have to forward the leader's answer to the
// command that removed it.
func awaitLastAnswer(ctx context.Context) {
	select {
	case <-time.After(link.LastAnswerTime):
	case <-ctx.Done():
	}
}

// stopRequested reports whether TERM or INT has arrived during a restart. A HUP needs nothing, because the start
// reads all files.
func (s *serving) stopRequested() bool {
	for len(s.received) > 0 {
		if sig := <-s.received; sig != syscall.SIGHUP {
			return true
		}
	}
	return false
}

// drain shuts the server down within drainTime. A second signal stops the server at once, except if the
// first one is only repeated within signals.SameSignal.
func drain(log *slog.Logger, server *instance.Instance, received <-chan os.Signal, first os.Signal) error {
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	closed := make(chan error, 1)
	go func() { closed <- server.Close(ctx) }()
	for {
		select {
		case err := <-closed:
			if err != nil {
				log.Warn("shutdown did not complete cleanly", "error", err)
			}
			return nil
		case sig := <-received:
			if again := sig == first && time.Since(began) < signals.SameSignal; sig != syscall.SIGHUP && !again {
				return cli.NewFault(exitcode.Error, errors.New("shutdown interrupted by a second signal"),
					"The server has stopped. Clients whose requests were in progress can't tell whether they succeeded.", "")
			}
		}
	}
}

// startFault returns the fault for a server that did not start.
func startFault(cfg config.Config, err error) error {
	if _, ok := errors.AsType[instance.EnvironmentError](err); ok {
		return cli.NewFault(exitcode.Error, err, "The server was not started.", "Correct or unset the environment variable.")
	}
	a, ok := clusterAdvice(cfg, err)
	if ok {
		a.Means = "The server was not started. " + a.Means
		return &cli.Fault{Exit: exitcode.Error, Err: err, Advice: a}
	}
	a = cli.Advice{Means: "The server was not started.", Todo: "Check the address (--listen, TICKETING_LISTEN) and the files that the configuration names."}
	if cfg.Clustered() {
		a.Todo = "Check the addresses, the data directory and the node ID in the configuration."
	}
	if _, ok := errors.AsType[*fs.PathError](err); ok && cfg.Durable() {
		a.Todo = "Check the data directory (--data-dir, TICKETING_DATA_DIR): it must be writable for this user."
	}
	if errors.Is(err, syscall.EADDRINUSE) {
		on, key := cfg.Listen, "listen"
		if op, ok := errors.AsType[*net.OpError](err); ok && op.Addr != nil {
			on = op.Addr.String()
		}
		switch {
		case cfg.Clustered() && samePort(on, cfg.Cluster.Listen):
			key = "cluster.listen"
		case samePort(on, cfg.Admin.Listen):
			key = "admin.listen"
		case samePort(on, cfg.HTTP.Listen):
			key = "http.listen"
		}
		a = cli.Advice{
			Means: fmt.Sprintf("The server was not started. Another process already listens on %s.", on),
			Todo:  takenPortAdvice(cfg, key)}
	}
	return &cli.Fault{Exit: exitcode.Error, Err: err, Advice: a}
}

// takenPortAdvice says how to change the address in a setting. It names the source, which may be a file that the admin hasn't written.
func takenPortAdvice(cfg config.Config, key string) string {
	advice := "Stop that process, or choose another address with --" + strings.ReplaceAll(key, ".", "-") + "."
	for _, s := range cfg.Settings() {
		if s.Key == key && s.Source != "default" {
			advice += " The current address comes from " + s.Source + "."
		}
	}
	return advice
}

// samePort reports whether two addresses have the same port. It ignores the hosts, because one host can
// be written in several ways.
func samePort(a, b string) bool {
	_, one, errOne := net.SplitHostPort(a)
	_, other, errOther := net.SplitHostPort(b)
	return errOne == nil && errOther == nil && one == other
}

// clusterAdvice returns the advice for an error that keeps a node out of its cluster, or false for other
// errors.
func clusterAdvice(cfg config.Config, err error) (cli.Advice, bool) {
	for _, c := range []struct {
		err error
		cli.Advice
	}{
		{replica.ErrInUse, cli.Advice{Means: "Another server is using this data directory.", Todo: "Stop the other server, or use a different data directory."}},
		{replica.ErrNotData, cli.Advice{Means: "The directory contains files that are not the data of this server.", Todo: "Use the server's own data directory or an empty one."}},
		{replica.ErrDamaged, settings.DamageAdvice(cfg)},
		{replica.ErrLogGone, settings.DamageAdvice(cfg)},
		{replica.ErrRemoved, cli.Advice{Means: "This node was removed from the cluster, and its ID cannot be used again.",
			Todo: "To use this machine again, add a new node: ticketing generate add-node BUNDLE --id NEW --host HOST. " +
				"Without a bundle, set a new cluster.node_id and an empty cluster.data_dir, and add the node (ticketing members add)."}},
		{replica.ErrEmptied, cli.Advice{Means: "This node has lost its data. If it voted again, a lock could be granted twice.", Todo: settings.LostNodeTodo(cfg)}},
		{replica.ErrTooNew, cli.Advice{Means: "The cluster uses features that this version does not support.", Todo: "Install the version that the other nodes run, or a newer one."}},
	} {
		if errors.Is(err, c.err) {
			return c.Advice, true
		}
	}
	return cli.Advice{}, false
}
