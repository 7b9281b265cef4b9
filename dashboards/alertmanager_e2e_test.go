//go:build e2e

package dashboards_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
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
	await(t, func() string {
		r.mu.Lock()
		defer r.mu.Unlock()
		if !maps.Equal(r.status, want) {
			return fmt.Sprintf("the receivers have %q, want %q", r.status, want)
		}
		return ""
	})
}

// documentedRoute returns the route in docs/reference/notification-reference.md, without Alertmanager's usual delays.
func documentedRoute(t *testing.T) string {
	_, rest, found := strings.Cut(read(t, "../docs/reference/notification-reference.md"), "```yaml\nroute:\n")
	route, _, _ := strings.Cut(rest, "```")
	if !found {
		t.Fatal("the page has no route")
	}
	return "route:\n  group_wait: 0s\n  group_interval: 1s\n" + route
}

// startAlertmanager runs the documented route with receivers that post to a URL. It returns Alertmanager's address.
func startAlertmanager(t *testing.T, receiverURL string) string {
	need.Tool(t, "prometheus-alertmanager")
	dir, address := t.TempDir(), testenv.FreeAddr(t)
	routes := documentedRoute(t) + "receivers:\n"
	for _, name := range []string{"operations", "billing", "data"} {
		routes += fmt.Sprintf("  - {name: %s, webhook_configs: [{url: %q}]}\n", name, receiverURL)
	}
	testcluster.Run(t, exec.Command("prometheus-alertmanager", "--config.file="+save(t, dir, "alertmanager.yml", routes),
		"--storage.path="+dir, "--web.listen-address="+address, "--cluster.listen-address="))
	return address
}

// Alertmanager gives PagerDuty one incident for each group, so alerts without a common cause must not share one.
func TestTheDocumentedRouteGroupsOnlyTheWatchedJobsOfOneHost(t *testing.T) {
	t.Parallel()
	need.Tool(t, "amtool")
	groups := &teams{status: map[string]string{}}
	receivers := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		var notification struct {
			Receiver, GroupKey string
			Alerts             []struct{ Labels map[string]string }
		}
		if err := json.NewDecoder(req.Body).Decode(&notification); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		groups.mu.Lock()
		defer groups.mu.Unlock()
		for _, a := range notification.Alerts {
			groups.status[a.Labels["key"]+a.Labels["problem"]+a.Labels["case"]] = fmt.Sprint(notification.Receiver, " ", len(notification.Alerts))
		}
	}))
	t.Cleanup(receivers.Close)
	address := startAlertmanager(t, receivers.URL)

	want := map[string]string{} // the receiver and the size of each alert's group
	add := func(name, group string, labels ...string) {
		want[name] = group
		args := append([]string{"--alertmanager.url=http://" + address, "alert", "add", "cluster=locks"}, labels...)
		testenv.Await(t, "Alertmanager to accept an alert", func() bool { return exec.Command("amtool", args...).Run() == nil })
	}
	for prefix, team := range map[string]string{"": "operations", "billing/": "billing", "data/": "data"} {
		for key, size := range map[string]string{"backup": "1", "export": "1", "a@web-1": "2", "b@web-1": "2", "a@web-2": "1"} {
			labels := []string{"alertname=TicketingJobProblem", "prefix=" + prefix + "*", "key=" + prefix + key}
			if line, machine, isWatched := strings.Cut(prefix+key, "@"); isWatched {
				labels = append(labels, "line="+line, "machine="+machine)
			}
			add(prefix+key, team+" "+size, labels...)
		}
	}
	for _, problem := range []string{"node/b", "limit/keys"} {
		add(problem, "operations 1", "alertname=TicketingDegraded", "problem="+problem)
	}
	// The rules name a cluster by its scrape job. The label case only tells these alerts apart in the test.
	for _, job := range []string{"ticketing-east", "ticketing-west"} {
		add(job, "operations 1", "alertname=TicketingNoLeader", "job="+job, "case="+job)
		for prefix, team := range map[string]string{"*": "operations", "billing/*": "billing"} {
			add(job+team, team+" 1", "alertname=TicketingJobFailing", "job="+job, "case="+job+team, "prefix="+prefix, "machine=web-1")
		}
	}
	groups.await(t, want)
}

// The webhook's alert is TicketingJobProblem, and that of the rules TicketingJobFailing.
func TestAlertmanagerRoutesTheJobsOfTwoTeams(t *testing.T) {
	t.Parallel()
	need.Tool(t, "prometheus")
	received := &teams{status: map[string]string{}}
	receivers := httptest.NewServer(received)
	t.Cleanup(receivers.Close)

	dir, alertmanager := t.TempDir(), startAlertmanager(t, receivers.URL)
	c := startConfigured(t, fmt.Sprintf(`
namespace = [{prefix = "billing/"}, {prefix = "data/"}]
webhook.receiver = [{name = "alerts", format = "alertmanager", url_file = %q}]
metrics.max_job_keys = 100
`, save(t, dir, "url", "http://"+alertmanager)))
	startPrometheus(t, read(t, rulesFile), c.nodes, alertmanager)
	want := map[string]string{"operations TicketingTest ": "firing"}
	expect := func(key, status string) {
		team, _, _ := strings.Cut(key, "/")
		for _, name := range []string{"TicketingJobProblem", "TicketingJobFailing"} {
			want[team+" "+name+" "+key] = status
		}
	}

	testenv.Await(t, "a test of the webhook", func() bool { return c.nodes[0].Command("webhook", "test").Code == 0 })
	c.runJob("data/etl", 3)
	expect("data/etl", "firing")
	received.await(t, want)

	c.runJob("billing/payroll", 3)
	c.runJob("data/etl", 0)
	expect("billing/payroll", "firing")
	expect("data/etl", "resolved")
	received.await(t, want)
}
