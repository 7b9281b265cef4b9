package runcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestCooldownDoesNotDependOnTheLease(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	for range 3 {
		if r := runResult(t, s, "k", "--try", "--lease", "250s", "--cooldown", "100ms", "--", "echo", "ran"); r != (clitest.Result{Stdout: "ran\n"}) {
			t.Fatalf("a run after the cooldown: %v", r)
		}
		time.Sleep(200 * time.Millisecond)
	}
	for _, want := range []string{"ran\n", ""} {
		if r := runResult(t, s, "k", "--try", "--cooldown", "7d", "--", "echo", "ran"); r != (clitest.Result{Stdout: want}) {
			t.Errorf("got %v, want %q", r, want)
		}
	}
	wantCooling(t, s, "k", "167h5")
}

// wantCooling waits until a key cools down. left is how the remaining time begins.
func wantCooling(t *testing.T, s clitest.Service, key, left string) {
	t.Helper()
	testenv.Await(t, "the cooldown of "+key, func() bool {
		r := runResult(t, s, key, "--try", "--", "true")
		if r.Code != exitcode.RunHeld {
			t.Fatalf("%s is not held: %v", key, r)
		}
		return strings.Contains(r.Stderr, "cooling down for another "+left)
	})
}

func TestReleaseWithACooldown(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	if r := clitest.Run(t, s.Env(), "release", "k", clitest.AcquireToken(t, s.Env(), "k"), "--cooldown", "2h"); r.Code != exitcode.OK {
		t.Fatal(r)
	}
	wantCooling(t, s, "k", "1h5")
}

func TestMinimumOutlastsAFailure(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	if r := runResult(t, s, "failed", "--minimum", "2h", "--", "false"); r != (clitest.Result{Code: 1}) {
		t.Error(r)
	}
	wantCooling(t, s, "failed", "1h5")
}

// Six machines have the same line in their crontab, and their clocks differ by more than the duration of
// the job. Only one machine runs the job, and the others print nothing.
func TestScheduledJobRunsOnOneMachine(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	file := filepath.Join(t.TempDir(), "ran")
	var machines []*startedRun
	for range 6 {
		machines = append(machines, startRun(t, s, "nightly-report", "--try", "--cooldown", "1m", "--", "sh", "-c", `echo ran >> "$0"`, file))
		time.Sleep(100 * time.Millisecond)
	}
	for _, r := range machines {
		if code := r.Wait(); code != 0 || r.Stdout()+r.Log() != "" {
			t.Errorf("exit code %d, want 0\n%s%s", code, r.Stdout(), r.Log())
		}
	}
	if data, err := os.ReadFile(file); err != nil || string(data) != "ran\n" {
		t.Errorf("output of the job: got %q, %v, want one line", data, err)
	}
	clitest.WantHeld(t, s, "nightly-report")
}
