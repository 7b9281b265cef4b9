//go:build e2e

package runcmd

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestHostsInUTCAndNewYorkRunAJobOnce(t *testing.T) {
	t.Parallel()
	clitest.NeedsRoot(t, "unshare", "hostname")
	c := clitest.StartCluster(t, 1, 0)
	// Both zones have passed this local time, and neither reaches it again during the test.
	schedule := time.Now().UTC().Add(-12*time.Hour).Format("4 15") + " * * *"
	start := func(host, zone string) clitest.Result {
		run := clitest.Command(c.Env("TZ="+zone, "CRON_TZ="), "run", "k", "--schedule", schedule, "--", "echo", "ran")
		onHost := exec.Command("unshare", "--uts", "sh", "-c", `hostname "$0" && exec "$@"`, host, run.Path)
		onHost.Args, onHost.Env = append(onHost.Args, run.Args[1:]...), run.Env
		return clitest.ResultOf(t, onHost)
	}
	if r := start("london", "UTC"); r.Stdout != "ran\n" {
		t.Fatalf("the first host: got %v", r)
	}

	r := start("new-york", "America/New_York")
	explains := strings.Contains(r.Stderr, "time zone is America/New_York, but london has already started")
	if r.Code != exitcode.RunError || r.Stdout != "" || !explains {
		t.Errorf("the second host: got %v", r)
	}
	testenv.Await(t, "an alert about the conflict", func() bool {
		record := c.Operate(c.Serving(), "jobs", "k", "--json").Stdout
		return strings.Contains(record, `"state":"conflict"`) && strings.Contains(record, `"alerting":true`)
	})
}
