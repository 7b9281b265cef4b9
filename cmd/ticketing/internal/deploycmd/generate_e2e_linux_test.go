//go:build e2e

package deploycmd

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// commandsOf returns the commands in a section of a README. It joins continued lines.
func commandsOf(text, heading string) (list []string) {
	_, rest, _ := strings.Cut(text, heading)
	rest, _, _ = strings.Cut(rest, "\n#")
	rest = strings.ReplaceAll(rest, "\\\n", " ")
	for line := range strings.Lines(rest) {
		if command, ok := strings.CutPrefix(line, "    "); ok {
			list = append(list, strings.TrimSpace(command))
		}
	}
	return list
}

// leaderOf returns the ID of the leader and the number of healthy voters from the output of
// "members list --json".
func leaderOf(text string) (leader string, healthy int) {
	var answer apitypes.Cluster
	if json.Unmarshal([]byte(text), &answer) != nil {
		return "", 0
	}
	for _, one := range answer.Members {
		if one.Role == apitypes.RoleLeader {
			leader = one.ID
		}
		if one.Votes() && one.Health == apitypes.Healthy {
			healthy++
		}
	}
	return leader, healthy
}

// Runs a generated cluster on three machines, and a client with mutual TLS on a fourth one:
//
//  1. The leader is killed and restarted.
//  2. The first node is lost and replaced, with the steps that the commands print.
//  3. All nodes lose their data. They start a new cluster from the bundle, with all voters.
func TestBundleOnSeparateMachines(t *testing.T) {
	t.Parallel()
	for name, addr := range map[string]func(i int) string{
		"IPv4": func(i int) string { return fmt.Sprintf("10.77.0.%d", i) },
		"IPv6": func(i int) string { return fmt.Sprintf("fd77::%d", i) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMachines(t)
			mask := map[string]string{"IPv4": "/24", "IPv6": "/64"}[name]
			for i, machine := range []string{"a", "b", "c", "d", "e", "w"} {
				m.add(machine, addr(i+1)+mask)
			}
			m.run("w", fmt.Sprintf("ticketing generate init --name shop --host %s --host %s --host %s --data-dir data --client web --client-certificates --admin alice < /dev/null", addr(1), addr(2), addr(3)))
			m.run("w", "ticketing generate render cluster.toml")
			m.run("w", "ticketing generate verify shop")
			nodes := map[string]*testcluster.Process{}
			for _, id := range []string{"a", "b", "c"} {
				nodes[id] = m.start(id, "ticketing serve --config shop/nodes/"+id+"/ticketing.toml")
			}
			listCmd := membersListCommand(t, m)
			out := m.await("w", listCmd+" --json", func(out string) bool { _, n := leaderOf(out); return n == 3 })
			first := m.await("w", `shop/clients/web/acquire.sh order-42 --lease 20s -- sh -c 'echo $TICKETING_FENCE'`, func(string) bool { return true })

			leader, _ := leaderOf(out)
			nodes[leader].Kill()
			second := m.await("w", `shop/clients/web/acquire.sh order-42 -- sh -c 'echo $TICKETING_FENCE'`, func(string) bool { return true })
			if tokenIn(t, second) <= tokenIn(t, first) {
				t.Errorf("got token %s after %s", second, first)
			}
			nodes[leader] = m.start(leader, "ticketing serve --config shop/nodes/"+leader+"/ticketing.toml")
			m.await("w", listCmd+" --json", func(out string) bool { _, n := leaderOf(out); return n == 3 })
			nodes["a"].Kill()
			m.run("w", "ticketing generate remove-node shop a")
			addNode(t, m, nodes, "d", addr(4), listCmd, 3)
			delete(nodes, "a")
			listCmd = membersListCommand(t, m)
			addNode(t, m, nodes, "e", addr(5), listCmd, 4)
			for _, node := range nodes {
				node.Kill()
			}
			for id := range nodes {
				m.run("w", "rm -r shop/nodes/"+id+"/data")
				nodes[id] = m.start(id, "ticketing serve --config shop/nodes/"+id+"/ticketing.toml")
			}
			m.await("w", listCmd+" --json", func(out string) bool { _, n := leaderOf(out); return n == 4 })
			m.run("w", "ticketing generate verify shop")
			m.run("w", "shop/clients/web/acquire.sh order-42 -- true")

			// Connections without a certificate, or with one of another CA, are rejected.
			ca := "--ca shop/clients/web/ca.pem --token-file shop/clients/web/token"
			if out, err := m.command("w", fmt.Sprintf("ticketing acquire k --lease 30s --wait 0s %s --addr %s", ca, net.JoinHostPort(addr(1), "5225"))).CombinedOutput(); err == nil {
				t.Errorf("acquire without a certificate: %s", out)
			}
			if out, err := m.command("w", fmt.Sprintf("ticketing members list --node %s --cert shop/clients/web/client.pem --key shop/clients/web/client-key.pem --ca shop/admins/alice/cluster-ca.pem", net.JoinHostPort(addr(1), "5226"))).CombinedOutput(); err == nil {
				t.Errorf("members list with a client's certificate: %s", out)
			}
		})
	}
}

// membersListCommand returns the command of the README.md that checks the cluster, changed so
// that it lists the members: unlike status, it succeeds also while something needs attention.
func membersListCommand(t *testing.T, m *machines) string {
	t.Helper()
	readme, err := os.ReadFile(filepath.Join(m.dir, "shop/README.md"))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Replace(commandsOf(string(readme), "## Check the cluster\n")[0], " status ", " members list ", 1)
}

func tokenIn(t *testing.T, text string) (n uint64) {
	t.Helper()
	if _, err := fmt.Sscan(text, &n); err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	return n
}

// addNode adds a node to the cluster, with the steps that add-node prints.
func addNode(t *testing.T, m *machines, nodes map[string]*testcluster.Process, id, addr, listCmd string, voters int) {
	t.Helper()
	printed := m.run("w", fmt.Sprintf("ticketing generate add-node shop --id %s --host %s", id, addr))
	start := "ticketing serve --config shop/nodes/" + id + "/ticketing.toml"
	if !strings.Contains(printed, start+"\n") || !strings.Contains(printed, "ticketing apply shop\n") {
		t.Fatalf("unexpected steps:\n%s", printed)
	}
	nodes[id] = m.start(id, start)
	m.await("w", "ticketing apply shop", func(string) bool { return true })
	m.await("w", listCmd+" --json", func(out string) bool { _, n := leaderOf(out); return n == voters })
}

// Runs the command of the bundle's daily backup service. It saves a snapshot, and the node's metrics
// have the time of the backup.
func TestBundleBackup(t *testing.T) {
	t.Parallel()
	m := newMachines(t)
	m.add("x")
	m.run("x", "ticketing generate init --nodes 1 --name shop < /dev/null && ticketing generate render cluster.toml")
	m.run("x", "ticketing generate init --nodes 1 --name unit --target systemd --out unit.toml < /dev/null && ticketing generate render unit.toml")
	m.start("x", "ticketing serve --config shop/nodes/a/ticketing.toml")
	m.await("x", "shop/clients/app/acquire.sh k -- true", func(string) bool { return true })
	unit, err := os.ReadFile(filepath.Join(m.dir, "unit/nodes/a/ticketing-backup.service"))
	if err != nil {
		t.Fatal(err)
	}
	_, command, _ := strings.Cut(string(unit), "\nExecStart=")
	command, _, _ = strings.Cut(command, "\n")
	command = strings.NewReplacer("/usr/local/bin/ticketing", "ticketing", "/etc/ticketing/", "shop/nodes/a/", "/var/lib/ticketing-backup", ".").Replace(command)
	m.run("x", command)
	if files, err := filepath.Glob(filepath.Join(m.dir, "*day.snapshot")); err != nil || len(files) != 1 {
		t.Errorf("got snapshots %v, %v, want one", files, err)
	}
	m.await("x", `curl -sS --cacert shop/monitoring/ca.pem -H "Authorization: Bearer $(cat shop/monitoring/metrics-token)" https://127.0.0.1:5280/metrics`, func(out string) bool {
		return regexp.MustCompile(`\nticketing_raft_backup_timestamp_seconds 1\.\d+e\+09\n`).MatchString(out)
	})
}

// acquirers run "ticketing run" again and again. So each acquire uses a new connection, and the
// client's current certificate and token.
type acquirers struct {
	t      *testing.T
	done   chan struct{}
	wg     sync.WaitGroup
	took   atomic.Int64
	mu     sync.Mutex
	failed []string
}

func newAcquirers(m *machines, machine, folder string) *acquirers {
	c := &acquirers{t: m.t, done: make(chan struct{})}
	for i := range 3 {
		c.wg.Go(func() {
			for {
				select {
				case <-c.done:
					return
				default:
				}
				if out, err := m.command(machine, fmt.Sprintf("%s/acquire.sh key-%d --wait 60s -- true", folder, i)).CombinedOutput(); err != nil {
					c.mu.Lock()
					c.failed = append(c.failed, fmt.Sprintf("%v: %s", err, out))
					c.mu.Unlock()
				}
				c.took.Add(1)
			}
		})
	}
	return c
}

// awaitMore waits until further locks were acquired.
func (c *acquirers) awaitMore() {
	until := c.took.Load() + 9
	testenv.AwaitNoError(c.t, 3*testenv.Patience, func() error { // each acquire may wait for a minute
		if missing := until - c.took.Load(); missing > 0 {
			return fmt.Errorf("%d more acquires", missing)
		}
		return nil
	})
}

func (c *acquirers) end() {
	c.t.Helper()
	close(c.done)
	c.wg.Wait()
	for _, f := range c.failed {
		c.t.Errorf("acquire failed: %s", f)
	}
	c.t.Logf("%d acquires with new connections", c.took.Load())
}

// Replaces tokens, certificates and both CAs while clients acquire locks. It follows the steps that each
// command prints. No acquire may fail.
func TestRotateSecretsUnderLoad(t *testing.T) {
	m := newMachines(t)
	m.add("x")
	m.run("x", "ticketing generate init --name shop --client web --client-certificates < /dev/null")
	m.run("x", "ticketing generate render cluster.toml")
	nodes := map[string]*testcluster.Process{}
	start := func(id string) {
		nodes[id] = m.start("x", "ticketing serve --config shop/nodes/"+id+"/ticketing.toml "+strings.Join(testcluster.SlowTimers, " "))
	}
	for _, id := range []string{"a", "b", "c"} {
		start(id)
	}
	// The client uses a copy of its directory in the bundle. update replaces it atomically.
	copies := 0
	update := func() {
		copies++
		m.run("x", fmt.Sprintf("cp -rp shop/clients/web web.%[1]d && ln -s web.%[1]d web.new && mv -T web.new web", copies))
	}
	update()
	m.await("x", "web/acquire.sh k -- true", func(string) bool { return true })
	listCmd := "ticketing members list --node 127.0.0.1:5226 --cert shop/admins/admin/operator.pem --key shop/admins/admin/operator-key.pem --ca shop/admins/admin/cluster-ca.pem --json"
	healthy := func() (leader string) {
		out := m.await("x", listCmd, func(out string) bool { _, n := leaderOf(out); return n == 3 })
		leader, _ = leaderOf(out)
		return leader
	}
	healthy()
	reload := func() {
		for _, id := range []string{"a", "b", "c"} {
			reloads := func() int { return strings.Count(nodes[id].Log(), `"configuration reloaded"`) }
			before := reloads()
			nodes[id].Signal(syscall.SIGHUP)
			testenv.Await(t, id+" to reload its configuration", func() bool { return reloads() > before })
		}
	}
	need.Tool(t, "prometheus")
	prometheus := m.start("x", "prometheus --config.file=shop/monitoring/prometheus.yml --storage.tsdb.path=tsdb --web.listen-address=127.0.0.1:9090")
	acquirers := newAcquirers(m, "x", "web")
	// Also test a client with long-lived connections.
	long := m.start("x", "ticketing bench --duration 10m --workers 4 --keys 2 --hold 2ms --wait 60s --json --addr 127.0.0.1:5225 --addr 127.0.0.1:5235 --addr 127.0.0.1:5245 --token-file web/token --ca web/ca.pem --cert web/client.pem --key web/client-key.pem")
	closed := regexp.MustCompile(`"closed":.*`) // on each line
	connections := `for port in 5280 5290 5300; do curl -sS --cacert shop/admins/admin/ca.pem -H "Authorization: Bearer $(cat shop/admins/admin/admin-token)" "https://127.0.0.1:$port/api/v1/connections?local=1"; done`
	for _, step := range []struct {
		command string
		update  bool // update the files of the client
		restart bool // restart a follower, so that it needs new connections to all nodes
	}{
		{"rotate-token shop web", false, false},
		{"rotate-token shop web --finish", true, false},
		{"renew shop", true, true},
		{"rotate-ca shop service", true, false},
		{"rotate-ca shop service --step switch", true, false},
		{"rotate-ca shop service --step finish", true, false},
		{"rotate-ca shop cluster", false, true},
		{"rotate-ca shop cluster --step switch", false, true},
		{"rotate-ca shop cluster --step finish", false, true},
	} {
		m.run("x", "ticketing generate "+step.command)
		if strings.Contains(step.command, "--finish") {
			// Update the clients first. Then wait until no connection uses the old token.
			update()
			m.await("x", connections, func(out string) bool {
				open := closed.ReplaceAllString(out, "")
				return !strings.Contains(open, `"web"`) && strings.Contains(open, `"web.new"`)
			})
		}
		reload()
		acquirers.awaitMore()
		if step.update {
			update()
		}
		acquirers.awaitMore()
		leader := healthy()
		if step.restart {
			for id := range nodes {
				if id != leader {
					nodes[id].Stop()
					start(id)
					break
				}
			}
			healthy()
		}
		m.run("x", "ticketing generate verify shop")
		acquirers.awaitMore()
	}
	acquirers.end()
	// Prometheus can still scrape all nodes.
	m.await("x", "curl -sS '127.0.0.1:9090/api/v1/query?query=count(up==1)'", func(out string) bool { return strings.Contains(out, `"3"]`) })
	prometheus.Stop()
	long.Signal(syscall.SIGINT)
	long.Wait()
	var result struct {
		Pairs         int64
		Errors        map[string]int64
		DoubleGrants  int64 `json:"double_grants"`
		FallingTokens int64 `json:"non_increasing_tokens"`
	}
	if err := json.Unmarshal([]byte(long.Stdout()), &result); err != nil {
		t.Fatal(err)
	}
	if len(result.Errors) > 0 || result.DoubleGrants > 0 || result.FallingTokens > 0 || result.Pairs == 0 {
		t.Errorf("client with long-lived connections: %+v", result)
	}
	t.Logf("%d pairs with long-lived connections", result.Pairs)
}
