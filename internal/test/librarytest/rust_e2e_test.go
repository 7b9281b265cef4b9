//go:build e2e

package librarytest

import (
	"bufio"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestRustLibraryWithClientCertificates(t *testing.T) {
	onlyWith(t, "rust")
	t.Parallel()
	cargo := need.Tool(t, "cargo")
	c := testcluster.Start(t, testcluster.Options{TLS: true, ClientCertificates: true})
	out := testenv.Run(t, "../../../clients/rust", c.Env(), cargo, "test", "--locked", "--all-features", "--lib", "tests::cluster::", "--", "--ignored")
	if !strings.Contains(out, " 1 passed") {
		t.Errorf("want 1 test:\n%s", out)
	}
}

func TestRustLibraryRefusesAListOfTwoClusters(t *testing.T) {
	onlyWith(t, "rust")
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Size: 2})
	for _, n := range c.Nodes {
		n.SetMembers(n)
		c.Of(n).Start()
	}
	runRustMistake(t, c, "a_list_of_two_clusters_is_refused", nil)
}

func TestRustHolderLearnsThatTheServerWasEmptied(t *testing.T) {
	onlyWith(t, "rust")
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{Single: true})
	runRustMistake(t, c, "a_holder_returns_to_an_emptied_server", func() {
		server := c.Nodes[0]
		server.Kill()
		server.EmptyData()
		server.Start()
	})
}

// runRustMistake runs a test of clients/rust/src/tests/mistakes.rs. It calls whileHolding if that test prints "holding".
func runRustMistake(t *testing.T, c *testcluster.Cluster, name string, whileHolding func()) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), need.Tool(t, "cargo"),
		"test", "--locked", "--all-features", "--lib", "tests::mistakes::"+name, "--", "--ignored", "--nocapture")
	cmd.Dir, cmd.Env, cmd.Stderr = "../../../clients/rust", append(os.Environ(), c.Env()...), t.Output()
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		out.WriteString(lines.Text() + "\n")
		if lines.Text() == "holding" {
			whileHolding()
		}
	}
	err = cmd.Wait()
	if err != nil || !strings.Contains(out.String(), " 1 passed") {
		t.Errorf("got %v, want 1 test that passes:\n%s", err, &out)
	}
}
