package instance

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"net/url"
	"sync"
	"sync/atomic"

	"github.com/ticketing-io/ticketing/admin"
	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/feed"
	"github.com/ticketing-io/ticketing/admin/forward"
	"github.com/ticketing-io/ticketing/admin/manual"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/internal/support"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
	"github.com/ticketing-io/ticketing/telemetry/charts"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/share"
	"github.com/ticketing-io/ticketing/telemetry/stores"
	"github.com/ticketing-io/ticketing/web"
)

// console is the admin server with the parts that it serves.
type console struct {
	log          *slog.Logger
	addr         string // on which it listens
	access       *access.Access
	events       *events.Recorder
	table        *table.Table
	charts       *charts.Charts
	audit        *audit.Log // nil when it could not be opened
	api          *api.API
	hub          *feed.Hub
	forward      *forward.Forwarder
	admin        *admin.Server                // nil without an address
	tls          atomic.Pointer[certs.Choice] // nil without TLS
	fromBundle   bool
	running      sync.WaitGroup
	watching     context.Context // of Stores.Watch, logCertificates and keepSocket
	stopWatching context.CancelFunc
}

// startConsole starts the console. If the default admin address is in use, the server continues without a console: its
// locks matter more, and commands can still manage the server.
func startConsole(ctx context.Context, i *Instance) (*console, error) {
	cfg := &i.Node
	choice, err := nodeconfig.ConsoleCertificates(cfg, i.FromBundle)
	if err != nil {
		return nil, err
	}
	var tlsConfig *tls.Config
	if choice != nil {
		tlsConfig = choice.Preferred
	}
	credentials, err := nodeconfig.Credentials(cfg)
	if err != nil {
		return nil, fmt.Errorf("admin.credentials_file: %w", err)
	}
	provider, err := providerOf(cfg, i.Outbound)
	if err != nil {
		return nil, err
	}
	ln, err := admin.Listen(ctx, cfg.Admin.Listen, tlsConfig != nil && len(credentials) > 0)
	addr := cfg.Admin.Listen
	switch {
	case err == nil:
		addr = ln.Addr().String()
	case cfg.AdminChosen() || cfg.Admin.CredentialsFile != "" || provider != nil:
		return nil, err
	default:
		i.Logger.Warn("cannot serve the console, metrics and health checks", "error", err)
	}
	c := &console{log: i.Logger, addr: addr, events: i.stores.Events, fromBundle: i.FromBundle}
	c.logManages(cfg, credentials)
	c.openAudit(cfg, i.Env)
	local := loopback.Is(addr)
	base := ""
	if ln != nil {
		base = admin.BaseURL(addr, tlsConfig)
	}
	c.access = access.New(access.Config{
		Credentials: credentials, Local: local, TLS: tlsConfig != nil, Suffix: cookieSuffix(cfg, addr),
		Hosts: consoleHosts(cfg, choice), Base: base, Logger: i.Logger,
		Provider: provider, Cluster: otherNodes{node: i.node, console: c},
	})
	err = c.build(i)
	if err != nil {
		if ln != nil {
			ln.Close()
		}
		return nil, err
	}
	c.serveCommands(ctx, i, addr)
	if ln == nil {
		return c, nil
	}
	c.admin = admin.New(admin.Config{
		Metrics: i.telemetry.Metrics(), Ready: i.node.Ready, Caveat: i.expiredCaveat, Access: c.access, API: c.forward.Handler(c.handler()),
		Support: support.Handler(i.config.Load), Files: web.Files(), Local: local, TLS: c.reloadable(choice), Logger: i.Logger,
		Delay: i.delayUser, Manual: manual.Handler(i.Reference, web.Files()), Votes: i.votes,
	})
	c.running.Go(func() {
		if err := c.admin.Serve(ln); err != nil {
			c.log.Error("admin server failed: console, metrics and health checks are unavailable", "error", err)
		}
	})
	link := ""
	if i.Links != nil {
		link = c.access.Link(base) // before the log, or it could invalidate a link that a script has asked for
	}
	i.Logger.Info("serving console, metrics and health checks", "console", base+"/", "metrics", base+"/metrics")
	switch {
	case link != "":
		fmt.Fprintf(i.Links, "\n  Sign in to the console with this one-time link:\n\n    %s\n\n", link)
	case c.access.OffersLinks():
		i.Logger.Info("to get a sign-in link for the console, run this command here as root or as the server's user",
			"command", "ticketing admin link --admin "+base)
	}
	return c, nil
}

// openAudit opens the audit log. If that fails, the console is read-only, and each action tries to
// open it again.
func (c *console) openAudit(cfg *config.Config, env func(string) (string, bool)) {
	name := cfg.AuditFile(env)
	err := errors.New("no directory for it; set admin.audit_file")
	if name != "" {
		if c.audit, err = audit.Open(name); err != nil {
			c.audit = audit.New(name)
		}
	}
	if err != nil {
		c.log.Warn("cannot open the audit log; the console is read-only", "file", name, "error", err)
		return
	}
	if isShared(name) {
		c.log.Warn("other users can access the audit log, and the server cannot change its mode; make the server's user its owner", "file", name)
	}
}

// build creates the API, the live feed and the forwarding to other nodes.
func (c *console) build(i *Instance) (err error) {
	n := i.node
	c.table = table.New(n.Service())
	c.table.Age = i.stores.History.RealAge
	c.charts = charts.New(func() charts.Sample { return sampleOf(i.telemetry, n) })
	counted := newClusterTotals(i.ownTotals)
	memory := share.Memory{History: i.stores.History, Charts: c.charts, Tables: i.stores.Tables(), Totals: counted}
	if i.backups != nil {
		(*memory.Tables)["backups"] = i.backups
	}
	c.forward = forward.New(forward.Config{
		Node: n, User: forwardedUser, WithUser: withForwardedUser, LocalUser: access.LocalUser,
		CheckOrigin: c.access.CheckOrigin, Logger: i.Logger,
		Withdrawn: i.isWithdrawn, DelayOperator: i.delayOperator,
		Ended: func(r *http.Request) <-chan struct{} {
			ended, leave := c.access.Attend(r.Context())
			context.AfterFunc(r.Context(), leave)
			return ended
		},
	})
	c.api, err = api.New(c.apiConfig(i, memory, counted))
	if err != nil {
		c.forward.Close()
		return errors.Join(err, c.closeStores())
	}
	c.hub = feed.New(feed.Config{
		Table: c.table, Events: c.events, Stats: func() any { return c.api.Stats() }, Attend: c.access.Attend, Logger: i.Logger,
		Mine: c.api.Mine,
		State: func() (self, leader string, serving bool) {
			st := n.State()
			return st.ID, st.Leader.ID, st.Outage() == nil
		},
		CheckOrigin: func(r *http.Request) bool {
			_, passed := forward.ForwardedBy(r.Context()) // the node that forwarded it has already checked
			return passed || c.access.CheckOrigin(r)
		},
	})

	ctx, cancel := context.WithCancel(context.Background())
	c.watching, c.stopWatching = ctx, cancel
	watched := stores.Node{
		State: n.State, Members: n.Members, Connections: n.Clients().OpenConnections, Deadlocks: n.Service().Deadlocks,
		Describe: func(cycle service.Deadlock) string { return api.DeadlockOf(cycle).Message },
		Ask:      c.forward.Ask, Logger: c.log,
	}
	c.running.Go(func() { i.stores.Watch(ctx, watched, memory) })
	c.running.Go(func() { collectVitals(ctx, &i.stores.Vitals, n, c.forward) })
	c.running.Go(func() { c.api.Judge(ctx) })
	c.running.Go(func() { logCertificates(ctx, c.log, i.certificates) })
	return nil
}

// isWithdrawn reports whether a request is from an operator whose certificate the bundle has withdrawn.
func (i *Instance) isWithdrawn(ctx context.Context) bool {
	chain := forward.Operator(ctx)
	return i.Files != nil && len(chain) > 0 && i.Files.Withdrawn(chain[0])
}

// handler serves /api/v1 on the leader.
func (c *console) handler() *http.ServeMux {
	mux := http.NewServeMux()
	c.api.Routes(mux)
	return mux
}

// serveCommands serves requests that need no credential: from commands on this machine, from operators
// and nodes with a certificate, and those that other nodes forward.
func (c *console) serveCommands(ctx context.Context, i *Instance, addr string) {
	handler := c.handler()
	c.access.Routes(handler)
	// For "ticketing support", at the same paths as on the admin server.
	handler.Handle("GET /metrics", access.Require(access.Metrics, i.telemetry.Metrics()))
	handler.Handle("GET /debug/pprof/goroutine", access.Require(access.Admin, pprof.Handler("goroutine")))
	handler.Handle("GET "+support.Path, access.Require(access.Admin, support.Handler(i.config.Load)))
	handler.Handle("POST /api/v1"+noticePath, access.Require(access.Admin, http.HandlerFunc(i.receiveShutdownNotice)))
	serve := func(ln net.Listener) {
		c.running.Go(func() {
			if err := c.forward.Serve(ln, handler); err != nil {
				c.log.Error("admin API failed: commands and other nodes cannot reach this node", "error", err)
			}
		})
	}
	if streams := i.node.AdminStreams(); streams != nil {
		serve(streams)
	}
	_, port, err := net.SplitHostPort(addr)
	if err == nil {
		var local net.Listener
		if local, err = access.ListenLocal(ctx, port); err == nil {
			serve(privateListener{local})
			c.running.Go(func() { keepSocket(c.watching, local, port, serve) })
			return
		}
	}
	c.log.Warn("cannot open the local admin socket, so commands on this host need an admin token or a certificate", "error", err)
}

// reloadable returns a TLS configuration that reload can replace.
func (c *console) reloadable(choice *certs.Choice) *tls.Config {
	if choice == nil {
		return nil
	}
	c.tls.Store(choice)
	return &tls.Config{
		MinVersion:         choice.Preferred.MinVersion,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) { return c.tls.Load().ConfigFor(hello) },
	}
}

// reload replaces the certificate, the host names, the credentials and the identity provider. After an error, the old
// ones stay in effect.
func (c *console) reload(cfg *config.Config, network *outbound.Network) error {
	choice, err := nodeconfig.ConsoleCertificates(cfg, c.fromBundle)
	if err != nil {
		return err
	}
	provider, err := providerOf(cfg, network)
	if err != nil {
		return err
	}
	if cfg.Admin.CredentialsFile != "" {
		credentials, err := nodeconfig.Credentials(cfg)
		if err != nil {
			return fmt.Errorf("admin.credentials_file: %w", err)
		}
		c.logManages(cfg, credentials)
		c.access.SetCredentials(credentials)
	}
	c.access.SetProvider(provider)
	if choice != nil && c.tls.Load() != nil {
		c.tls.Store(choice)
	}
	c.access.SetHosts(consoleHosts(cfg, c.tls.Load()))
	return nil
}

// stop stops the console. The context limits how long that takes.
func (c *console) stop(ctx context.Context) error {
	c.stopWatching()
	c.api.Stop()
	c.hub.Close()
	c.forward.Close()
	var err error
	if c.admin != nil {
		err = c.admin.Shutdown(ctx)
	}
	c.running.Wait()
	return errors.Join(err, c.closeStores())
}

// closeStores closes the sessions, the charts, the table and the audit log. No request may be running.
func (c *console) closeStores() error {
	c.access.Close()
	c.charts.Close()
	c.table.Close()
	if c.audit == nil {
		return nil
	}
	return c.audit.Close()
}

// cookieSuffix returns a suffix that keeps the cookies of several consoles on one machine apart.
func cookieSuffix(cfg *config.Config, addr string) string {
	if cfg.Clustered() {
		return cfg.Cluster.NodeID
	}
	if _, port, err := net.SplitHostPort(addr); err == nil {
		return port
	}
	return "server"
}

// consoleHosts returns the host names that the console accepts: the configured ones and those of its
// certificates.
func consoleHosts(cfg *config.Config, choice *certs.Choice) []string {
	hosts := append([]string(nil), cfg.Admin.AllowedHosts...)
	if host, _, err := net.SplitHostPort(cfg.Admin.Listen); err == nil && host != "" {
		hosts = append(hosts, host)
	}
	if public, err := url.Parse(cfg.Admin.PublicURL); err == nil && public.Hostname() != "" {
		hosts = append(hosts, public.Hostname())
	}
	if choice == nil {
		return hosts
	}
	hosts = append(hosts, certs.Served(choice.Preferred).DNSNames...)
	if choice.Own != nil {
		hosts = append(hosts, certs.Served(choice.Own).DNSNames...)
	}
	return hosts
}
