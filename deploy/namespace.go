package deploy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/wire"
)

// namespaceSetting has the namespaces of keys. Spec.Namespace is that of Kubernetes.
const namespaceSetting = "namespace"

// keyNamespaces returns the namespaces as the first node will load them.
func (s *Spec) keyNamespaces() []config.Namespace {
	if s.Settings[namespaceSetting] == nil {
		return nil
	}
	return s.loadSections().namespaces
}

func (c *checker) namespaces() {
	for i, n := range c.s.Nodes {
		if n.Settings[namespaceSetting] != nil {
			c.fault(fmt.Sprintf("node[%d].settings.namespace", i), "all nodes need the same namespaces: use [[settings.namespace]]")
		}
	}
	c.section(namespaceSetting)
}

// jobKey is exampleKey for a cron job.
func jobKey(namespaces []config.Namespace, client string) string {
	return strings.TrimSuffix(exampleKey(namespaces, client), exampleName) + "nightly-report"
}

const exampleName = "order-42"

// exampleKey returns a key for the examples of a client. If possible, the client may acquire it.
func exampleKey(namespaces []config.Namespace, client string) string {
	const name = exampleName
	key := name
	for _, n := range namespaces {
		if plain(n.Prefix) != n.Prefix || !validStart(n.Prefix+name) || !wire.ValidKey(n.Prefix+name) {
			continue
		}
		if slices.Contains(n.Clients, client) {
			return n.Prefix + name
		}
		if n.Clients == nil && !slices.Contains(n.Observers, client) {
			key = n.Prefix + name
		}
	}
	return key
}
