package api

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// API handles the requests below /api/v1. It has the route table, and leaves the answers to its areas. Call Stop to
// end its streams.
type API struct {
	Config
	areas
	reads *readLimit
	stop  chan struct{}
}

// New returns an API, or an error that names the missing dependencies.
func New(c Config) (*API, error) {
	missing := missingFields(reflect.ValueOf(c))
	if len(missing) > 0 {
		return nil, fmt.Errorf("the admin API lacks dependencies: %s", strings.Join(missing, ", "))
	}
	a := &API{Config: c, reads: newReadLimit(), stop: make(chan struct{})}
	a.areas = newAreas(&a.Config, a.stop)
	return a, nil
}

// Stats returns the current state of the server.
func (a *API) Stats() apitypes.Stats { return a.status.stats() }

// Findings returns the findings about the server that notify.
func (a *API) Findings() finding.List { return a.status.findings() }

// Mine returns the keys of the namespaces that a user manages.
func (a *API) Mine(u access.User) scope.Scope { return a.status.permits.mine(u) }

// Holdings returns the current grants of a key, for queries of the history.
func (a *API) Holdings(key string) []history.Holding { return a.history.reader.holdingsOf(key) }

// Judge finds problems as they happen, until the context ends. Without it, each reader of the list has to.
func (a *API) Judge(ctx context.Context) { a.status.judge.Run(ctx) }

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
		get("/node", a.status.node).with(needsNothing).unlimited(),
		get("/overview", a.status.overview).with(needsNothing).unlimited(),
		get("/problems", a.status.problems, "since", "from", "to", "mine", "requests", "only", "pattern",
			"program").with(needsHistory),
		get("/problem", a.status.oneProblem, "id", "from", "to").with(needsHistory),
		get("/recent", a.status.recent, "mine").with(needsHistory),
		get("/history", a.history.history, "span").with(needsNothing),
		get("/keys", a.locks.keys, "q", "match", "held", "cooling", "contended", "expiring_ms", "sort", "order",
			"limit", "after", "mine"),
		get("/key", a.locks.key, "key", "skip_holders", "after_holder").unlimited(),
		get("/search", a.search.search, "q", "match", "limit", "mine", "recent"),
		get("/jobs", a.jobs.jobs, "q", "search", "state", "machine", "line", "group", "sort", "limit", "after",
			"mine").with(needsCopy),
		get("/job", a.jobs.job, "key").with(needsCopy).unlimited(),
		get("/run", a.jobs.runDetails, "key", "token", "other_starts").with(needsCopy),
		only(access.Operator, get("/run/output", a.jobs.runOutput, "key", "token")).with(needsHistory).forTeams(),
		get("/timeline", a.history.timeline, "runs", "key", "client", "since", "from", "to", "group", "id", "in",
			"before", "limit",
			"sample", "result", "match", "program").with(needsHistory),
		get("/holds", a.history.holdSummary, "key", "match", "client", "program", "since", "from", "to",
			"mine").with(needsHistory),
		get("/activity", a.history.activity, "kind", "key", "prefix", "q", "since", "from", "to", "group", "id",
			"in", "before", "limit", "mine",
			"trim", "match", "search").with(needsHistory),
		get("/client", a.locks.client, "name", "all_nodes"),
		only(access.Admin, get("/memory", a.history.memory, "after")).with(needsNothing).unlimited(),
		only(access.Admin, get("/notified", a.config.notified, "receiver", "after", "tested")).with(needsNothing).unlimited(),
		get("/connections", a.locks.connections, "all_nodes", "client", "counts_only").with(needsNothing).unlimited(),
		get("/clients", a.locks.clients).with(needsNothing),
		get("/admission", a.locks.admission).unlimited(),
		get("/namespaces", a.locks.namespaces),
		get("/usage", a.locks.usage),
		get("/contention", a.history.contention, "since", "from", "to", "mine", "trim", "pattern").with(needsHistory),
		get("/contention/requests", a.history.requestReport, "since", "from", "to", "mine", "trim", "pattern",
			"program").with(needsHistory),
		get("/contention/key", a.history.keyUse, "key"),
		get("/release-preview", a.locks.releasePreview, "prefix", "client", "cooldowns"),
		get("/cluster", a.cluster.cluster).with(needsNothing).unlimited(),
		get("/nodes", a.cluster.nodes).with(needsNothing).unlimited(),
		get("/traces", a.history.traces, "outcome", "slowest", "key", "token", "limit",
			"since", "from", "to", "search", "order", "match").with(needsNothing),
		get("/traces/{id}", a.history.trace, "span").with(needsNothing),
		get("/events", a.locks.events, "key", "renewals").with(needsStream).unlimited(),
		only(access.Operator, get("/audit", a.history.audit, "limit", "from", "to")).with(needsNothing),
		only(access.Operator, get("/config", a.config.config)).with(needsNothing).unlimited(),
		only(access.Admin, get("/settings", a.config.inventory)).with(needsNothing).unlimited(),
		get("/openapi.yaml", a.describe).with(needsNothing).unlimited(),
		get("/feed", a.feed).with(needsStream).unlimited(),
		act("force-release", a.locks.forceRelease, "now").forTeams(),
		act("release-all", a.locks.releaseAll, "now").forTeams(),
		act("end-cooldown", a.locks.endCooldown).forTeams(),
		act("reset-job", a.jobs.resetJob).forTeams(),
		act("forget-job", a.jobs.forgetJob).forTeams(),
		act("stop", a.jobs.stopGrant).forTeams(),
		act("pause-job", a.jobs.pauseJob).forTeams(),
		act("resume-job", a.jobs.resumeJob).forTeams(),
		act("drop-waiter", a.locks.dropWaiter),
		act("close-connection", a.locks.closeConnection).with(needsNothing),
		act("drain", a.cluster.drain).with(needsNothing),
		act("waive-grace-period", a.cluster.waiveGracePeriod).with(needsNothing),
		act("take-restart-turn", a.cluster.takeRestartTurn),
		act("transfer", a.cluster.transfer).with(needsLog),
		act("add-member", a.cluster.addMember).with(needsLog),
		act("promote-member", a.cluster.promoteMember).with(needsLog),
		act("remove-member", a.cluster.removeMember).with(needsLog),
		act("finalize-upgrade", a.cluster.finalizeUpgrade).with(needsLog),
		act("snapshot", a.cluster.snapshot).with(needsState),
		act(backups.StopExpectingAction, a.cluster.stopExpectingBackups),
		post(backups.ConfirmPath, a.cluster.snapshotStored).with(needsState),
		post("/actions/restore-snapshot", a.cluster.restoreSnapshot, "reason",
			"without_grace_period").with(needsLogOrNone),
		post("/actions/install-update", a.config.installUpdate, "reason").with(needsNothing),
		post("/actions/configure-appliance", a.config.configureAppliance, "reason", "refuse_older").with(needsNothing),
		only(access.Operator, get("/bundle", a.config.bundle)).with(needsNothing).unlimited(),
		act("apply-bundle", a.config.applyBundle).with(needsNothing),
		act("pull-bundle", a.config.pullBundle).with(needsNothing),
		post("/bundle/pulled", a.config.confirmPull).with(needsNothing),
		act("restart-node", a.config.restartNode).with(needsNothing),
		only(access.Admin, get("/backups", a.config.backups)).with(needsNothing).unlimited(),
		only(access.Admin, get("/trial-token", a.config.trialToken)).with(needsNothing).unlimited(),
		act("download-backup", a.config.downloadBackup).with(needsNothing),
		act("restart-appliance", a.config.restartAppliance).with(needsNothing),
		get("/appliances", a.config.appliances).with(needsNothing).unlimited(),
		act("download-support", a.config.downloadSupport).with(needsNothing),
		act("test-receiver", a.config.testReceiver).with(needsNothing),
		only(access.Admin, get("/settings/changes", a.config.editStatus)).with(needsNothing).unlimited(),
		post("/settings/preview", a.config.previewChange).with(needsNothing),
		act("change-settings", a.config.changeSettings).with(needsNothing),
		act("finish-settings", a.config.finishSettings).with(needsNothing),
		act("download-description", a.config.downloadDescription).with(needsNothing),
		post("/settings/downloaded", a.config.confirmDownload).with(needsNothing),
		post(edit.OfferPath, a.config.receiveSettings).with(needsNothing),
		post(edit.DescriptionPath, a.config.shareDescription).with(needsNothing),
		post("/deploy/check", a.config.deploy(func(d *Deploy) handler { return d.check })).with(needsNothing),
		post("/deploy/bundle", a.config.deploy(func(d *Deploy) handler { return d.bundle })).with(needsNothing),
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
			p := badRequest("unknown parameter: " + quoted(name))
			p.UnknownParameter = name
			return p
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
