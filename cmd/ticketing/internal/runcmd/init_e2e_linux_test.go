//go:build e2e

package runcmd

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A health check enters the container from outside. The orphans that it leaves don't descend from the guard.
func TestProcessOneReapsEveryOrphan(t *testing.T) {
	t.Parallel()
	skipUnless(t, inContainer+" nsenter --version")
	s := clitest.StartServer(t)
	token := clitest.AcquireToken(t, s.Env(), "k", "--lease", "250s")
	words := append(strings.Fields(inContainer), "--kill-child", clitest.Binary, "run", "k", "--", "sh", "-c", "echo ready; sleep 100")
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = append(os.Environ(), s.Env()...)
	container := testcluster.Run(t, cmd)
	first := strconv.Itoa(childOf(t, container.PID()))

	inside := func(script string) (string, error) {
		out, err := exec.Command("nsenter", "--target", first, "--user", "--preserve-credentials", "--pid", "--mount", "sh", "-c", script).Output()
		return strings.TrimSpace(string(out)), err
	}
	leaveOrphan := func(when string) {
		orphan, err := inside("sleep 0.1 & echo $!")
		if err != nil {
			t.Fatal(err)
		}
		testenv.Await(t, "the end of the zombie "+when, func() bool {
			state, _ := inside("test -e /proc/" + orphan + " || echo gone")
			return state == "gone"
		})
	}
	leaveOrphan("while run waits")
	clitest.Run(t, s.Env(), "release", "k", token)
	container.AwaitStdout("ready")
	leaveOrphan("while the command runs")
}
