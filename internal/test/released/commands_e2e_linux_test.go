//go:build e2e

package released_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func environment(home string) []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "XDG_RUNTIME_DIR=" + home}
}

// try runs a command and returns its standard output. The error includes its standard error.
func try(t testing.TB, program string, args ...string) (string, error) {
	return tryAt(t, t.TempDir(), program, args...)
}

// tryAt is try with a home directory.
func tryAt(t testing.TB, home, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env, cmd.Stderr = environment(home), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s %v: %w\n%s%s", program, args, err, out, &stderr)
	}
	return strings.TrimSpace(string(out)), err
}

func must(t testing.TB, program string, args ...string) string {
	t.Helper()
	out, err := try(t, program, args...)
	check(t, err)
	return out
}

func background(t *testing.T, program string, args ...string) *testcluster.Process {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Env = environment(t.TempDir())
	return testcluster.Run(t, cmd)
}

// servers are the nodes of a cluster, or one single server. The commands of any release can use them.
type servers []*testcluster.Node

func newSingle(t *testing.T, dataDir string) servers {
	all := testcluster.New(t, testcluster.Options{Bare: true, Single: true}).Nodes
	all[0].Set("data_dir", dataDir)
	return all
}

// newCluster returns three nodes that make snapshots often. dataDir is that of the first.
func newCluster(t *testing.T, dataDir string) servers {
	all := testcluster.New(t, testcluster.Options{Bare: true}).Nodes
	all[0].DataDir = dataDir
	all[0].Set("cluster.data_dir", dataDir)
	for _, n := range all {
		n.Set("cluster.snapshot_interval", "1s")
		n.Set("cluster.snapshot_threshold", 64)
	}
	return all
}

// launch starts a node with a program, and doesn't wait for it.
func launch(n *testcluster.Node, program string) {
	n.Program = program
	n.Start()
}

// start starts the servers with a program, and waits until they are ready.
func (all servers) start(program string) {
	for _, n := range all {
		launch(n, program)
	}
	all.awaitReady()
}

func (all servers) awaitReady() {
	for _, n := range all {
		n.AwaitReady()
	}
}

// args returns the arguments for a client command.
func (all servers) args(name string, more ...string) []string {
	args := []string{name}
	for _, n := range all {
		args = append(args, "--addr", n.Addr)
	}
	return append(args, more...)
}

// operate is try for an operator's command on the machine of the first server.
func (all servers) operate(t testing.TB, program string, args ...string) (string, error) {
	return tryAt(t, all[0].Dir, program, append(args, "--config", all[0].Config)...)
}

// awaitAdmin repeats an operator's command of today's program until it prints a text. A busy machine may cause an
// election at any time.
func (all servers) awaitAdmin(t *testing.T, want string, args ...string) (out string) {
	t.Helper()
	testenv.AwaitNoError(t, testenv.Patience, func() (err error) {
		out, err = all.operate(t, testenv.Program(t), args...)
		if err != nil {
			out = err.Error()
		}
		if !strings.Contains(out, want) {
			return fmt.Errorf("%v: want %q, got %s", args, want, out)
		}
		return nil
	})
	return out
}

type grant struct{ key, token string }

// acquire acquires a new key with the longest lease. Each attempt has its own, because a failed one may hold it.
func (all servers) acquire(t testing.TB, program string) (g grant) {
	t.Helper()
	testenv.AwaitNoError(t, testenv.Patience, func() (err error) {
		g.key = fmt.Sprint("key-", time.Now().UnixNano())
		g.token, err = try(t, program, all.args("acquire", g.key, "--lease", "250s")...)
		return err
	})
	return g
}

// release fails unless the grant is still current.
func (all servers) release(t testing.TB, program string, g grant) {
	t.Helper()
	must(t, program, all.args("release", g.key, g.token)...)
}
