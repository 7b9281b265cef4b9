package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// Each command sends exactly one action, with a reason for the audit log, and prints the result.
func TestChanges(t *testing.T) {
	for _, c := range []struct {
		name, args, request string
	}{
		{"add", "members add d --raft d.example:5226 --client d.example:5225 --admin d.example:5280",
			"add-member admin=d.example:5280 client=d.example:5225 id=d raft=d.example:5226"},
		{"promote", "members promote d", "promote-member id=d"},
		{"remove", "members remove c", "remove-member id=c"},
		{"transfer-leader", "members transfer-leader", "transfer to="},
		{"transfer-leader-to", "members transfer-leader b", "transfer to=b"},
		{"locks-release", "locks release order-42 --token 7", "force-release?now=0 key=order-42 token=7"},
		{"locks-drop-waiter", "locks drop-waiter order-42 17-x", "drop-waiter key=order-42 waiter=17-x"},
		{"connections-close", "connections close 12-x", "close-connection connection=12-x"},
		{"drain", "drain", "drain"},
	} {
		for _, form := range []string{"", "-json"} {
			t.Run(c.name+form, func(t *testing.T) {
				clitest.WithCluster(t, allCommands, func(t *testing.T, f *clitest.FakeCluster) {
					n := f.Node("a")
					args := append(strings.Fields(c.args), "--node", "a.example:5226")
					want := "ticketing " + strings.Join(strings.Fields(c.args)[:1], " ")
					if form != "" {
						args, want = append(args, "--json", "--reason", "a test"), "a test"
					}
					clitest.Golden(t, "cluster/"+c.name+form, f.Run(args...).String())
					if got := n.Calls(); !slices.Equal(got, []string{c.request}) || !strings.HasPrefix(n.Reason, want) {
						t.Errorf("got requests %q with reason %q, want %q with %q", got, n.Reason, c.request, want)
					}
				})
			})
		}
	}
}

// The output and the exit code when a server reports an error. A change that may have been made is not
// repeated.
func TestErrorsOfServers(t *testing.T) {
	stale := answer.Problem{Status: 409, Code: answer.StaleToken, Message: "the key is no longer held"}.
		WithHint("Nothing was changed.", "Check the key again.")
	problem := func(status int, code answer.Code, message, todo string) *answer.Problem {
		return &answer.Problem{Status: status, Code: code, Message: message, Hint: todo}
	}
	for _, c := range []struct {
		name    string
		problem *answer.Problem
		exit    int
	}{
		{"refused", problem(409, answer.Rejected, `without "c", only 1 of 2 voters would be healthy, but the cluster needs 2 to serve`, "Start c again, or add another node first."), exitcode.Refused},
		{"stale", stale, exitcode.Refused},
		{"unknown", problem(502, answer.Unknown, `remove "c": leadership lost while committing log`, "Check the list of members before you try again."), exitcode.Indeterminate},
		{"invalid", problem(400, answer.BadRequest, "id is missing", ""), exitcode.Usage},
		{"no-code", problem(500, "", "disk\nfull \x1b[2J", ""), exitcode.Error},
		{"no-answer", nil, exitcode.Indeterminate},
	} {
		t.Run(c.name, func(t *testing.T) {
			clitest.WithCluster(t, allCommands, func(t *testing.T, f *clitest.FakeCluster) {
				n := f.Node("a")
				n.Problem, n.Cut = c.problem, true
				f.Node("b")
				r := f.Run("members", "remove", "c", "--node", "a.example:5226", "--node", "b.example:5226")
				clitest.Golden(t, "cluster/error-"+c.name, r.String())
				if got := n.Calls(); r.Code != c.exit || len(got) != 1 {
					t.Errorf("exit code %d, requests %q, want exit code %d and one request", r.Code, got, c.exit)
				}
			})
		})
	}
}

// A command waits for an election. If there is still no leader after adminclient.LeaderTimeout, it fails.
func TestCommandWaitsForALeader(t *testing.T) {
	clitest.WithCluster(t, allCommands, func(t *testing.T, f *clitest.FakeCluster) {
		n := f.Node("a")
		n.Fail(clitest.NoLeader)
		time.AfterFunc(adminclient.LeaderTimeout/2, func() { n.Fail(nil) })
		if r := f.Run("members", "promote", "d", "--node", "a.example:5226"); r.Code != exitcode.OK {
			t.Errorf("got %v", r)
		}
		n.Fail(clitest.NoLeader)
		start := time.Now()
		r := f.Run("members", "promote", "d", "--node", "a.example:5226", "--node", "gone.example:5226")
		clitest.Golden(t, "cluster/error-no-leader", r.String())
		if took := time.Since(start); took > adminclient.LeaderTimeout+adminclient.RetryInterval {
			t.Errorf("gave up after %v", took)
		}
	})
}

// A command uses the first reachable node. If there is none, the error lists all nodes.
func TestUnreachableNodes(t *testing.T) {
	clitest.WithCluster(t, allCommands, func(t *testing.T, f *clitest.FakeCluster) {
		f.Node("b")
		if r := f.Run("members", "promote", "d", "--node", "a.example:5226", "--node", "b.example:5226"); r.Code != exitcode.OK {
			t.Errorf("got %v", r)
		}
		start := time.Now()
		clitest.Golden(t, "cluster/error-unreachable", f.Run("members", "promote", "d", "--node", "x.example:5226", "--node", "y.example:5226").String())
		clitest.Golden(t, "cluster/error-unreachable-one", f.Run("members", "list", "--node", "x.example:5226").String())
		if took := time.Since(start); took > 0 {
			t.Errorf("waited %v for unreachable nodes, want 0s", took)
		}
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
	clitest.WithCluster(t, allCommands, func(t *testing.T, f *clitest.FakeCluster) {
		n := f.Node("a")
		n.Answers["/key?key=order-42"] = []byte(key)
		n.Answers["/connections"] = []byte(connections)
		o := clitest.ExampleOverview()
		n.Answers["/keys?contended=1&limit=500&match=glob&q=o%2A"] = page("next", o.Contended[0])
		n.Answers["/keys?after=next&contended=1&limit=500&match=glob&q=o%2A"] = page("", o.Contended[1])
		for name, args := range map[string]string{
			"locks-list": "locks list --match o* --contended", "locks-list-json": "locks list --match o* --contended --json", "locks-show": "locks show order-42",
			"connections-list": "connections list",
		} {
			clitest.Golden(t, "cluster/"+name, f.Run(append(strings.Fields(args), "--node", "a.example:5226")...).String())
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
	file := clitest.WriteFile(t, "credential", "secret\n")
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
			r := clitest.Run(t, nil, slices.Concat([]string{"status"}, test.args)...)
			clitest.Golden(t, "console/"+test.name, strings.ReplaceAll(r.String(), strings.TrimPrefix(s.URL, "http://"), "127.0.0.1:1"))
		})
	}
}

func TestCommandsTakeTheBundle(t *testing.T) {
	dir := t.TempDir()
	words := func(line string) []string { return strings.Fields(strings.ReplaceAll(line, "@", dir+"/")) }
	for _, line := range []string{"@locks --host a.example --host b.example --host c.example", "@pods --target kubernetes"} {
		if r := clitest.Run(t, nil, words("generate init "+line)...); r.Code != exitcode.OK {
			t.Fatal(r)
		}
	}
	description := filepath.Join(dir, "locks", "cluster.toml")
	clitest.NoErrors(t, os.WriteFile(description, []byte(clitest.ReadFile(t, description)+"an unfinished edit"), 0o600))

	// Node a is down, and no member.
	for _, test := range []struct {
		line       string
		code       int
		text, node string
	}{
		{"status --bundle @locks", exitcode.OK, "healthy", "b"},
		{"jobs --bundle @locks", exitcode.OK, "", "b"},
		{"jobs reset report --bundle @locks", exitcode.OK, "reset", "b"},
		{"drain --bundle @locks --node c", exitcode.OK, "drained", "c"},
		{"drain --bundle @locks --node a", exitcode.Error, "node a at a.example:5226 is unreachable", ""},
		{"drain --bundle @locks", exitcode.Usage, "name it with --node", ""},
		{"drain --bundle @locks --node b --node c", exitcode.Usage, "name it with --node", ""},
		{"status --bundle @locks --node x", exitcode.Usage, "one of a, b, c", ""},
		{"status --bundle @locks --admin https://b.example", exitcode.Usage, "can't be used with", ""},
		{"status --bundle @locks --cert operator.pem", exitcode.Usage, "used together", ""},
		{"status --bundle @missing", exitcode.Error, "Check the path", ""},
		{"status --bundle @pods", exitcode.Error, "containers' network", ""},
	} {
		clitest.WithCluster(t, allCommands, func(t *testing.T, f *clitest.FakeCluster) {
			nodes := map[string]*clitest.FakeNode{"b": f.Node("b"), "c": f.Node("c")}
			nodes["b"].Answers["/overview"] = apitypes.Overview{Health: apitypes.Health{State: apitypes.StateHealthy}, Members: []apitypes.Member{{ID: "b"}, {ID: "c"}}}
			r := f.Run(words(test.line)...)
			if r.Code != test.code || !strings.Contains(r.String(), test.text) {
				t.Errorf("%s: got %v, want exit code %d and %q", test.line, r, test.code, test.text)
			}
			for id, n := range nodes {
				if asked := n.Calls() != nil; asked != (id == test.node) {
					t.Errorf("%s: node %s got the requests %q", test.line, id, n.Calls())
				}
			}
		})
	}
}
