package config

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// MaxNamespaces is the maximum number of namespaces. It bounds the series of their metrics.
	MaxNamespaces = 256
	// NextTokenSuffix marks the name of a client's second token during a rotation. The rules for a name
	// also apply to it.
	NextTokenSuffix = ".new"

	namespaceKey = "namespace"
)

// Namespace has the rules for the keys whose longest matching prefix is Prefix.
type Namespace struct {
	Prefix     string
	Clients    []string // names of client tokens; nil allows all but the Observers, and an empty list nobody
	Observers  []string // may only ask who holds a key
	MaxLocks   int      // 0 for no quota
	MaxWaiters int      // 0 for no quota
}

// String returns the rules on one line. The order of the names doesn't change it.
func (n Namespace) String() string {
	names := func(list []string) string {
		return "[" + strings.Join(slices.Compact(slices.Sorted(slices.Values(list))), ", ") + "]"
	}
	s := fmt.Sprintf("%q: clients %s", n.Prefix, names(n.Clients))
	if n.Clients == nil {
		s = fmt.Sprintf("%q: all clients", n.Prefix)
	} else if n.closed() {
		s = fmt.Sprintf("%q: no clients", n.Prefix)
	}
	if len(n.Observers) > 0 {
		s += ", observers " + names(n.Observers)
	}
	if n.MaxLocks > 0 {
		s += fmt.Sprintf(", max_locks %d", n.MaxLocks)
	}
	if n.MaxWaiters > 0 {
		s += fmt.Sprintf(", max_waiters %d", n.MaxWaiters)
	}
	return s
}

// closed reports whether nobody may acquire its keys.
func (n Namespace) closed() bool { return n.Clients != nil && len(n.Clients) == 0 }

// NamespaceDigest returns a short hash of the namespaces, whatever their order. It is empty without any.
// Nodes compare it, so all versions must return the same.
func (c *Config) NamespaceDigest() string {
	if len(c.Namespaces) == 0 {
		return ""
	}
	var rules []string
	for _, n := range c.Namespaces {
		rules = append(rules, n.String())
	}
	slices.Sort(rules)
	sum := sha256.Sum256([]byte(strings.Join(rules, "\n")))
	return hex.EncodeToString(sum[:6])
}

// namespaceAt returns the key of the namespace at a position.
func namespaceAt(i int) string { return sectionAt(namespaceKey, i) }

// loadNamespaces sets the namespaces from the tables of the file.
func (c *checker) loadNamespaces(value any, file string, lines map[string]int) {
	requirePrefix := func(_ *Namespace, at string, table map[string]any) {
		if table["prefix"] == nil {
			c.fault(at+".prefix", `not set; use the start of its keys, such as "billing/", or "" for all other keys`)
			c.invalid[at+".prefix"] = true
		}
	}
	list := sectionList[Namespace]{key: namespaceKey, plural: "namespaces", most: MaxNamespaces, begin: requirePrefix, set: (*Namespace).set}
	c.Namespaces = list.load(c, value, file, lines)
}

func (n *Namespace) set(name string, value any) error {
	switch name {
	case "prefix":
		return parsePrefix(&n.Prefix, value)
	case "clients":
		return parseNames(&n.Clients, value)
	case "observers":
		return parseNames(&n.Observers, value)
	case "max_locks":
		return parseQuota(&n.MaxLocks, value, wire.MaxKeysSingle)
	case "max_waiters":
		return parseQuota(&n.MaxWaiters, value, wire.MaxWaiters)
	}
	return errors.New("unknown key; valid keys: prefix, clients, observers, max_locks, max_waiters; general settings belong before the first section")
}

func parsePrefix(field *string, value any) error {
	if err := parse(field, value); err != nil {
		return err
	}
	switch p := *field; {
	case p != "" && !wire.ValidKey(p):
		return fmt.Errorf("no key can start with %.80q: use up to %d bytes without spaces or line breaks", p, wire.MaxKey)
	case strings.Contains(p, "*"):
		return fmt.Errorf("invalid prefix %.80q: it is not a pattern; use %.80q", p, p[:strings.Index(p, "*")])
	}
	return nil
}

// parseNames accepts no text, because "" could mean all clients or none.
func parseNames(field *[]string, value any) error {
	if _, ok := value.([]any); !ok {
		return errors.New(`invalid type: use a list of token names, such as ["billing"]`)
	}
	return parse(field, value)
}

func parseQuota(field *int, value any, most int) error {
	err := parse(field, value)
	if err == nil && (*field < 1 || *field > most) {
		err = fmt.Errorf("invalid quota %d: use 1 to %d; for no quota, remove the line; to allow no locks, set clients = []", *field, most)
	}
	return err
}
