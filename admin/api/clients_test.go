package api

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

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

	var all, own ConnectionList
	var one clientForm
	w.get("/connections", &all)
	w.get("/connections?local=1", &own)
	w.get("/client?name=web", &one)
	if all.Total != 136 || len(all.Open) != 2 || own.Total != 1 || len(one.Connections) != 2 {
		t.Errorf("got %+v, locally %+v, and for the client %+v", all, own, one.Connections)
	}
}

func TestConnectionsOfANodeThatCannotBeAskedAreUnknown(t *testing.T) {
	w := newLeaderWorld(t)
	for answer, want := range map[string]string{"": "connection refused", `{"open": []}`: "older version"} {
		w.other = answer
		for _, path := range []string{"/connections", "/clients", "/client?name=web"} {
			var got struct{ Nodes []nodeConnections }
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
