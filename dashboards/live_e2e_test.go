//go:build e2e

package dashboards_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// This shows what the known load assumes: the provisioned scrapes, the rules, exemplars, the
// metrics of a process, and what real leaders and followers report. A second Prometheus has the released rules.
func TestPanelsShowARealCluster(t *testing.T) {
	t.Parallel()
	need.Tool(t, "prometheus")
	grafana := startDisplay(t)
	c := startCluster(t)
	p := startPrometheus(t, read(t, rulesFile), c.nodes)
	releasedRules := read(t, filepath.Join(releasedDir(t), rulesFile))
	notUpgraded := startPrometheus(t, releasedRules, c.nodes)
	c.runJob("invoices", 3)
	c.runJob("payroll", 3)
	const onThreeNodes = `(\S+ = [\d.]+(%| MiB)(; |$)){3}`
	const incidents = `.*; invoices \| no namespace \| failing \| 1; payroll \| no namespace \| failing \| 1`
	p.awaitPanels(grafana, map[string]string{
		"Open incidents":          incidents,
		"Firing alerts":           `.*TicketingJobFailing \| warning \| invoices .*TicketingJobFailing \| warning \| payroll .*`,
		"Nodes not ready":         "none: green",
		"Leader":                  "serving: green",
		"Tolerated failures":      "1: green",
		"Certificates expire in":  ".*: green",
		"Nodes":                   `node \| .* \| uptime(; [^;]* (s|mins?)){3}`,
		"Follower lag":            `(\S+:\d+ = \d+(; |$)){2}`,
		"CPU":                     onThreeNodes,
		"Memory":                  onThreeNodes,
		"File descriptors in use": onThreeNodes,
	})
	p.awaitWorkingRules(read(t, rulesFile))
	notUpgraded.awaitWorkingRules(releasedRules)
	testenv.Await(t, "an exemplar with a trace ID", func() bool {
		return p.hasExemplars(`ticketing_acquire_wait_seconds_bucket{outcome="granted"}`)
	})
	p.awaitAlerts("TicketingJobFailing")
	notUpgraded.awaitAlerts("TicketingJobFailing")

	var leaders []sample
	testenv.Await(t, "a leader", func() bool {
		leaders = p.query("ticketing_raft_serving == 1", time.Now())
		return len(leaders) == 1
	})
	isLeader := func(n *testcluster.Node) bool { return n.Admin == leaders[0].Metric["instance"] }
	c.nodes[slices.IndexFunc(c.nodes, isLeader)].Kill()
	p.awaitAlerts("TicketingQuorumAtRisk", "TicketingScrapeDown")
	notUpgraded.awaitAlerts("TicketingQuorumAtRisk", "TicketingScrapeDown")
	p.awaitPanels(grafana, map[string]string{
		"Open incidents":     incidents,
		"Worst alert":        "critical: red",
		"Nodes not ready":    "1: red",
		"Leader":             "serving: green",
		"Tolerated failures": "none: orange",
	})
}

// A server in memory counts as the leader, and raises no alert about a cluster.
func TestPanelsShowARealSingleServer(t *testing.T) {
	t.Parallel()
	need.Tool(t, "prometheus")
	grafana := startDisplay(t)
	c := startConfigured(t, "in_memory = true")
	p := startPrometheus(t, read(t, rulesFile), c.nodes)
	c.runJob("invoices", 3)
	p.awaitAlerts("TicketingJobFailing")
	c.loseLock("checkout")
	p.awaitAlerts("TicketingLocksLost")
	p.awaitPanels(grafana, map[string]string{
		"Jobs with an incident": "1: orange",
		"Worst alert":           "warning: orange",
		"Nodes not ready":       "none: green",
		"Leader":                "single server: blue",
	})
	await(t, func() string { return p.unhealthyRules(len(alerts(t))) })
}

// awaitPanels waits until each panel with one of these titles has matched its pattern. They need not
// match at the same time, because a busy machine causes elections and failed scrapes.
func (p *prometheus) awaitPanels(grafana *display, patterns map[string]string) {
	p.t.Helper()
	of := slices.DeleteFunc(panels(p.t), func(one panel) bool { return patterns[one.title] == "" })
	if len(of) != len(patterns) {
		p.t.Fatalf("only %d of these panels exist: %v", len(of), patterns)
	}
	await(p.t, func() string {
		var answers []answer
		for _, one := range of {
			answers = append(answers, p.answer(one, view{job: p.job, at: time.Now(), rateWindow: "8s", step: time.Second}))
		}
		var wrong []string
		var remaining []panel
		for i, got := range grafana.show(answers) {
			want := patterns[of[i].title]
			if !regexp.MustCompile("^(" + want + ")$").MatchString(got) {
				wrong = append(wrong, fmt.Sprintf("%s: got %q, want %q", of[i].name(), got, want))
				remaining = append(remaining, of[i])
			}
		}
		of = remaining
		return strings.Join(wrong, "\n")
	})
}
