//go:build e2e

package deploycmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

// The copy "unwanted" stands for the changes that a compromised node has spread.
func TestTheStepsAfterACompromiseSkipTheCheck(t *testing.T) {
	t.Parallel()
	h := installedHosts(t, "a", "b", "c")
	h.run("sed -i '1a console_changes = true' locks/cluster.toml; ticketing generate render locks --apply")
	h.run("cp -a locks unwanted; ticketing generate add-client unwanted extra --apply")

	h.run("ssh root@c systemctl stop ticketing; ticketing generate remove-node locks c")
	h.exits(exitcode.Refused, "ticketing generate installer locks a", "don't pull", "If a node is compromised")
	reinstall := stepCommands(t, "docs/operate/security.md", "If a node is compromised")[0]
	for _, id := range []string{"a", "b"} {
		h.run(strings.NewReplacer("locks a", "locks "+id+" --no-program", "a.example.com", id).Replace(reinstall))
	}
	h.await("ticketing apply locks", "all 2 nodes")
	h.rejects("unwanted", "extra")
	h.accepts("locks", "app")
}
