//go:build e2e

package notify

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The leader and a follower die. The survivor reports that, and then leads with its copy of the ledger.
func TestTheSurvivorReportsAnOutageAndClosesTheOldLeadersProblem(t *testing.T) {
	t.Parallel()
	alerts := make(chan alert, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var list []alert
		if err := json.NewDecoder(r.Body).Decode(&list); err != nil {
			t.Error(err)
		}
		for _, a := range list {
			alerts <- a
		}
	}))
	t.Cleanup(receiver.Close)
	c := testcluster.Start(t, testcluster.Options{})
	for _, n := range c.Nodes {
		addReceiver(t, n, "alertmanager", receiver.URL)
	}

	await := func(text string) alert {
		t.Helper()
		end := time.After(testenv.Patience)
		for {
			select {
			case a := <-alerts:
				if strings.Contains(a.Annotations["summary"], text) {
					return a
				}
			case <-end:
				t.Fatalf("no alert with %q", text)
			}
		}
	}

	job := exec.CommandContext(t.Context(), c.Program, "run", "report", "--overdue", "1h", "--", "false")
	job.Env = append(os.Environ(), c.Env()...)
	if out, _ := job.CombinedOutput(); job.ProcessState.ExitCode() != 1 {
		t.Fatalf("%s: %s", job.ProcessState, out)
	}
	failure := await(`job "report": failed with exit code 1`)
	if !strings.Contains(failure.GeneratorURL, "/#/run?key=report&token=") {
		t.Errorf("got %+v", failure)
	}
	awaitLedgers(t, c, "failed with exit code 1")

	leader, follower := c.Leader(), c.Follower()
	follower.Kill()
	leader.Kill()
	outage := await("has had no leader since")
	follower.Start()
	if over := await("the outage is over"); !maps.Equal(over.Labels, outage.Labels) {
		t.Errorf("%+v is another alert than %+v", over, outage)
	}

	// Only a ledger can tell that a job without a record has had a problem.
	forget := exec.CommandContext(t.Context(), c.Program, "jobs", "forget", "report", "--reason", "retired",
		"--admin", c.Leader().AdminURL, "--credential-file", c.AdminTokenFile)
	if out, err := forget.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if end := await(`job "report" was forgotten`); !maps.Equal(end.Labels, failure.Labels) || end.EndsAt.After(time.Now()) {
		t.Errorf("%+v doesn't close %+v", end, failure)
	}
}

// awaitLedgers waits until each node's ledger for the receiver of addReceiver contains a text.
func awaitLedgers(t *testing.T, c *testcluster.Cluster, text string) {
	t.Helper()
	for _, n := range c.Nodes {
		url := n.AdminURL + "/api/v1/notified?local=1&receiver=alerts"
		testenv.Await(t, text+" in the ledger of "+n.ID, func() bool {
			return strings.Contains(send(t.Context(), http.MethodGet, url, c.AdminToken(), ""), text)
		})
	}
}

// addReceiver adds a receiver to a running node.
func addReceiver(t *testing.T, n *testcluster.Node, format, address string) {
	file := n.Config
	text, err := os.ReadFile(file)
	text = append(text, "\n[[webhook.receiver]]\nname = 'alerts'\nformat = '"+format+"'\nurl_file = 'url'\n"...)
	err = errors.Join(err, os.WriteFile(file, text, 0o600), os.WriteFile(filepath.Join(n.Dir, "url"), []byte(address), 0o600))
	if err := errors.Join(err, syscall.Kill(n.PID(), syscall.SIGHUP)); err != nil {
		t.Fatal(err)
	}
}
