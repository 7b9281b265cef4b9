package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// withVersions runs a test with the node a, whose leader is b unless leader is empty.
func withVersions(t *testing.T, own, leader string, test func(run func(string) clitest.Result, a *clitest.FakeNode)) {
	clitest.WithCluster(t, allCommands, func(t *testing.T, f *clitest.FakeCluster) {
		a := f.Node("a")
		node := map[string]any{"id": "a", "version": own, "leader": map[string]string{"id": "a"}}
		if leader != "" {
			node["leader"] = map[string]string{"id": "b"}
			a.Answers["/overview"] = map[string]any{"node": map[string]string{"id": "b", "version": leader}}
		}
		a.Answers["/node"] = node
		test(func(line string) clitest.Result { return f.Run(strings.Fields(line + " --node a.example:5226")...) }, a)
	})
}

func TestAdminCommandsRefuseAServerThatIsTooOld(t *testing.T) {
	lines := []string{"status", "history", "profile", "jobs", "locks list", "watch", "members promote d", "drain"}
	for _, c := range []struct{ own, leader, want string }{
		{"0.10.0+1a2b3c4", "", "a.example:5226 runs version 0.10.0+1a2b3c4: this command needs 0.11.0 or later"},
		{"0.11.0", "0.10.0", "the leader, node b, runs version 0.10.0: this command needs 0.11.0 or later"},
	} {
		withVersions(t, c.own, c.leader, func(run func(string) clitest.Result, a *clitest.FakeNode) {
			for _, line := range lines {
				r := run(line)
				isClear := strings.Contains(r.Stderr, c.want) && strings.Contains(r.Stderr, "to 0.11.0 first")
				if r.Code != exitcode.Error || r.Stdout != "" || !isClear {
					t.Errorf("%s: got %v", line, r)
				}
			}
			isOther := func(call string) bool { return call != "/node" && call != "/overview" }
			if slices.ContainsFunc(a.Calls(), isOther) {
				t.Errorf("the server got %q", a.Calls())
			}
			if r := run("status --alive"); r.Code != exitcode.OK {
				t.Errorf("a health check: got %v", r)
			}
		})
	}
}

func TestAdminCommandsAskForEachVersionOnce(t *testing.T) {
	for _, c := range []struct {
		own, leader string
		want        []string
	}{
		{"0.11.0", "", []string{"/node"}},
		{"1.0.0", "0.11.0+1a2b3c4", []string{"/node", "/overview"}},
	} {
		withVersions(t, c.own, c.leader, func(run func(string) clitest.Result, a *clitest.FakeNode) {
			r := run("profile --json --since 1h")
			want := append(c.want, "/contention?since=1h0m0s", "/contention/requests?since=1h0m0s")
			if r.Code != exitcode.OK || !slices.Equal(a.Calls(), want) {
				t.Errorf("got %v after %q", r, a.Calls())
			}
		})
	}
}
