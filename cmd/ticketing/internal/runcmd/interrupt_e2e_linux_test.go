//go:build e2e

package runcmd

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// stopsCleanly is a job that exits with 0 after a signal, although its work is incomplete.
const stopsCleanly = `trap 'kill $! 2>/dev/null; exit 0' TERM INT QUIT HUP; sh -c 'echo pid=$PPID; exec sleep 100' & wait`

// wantOutcomes waits until the runs of a job have these outcomes and codes. A watched run may leave its result to a
// sender.
func wantOutcomes(c *clitest.Cluster, key string, want ...string) {
	c.T.Helper()
	awaitJob(c, key, fmt.Sprintf("the runs %q", want), func(job jobs.Job) bool {
		var got []string
		for _, r := range job.Runs {
			if r.Token != "" {
				got = append(got, fmt.Sprint(r.Outcome, " ", r.Code))
			}
		}
		return slices.Equal(got, want)
	})
}

func awaitWaiter(c *clitest.Cluster, key string, r *startedRun) {
	c.T.Helper()
	testenv.Await(c.T, "the waiter", func() bool {
		return strings.Contains(c.Operate(c.Serving(), "locks", "show", key).Stdout, fmt.Sprintf("[%d]", r.PID()))
	})
}

func TestAnotherMachineTakesOverFromADrainedOne(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	for sig, flags := range map[syscall.Signal]string{
		syscall.SIGTERM: "--schedule @yearly",
		syscall.SIGINT:  "--schedule @yearly --finishes-on-term",
		syscall.SIGQUIT: "--wait 1h --cooldown 2h",
	} {
		key := fmt.Sprint("k", int(sig))
		line := strings.Fields(key + " " + flags + " -- sh -c")
		drained := startRun(t, c, append(line, stopsCleanly)...)
		drained.announced("pid")
		standby := startRun(t, c, append(line, "echo finished")...)
		awaitWaiter(c, key, standby)

		drained.Signal(sig)
		drained.AwaitLog("was interrupted")
		standby.AwaitStdout("finished")
		if first, second := drained.Wait(), standby.Wait(); first != 0 || second != 0 {
			t.Errorf("%s: exit codes %d and %d", sig, first, second)
		}
		wantOutcomes(c, key, fmt.Sprint("interrupted ", int(sig)), "succeeded 0")
	}
}

// A service manager signals every process, so the command can exit before run has read its own signal.
func TestASignalToAllProcessesInterruptsTheRun(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	const runs = 5
	for range runs {
		r := startRun(t, c, "k", "--schedule", "@yearly", "--", "sh", "-c", stopsCleanly)
		command := r.announced("pid")
		r.Signal(syscall.SIGTERM)
		syscall.Kill(command, syscall.SIGTERM)
		r.AwaitLog("was interrupted")
		r.Wait()
	}
	wantOutcomes(c, "k", slices.Repeat([]string{"interrupted 15"}, runs)...)
}

func TestASignalThatDoesNotStopTheWorkLeavesASuccess(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	onTime := fmt.Sprintf(" --schedule @yearly --zone UTC --scheduled-at %d-01-01T00:00:00Z ", time.Now().UTC().Year())
	for sig, flags := range map[syscall.Signal]string{syscall.SIGTERM: "--finishes-on-term", syscall.SIGHUP: ""} {
		key := fmt.Sprint("k", int(sig))
		r := startRun(t, c, append(strings.Fields(key+onTime+flags+" -- sh -c"), stopsCleanly)...)
		r.announced("pid")
		r.Signal(sig)
		if code := r.Wait(); code != 0 || r.Log() != "" {
			t.Errorf("%s: exit code %d, %s", sig, code, r.Log())
		}
		wantOutcomes(c, key, "succeeded 0")
	}
}

// The terminal sends Ctrl-C only to the command.
func TestTimingCtrlCInterruptsAJobThatHandlesIt(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	const awaitWitness = `until grep -qs "(exe) . $(cut -d' ' -f4 /proc/$PPID/stat) $$ " /proc/[0-9]*/stat; do sleep 0.05; done; `
	const line = `ticketing run k --schedule @yearly -- sh -c "$0"; echo "exit $?."`
	screen := onTerminal(t, c, "sh", "-c", line, awaitWitness+stopsCleanly)
	screen.await("pid=")
	screen.keys.WriteString("\x03")
	screen.await("was interrupted by signal 2")
	screen.await("exit 0.")

	onTerminal(t, c, "sh", "-c", line, awaitWitness+"true").await("exit 0.")
	wantOutcomes(c, "k", "interrupted 2", "succeeded 0")
}
