//go:build e2e

package dashboards_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// Prometheus scrapes three nodes under load with the provisioned configuration. Every panel has
// data, every rule evaluates, waits have exemplars, and only the expected alerts fire.
func TestClusterHasDataForAllPanels(t *testing.T) {
	need.Tool(t, "prometheus")
	c := startCluster(t)
	p := startPrometheus(t, c.nodes)
	c.load()
	p.awaitData(slices.DeleteFunc(panels(t), byNamespace))
	await(t, func() string { return p.unhealthyRules(len(alerts(t))) })
	await(t, func() string {
		if nodes := p.labels("instance", `ticketing_build_info{job="ticketing"}`); len(nodes) != len(c.nodes) {
			return fmt.Sprintf("unexpected values of the variable instance: %v", nodes)
		}
		return ""
	})
	await(t, func() string {
		if !p.hasExemplars(`ticketing_acquire_wait_seconds_bucket{outcome="granted"}`) {
			return "no exemplar with a trace ID"
		}
		return ""
	})
	p.awaitAlerts("TicketingAcquiresRejected")
}

func TestSingleServerHasDataForAllButClusterPanels(t *testing.T) {
	need.Tool(t, "prometheus")
	needGrafanaData(t)
	c := startSingle(t)
	p := startPrometheus(t, c.nodes)
	p.awaitTiles(healthySingle)
	c.load()
	ofNodes := slices.DeleteFunc(panels(t), func(one panel) bool { return one.page == "Cluster" || byNamespace(one) })
	p.awaitData(ofNodes)
	await(t, func() string { return p.unhealthyRules(len(alerts(t))) })
	p.awaitAlerts("TicketingAcquiresRejected")
}

// After the leader was killed, the dashboards show one failed node and a new leader. After all
// nodes were killed, no tile is green.
func TestDashboardsAfterTheLeaderWasKilled(t *testing.T) {
	need.Tool(t, "prometheus")
	needGrafanaData(t)
	c := startCluster(t)
	p := startPrometheus(t, c.nodes)
	figures := func(want map[string]string) {
		t.Helper()
		await(t, func() string {
			for panel, figure := range want {
				page, title, _ := strings.Cut(panel, ": ")
				if got := p.value(panelNamed(t, page, title)); got != figure {
					return fmt.Sprintf("%s: got %s, want %s", panel, got, figure)
				}
			}
			return ""
		})
	}
	figures(map[string]string{"Overview: Nodes not ready": "0", "Overview: Leader": "1", "Cluster: Tolerated failures": "1"})
	p.awaitTiles(healthyCluster)
	leader := p.labelOf("instance", "ticketing_raft_serving == 1")
	isLeader := func(n *testcluster.Node) bool { return n.Admin == leader }
	c.nodes[slices.IndexFunc(c.nodes, isLeader)].Kill()
	figures(map[string]string{"Overview: Nodes not ready": "1", "Overview: Leader": "1", "Cluster: Tolerated failures": "0", "Overview: Worst alert": "2"})
	p.awaitAlerts("TicketingQuorumAtRisk", "TicketingScrapeDown")
	for _, n := range c.nodes {
		n.Kill()
	}
	p.awaitTiles(deadCluster)
}

// panelNamed returns the first query of a panel.
func panelNamed(t *testing.T, page, title string) (expr string) {
	t.Helper()
	for _, p := range panels(t) {
		if p.page == page && p.title == title {
			return withValues(p.exprs[0], rateWindow)
		}
	}
	t.Fatalf("no panel %s in dashboard %s", title, page)
	return ""
}
