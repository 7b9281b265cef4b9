//go:build e2e

package notify

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// pagerDuty is a stand-in that keeps the incidents of jobs.
type pagerDuty struct {
	mu     sync.Mutex
	open   map[string]string // the latest summary, by dedup key
	opened []string          // the first summary of each incident
}

func (p *pagerDuty) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var e pagerEvent
	err := json.NewDecoder(r.Body).Decode(&e)
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case err != nil: // the server was stopped while it posted, and repeats the event
	case e.Action == "resolve":
		delete(p.open, e.DedupKey)
	case e.Payload.Severity == "error":
		if p.open[e.DedupKey] == "" {
			p.opened = append(p.opened, e.Payload.Summary)
		}
		p.open[e.DedupKey] = e.Payload.Summary
	}
}

// await waits until there is exactly one open incident for each text.
func (p *pagerDuty) await(t *testing.T, texts ...string) {
	t.Helper()
	testenv.Await(t, "the incidents: "+strings.Join(texts, "; "), func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		summaries := strings.Join(slices.Collect(maps.Values(p.open)), "\n")
		isMissing := func(text string) bool { return !strings.Contains(summaries, text) }
		return len(p.open) == len(texts) && !slices.ContainsFunc(texts, isMissing)
	})
}

func TestOpenIncidentsSurviveAnUpgradeAndARollback(t *testing.T) {
	t.Parallel()
	pager := &pagerDuty{open: map[string]string{}}
	receiver := httptest.NewServer(pager)
	t.Cleanup(receiver.Close)
	c := testcluster.New(t, testcluster.Options{Single: true, Program: released.Program(t, released.Latest)})
	n := c.Nodes[0]
	for name, text := range map[string]string{"url": receiver.URL, "key": strings.Repeat("0", 32)} {
		err := os.WriteFile(filepath.Join(n.Dir, name), []byte(text), 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}
	n.Set("webhook.receiver", []map[string]string{{"name": "pager", "format": "pagerduty", "url_file": "url", "routing_key_file": "key"}})
	c.Start()

	run := func(command string, keys ...string) {
		for _, key := range keys {
			args := []string{"run", key, "--overdue", "1h"}
			switch {
			case strings.HasSuffix(key, "@web-3"):
				args = []string{"run", key, "--watch-only", "--schedule", "* * * * *", "--late-after", "5s"}
			case strings.Contains(key, "@"):
				args = append(args, "--watch-only")
			}
			c.Command(append(args, "--", command)...)
		}
	}
	failing := []string{"report", "certbot-0a1b2c3d@web-1", "certbot-0a1b2c3d@web-2"}
	silent := []string{"sync-0a1b2c3d@web-3", "sweep-0a1b2c3d@web-3"}
	avoidEndOfMinute := func() { testenv.Await(t, "an early second", func() bool { return time.Now().Second() < 45 }) }
	avoidEndOfMinute() // so that both jobs have the same tick
	run("true", silent...)
	run("false", failing...)
	time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)))
	const failure, line, machine = `job "report": failed`, "fails on 2 of 2", "web-3 is silent"
	pager.await(t, failure, line, machine)

	restartWith := func(program string) {
		n.Stop()
		n.Program = program
		n.Start()
		n.AwaitReady()
	}
	restartWith(c.Program)
	run("true", failing[0])
	pager.await(t, line, machine)
	restartWith(released.Program(t, released.Latest))
	run("true", failing[1:]...)
	pager.await(t, machine)
	restartWith(c.Program)

	avoidEndOfMinute()
	run("true", silent...)
	pager.await(t)

	pager.mu.Lock()
	defer pager.mu.Unlock()
	if len(pager.opened) != 3 {
		t.Errorf("the changes of version have opened further incidents: %q", pager.opened)
	}
}
