//go:build e2e

package dashboards

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// teams are the receivers of an Alertmanager.
type teams struct {
	mu     sync.Mutex
	status map[string]string // by receiver, alert and key
}

func (r *teams) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var notification struct {
		Receiver string
		Alerts   []struct {
			Status string
			Labels map[string]string
		}
	}
	if err := json.NewDecoder(req.Body).Decode(&notification); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range notification.Alerts {
		if a.Labels["prefix"] != "" {
			r.status[fmt.Sprint(notification.Receiver, " ", a.Labels["alertname"], " ", a.Labels["key"])] = a.Status
		}
	}
}

func (r *teams) await(t *testing.T, want map[string]string) {
	t.Helper()
	eventually(t, func() string {
		r.mu.Lock()
		defer r.mu.Unlock()
		if !maps.Equal(r.status, want) {
			return fmt.Sprintf("the receivers have %q, want %q", r.status, want)
		}
		return ""
	})
}

// documentedRoute returns the route in docs/notifications.md, without Alertmanager's usual delays.
func documentedRoute(t *testing.T) string {
	_, rest, found := strings.Cut(read(t, "../docs/notifications.md"), "```yaml\nroute:\n")
	route, _, _ := strings.Cut(rest, "```")
	if !found {
		t.Fatal("the page has no route")
	}
	return "route:\n  group_wait: 0s\n  group_interval: 1s\n" + route
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// The webhook's alert is TicketingJobProblem, and that of the rules TicketingJobFailing.
func TestAlertmanagerRoutesTheJobsOfTwoTeams(t *testing.T) {
	need.Tool(t, "prometheus")
	need.Tool(t, "prometheus-alertmanager")
	received := &teams{status: map[string]string{}}
	receivers := httptest.NewServer(received)
	t.Cleanup(receivers.Close)

	dir, port := t.TempDir(), freePorts(t, 0, 1, 2)
	alertmanager, routes := loopback(port+2), documentedRoute(t)+"receivers:\n"
	for _, name := range []string{"operations", "billing", "data"} {
		routes += fmt.Sprintf("  - {name: %s, webhook_configs: [{url: %q}]}\n", name, receivers.URL)
	}
	writeFiles(t, dir, map[string]string{"alertmanager.yml": routes, "url": "http://" + alertmanager, "ticketing.toml": `
namespace = [{prefix = "billing/"}, {prefix = "data/"}]
webhook.receiver = [{name = "alerts", format = "alertmanager", url_file = "url"}]
metrics.max_job_keys = 100
admin.audit_file = "audit"
`})
	run(t, exec.Command("prometheus-alertmanager", "--config.file="+filepath.Join(dir, "alertmanager.yml"), "--storage.path="+dir,
		"--web.listen-address="+alertmanager, "--cluster.listen-address="), os.Interrupt)

	c := &cluster{t: t, program: testenv.Program(t), clients: []string{loopback(port)}, admin: []string{loopback(port + 1)}}
	config := filepath.Join(dir, "ticketing.toml")
	run(t, exec.Command(c.program, "serve", "--config", config, "--listen", c.clients[0], "--admin-listen", c.admin[0]), os.Interrupt)
	startPrometheus(t, c.admin, alertmanager)
	awaitExit := func(want int, args ...string) {
		t.Helper()
		eventually(t, func() string {
			cmd := c.command(args...)
			if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != want {
				return fmt.Sprintf("%q: %s\n%s", args, cmd.ProcessState, out)
			}
			return ""
		})
	}
	job := func(key string, exit int) {
		t.Helper()
		awaitExit(exit, "run", key, "--overdue", "1h", "--", "sh", "-c", fmt.Sprint("exit ", exit))
	}
	want := map[string]string{"operations TicketingTest ": "firing"}
	expect := func(key, status string) {
		team, _, _ := strings.Cut(key, "/")
		for _, name := range []string{"TicketingJobProblem", "TicketingJobFailing"} {
			want[team+" "+name+" "+key] = status
		}
	}

	awaitExit(0, "webhook", "test", "--config", config)
	job("data/etl", 3)
	expect("data/etl", "firing")
	received.await(t, want)

	job("billing/payroll", 3)
	job("data/etl", 0)
	expect("billing/payroll", "firing")
	expect("data/etl", "resolved")
	received.await(t, want)
}
