//go:build e2e && unix

package testcluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestClusterOutlivesItsLeaders(t *testing.T) {
	t.Parallel()
	c := Start(t, Options{TLS: true, ClientCertificates: true, ProductionTimers: true})
	first := c.Leader()
	first.Freeze()
	second := c.Leader()
	if second == first {
		t.Fatal("the frozen node still leads")
	}
	first.Thaw()
	second.Kill()
	if c.Leader() == second {
		t.Fatal("the killed node still leads")
	}
	second.Start()
	testenv.Run(t, "", c.Env(), c.Program, "acquire", "k", "--lease=30s", "--wait=1m", "--cert", c.CertFile, "--key", c.KeyFile)
	testenv.Run(t, "", nil, c.Program, "jobs", "--admin", c.Leader().AdminURL, "--credential-file", c.AdminTokenFile, "--ca", c.CAFile)
}

// The test freezes the nodes itself, and another stall on top of that would be too long for the timers.
func TestTimingSlowTimersOutlastAStallOfAnyNode(t *testing.T) {
	t.Parallel()
	c := Start(t, Options{})
	leader := c.Leader()
	before := leader.State()
	for _, n := range []*Node{leader, c.Follower()} {
		n.Freeze()
		time.Sleep(2 * time.Second)
		n.Thaw()
		c.Leader()
		if after := leader.State(); after != before {
			t.Fatalf("after a stall of %s: the leader has the state %+v, want %+v", n.ID, after, before)
		}
	}
}

func TestCutLeaderIsReplacedAndReturns(t *testing.T) {
	t.Parallel()
	c := Start(t, Options{TLS: true, Hosts: true, ProductionTimers: true})
	first := c.Leader()
	others := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return n == first })
	first.Cut(others...)
	c.Of(others...).Leader()
	if answer := first.Post("acquire", `{"key": "k"}`); answer.Token != 0 {
		t.Fatalf("the node that is cut off grants: %s", answer.Body)
	}
	first.Heal(others...)
	c.Leader()
	if result := c.Command("acquire", "other", "--lease=30s", "--wait=1m"); result.Code != 0 {
		t.Errorf("acquire: %+v", result)
	}
}

func TestSingleServerReturnsToACopyOfItsData(t *testing.T) {
	t.Parallel()
	c := Start(t, Options{Single: true})
	n := c.Nodes[0]
	n.Freeze()
	copied := n.CopyData()
	n.Thaw()
	if answer := n.Post("acquire", `{"key": "k", "lease": "250s"}`); answer.Token == 0 {
		t.Fatalf("acquire: %s", answer.Body)
	}
	n.Kill()
	n.RevertData(copied)
	c.Start()
	if result := n.Command("locks", "list", "--json"); result.Code != 0 || strings.Contains(result.Output, `"k"`) {
		t.Errorf("locks list: %+v", result)
	}
}

func TestBareClusterGrowsAndOutlivesItsLeader(t *testing.T) {
	t.Parallel()
	c := Start(t, Options{Bare: true, Spares: 1, ProductionTimers: true})
	first, spare := c.Leader(), c.Spares[0]
	if code := first.Stop(); code != 0 {
		t.Errorf("exit code %d", code)
	}
	if c.Leader() == first || len(c.Running()) != 2 || first.LeaderAddr() != "" {
		t.Fatal("the stopped node still counts")
	}
	spare.Start()
	testenv.Await(t, "a new member", func() bool {
		return c.Leader().Command("members", "add", spare.ID, "--raft", spare.Raft, "--client", spare.Addr).Code == 0
	})
	spare.AwaitReady()
	if result := c.Command("acquire", "k", "--lease=30s", "--wait=1m"); result.Code != 0 {
		t.Errorf("acquire: %+v", result)
	}
}

func TestServerGetsItsFlagsVariablesAndWrapper(t *testing.T) {
	t.Parallel()
	n := NewServer(t, testenv.Program(t), "--log-level", "debug")
	n.Variables = []string{"TICKETING_LOG_FORMAT=json"}
	n.Wrapper = []string{"sh", "-c", `echo wrapped; exec "$@"`, "sh"}
	n.Start()
	n.AwaitReady()
	n.AwaitStdout("wrapped")
	if line := n.AwaitLog(`"msg":"serving"`); !strings.Contains(line, n.Addr) || n.LeaderAddr() != n.Addr {
		t.Errorf("the server is not at %s: %s", n.Addr, line)
	}
	if result := n.Command("status"); result.Code != 0 {
		t.Errorf("status: %+v", result)
	}
	if code := n.Stop(); code != 0 || n.Ready() {
		t.Errorf("exit code %d", code)
	}
}
