package main

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/api"
)

func TestCommandsTakeTheBundle(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init @locks --host a.example --host b.example --host c.example")
	g.write("locks/cluster.toml", g.read("locks/cluster.toml")+"an unfinished edit")
	g.mustRun("init @pods --target kubernetes")

	// Node a is down, and no member.
	for _, test := range []struct {
		line       string
		code       int
		text, node string
	}{
		{"status --bundle @locks", exitOK, "healthy", "b"},
		{"jobs --bundle @locks", exitOK, "", "b"},
		{"jobs reset report --bundle @locks", exitOK, "reset", "b"},
		{"drain --bundle @locks --node c", exitOK, "drained", "c"},
		{"drain --bundle @locks --node a", exitError, "node a at a.example:5226 is unreachable", ""},
		{"drain --bundle @locks", exitUsage, "name it with --node", ""},
		{"drain --bundle @locks --node b --node c", exitUsage, "name it with --node", ""},
		{"status --bundle @locks --node x", exitUsage, "one of a, b, c", ""},
		{"status --bundle @locks --admin https://b.example", exitUsage, "can't be used with", ""},
		{"status --bundle @locks --cert operator.pem", exitUsage, "used together", ""},
		{"status --bundle @missing", exitError, "Check the path", ""},
		{"status --bundle @pods", exitError, "containers' network", ""},
	} {
		withCluster(t, func(t *testing.T, f *fakeCluster) {
			nodes := map[string]*fakeNode{"b": f.node("b"), "c": f.node("c")}
			nodes["b"].answers["/overview"] = api.Overview{Health: api.Health{State: api.StateHealthy}, Members: []api.Member{{ID: "b"}, {ID: "c"}}}
			r := f.run(strings.Fields(strings.ReplaceAll(test.line, "@", g.dir+"/"))...)
			if r.code != test.code || !strings.Contains(r.String(), test.text) {
				t.Errorf("%s: got %v, want exit code %d and %q", test.line, r, test.code, test.text)
			}
			for id, n := range nodes {
				if asked := n.calls() != nil; asked != (id == test.node) {
					t.Errorf("%s: node %s got the requests %q", test.line, id, n.calls())
				}
			}
		})
	}
}
