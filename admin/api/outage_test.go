package api

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

// trueInAnOutage lists the routes that neither read nor change locks, jobs, namespaces, members or
// snapshots, or that describe the outage. Every other route must refuse.
var trueInAnOutage = []string{
	"/node", "/overview", "/cluster", "/history", "/memory", "/notified", "/connections", "/traces", "/traces/{id}", "/audit", "/config", "/openapi.yaml",
	"/actions/test-receiver",
	"/clients", "/actions/close-connection", "/actions/drain", "/actions/waive-grace-period", "/deploy/check", "/deploy/bundle",
	"/actions/install-update", "/actions/configure-appliance", "/backups", "/actions/download-backup", "/actions/restart-appliance",
	"/settings", "/bundle/pulled", "/trial-token",
	"/bundle", "/actions/apply-bundle", "/actions/pull-bundle", "/actions/restart-node", "/appliances", "/nodes", "/actions/download-support",
	"/settings/changes", "/settings/preview", "/settings/description", "/settings/downloaded", "/actions/change-settings",
	"/actions/finish-settings", "/actions/download-description", "/actions/receive-settings",
}

// aboutThePast lists the routes that answer in an outage with local=1.
var aboutThePast = []string{"/problems", "/problem", "/recent", "/timeline", "/holds", "/activity", "/contention", "/contention/requests", "/run/output"}

var (
	fullDisk = node.State{Role: node.Single, Durable: true, Reason: errDisk.Error()}
	follower = node.State{Clustered: true, ID: "n1", Role: replica.Follower, Leader: replica.Member{ID: "n2"}}
)

// send sends a request without a body to a route. A stream ends at once.
func (w *world) send(rt route, query string) *httptest.ResponseRecorder {
	ctx, cancel := context.WithCancel(access.WithUser(w.t.Context(), access.User{Name: "alice", Role: access.Admin}))
	cancel()
	answer := httptest.NewRecorder()
	w.mux.ServeHTTP(deadlines{answer}, httptest.NewRequestWithContext(ctx, rt.method, prefix+rt.path+query, nil))
	return answer
}

func TestEveryRouteSaysThatTheNodeIsOutOfService(t *testing.T) {
	for _, st := range []node.State{
		fullDisk,
		{Clustered: true, ID: "n1", Role: replica.Leader, Reason: "elected leader, but not serving yet"},
		{Clustered: true, ID: "n1", Role: replica.Candidate, Reason: "no leader"},
	} {
		w := newWorld(t)
		w.node.state = st
		for _, rt := range w.api.routes() {
			for _, query := range []string{"", "?local=1"} {
				got := w.send(rt, query)
				if reason := got.Header().Get(outageHeader); reason != st.Reason {
					t.Errorf("%s%s: the header has the reason %q, want %q", rt.path, query, reason, st.Reason)
				}
				refused := got.Code == http.StatusServiceUnavailable && strings.Contains(got.Body.String(), "out of service: "+st.Reason)
				answers := slices.Contains(trueInAnOutage, rt.path) || slices.Contains(aboutThePast, rt.path) && query != ""
				if refused == answers {
					t.Errorf("%s%s with %q: got %d %.200s", rt.path, query, st.Reason, got.Code, got.Body)
				}
			}
		}
		if len(w.node.calls) > 0 {
			t.Errorf("the node received %q", w.node.calls)
		}
	}
}

func TestFollowerShowsOnlyWhatItHasACopyOf(t *testing.T) {
	w := newWorld(t)
	w.node.state = follower
	for _, rt := range w.api.routes() {
		got := w.send(rt, "?local=1")
		refused := got.Code == http.StatusServiceUnavailable && strings.Contains(got.Body.String(), "not the leader; the leader is n2")
		answers := slices.Contains(trueInAnOutage, rt.path) || slices.Contains(append([]string{"/jobs", "/job", "/run"}, aboutThePast...), rt.path)
		if refused == answers {
			t.Errorf("%s: got %d %.200s", rt.path, got.Code, got.Body)
		}
	}
}

// Operators watch its locks end before they stop it.
func TestDrainingSingleServerShowsItsLocks(t *testing.T) {
	w := newWorld(t)
	c, _ := w.session()
	w.acquire(c, "k", 0)
	w.node.state = node.State{Role: node.Single, Durable: true, Serving: false}
	if got := w.as(access.Viewer, http.MethodGet, "/keys", ""); !strings.Contains(got.Body.String(), `"key":"k"`) {
		t.Errorf("got %d %s", got.Code, got.Body)
	}
}

func TestOutageThatBeginsDuringARequestReplacesItsAnswer(t *testing.T) {
	for _, path := range []string{"/keys", "/key?key=k", "/job?key=k", "/release-preview?prefix=k"} {
		w, looks := newWorld(t), 0
		w.api.Node = changingNode{w.node, func() node.State {
			looks++
			if looks <= 2 { // for the header, and before the handler
				return node.State{Serving: true}
			}
			return fullDisk
		}}
		got := w.as(access.Admin, http.MethodGet, path, "")
		if got.Code != http.StatusServiceUnavailable || !json.Valid(got.Body.Bytes()) || !strings.Contains(got.Body.String(), fullDisk.Reason) {
			t.Errorf("%s: got %d %s", path, got.Code, got.Body)
		}
	}
}

func TestOverviewOfAnOutageHasNoFigures(t *testing.T) {
	w := newWorld(t)
	w.node.state, w.node.ready = fullDisk, errDisk
	var got map[string]any
	w.get("/overview", &got)
	for _, name := range []string{"locks", "limits", "rates", "contended", "longest_waits", "longest_held"} {
		if value, ok := got[name]; ok {
			t.Errorf("%s is %v", name, value)
		}
	}
	description := readDescription(t)
	for _, fault := range description.check("/overview", map[string]any{"$ref": "#/components/schemas/Overview"}, got) {
		t.Error(fault)
	}
	var o apitypes.Overview
	w.get("/overview", &o)
	if o.Health.State != apitypes.StateUnavailable || !strings.Contains(o.Node.Outage, fullDisk.Reason) {
		t.Errorf("got %+v, %+v", o.Health, o.Node)
	}
}
