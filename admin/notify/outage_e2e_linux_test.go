//go:build e2e

package notify

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The job's short lease must last until the outage, and the nodes must have saved their ledgers by then.
func TestTimingTheLeaderPostsAnOutageOfAllNodesAfterTheirRestart(t *testing.T) {
	t.Parallel()
	posts := make(chan slackEvent, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m slackMessage
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			t.Error(err)
		}
		for _, e := range m.Events {
			posts <- e
		}
	}))
	t.Cleanup(receiver.Close)
	await := func(text string) slackEvent {
		t.Helper()
		for end := time.After(testenv.Patience); ; {
			select {
			case e := <-posts:
				if strings.Contains(e.Text, text) {
					return e
				}
			case <-end:
				t.Fatalf("no post with %q", text)
			}
		}
	}
	c := testcluster.Start(t, testcluster.Options{ProductionTimers: true})
	for _, n := range c.Nodes {
		addReceiver(t, n, "slack", receiver.URL)
	}
	await("sends notifications from now on")

	job := exec.CommandContext(t.Context(), c.Program, "run", "report", "--overdue", "1h", "--lease", "6s", "--", "sh", "-c", "echo; exec sleep 600")
	job.Env = append(os.Environ(), c.Env()...)
	output, err := job.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := job.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := output.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	time.Sleep(2 * pollInterval) // for the followers' copies, and their files

	for _, n := range c.Nodes {
		n.Kill()
	}
	time.Sleep(outageTime) // a shorter outage is not posted
	if job.Wait() == nil {
		t.Fatal("the job has succeeded without a server")
	}
	for _, n := range c.Nodes {
		n.Start()
	}

	post := await("the outage is over: no locks were granted")
	_, id, _ := strings.Cut(post.URL, "#/history?id=")
	if id == "" {
		t.Errorf("got %+v", post)
	}
	await(`job "report": lost: it could not renew its lease during the outage of `)
	list := exec.CommandContext(t.Context(), c.Program, "jobs", "report", "--admin", c.Leader().AdminURL, "--credential-file", c.AdminTokenFile)
	if out, _ := list.CombinedOutput(); !strings.Contains(string(out), "lost: it could not renew its lease during the outage of ") {
		t.Errorf("got %s", out)
	}
}
