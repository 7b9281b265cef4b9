package inspectcmd

import (
	"net/http"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// The first lines and the exit code report whether locks are granted. Texts from the server are escaped
// before they reach the terminal.
func TestStatus(t *testing.T) {
	down := &apitypes.Overview{}
	down.Health = apitypes.Health{State: apitypes.StateUnavailable, Problems: []apitypes.Notice{{Message: "waiting for the members b, c", Hint: "Start them."}}}
	down.Node.Role, down.Node.Uptime = "single", 900
	well := &apitypes.Overview{Health: apitypes.Health{State: apitypes.StateHealthy}}
	for _, c := range []struct {
		name string
		o    *apitypes.Overview
		exit int
	}{{"degraded", clitest.ExampleOverview(), exitcode.Degraded}, {"unavailable", down, exitcode.Error}, {"healthy", well, exitcode.OK}} {
		for _, form := range []string{"", "-json"} {
			t.Run(c.name+form, func(t *testing.T) {
				clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
					f.Node("a").Answers["/overview"] = c.o
					args := []string{"status", "--node", "a.example:5226"}
					if form != "" {
						args = append(args, "--json")
					}
					r := f.Run(args...)
					if r.Code != c.exit {
						t.Errorf("exit code %d, want %d", r.Code, c.exit)
					}
					clitest.Golden(t, "console/status-"+c.name+form, r.String())
				})
			})
		}
	}
}

// Without a leader, status shows the problems that each node reports.
func TestStatusWithoutALeader(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		for id, why := range map[string]string{"a": "no leader", "b": "disk failed"} {
			n := f.Node(id)
			n.Fail(clitest.NoLeader)
			o := clitest.ExampleOverview()
			o.Health = apitypes.Health{State: apitypes.StateUnavailable, Problems: []apitypes.Notice{{Message: why, Hint: "Start the members that are down."}}}
			o.Node.ID, o.Node.Ready, o.Node.Why, o.Node.Role, o.Node.Leader.ID = id, false, why, "candidate", ""
			o.Contended, o.LongestHeld = nil, nil
			n.Answers["/overview?local=1"] = o
		}
		clitest.Golden(t, "console/status-no-leader", f.Run("status", "--node", "a.example:5226", "--node", "b.example:5226", "--node", "c.example:5226").String())
	})
}

// A node that has stopped for a later life of its cluster reports no problems of members, although it knows them.
func TestStatusOfASupersededNodeKeepsTheProblemsOfOthers(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		for id, problem := range map[string]apitypes.Notice{"a": {Kind: apitypes.KindStranger, Message: "superseded"}, "b": {Message: "disk failed"}} {
			o := &apitypes.Overview{Members: []apitypes.Member{{ID: "b", Health: apitypes.OutOfService, Reason: "disk failed"}}}
			o.Health = apitypes.Health{State: apitypes.StateUnavailable, Problems: []apitypes.Notice{problem}}
			o.Node.ID, o.Node.Why = id, problem.Message
			n := f.Node(id)
			n.Fail(clitest.NoLeader)
			n.Answers["/overview?local=1"] = o
		}
		if r := f.Run("status", "--node", "a.example:5226", "--node", "b.example:5226"); !strings.Contains(r.Stdout, "node b: disk failed") {
			t.Error(r)
		}
	})
}

// For a second after a leader fails, the other nodes still report a healthy cluster. status must not repeat
// that, because scripts rely on it to restart one node after the other.
func TestStatusWhenTheLeaderHasJustFailed(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		n := f.Node("b")
		n.Fail(&answer.Problem{Status: http.StatusServiceUnavailable, Code: answer.Unavailable, Message: "leader a is unreachable from node b: connection refused"})
		n.Answers["/overview?local=1"] = &apitypes.Overview{Health: apitypes.Health{State: apitypes.StateHealthy}}
		r := f.Run("status", "--node", "b.example:5226")
		if r.Code != exitcode.Error || !strings.HasPrefix(r.Stdout, "UNAVAILABLE") || !strings.Contains(r.Stdout, "leader a is unreachable") {
			t.Error(r)
		}
	})
}

// A removed node can't reach the others. status must not blame them, whether the node still runs or has exited.
func TestStatusOnARemovedNode(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		f.Installed = clitest.WriteFile(t, "ticketing.toml", `[cluster]
node_id = "c"
data_dir = "."
listen = "127.0.0.1:5226"
members = [{ id = "a", raft = "a.example:5226", client = "a.example:5225" }, { id = "c", raft = "c.example:5226", client = "c.example:5225" }]
`)
		f.Unreachable = link.ErrRemoved
		check := func(want string) {
			t.Helper()
			r := f.Run("status")
			text := r.Stdout + r.Stderr
			explains := strings.Contains(text, want) && strings.Contains(text, admincli.RemovedTodo)
			blames := strings.Contains(text, "unreachable") || strings.Contains(text, "Wait.")
			if r.Code != exitcode.Error || !explains || blames {
				t.Error(r)
			}
		}
		check("node c of this machine was removed from the cluster")

		view := clitest.ExampleOverview()
		view.Node.ID = "c"
		view.Health.Problems = []apitypes.Notice{{Message: "node a is unreachable", Hint: "Start the node."}}
		own := f.Node("c")
		own.Answers["/overview?local=1"] = view
		own.Fail(clitest.NoLeader)
		view.Members = []apitypes.Member{{ID: "a", Health: apitypes.Unreachable, Reason: "other words", SaysRemoved: true}}
		check("node c was removed from the cluster")

		view.Members = nil
		own.Fail(&answer.Problem{Status: http.StatusServiceUnavailable, Code: answer.Unavailable, Message: "other words", RemovedNode: "c"})
		check("node c was removed from the cluster")
	})
}

// A container engine may restart a node that is not alive. So a node without a leader must be alive, and the
// answer of another node doesn't count.
func TestStatusAlive(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		f.Installed = clitest.WriteFile(t, "ticketing.toml", `[cluster]
node_id = "a"
data_dir = "."
listen = "127.0.0.1:5226"
members = [{ id = "a", raft = "a.example:5226", client = "a.example:5225" }, { id = "b", raft = "b.example:5226", client = "b.example:5225" }]
`)
		f.Node("b")
		if r := f.Run("status", "--alive"); r.Code != exitcode.Error {
			t.Errorf("only another node responds: %v", r)
		}
		own := f.Node("a")
		own.Fail(clitest.NoLeader)
		if r := f.Run("status", "--alive"); r.Code != exitcode.OK || r.Stdout != "alive: the server responds\n" {
			t.Errorf("no leader: %v", r)
		}
		if got := own.Calls(); len(got) != 1 || got[0] != "/livez" {
			t.Errorf("requests: %q, want only one that doesn't depend on the number of locks", got)
		}
	})
}

// On a machine with an installed node, commands need no flags. This also works with non-default ports, and
// while the node is down.
func TestInstalledNodeNeedsNoFlags(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		f.Node("b").Answers["/overview"] = clitest.ExampleOverview()
		f.Installed = clitest.WriteFile(t, "ticketing.toml", `insecure = true
[cluster]
node_id = "a"
data_dir = "/tmp"
members = [{id="a",raft="a.example:5226",client="a.example:5225"},{id="b",raft="b.example:5226",client="b.example:5225"}]
`)
		if r := f.Run("status"); r.Code != exitcode.Degraded || !strings.HasPrefix(r.Stdout, "DEGRADED") {
			t.Error(r)
		}
		f.Installed = clitest.WriteFile(t, "new.toml", `insecure = true
[cluster]
node_id = "e"
data_dir = "/tmp"
members = [{id="e",raft="e.example:5226",client="e.example:5225"},{id="b",raft="b.example:5226",client="b.example:5225"}]
`)
		if r := f.Run("status"); !strings.Contains(r.Stdout, "ticketing members add e") {
			t.Errorf("node that is not a member yet: %v", r)
		}
	})
}

func TestApplicationsFailStatusOnlyWithStrict(t *testing.T) {
	deadlocked := func(problems int) apitypes.Overview {
		return apitypes.Overview{Health: apitypes.Health{State: apitypes.StateDegraded, Problems: make([]apitypes.Notice, problems), Deadlocks: make([]apitypes.Deadlock, 1)}}
	}
	withJob := func(s jobs.State) apitypes.Overview {
		counts := jobs.Counts{s: 1}
		health := apitypes.Health{State: apitypes.StateHealthy, Jobs: &jobs.Alerts{Alerting: counts.Bad()}}
		return apitypes.Overview{Health: health, Jobs: counts}
	}
	for i, c := range []struct {
		o             apitypes.Overview
		plain, strict int
	}{{deadlocked(1), exitcode.OK, exitcode.Degraded}, {deadlocked(2), exitcode.Degraded, exitcode.Degraded}, {withJob(jobs.Overdue), exitcode.OK, exitcode.Degraded}, {withJob(jobs.Late), exitcode.OK, exitcode.Degraded}, {withJob(jobs.Finished), exitcode.OK, exitcode.OK}} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			f.Node("a").Answers["/overview"] = c.o
			plain, strict := f.Run("status", "--node", "a.example:5226"), f.Run("status", "--node", "a.example:5226", "--strict")
			if plain.Code != c.plain || strict.Code != c.strict {
				t.Errorf("case %d: got the exit codes %d and %d", i, plain.Code, strict.Code)
			}
		})
	}
}
