package telemetry

import (
	"crypto/rand"
	"os"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/telemetry/trace"
)

// maxCertificateFile is the most bytes that bundleName reads.
const maxCertificateFile = 1 << 20

// serviceOf describes this process to a collector. OpenTelemetry requires a globally unique instance ID, and most
// clusters have the same node IDs, so the instance ID ends in a random text.
func serviceOf(c *Config) trace.Service {
	s := trace.Service{Name: "ticketing", Version: c.Version, Cluster: ClusterName(&c.Node), Instance: rand.Text()}
	if id := c.Node.Cluster.NodeID; id != "" {
		s.Instance = id + "-" + s.Instance
	}
	return s
}

// ClusterName returns a name that is the same on all nodes of a cluster. Without a setting or a bundle, it is the name
// that notifications use: the first member's address, or a single server's host name.
func ClusterName(c *config.Config) string {
	if c.Webhook.ClusterName != "" {
		return c.Webhook.ClusterName
	}
	if name := bundleName(c.Cluster.Cert); name != "" {
		return name
	}
	if len(c.Cluster.Members) > 0 {
		return c.Cluster.Members[0].Raft
	}
	host, _ := os.Hostname() // without one, the traces name no cluster
	return host
}

// bundleName returns the name of the bundle that issued a node's certificate, or "" if there is none. The name is not in a node's
// settings, but every bundle has named its CA after the cluster, so this also works for the files of earlier releases.
func bundleName(certFile string) string {
	text, err := input.ReadBytes(certFile, maxCertificateFile)
	if err != nil {
		return ""
	}
	series, err := certs.Parse(input.CleanPEM(text))
	if err != nil {
		return ""
	}
	name, isFromBundle := strings.CutSuffix(series.Leaves[0].Issuer.CommonName, " cluster CA")
	if !isFromBundle {
		return ""
	}
	return name
}
