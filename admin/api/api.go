package api

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	_ "embed"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
	"github.com/ticketing-io/ticketing/telemetry/share"
)

// Locks is the part of service.Service that the API uses.
type Locks interface {
	Key(key string) service.Key
	Queue(key string, skip, most int) (list []service.Waiter, total int)
	Longest(most int) []service.LongWait
	WaitsOf(matches func(lock.Holder) bool, most int) []service.LongWait
	LongestHeld(most int) []service.Key
	Stats() service.Stats
	DropWaiter(key string, id uint64) error
	ForceRelease(key string, token uint64, done func(released bool, err error))
	Evict(key string, token uint64) (service.Eviction, error)
	Evicts(key string, token uint64) bool
	Open(sink service.Sink, holder lock.Holder) *service.Session
	Acquire(c *service.Session, a service.Acquire)
	Leave(c *service.Session)
}

// Connections is the part of server.Server that the API uses.
type Connections interface {
	OpenConnections() []server.Connection
	ClosedConnections() []server.ClosedConnection
	Stats() server.Stats
	CloseConnection(id uint64) bool
}

// Node is the part of node.Node that the API uses.
type Node interface {
	State() node.State
	Draining() bool
	Drain(ctx context.Context)
	Members() []replica.MemberState
	AddMember(ctx context.Context, who replica.Member) error
	PromoteMember(ctx context.Context, id string) error
	RemoveMember(ctx context.Context, id string) error
	TransferLeadership(ctx context.Context, id string) error
	SaveSnapshot(ctx context.Context, w io.Writer) error
	RestoreSnapshot(ctx context.Context, r io.Reader, waive bool) error
}

// Raft is the raft state of a cluster node.
type Raft struct {
	Last, Commit, Applied uint64
	LastContact           time.Duration
	Voters, Quorum        int
}

// Config configures an API.
type Config struct {
	Locks       Locks
	Connections Connections
	Node        Node
	Raft        func() Raft // nil on a single server
	Table       *table.Table
	Events      *events.Recorder
	Memory      share.Memory
	Runs        *runs.Store
	Contention  *contention.Profile
	LogURL      func() string            // the template of admin.log_url; may be nil
	ConsoleURL  func() string            // where people open this node's console, without a final slash; may be nil
	Refused     func() map[string]uint64 // rejected acquires since TotalsSince, by reason (service.Refusal)
	Traces      Traces                   // nil if tracing is disabled
	Audit       *audit.Log               // nil if it is not configured; actions are then rejected
	Settings    func() []apitypes.Setting
	Ready       func() error
	Expiring    func() time.Time // for a Node without facts: the end of a certificate that is due, or zero; may be nil
	Version     string
	ClusterName func() string // for the console's header; may be nil
	// Ask sends a GET request to another node and decodes its answer. It is only called in a
	// cluster.
	Ask func(ctx context.Context, to replica.Member, path string, query url.Values, into any) error
	// Post sends an action to another node. It is only called in a cluster.
	Post func(ctx context.Context, to replica.Member, path string, body []byte) error
	// Attend keeps the session of a long-lived request active (access.Access.Attend).
	Attend func(context.Context) (ended <-chan struct{}, leave func())
	// Finalize raises the feature level (node.Node.Finalize). If it is nil, the action is rejected.
	Finalize func(context.Context) error
	// Waive accepts a start on an empty data directory (node.Node.WaiveGracePeriod). If it is nil, the action is rejected.
	Waive func() error
	// RemovedMembers returns the IDs of former nodes (node.Node.RemovedMembers). It may be nil.
	RemovedMembers func() []string
	// Disagreement returns the members whose credentials differ from this node's, and for how long any have. It may be nil.
	Disagreement func() (members []string, lasted time.Duration)
	// Feed handles the WebSocket.
	Feed http.Handler
	// Generator renders bundles; nil if the server can't.
	Generator Generator
	// Update verifies an update of the appliance and stores it for installation; nil elsewhere.
	Update func(io.Reader) error
	// Namespaces returns the namespaces, sorted by prefix. It may be nil.
	Namespaces func() []apitypes.Namespace
	// TotalsSince returns the time from which Refused and Namespaces count. If it is nil, that is the start of the API.
	TotalsSince func() time.Time
	// ConfigFile is the absolute path of the file that a reload reads, or "".
	ConfigFile string
	// WebhookError returns the error of the last post, or joins a WebhookFailure for each failing receiver. It may be nil.
	WebhookError func() error
	// Receivers returns the webhook's receivers, and whether it has a heartbeat URL. It may be nil.
	Receivers func() (list []config.Receiver, heartbeat bool)
	// TestReceivers sends a test notification to a receiver, or to all for "". Its error is an *answer.Problem. It may be nil.
	TestReceivers func(ctx context.Context, name string) ([]apitypes.ReceiverTest, error)
	// ExportFailure says why the last traces didn't reach the collector, or returns "". It may be nil.
	ExportFailure func() string
	// Notified returns what a receiver of the webhook knows, or nil unless its version is greater than after. It may be nil.
	Notified func(receiver string, after int64) json.RawMessage
	// BackupLog records when backups are stored. It is nil if the locks are only in memory.
	BackupLog backupLog
	// Appliance is nil on other machines.
	Appliance Appliance
	// Bundles applies bundles. If it is nil, they are rejected.
	Bundles Bundles
	// Operator returns the certificate chain of a request from an operator, or nil. Bundles needs it.
	Operator func(context.Context) []*x509.Certificate
	Logger   *slog.Logger
}

// API handles the requests below /api/v1. Call Stop to end its streams.
type API struct {
	Config
	parts    atomic.Pointer[optionalParts] // see optional
	run      string                        // random for each start of the server; part of the ids from idOf
	started  time.Time
	counted  usageCache
	reviewed reviewCache
	released recentKeysCache
	jobPages jobs.Pager
	reads    *readLimit
	stop     chan struct{}

	backupDir    string                // tests replace it
	auditFailure atomic.Pointer[error] // nil if the last write to the audit log has succeeded
}

// New returns an API. It looks up the optional methods and the tables of its dependencies once, so don't replace those after its first use.
func New(c Config) *API {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Expiring == nil {
		c.Expiring = func() time.Time { return time.Time{} }
	}
	return &API{
		Config: c, run: rand.Text()[:runLetters], started: time.Now(), reads: newReadLimit(), stop: make(chan struct{}),
		backupDir: backups.Dir,
	}
}

// Stop ends all event streams. Call it only once.
func (a *API) Stop() { close(a.stop) }

// handler answers a request, or returns an error that the caller sends.
type handler func(w http.ResponseWriter, r *http.Request) error

// route is an endpoint of the API.
type route struct {
	method, path string      // below prefix
	role         access.Role // the lowest role that may use it
	parameters   []string    // of the query, in addition to local
	handle       handler
	need         need
	teams        bool // see forTeams
	isLimited    bool // it waits for a place in the readLimit
}

// with returns the route with a lower need.
func (r route) with(n need) route {
	r.need = n
	return r
}

// unlimited returns a reading route that never waits for other reads. It must need little memory, or have a limit of
// its own.
func (r route) unlimited() route {
	r.isLimited = false
	return r
}

const prefix = "/api/v1"

//go:embed openapi.yaml
var description []byte

// routes returns all endpoints.
func (a *API) routes() []route {
	get := func(path string, h handler, parameters ...string) route {
		return route{http.MethodGet, path, access.Viewer, parameters, h, needsLocks, false, true}
	}
	only := func(role access.Role, r route) route {
		r.role = role
		return r
	}
	post := func(path string, h handler, parameters ...string) route {
		return route{http.MethodPost, path, access.Admin, parameters, h, needsLocks, false, false}
	}
	act := func(name string, h handler, parameters ...string) route {
		return post("/actions/"+name, h, parameters...)
	}
	return []route{
		get("/node", a.node).with(needsNothing).unlimited(),
		get("/overview", a.overview).with(needsNothing).unlimited(),
		get("/problems", a.problems, "since", "from", "to", "mine", "requests", "only", "pattern", "program").with(needsHistory),
		get("/problem", a.oneProblem, "id", "from", "to").with(needsHistory),
		get("/recent", a.recent, "mine").with(needsHistory),
		get("/history", a.history, "span").with(needsNothing),
		get("/keys", a.keys, "q", "match", "held", "cooling", "contended", "expiring_ms", "sort", "order", "limit", "after", "mine"),
		get("/key", a.key, "key", "skip_holders", "after_holder").unlimited(),
		get("/search", a.search, "q", "match", "limit", "mine", "recent"),
		get("/jobs", a.jobs, "q", "search", "state", "machine", "line", "group", "sort", "limit", "after", "mine").with(needsCopy),
		get("/job", a.job, "key").with(needsCopy).unlimited(),
		get("/run", a.runDetails, "key", "token", "other_starts").with(needsCopy),
		only(access.Operator, get("/run/output", a.runOutput, "key", "token")).with(needsHistory).forTeams(),
		get("/timeline", a.timeline, "key", "client", "since", "from", "to", "group", "id", "in", "before", "limit",
			"sample", "result", "match", "program").with(needsHistory),
		get("/holds", a.holdSummary, "key", "match", "client", "program", "since", "from", "to", "mine").with(needsHistory),
		get("/activity", a.activity, "kind", "key", "prefix", "q", "since", "from", "to", "group", "id", "in", "before", "limit", "mine",
			"trim", "match", "search").with(needsHistory),
		get("/client", a.client, "name", "all_nodes"),
		only(access.Admin, get("/memory", a.memory, "after")).with(needsNothing).unlimited(),
		only(access.Admin, get("/notified", a.notified, "receiver", "after")).with(needsNothing).unlimited(),
		get("/connections", a.connections, "all_nodes", "client", "counts_only").with(needsNothing).unlimited(),
		get("/clients", a.clients).with(needsNothing),
		get("/admission", a.admission).unlimited(),
		get("/namespaces", a.namespaces),
		get("/usage", a.usage),
		get("/contention", a.contention, "since", "from", "to", "mine", "trim", "pattern").with(needsHistory),
		get("/contention/requests", a.requestReport, "since", "from", "to", "mine", "trim", "pattern", "program").with(needsHistory),
		get("/contention/key", a.keyUse, "key"),
		get("/release-preview", a.releasePreview, "prefix", "client", "cooldowns"),
		get("/cluster", a.cluster).with(needsNothing).unlimited(),
		get("/nodes", a.nodes).with(needsNothing).unlimited(),
		get("/traces", a.traces, "outcome", "slowest", "key", "token", "limit",
			"since", "from", "to", "search", "order", "match").with(needsNothing),
		get("/traces/{id}", a.trace, "span").with(needsNothing),
		get("/events", a.events, "key", "renewals").with(needsStream).unlimited(),
		only(access.Operator, get("/audit", a.audit, "limit", "from", "to")).with(needsNothing),
		only(access.Operator, get("/config", a.config)).with(needsNothing).unlimited(),
		only(access.Admin, get("/settings", a.inventory)).with(needsNothing).unlimited(),
		get("/openapi.yaml", a.describe).with(needsNothing).unlimited(),
		get("/feed", a.feed).with(needsStream).unlimited(),
		act("force-release", a.forceRelease, "now").forTeams(),
		act("release-all", a.releaseAll, "now").forTeams(),
		act("end-cooldown", a.endCooldown).forTeams(),
		act("reset-job", a.resetJob).forTeams(),
		act("forget-job", a.forgetJob).forTeams(),
		act("stop", a.stopGrant).forTeams(),
		act("pause-job", a.pauseJob).forTeams(),
		act("resume-job", a.resumeJob).forTeams(),
		act("drop-waiter", a.dropWaiter),
		act("close-connection", a.closeConnection).with(needsNothing),
		act("drain", a.drain).with(needsNothing),
		act("waive-grace-period", a.waiveGracePeriod).with(needsNothing),
		act("take-restart-turn", a.takeRestartTurn),
		act("transfer", a.transfer).with(needsLog),
		act("add-member", a.addMember).with(needsLog),
		act("promote-member", a.promoteMember).with(needsLog),
		act("remove-member", a.removeMember).with(needsLog),
		act("finalize-upgrade", a.finalizeUpgrade).with(needsLog),
		act("snapshot", a.snapshot).with(needsState),
		act(backups.StopExpectingAction, a.stopExpectingBackups),
		post(backups.ConfirmPath, a.snapshotStored).with(needsState),
		post("/actions/restore-snapshot", a.restoreSnapshot, "reason", "without_grace_period").with(needsLogOrNone),
		post("/actions/install-update", a.installUpdate, "reason").with(needsNothing),
		post("/actions/configure-appliance", a.configureAppliance, "reason", "refuse_older").with(needsNothing),
		only(access.Operator, get("/bundle", a.bundle)).with(needsNothing).unlimited(),
		act("apply-bundle", a.applyBundle).with(needsNothing),
		act("pull-bundle", a.pullBundle).with(needsNothing),
		post("/bundle/pulled", a.confirmPull).with(needsNothing),
		act("restart-node", a.restartNode).with(needsNothing),
		only(access.Admin, get("/backups", a.backups)).with(needsNothing).unlimited(),
		only(access.Admin, get("/trial-token", a.trialToken)).with(needsNothing).unlimited(),
		act("download-backup", a.downloadBackup).with(needsNothing),
		act("restart-appliance", a.restartAppliance).with(needsNothing),
		get("/appliances", a.appliances).with(needsNothing).unlimited(),
		act("download-support", a.downloadSupport).with(needsNothing),
		act("test-receiver", a.testReceiver).with(needsNothing),
		only(access.Admin, get("/settings/changes", a.editStatus)).with(needsNothing).unlimited(),
		post("/settings/preview", a.previewChange).with(needsNothing),
		act("change-settings", a.changeSettings).with(needsNothing),
		act("finish-settings", a.finishSettings).with(needsNothing),
		act("download-description", a.downloadDescription).with(needsNothing),
		post("/settings/downloaded", a.confirmDownload).with(needsNothing),
		post(edit.OfferPath, a.receiveSettings).with(needsNothing),
		post(edit.DescriptionPath, a.shareDescription).with(needsNothing),
		post("/deploy/check", a.deploy(func(d *Deploy) handler { return d.check })).with(needsNothing),
		post("/deploy/bundle", a.deploy(func(d *Deploy) handler { return d.bundle })).with(needsNothing),
	}
}

// Routes registers all endpoints. Other paths below /api/v1 are answered with "not found".
func (a *API) Routes(mux *http.ServeMux) {
	for _, r := range a.routes() {
		mux.Handle(r.method+" "+prefix+r.path, r.guard(a.wrap(r)))
	}
	mux.Handle(prefix+"/", access.Require(access.Viewer, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound, UnknownRoute: true,
			Message: "endpoint not found: " + r.Method + " " + quoted(r.URL.Path), Hint: "See " + prefix + "/openapi.yaml.",
		})
	})))
}

// wrap checks the parameters of a request, calls the handler and sends its error.
func (a *API) wrap(rt route) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := checkParameters(r.URL.RawQuery, rt.parameters)
		if err == nil {
			err = a.serve(rt, w, r)
		}
		if errors.Is(err, errBusy) {
			w.Header().Set("Retry-After", "5")
		}
		if err != nil {
			answer.Refuse(w, problemOf(err))
		}
	})
}

// maxQuery is the limit for a query string in bytes. It fits an escaped key and a cursor.
const maxQuery = 8 << 10

// checkParameters rejects unknown and duplicate parameters. Otherwise a mistyped filter would
// return everything.
func checkParameters(raw string, known []string) error {
	if len(raw) > maxQuery {
		return badRequest("query string is too long")
	}
	values, err := url.ParseQuery(raw)
	if err != nil {
		return badRequest("invalid query string")
	}
	for name, list := range values {
		if name != "local" && !slices.Contains(known, name) {
			return badRequest("unknown parameter: " + quoted(name))
		}
		if len(list) > 1 {
			return badRequest("duplicate parameter: " + name)
		}
	}
	return nil
}

// boolParameter returns a parameter that must be 0 or 1.
func boolParameter(v url.Values, name string) (bool, error) {
	value := v.Get(name)
	if value != "" && value != "0" && value != "1" {
		return false, badRequest(name + " must be 0 or 1")
	}
	return value == "1", nil
}

func badRequest(message string) *answer.Problem {
	return &answer.Problem{
		Status: http.StatusBadRequest, Code: answer.BadRequest, Message: message, Hint: "See " + prefix + "/openapi.yaml.",
	}
}

func (a *API) describe(w http.ResponseWriter, _ *http.Request) error {
	w.Header().Set("Content-Type", "application/yaml")
	w.Header().Set("Cache-Control", "no-store")
	_, err := w.Write(description)
	return ignored(err)
}

func (a *API) feed(w http.ResponseWriter, r *http.Request) error {
	a.Feed.ServeHTTP(w, r)
	return nil
}

// ignored drops the error of a write: the client has disconnected.
func ignored(error) error { return nil }

// quoted returns text from a client for an error message, shortened and quoted.
func quoted(name string) string {
	const most = 40
	if len(name) > most {
		name = name[:most] + "…"
	}
	return strconv.Quote(name)
}
