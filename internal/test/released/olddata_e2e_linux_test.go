//go:build e2e

package released_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// recordedConfig is that of a node in testdata/record.sh. Its arguments are the node's ID and its number.
const recordedConfig = `listen = "127.0.0.1:2731%[2]d"
admin.listen = "127.0.0.1:2733%[2]d"
[cluster]
node_id = "%[1]s"
data_dir = "%[1]s"
listen = "127.0.0.1:2732%[2]d"
members = [
  {id = "a", raft = "127.0.0.1:27320", client = "127.0.0.1:27310"},
  {id = "b", raft = "127.0.0.1:27321", client = "127.0.0.1:27311"},
  {id = "c", raft = "127.0.0.1:27322", client = "127.0.0.1:27312"},
]
`

// recordedCluster runs today's program on the files of a recording. Those have fixed ports, so it has its own network.
type recordedCluster struct {
	t     *testing.T
	dir   string
	enter []string // the arguments with which nsenter runs the program in that network
}

func newRecordedCluster(t *testing.T, recording string) recordedCluster {
	need.Tool(t, "nsenter")
	unshare := []string{"--map-root-user", "--net", "sh", "-ec"}
	if _, err := try(t, need.Tool(t, "unshare"), append(unshare, "true")...); err != nil {
		need.Missing(t, "user namespaces: %v", err)
	}
	script := need.Tool(t, "ip") + " link set lo up; echo up; exec sleep 1h"
	network := background(t, "unshare", append(unshare, script)...)
	network.AwaitStdout("up")

	c := recordedCluster{t: t, dir: released.Files(t, recording, "a", "b", "held")}
	c.enter = []string{"--target", fmt.Sprint(network.PID()), "--user", "--net", "--preserve-credentials"}
	c.enter = append(c.enter, testenv.Program(t))
	for i, id := range []string{"a", "b"} {
		check(t, os.WriteFile(c.config(id), fmt.Appendf(nil, recordedConfig, id, i), 0o600))
	}
	return c
}

func (c recordedCluster) config(id string) string { return filepath.Join(c.dir, id+".toml") }

func (c recordedCluster) start(id string) *testcluster.Process {
	serve := []string{"serve", "--config", c.config(id)}
	return background(c.t, "nsenter", slices.Concat(c.enter, serve, testcluster.SlowTimers)...)
}

func (c recordedCluster) try(args ...string) (string, error) {
	return try(c.t, "nsenter", slices.Concat(c.enter, args)...)
}

// await repeats a command until it prints a text, and returns its output.
func (c recordedCluster) await(want string, args ...string) (out string) {
	c.t.Helper()
	testenv.AwaitNoError(c.t, testenv.Patience, func() (err error) {
		out, err = c.try(args...)
		if !strings.Contains(out, want) {
			return fmt.Errorf("%v: want %q, got %s and %v", args, want, out, err)
		}
		return nil
	})
	return out
}

func TestOldDataWaitsForAMissingMemberUntilARecovery(t *testing.T) {
	t.Parallel()
	c := newRecordedCluster(t, released.V0_11+"-level7") // it has no identity
	survivors := []string{"a", "b"}
	addrs := []string{"--addr", "127.0.0.1:27310", "--addr", "127.0.0.1:27311"}
	nodes := []*testcluster.Process{c.start("a"), c.start("b")}
	for _, id := range survivors {
		status := c.await("it needs all members: c: ", "status", "--config", c.config(id))
		if !strings.Contains(status, "recover") {
			t.Errorf("%s names no way out:\n%s", id, status)
		}
	}
	if token, err := c.try(append([]string{"acquire", "new", "--lease", "1s", "--wait", "1s"}, addrs...)...); err == nil {
		t.Fatalf("got the token %s below the base level", token)
	}

	for _, n := range nodes {
		n.Stop()
	}
	const list = `[{"id": "a", "address": "127.0.0.1:27320"}, {"id": "b", "address": "127.0.0.1:27321"}]`
	peers := filepath.Join(c.dir, "peers.json")
	check(t, os.WriteFile(peers, []byte(list), 0o600))
	for _, id := range survivors {
		_, err := c.try("recover", "--config", c.config(id), "--peers", peers, "--without-grace-period", "no-lease-is-live")
		check(t, err)
		c.start(id)
	}

	save := []string{"snapshot", "save", filepath.Join(c.dir, "backup"), "--json", "--config", c.config("a")}
	c.await(fmt.Sprintf(`"level":%d`, lock.BaseLevel), save...)
	held, err := os.ReadFile(filepath.Join(c.dir, "held"))
	check(t, err)
	for line := range strings.Lines(string(held)) {
		key, token, _ := strings.Cut(strings.TrimSpace(line), " ")
		c.await(token, append([]string{"holder", key, "--json"}, addrs...)...)
	}
	_, err = c.try(append([]string{"acquire", "next", "--lease", "1s", "--wait", "30s"}, addrs...)...)
	check(t, err)
}
