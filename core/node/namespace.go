package node

import (
	"crypto/sha256"
	"slices"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/service"
)

// setNamespaces puts the namespaces of a configuration in force.
func (n *Node) setNamespaces(cfg *config.Config) {
	names := map[service.TokenSum]string{}
	for _, t := range cfg.ClientTokens {
		names[sha256.Sum256(t.Secret())] = t.Name()
	}
	rules := rulesOf(cfg.Namespaces)
	n.service.SetAccess(rules, names)
	if digest := cfg.NamespaceDigest(); digest != n.namespaceDigest() {
		n.namespaces.Store(digest)
		n.log.Info("namespaces loaded", "namespaces", len(rules), "digest", digest)
	}
}

// MayLock returns a function that reports whether a node with these namespaces lets the client token with a name lock a key.
func MayLock(namespaces []config.Namespace) func(token, key string) bool {
	return service.MayLock(rulesOf(namespaces))
}

func rulesOf(namespaces []config.Namespace) (rules []service.Namespace) {
	for _, r := range namespaces {
		r.Clients, r.Observers = withNextTokens(r.Clients), withNextTokens(r.Observers)
		rules = append(rules, service.Namespace(r))
	}
	return rules
}

// namespaceDigest identifies the rules in force.
func (n *Node) namespaceDigest() string {
	digest, _ := n.namespaces.Load().(string)
	return digest
}

// withNextTokens adds the names that tokens have during a rotation. It keeps nil and empty lists apart.
func withNextTokens(names []string) []string {
	all := slices.Clone(names)
	for _, name := range names {
		all = append(all, name+config.NextTokenSuffix)
	}
	return all
}
