package deploy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/wire"
)

// namespaceSetting has the namespaces of keys. Spec.Namespace is that of Kubernetes.
const namespaceSetting = "namespace"

// keyNamespaces loads the namespaces as the first node will. Other settings are incomplete, so it drops
// the notes about them.
func (s *Spec) keyNamespaces() (list []config.Namespace, warnings, faults []Fault) {
	if s.Settings[namespaceSetting] == nil || len(s.Nodes) == 0 {
		return nil, nil, nil
	}
	set := s.chosen(&s.Nodes[0])
	set["cluster.node_id"] = s.Nodes[0].ID // for the limits of a cluster
	text, err := document(set)
	if err != nil {
		return nil, nil, Faults{{"settings." + namespaceSetting, err.Error()}}
	}
	from := config.Sources{Data: text}
	for _, c := range s.Clients {
		from.PlannedTokens = append(from.PlannedTokens, c.Name)
	}
	cfg, warned, err := config.Load(from)
	failed, _ := errors.AsType[config.Faults](err)
	inSpec := strings.NewReplacer("[[namespace]]", "[[settings.namespace]]", "add the token", "add it as a [[client]], as ticketing generate add-client does")
	own := func(notes []config.Note) (list []Fault) {
		for _, n := range notes {
			if name, _, _ := strings.Cut(n.Key, "["); name == namespaceSetting {
				list = append(list, Fault{"settings." + n.Key, inSpec.Replace(n.Text)})
			}
		}
		return list
	}
	return cfg.Namespaces, own(warned), own(failed)
}

func (c *checker) namespaces() {
	for i, n := range c.s.Nodes {
		if n.Settings[namespaceSetting] != nil {
			c.fault(fmt.Sprintf("node[%d].settings.namespace", i), "all nodes need the same namespaces: use [[settings.namespace]]")
		}
	}
	_, notes, faults := c.s.keyNamespaces()
	c.notes, c.faults = append(c.notes, notes...), append(c.faults, faults...)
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
