//go:build e2e

package webhook

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// The leader and a follower die. The survivor reports that, and then leads with its copy of the ledger.
func TestTheSurvivorReportsAnOutageAndClosesTheOldLeadersProblem(t *testing.T) {
	events := make(chan slackEvent, 100)
	chat := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m slackMessage
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			t.Error(err)
		}
		for _, e := range m.Events {
			events <- e
		}
	}))
	t.Cleanup(chat.Close)
	file := filepath.Join(t.TempDir(), "url")
	if err := os.WriteFile(file, []byte(chat.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	c := testcluster.Start(t, testcluster.Options{Flags: []string{"--webhook-url-file", file}})

	var seen []string
	await := func(text string) {
		t.Helper()
		for end := time.After(2 * time.Minute); !strings.Contains(strings.Join(seen, "\n"), text); {
			select {
			case e := <-events:
				seen = append(seen, e.Text+" "+e.URL)
			case <-end:
				t.Fatalf("no event with %q among %q", text, seen)
			}
		}
	}
	job := func(command string) {
		cmd := exec.CommandContext(t.Context(), c.Program, "run", "report", "--overdue", "1h", "--", command)
		cmd.Env = append(os.Environ(), c.Env()...)
		out, err := cmd.CombinedOutput()
		t.Logf("%s: %v %s", command, err, out)
	}

	job("false")
	await(`job "report": failed with exit code 1`)
	leader := c.Leader()
	await(leader.AdminURL + "/#/run?key=report&token=")
	time.Sleep(3 * pollInterval) // the followers copy that it was delivered

	follower := c.Follower()
	follower.Kill()
	leader.Kill()
	await("has had no leader since")
	follower.Start()
	await("the outage is over")
	job("true")
	await(`job "report" has recovered`)
	if n := strings.Count(strings.Join(seen, "\n"), "failed with exit code"); n != 1 {
		t.Errorf("the failure was posted %d times: %q", n, seen)
	}
}
