//go:build e2e

package runcmd

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// After the leader is killed, a running job keeps its lock, and a waiting one still gets it.
func TestTimingJobsSurviveAChangeOfLeader(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0, clitest.DefaultTimers...)
	first := startRun(t, c, "k", "--lease", "15s", "--", "sh", "-c", "echo ready; sleep 20; exit 4")
	first.AwaitStdout("ready")
	second := startRun(t, c, "k", "--", "echo", "ran")
	awaitWaiter(c, "k", second)
	leader := c.Serving()
	leader.Kill()
	time.Sleep(5 * time.Second)
	leader.Start()
	leader.AwaitReady()
	c.MustOperate(leader, "members", "transfer-leader", leader.ID)
	if code := first.Wait(); code != 4 {
		t.Errorf("exit code %d, want 4", code)
	}
	if code := second.Wait(); code != 0 || second.Stdout() != "ran\n" {
		t.Errorf("exit code %d, %q", code, second.Stdout())
	}
}
