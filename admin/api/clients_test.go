package api

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

const followerConnections = `{"open": [{"id": "5-OTHER", "client": "web", "node": "n2", "http": true}], "open_total": 135, "limit": 2048,
	"nodes": [{"id": "n2", "open": 135, "limit": 2048, "clients": {"web": 135}}]}`

func newLeaderWorld(t *testing.T) *world {
	w := newWorld(t)
	w.node.state = node.State{Clustered: true, ID: "n1", Role: replica.Leader, Serving: true}
	w.other = followerConnections
	return w
}

func TestClientsHaveTheirLocksAndTheConnectionsOfAllNodes(t *testing.T) {
	w := newLeaderWorld(t)
	c, _ := w.session()
	w.acquire(c, "a", 0)
	w.acquire(c, "b", 0)
	w.acquire(c, "b", time.Minute)
	var list clientList
	w.get("/clients", &list)
	if got := list.Clients[0]; list.Total != 1 || got.Connections != 136 || got.Held.Count != 2 || got.Waiting.Key != "b" {
		t.Errorf("got %+v of %d", got, list.Total)
	}

	var all, own apitypes.ConnectionList
	var one clientForm
	w.get("/connections?all_nodes=1", &all)
	w.get("/connections?all_nodes=1&local=1", &own)
	w.get("/client?name=web&all_nodes=1", &one)
	if all.Total != 136 || len(all.Open) != 2 || own.Total != 1 || len(one.Connections) != 2 {
		t.Errorf("got %+v, locally %+v, and for the client %+v", all, own, one.Connections)
	}
}

func TestConnectionsOfANodeThatCannotBeAskedAreUnknown(t *testing.T) {
	w := newLeaderWorld(t)
	for want, err := range map[string]error{"deadline": context.DeadlineExceeded, "failed": rejectedWith(http.StatusBadRequest)} {
		w.api.Ask = func(context.Context, replica.Member, string, url.Values, any) error { return err }
		for _, path := range []string{"/connections?all_nodes=1", "/clients", "/client?name=web&all_nodes=1"} {
			var got struct{ Nodes []apitypes.NodeConnections }
			w.get(path, &got)
			if len(got.Nodes) != 2 || got.Nodes[0].Error != "" || !strings.Contains(got.Nodes[1].Error, want) {
				t.Errorf("%s: got %+v, want %q for n2", path, got.Nodes, want)
			}
		}
	}
}

func TestLeaderClosesAFollowersConnection(t *testing.T) {
	w := newLeaderWorld(t)
	var sent string
	w.api.Post = func(_ context.Context, to replica.Member, path string, body []byte) error {
		sent += to.ID + path + string(body)
		return nil
	}
	const body = `{"connection":"5-OTHER","reason":"a leak"}`
	closed, _ := w.act("close-connection", body)
	outdated, _ := w.act("close-connection", `{"connection":"5-EARLIER","reason":"a leak"}`)
	if closed != http.StatusOK || outdated != http.StatusNotFound || sent != "n2/actions/close-connection"+body || len(w.conns.closed) > 0 {
		t.Errorf("got %d and %d, sent %q, and closed %v here", closed, outdated, sent, w.conns.closed)
	}
}

// rejectedWith is the error of package forward for an HTTP status.
type rejectedWith int

func (rejectedWith) Error() string     { return "rejected" }
func (r rejectedWith) HTTPStatus() int { return int(r) }

func TestClosingAFollowersConnectionTwiceIsNotFound(t *testing.T) {
	w := newLeaderWorld(t)
	w.api.Post = func(context.Context, replica.Member, string, []byte) error { return rejectedWith(http.StatusNotFound) }
	if status, _ := w.act("close-connection", `{"connection":"4-OTHER","reason":"a leak"}`); status != http.StatusNotFound {
		t.Errorf("got %d", status)
	}
}

func TestConnectionsAreThoseOfOneNodeByDefault(t *testing.T) {
	w := newLeaderWorld(t)
	var list, counts apitypes.ConnectionList
	var one clientForm
	w.get("/connections", &list)
	w.get("/client?name=web", &one)
	if list.Total != 1 || list.Limit != w.api.Connections.ConnectionLimit() || len(one.Connections) != 1 || len(w.requests) > 0 {
		t.Errorf("got %+v and %+v, after the requests %q", list, one.Connections, w.requests)
	}
	w.get("/connections?counts_only=1", &counts)
	if len(counts.Open) > 0 || counts.Nodes[0].Clients["web"] != 1 {
		t.Errorf("got %+v, want only the counts", counts)
	}
}

func TestFrozenNodeDelaysTheClientsOnlyBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeaderWorld(t)
		w.api.Ask = func(ctx context.Context, _ replica.Member, _ string, _ url.Values, _ any) error {
			select {
			case <-ctx.Done():
			case <-time.After(time.Minute):
			}
			return context.DeadlineExceeded
		}
		began := time.Now()
		w.wantFacts("")
		w.get("/clients", new(clientList))
		if took := time.Since(began); took > otherNodesTime {
			t.Errorf("the answers took %v", took)
		}
	})
}
