package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/link"
)

var exampleMembers = []api.Member{
	{ID: "a", Raft: "a.example:5226", Client: "a.example:5225", Admin: "a.example:5280", Role: api.RoleLeader, Health: api.Healthy, Applied: 81211, Level: 1},
	{ID: "b", Raft: "b.example:5226", Client: "b.example:5225", Role: api.RoleVoter, Health: api.Healthy, For: (90 * time.Minute).Milliseconds(), Applied: 81205, Lag: 6, Level: 1},
	{ID: "c", Raft: "[2001:db8::3]:5226", Client: "[2001:db8::3]:5225", Role: api.RoleVoter, Health: api.Unreachable, For: 721_000, Applied: 40000, Lag: 41211, Level: 1, Reason: "\x1b[31mconnection refused"},
	{ID: "d", Raft: "d.example:5226", Client: "d.example:5225", Role: api.RoleNonvoter, Health: api.Unheard},
}

// exampleOverview returns the overview of a cluster in which the node c is down.
func exampleOverview() *api.Overview {
	o := &api.Overview{Members: exampleMembers}
	o.Health = api.Health{State: api.StateDegraded, Problems: []api.Notice{
		{Message: "node c is unreachable for 12m1s: \x1b[31mconnection refused", Hint: "Start the node, or check the network."},
		{Message: "2 of 3 voters are healthy: if one more fails, no locks are granted", Hint: "Don't restart any of the healthy nodes before another one is healthy again."},
	}}
	o.Node.ID, o.Node.Version, o.Node.Role, o.Node.Ready, o.Node.Clustered = "a", "v1.2.3", "leader", true, true
	o.Node.Leader.ID, o.Node.Term, o.Node.Uptime = "a", 7, 3723004
	o.Locks.Held, o.Locks.Waiters, o.Locks.LongestQueue, o.Locks.OldestWait = 12, 3, 2, 4230
	o.Connections.Open, o.Connections.Limit = 5, 1024
	p50, p99 := 1.25, 33010.5
	o.Rates.Granted, o.Rates.Released, o.Waits.P50, o.Waits.P99 = 1203.26, 1200, &p50, &p99
	busy := table.Form{Key: "order-42\x1b[31m", Held: true, Token: "1764547200000123", Client: "web-3 report.sh[4121]", Address: "10.0.0.7:4711", HeldFor: 2300, Expires: 27700, Waiters: 2}
	o.Contended = []table.Form{busy, {Key: "free", Waiters: 1}}
	o.LongestHeld = []table.Form{{Key: "scheduler", Held: true, Token: "1764547200000007", Client: "scheduler-7f6d9c5b8-x2x4v.prod.example.com /usr/bin/sched\u202euler[1]",
		Address: "[2001:db8::7]:4711", HeldFor: 7960000000, Expires: 12100, Renewals: 1592000, Waiters: 2}, busy}
	return o
}

// The first lines and the exit code report whether locks are granted. Texts from the server are escaped
// before they reach the terminal.
func TestStatus(t *testing.T) {
	down := &api.Overview{}
	down.Health = api.Health{State: api.StateUnavailable, Problems: []api.Notice{{Message: "waiting for the members b, c", Hint: "Start them."}}}
	down.Node.Role, down.Node.Uptime = "single", 900
	well := &api.Overview{Health: api.Health{State: api.StateHealthy}}
	for _, c := range []struct {
		name string
		o    *api.Overview
		exit int
	}{{"degraded", exampleOverview(), exitDegraded}, {"unavailable", down, exitError}, {"healthy", well, exitOK}} {
		for _, form := range []string{"", "-json"} {
			t.Run(c.name+form, func(t *testing.T) {
				withCluster(t, func(t *testing.T, f *fakeCluster) {
					f.node("a").answers["/overview"] = c.o
					args := []string{"status", "--node", "a.example:5226"}
					if form != "" {
						args = append(args, "--json")
					}
					r := f.run(args...)
					if r.code != c.exit {
						t.Errorf("exit code %d, want %d", r.code, c.exit)
					}
					golden(t, "console/status-"+c.name+form, r.String())
				})
			})
		}
	}
}

// Without a leader, status shows the problems that each node reports.
func TestStatusWithoutALeader(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		for id, why := range map[string]string{"a": "no leader", "b": "disk failed"} {
			n := f.node(id)
			n.fail(noLeader)
			o := exampleOverview()
			o.Health = api.Health{State: api.StateUnavailable, Problems: []api.Notice{{Message: why, Hint: "Start the members that are down."}}}
			o.Node.ID, o.Node.Ready, o.Node.Why, o.Node.Role, o.Node.Leader.ID = id, false, why, "candidate", ""
			o.Contended, o.LongestHeld = nil, nil
			n.answers["/overview?local=1"] = o
		}
		golden(t, "console/status-no-leader", f.run("status", "--node", "a.example:5226", "--node", "b.example:5226", "--node", "c.example:5226").String())
	})
}

// A node that has stopped for a later life of its cluster reports no problems of members, although it knows them.
func TestStatusOfASupersededNodeKeepsTheProblemsOfOthers(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		for id, problem := range map[string]api.Notice{"a": {Kind: api.KindStranger, Message: "superseded"}, "b": {Message: "disk failed"}} {
			o := &api.Overview{Members: []api.Member{{ID: "b", Health: api.OutOfService, Reason: "disk failed"}}}
			o.Health = api.Health{State: api.StateUnavailable, Problems: []api.Notice{problem}}
			o.Node.ID, o.Node.Why = id, problem.Message
			n := f.node(id)
			n.fail(noLeader)
			n.answers["/overview?local=1"] = o
		}
		if r := f.run("status", "--node", "a.example:5226", "--node", "b.example:5226"); !strings.Contains(r.stdout, "node b: disk failed") {
			t.Error(r)
		}
	})
}

// For a second after a leader fails, the other nodes still report a healthy cluster. status must not repeat
// that, because scripts rely on it to restart one node after the other.
func TestStatusWhenTheLeaderHasJustFailed(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		n := f.node("b")
		n.fail(&answer.Problem{Status: http.StatusServiceUnavailable, Code: answer.Unavailable, Message: "leader a is unreachable from node b: connection refused"})
		n.answers["/overview?local=1"] = &api.Overview{Health: api.Health{State: api.StateHealthy}}
		r := f.run("status", "--node", "b.example:5226")
		if r.code != exitError || !strings.HasPrefix(r.stdout, "UNAVAILABLE") || !strings.Contains(r.stdout, "leader a is unreachable") {
			t.Error(r)
		}
	})
}

// A removed node can't reach the others. status must not blame them, whether the node still runs or has exited.
func TestStatusOnARemovedNode(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		f.installed = writeFile(t, "ticketing.toml", `[cluster]
node_id = "c"
data_dir = "."
listen = "127.0.0.1:5226"
members = [{ id = "a", raft = "a.example:5226", client = "a.example:5225" }, { id = "c", raft = "c.example:5226", client = "c.example:5225" }]
`)
		f.unreachable = link.ErrRemoved
		check := func(want string) {
			t.Helper()
			r := f.run("status")
			text := r.stdout + r.stderr
			explains := strings.Contains(text, want) && strings.Contains(text, removedTodo)
			blames := strings.Contains(text, "unreachable") || strings.Contains(text, "Wait.")
			if r.code != exitError || !explains || blames {
				t.Error(r)
			}
		}
		check("node c of this machine was removed from the cluster")

		view := exampleOverview()
		view.Node.ID = "c"
		view.Health.Problems = []api.Notice{{Message: "node a is unreachable", Hint: "Start the node."}}
		own := f.node("c")
		own.answers["/overview?local=1"] = view
		own.fail(&answer.Problem{
			Status: http.StatusServiceUnavailable, Code: answer.Unavailable,
			Message: "leader a is unreachable from node c: " + link.ErrRemoved.Error(),
		})
		check("node c was removed from the cluster")

		view.Members = []api.Member{{ID: "a", Health: api.Unreachable, Reason: link.ErrRemoved.Error()}}
		own.fail(noLeader)
		check("node c was removed from the cluster")

		// Servers after 0.3.0 send fields, so their words can change.
		view.Members = []api.Member{{ID: "a", Health: api.Unreachable, Reason: "other words", SaysRemoved: true}}
		check("node c was removed from the cluster")

		view.Members = nil
		own.fail(&answer.Problem{Status: http.StatusServiceUnavailable, Code: answer.Unavailable, Message: "other words", RemovedNode: "c"})
		check("node c was removed from the cluster")
	})
}

// A container engine may restart a node that is not alive. So a node without a leader must be alive, and the
// answer of another node doesn't count.
func TestStatusAlive(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		f.installed = writeFile(t, "ticketing.toml", `[cluster]
node_id = "a"
data_dir = "."
listen = "127.0.0.1:5226"
members = [{ id = "a", raft = "a.example:5226", client = "a.example:5225" }, { id = "b", raft = "b.example:5226", client = "b.example:5225" }]
`)
		f.node("b")
		if r := f.run("status", "--alive"); r.code != exitError {
			t.Errorf("only another node responds: %v", r)
		}
		own := f.node("a")
		own.fail(noLeader)
		if r := f.run("status", "--alive"); r.code != exitOK || r.stdout != "alive: the server responds\n" {
			t.Errorf("no leader: %v", r)
		}
		if got := own.calls(); len(got) != 1 || got[0] != "/livez" {
			t.Errorf("requests: %q, want only one that doesn't depend on the number of locks", got)
		}
	})
}

func TestMembersList(t *testing.T) {
	for _, form := range []string{"", "-json"} {
		t.Run("form"+form, func(t *testing.T) {
			withCluster(t, func(t *testing.T, f *fakeCluster) {
				f.node("a").answers["/cluster"] = api.Cluster{Clustered: true, Self: "a", Leader: "a", Members: exampleMembers}
				args := []string{"members", "list", "--node", "a.example:5226"}
				if form != "" {
					args = append(args, "--json")
				}
				golden(t, "cluster/list"+form, f.run(args...).String())
			})
		})
	}
}

// Without a leader, members list also shows the log of each node. To recover a cluster, you need the newest
// log.
func TestMembersListWithoutALeader(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		for i, id := range []string{"b", "a"} {
			n := f.node(id)
			n.fail(noLeader)
			n.answers["/cluster?local=1"] = api.Cluster{Clustered: true, Self: id, Members: exampleMembers[1:3],
				Indexes: map[string]uint64{"last_term": 9, "last": uint64(812 - i), "commit": 811, "applied": 811}}
		}
		args := []string{"members", "list", "--node", "a.example:5226", "--node", "b.example:5226", "--node", "c.example:5226"}
		golden(t, "cluster/list-no-leader", f.run(args...).String())
	})
}

func TestLocksAndConnections(t *testing.T) {
	const key = `{"row":{"key":"order-42","held":true,"token":"7","client":"web\u001b[31m","address":"10.0.0.7:4711","held_for_ms":11520000,"expires_in_ms":27700,"renewals":12,"waiters":2},
 "holder":{"connection":"12-x"},"queue":[{"id":"17-x","position":1,"client":"batch","address":"10.0.0.8:4711","waited_ms":4200,"remaining_ms":800}],"queue_total":2,
 "grants":[{"token":"6","client":"batch","address":"10.0.0.8:1","end":"expired","held_for_ms":30000,"ago_ms":11520000}]}`
	const connections = `{"open":[{"id":"12-x","address":"10.0.0.7:4711","client":"web","tls":true,"state":"open","age_ms":60000,"pending":1}],"open_total":1,"limit":1024,"closed":[]}`
	page := func(next string, keys ...table.Form) any {
		return map[string]any{"rows": keys, "total": 9, "matched": 2, "next": next}
	}
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		n := f.node("a")
		n.answers["/key?key=order-42"] = []byte(key)
		n.answers["/connections"] = []byte(connections)
		o := exampleOverview()
		n.answers["/keys?contended=1&limit=500&match=glob&q=o%2A"] = page("next", o.Contended[0])
		n.answers["/keys?after=next&contended=1&limit=500&match=glob&q=o%2A"] = page("", o.Contended[1])
		for name, args := range map[string]string{
			"locks-list": "locks list --match o* --contended", "locks-list-json": "locks list --match o* --contended --json", "locks-show": "locks show order-42",
			"connections-list": "connections list",
		} {
			golden(t, "cluster/"+name, f.run(append(strings.Fields(args), "--node", "a.example:5226")...).String())
		}
	})
}

// A command explains what to do about a missing or wrong credential and an invalid URL. It doesn't send a
// credential without TLS.
func TestAdminCredentialErrors(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusUnauthorized)
		io.WriteString(w, `{"error":{"code":"unauthenticated","message":"not signed in","hint":"Sign in."}}`)
	}))
	defer s.Close()
	file := writeFile(t, "credential", "secret\n")
	for _, test := range []struct {
		name string
		args []string
	}{
		{"without-credential", []string{"--admin", s.URL}},
		{"wrong-credential", []string{"--admin", s.URL, "--credential-file", file}},
		{"in-the-clear", []string{"--admin", "http://locks.example:5280", "--credential-file", file}},
		{"no-url", []string{"--admin", "localhost:5280"}},
		{"no-file", []string{"--admin", s.URL, "--credential-file", "no-such-file"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := ticketing(t, nil, slices.Concat([]string{"status"}, test.args)...)
			golden(t, "console/"+test.name, strings.ReplaceAll(r.String(), strings.TrimPrefix(s.URL, "http://"), "127.0.0.1:1"))
		})
	}
}
