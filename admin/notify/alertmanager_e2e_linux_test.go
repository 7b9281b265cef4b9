//go:build e2e

package notify

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Alertmanager restarts before it has passed on the end of a problem, so its files still say that the alert is firing.
func TestAJobsNextProblemAlertsAfterAlertmanagerHasRestarted(t *testing.T) {
	t.Parallel()
	need.Tool(t, "prometheus-alertmanager")
	statuses := make(chan string, 100)
	pager := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var notification struct{ Status string }
		if err := json.NewDecoder(r.Body).Decode(&notification); err != nil {
			t.Error(err)
		}
		statuses <- notification.Status
	}))
	t.Cleanup(pager.Close)
	await := func(want string) {
		t.Helper()
		select {
		case got := <-statuses:
			if got != want {
				t.Fatalf("the alert is %s, want %s", got, want)
			}
		case <-time.After(2*repeatInterval + testenv.Patience):
			t.Fatalf("the alert isn't %s", want)
		}
	}

	dir, address := t.TempDir(), testenv.FreeAddr(t)
	file := filepath.Join(dir, "alertmanager.yml")
	routes := "route: {receiver: pager, group_by: [key], group_wait: 0s, group_interval: 1h}\n" +
		fmt.Sprintf("receivers: [{name: pager, webhook_configs: [{url: %q}]}]\n", pager.URL)
	if err := os.WriteFile(file, []byte(routes), 0o600); err != nil {
		t.Fatal(err)
	}
	start := func() *testcluster.Process {
		p := testcluster.Run(t, exec.Command("prometheus-alertmanager", "--config.file="+file, "--storage.path="+dir,
			"--web.listen-address="+address, "--cluster.listen-address="))
		p.AwaitLog("Listening on")
		return p
	}
	alertmanager := start()
	c := testcluster.Start(t, testcluster.Options{Size: 1})
	addReceiver(t, c.Leader(), "alertmanager", "http://"+address)
	run := func(command string) { c.Command("run", "report", "--overdue", "1h", "--", command) }

	run("false")
	await("firing")
	run("true")
	testenv.Await(t, "the end in Alertmanager", func() bool {
		answer, err := http.Get("http://" + address + "/api/v2/alerts")
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		var open json.RawMessage
		return json.NewDecoder(answer.Body).Decode(&open) == nil && !strings.Contains(string(open), "report")
	})
	alertmanager.Stop()
	start()

	await("resolved")
	run("false")
	await("firing")
}
