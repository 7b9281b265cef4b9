package telemetry

import (
	"os"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
)

func TestNodesWithTheSameIDAreDifferentInstances(t *testing.T) {
	c := Config{Node: config.Default()}
	c.Node.Cluster.NodeID = "a"
	one, other := serviceOf(&c).Instance, serviceOf(&c).Instance
	if one == other || !strings.HasPrefix(one, "a-") {
		t.Errorf("got the instance IDs %q and %q", one, other)
	}
}

// TestThePrintedStepsMonitorTwoNewClusters in the package dashboards covers the name of a bundle.
func TestClusterNameWithoutABundle(t *testing.T) {
	c := config.Default()
	host, _ := os.Hostname()
	if got := ClusterName(&c); got != host {
		t.Errorf("single server: got %q, want the host name", got)
	}
	c.Cluster.NodeID = "b"
	c.Cluster.Members = []config.Member{{ID: "a", Raft: "a.example.com:5226"}, {ID: "b", Raft: "b.example.com:5226"}}
	if got := ClusterName(&c); got != "a.example.com:5226" {
		t.Errorf("cluster: got %q, want the first member's address", got)
	}
	c.Webhook.ClusterName = "orders"
	if got := ClusterName(&c); got != "orders" {
		t.Errorf("with webhook.cluster_name: got %q", got)
	}
}
