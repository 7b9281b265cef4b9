//go:build e2e

package runcmd

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// If a run is killed, a waiting run gets the lock when the lease expires. By then, the first command has
// ended.
func TestTimingWaitingRunTakesOverAfterAKill(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	file, beat := heartbeat(t)
	first := startRun(t, s, "k", "--lease", "5s", "--", "sh", "-c", `echo fence=$TICKETING_FENCE; `+beat)
	one := first.announced("fence")
	second := startRun(t, s, "k", "--", "sh", "-c", `echo fence=$TICKETING_FENCE; date +%s.%N; exec sleep 100`)
	s.AwaitWaiter()
	first.Kill()
	if two := second.announced("fence"); two <= one {
		t.Errorf("got token %d after %d", two, one)
	}
	if started := startOf(t, second.AwaitStdout(".")); lastBeat(t, file).After(started) {
		t.Errorf("the second command started at %s, but the first one was running until %s", started, lastBeat(t, file))
	}
	second.Signal(unix.SIGTERM)
	if code := second.Wait(); code != 143 {
		t.Errorf("exit code %d, want 143", code)
	}
}

func TestTimingMinimumOutlastsACrash(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	crashed := startRun(t, s, "crashed", "--minimum", "2h", "--lease", "3s", "--", "sh", "-c", "echo ready; sleep 100")
	crashed.AwaitStdout("ready")
	crashed.Signal(unix.SIGKILL)
	wantCooling(t, s, "crashed", "1h5")
}

func startOf(t *testing.T, unixTime string) time.Time {
	t.Helper()
	var sec, nsec int64
	if _, err := fmt.Sscanf(unixTime, "%d.%d", &sec, &nsec); err != nil {
		t.Fatal(err)
	}
	return time.Unix(sec, nsec)
}

// If the release fails, run prints a warning, but returns the exit code of the command.
func TestRunWarnsWhenTheReleaseFails(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	gate := filepath.Join(t.TempDir(), "gate")
	r := startRun(t, s, "k", "--lease", "60s", "--", "sh", "-c", `echo ready; while [ ! -e `+gate+` ]; do sleep 0.05; done; exit 5`)
	r.AwaitStdout("ready")
	s.Kill()
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if code := r.Wait(); code != 5 {
		t.Errorf("exit code %d, want 5", code)
	}
	r.AwaitLog("may still be held")
}

// Runs can be nested. The timeout of the outer run also ends the inner one.
func TestTimingNestedRuns(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "outer", "--timeout", "6s", "--kill-after", "500ms", "--", clitest.Binary, "run", "inner", "--", "sh", "-c",
		`echo key=$TICKETING_KEY; trap '' TERM; echo pid=$$; while :; do sleep 0.05; done`)
	r.AwaitStdout("key=inner")
	pid := r.announced("pid")
	if code := r.Wait(); code != exitcode.RunTooLong {
		t.Errorf("exit code %d, want %d", code, exitcode.RunTooLong)
	}
	wantGone(t, "after the outer run", pid)
	clitest.WantFree(t, s, "outer")
}
