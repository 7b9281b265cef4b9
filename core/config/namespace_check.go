package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/wire"
)

// quotaPercent is the use of a limit below which the server always accepts acquires (docs/internals/PROTOCOL.md, section 4).
const quotaPercent = 75

// namespaces checks the namespaces against each other, the client tokens and the server's limits. planned
// are the names of further tokens.
func (c *checker) namespaces(planned []string, addToken string) {
	known := map[string]bool{}
	for _, name := range planned {
		known[name] = true
	}
	secrets := map[string]bool{}
	for _, t := range c.ClientTokens {
		secrets[string(t.Secret())] = true
		if link.ValidID(t.name) { // not a position, which changes with the file
			known[strings.TrimSuffix(t.name, NextTokenSuffix)] = true
		}
	}
	report := c.warn // a revoked token must not stay valid because a rule still names it
	if planned != nil {
		report = c.fault
	}
	unknown := func(key, name string) {
		report(key, "no client token has the name %.80q, so it doesn't match any client; correct or remove the name, or %s", name, addToken)
	}
	seen := map[string]bool{}
	for i, n := range c.Namespaces {
		at := namespaceAt(i)
		if seen[n.Prefix] {
			c.fault(at+".prefix", "duplicate prefix %q; merge the two namespaces", n.Prefix)
		}
		seen[n.Prefix] = !c.invalid[at+".prefix"]
		c.tokenNames(at+".clients", n.Clients, known, secrets, unknown)
		c.tokenNames(at+".observers", n.Observers, known, secrets, unknown)
		for _, name := range n.Observers {
			if known[name] && slices.Contains(n.Clients, name) {
				c.fault(at+".observers", "%q is also among the clients, which may acquire, release and observe; remove it from one list", name)
			}
		}
	}
	if slices.ContainsFunc(c.faults, func(f Note) bool { return strings.HasPrefix(f.Key, namespaceKey) }) {
		return // warnings would be about incomplete rules
	}
	for i, n := range c.Namespaces {
		c.warnAccess(namespaceAt(i)+".clients", n)
	}
	if slices.ContainsFunc(c.Namespaces, func(n Namespace) bool { return n.MaxLocks+n.MaxWaiters > 0 }) {
		keys := wire.MaxKeysSingle
		if !c.InMemory {
			keys = wire.MaxKeysCluster
		}
		c.warnQuotas("max_locks", keys, "move namespaces to another cluster", func(n Namespace) int { return n.MaxLocks })
		c.warnQuotas("max_waiters", c.MaxTotalWaiters, "raise max_total_waiters", func(n Namespace) int { return n.MaxWaiters })
	}
}

// tokenNames checks that each name is that of a client token.
func (c *checker) tokenNames(key string, names []string, known, secrets map[string]bool, unknown func(key, name string)) {
	for i, name := range names {
		base := strings.TrimSuffix(name, NextTokenSuffix)
		switch {
		case known[name]:
		case len(known) == 0:
			c.fault(key, "the server has no named client tokens, so it cannot tell clients apart; write NAME TOKEN in client_tokens_file")
			return
		case known[base]:
			c.fault(key, "use %q, which also covers the token %q", base, name)
		case secrets[name]:
			c.fault(key, "entry %d is a client token itself; use its name", i+1)
			names[i] = "(hidden)" // support archives list invalid settings too
		default:
			unknown(key, name)
		}
	}
}

// warnAccess warns about a namespace that may be closed or open by mistake.
func (c *checker) warnAccess(key string, n Namespace) {
	if n.closed() && n.Prefix != "" {
		c.warn(key, "the list is empty, so nobody can acquire keys in %q; to allow all clients, remove the line", n.Prefix)
	}
	var outer Namespace
	for _, o := range c.Namespaces {
		if len(o.Prefix) > len(outer.Prefix) && o.Prefix != n.Prefix && strings.HasPrefix(n.Prefix, o.Prefix) {
			outer = o
		}
	}
	promoted := slices.ContainsFunc(outer.Observers, func(name string) bool { return !slices.Contains(n.Observers, name) })
	if n.Clients == nil && (outer.Clients != nil || promoted) {
		c.warn(key, "not set, so %q is open to clients that %q excludes: rules are not inherited; list its clients", n.Prefix, outer.Prefix)
	}
}

// warnQuotas warns if one kind of quota lets some namespaces fill a limit of the server for all.
func (c *checker) warnQuotas(name string, limit int, alternative string, quota func(Namespace) int) {
	total, rest := 0, false
	var unlimited []string
	for _, n := range c.Namespaces {
		rest = rest || n.Prefix == ""
		if total += quota(n); quota(n) == 0 && !n.closed() {
			unlimited = append(unlimited, n.Prefix)
		}
	}
	const harm = "so one team can cause rejections for all"
	if most := (quotaPercent*limit - 1) / 100; total > most {
		c.warn(namespaceKey, "the total of %s is %d, not under %d %% of the server's limit of %d, %s; lower it to %d, or %s",
			name, total, quotaPercent, limit, harm, most, alternative)
	}
	if len(unlimited) > 0 {
		which := fmt.Sprintf("%q", unlimited[0])
		if len(unlimited) > 1 {
			which += fmt.Sprintf(" and %d more", len(unlimited)-1)
		}
		c.warn(namespaceKey, "%s is not set for %s, %s; set it in each namespace", name, which, harm)
	}
	if !rest {
		c.warn(namespaceKey, `keys outside the namespaces have no %s, %s; set it in a namespace with prefix = ""`, name, harm)
	}
}
