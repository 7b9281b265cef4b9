package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

const (
	grantKey = oidcSection + ".grant"

	maxGrants = 256
	// maxGrantValue is the length of a group, an email address, a domain or a subject in bytes.
	maxGrantValue = 255
	// maxManagedBytes limits the different prefixes of all grants, with one more byte for each. One user may match
	// all grants, and the prefixes must fit into a forwarded request.
	maxManagedBytes = 8 << 10
)

var (
	grantConditions = []string{"group", "email", "domain", "subject"}
	grantRoles      = []string{"viewer", "operator", "admin"}
)

// Grant gives rights to the provider's users who meet its condition.
type Grant struct {
	Condition string // group, email, domain or subject
	Value     string // that the provider must send for it
	Role      string
	Manages   []string // the prefixes of namespaces
}

// String returns the grant on one line.
func (g Grant) String() string {
	s := fmt.Sprintf("%s %q: %s", g.Condition, g.Value, g.Role)
	if len(g.Manages) > 0 {
		s += fmt.Sprintf(", manages %q", g.Manages)
	}
	return s
}

// grantAt returns the key of the grant at a position.
func grantAt(i int) string { return sectionAt(grantKey, i) }

// loadGrants sets the grants from the tables of the file.
func (c *checker) loadGrants(value any, file string, lines map[string]int) {
	list := sectionList[Grant]{key: grantKey, plural: "grants", most: maxGrants, set: (*Grant).set}
	c.Admin.OIDC.Grants = list.load(c, value, file, lines)
}

func (g *Grant) set(name string, value any) error {
	switch {
	case slices.Contains(grantConditions, name):
		return g.setCondition(name, value)
	case name == "role":
		return parse(&g.Role, value)
	case name == "manages":
		return g.setManages(value)
	}
	return fmt.Errorf("unknown key; valid keys: %s, role, manages", strings.Join(grantConditions, ", "))
}

func (g *Grant) setCondition(name string, value any) error {
	if g.Condition != "" {
		return fmt.Errorf("a grant has one condition, and this one has %s already; write two grants", g.Condition)
	}
	g.Condition = name
	if err := parse(&g.Value, value); err != nil {
		return err
	}

	hasAt := strings.Contains(g.Value, "@")
	switch {
	case g.Value == "" || len(g.Value) > maxGrantValue || !isPrintable(g.Value):
		return fmt.Errorf("invalid %s: use 1 to %d bytes of visible characters", name, maxGrantValue)
	case strings.Contains(g.Value, "*"):
		return fmt.Errorf("invalid %s %.80q: use the exact value, not a pattern", name, g.Value)
	case name == "email" && (!hasAt || strings.HasPrefix(g.Value, "@")):
		return fmt.Errorf("invalid email address %.80q: use a full address, such as alice@example.com", g.Value)
	case name == "domain" && hasAt:
		return fmt.Errorf("invalid domain %.80q: use a Google Workspace domain, such as example.com", g.Value)
	}
	return nil
}

func (g *Grant) setManages(value any) error {
	list, ok := value.([]any)
	if !ok || len(list) > MaxNamespaces {
		return errors.New(`use a list with the prefixes of namespaces, such as ["billing/"]`)
	}
	for _, item := range list {
		var prefix string
		if err := parsePrefix(&prefix, item); err != nil {
			return err
		}
		g.Manages = append(g.Manages, prefix)
	}
	return nil
}

// neverMatches returns why no user of a well-known provider meets a condition, or "".
func neverMatches(issuer, condition string) string {
	isEntra := strings.HasPrefix(issuer, entraPrefix)
	switch {
	case issuer == googleIssuer && condition == "group":
		return "Google sends no groups; use domain, email or subject"
	case isEntra && condition == "email":
		return "Microsoft Entra doesn't vouch for addresses; use group with an app role"
	case isEntra && condition == "domain":
		return "only Google sends a domain; use group with an app role"
	}
	return ""
}

// grants checks that each grant is complete, and compares it with the namespaces.
func (c *checker) grants() {
	grants := c.Admin.OIDC.Grants
	if len(grants) == 0 {
		c.warn(oidcSection+".issuer", "users cannot sign in through the provider until a grant gives them a role; add a [[%s]]", grantKey)
	}

	var managed []string
	for i, g := range grants {
		at := grantAt(i)
		if g.Condition == "" {
			c.fault(at, "the grant doesn't say which users it applies to; set one of %s", strings.Join(grantConditions, ", "))
		}
		if !slices.Contains(grantRoles, g.Role) {
			c.fault(at+".role", "missing or unknown role: use one of %s", strings.Join(grantRoles, ", "))
		}
		if reason := neverMatches(c.Admin.OIDC.Issuer, g.Condition); reason != "" {
			c.warn(at+"."+g.Condition, "this grant can never match a user: %s", reason)
		}
		for _, prefix := range g.Manages {
			isConfigured := slices.ContainsFunc(c.Namespaces, func(n Namespace) bool { return n.Prefix == prefix })
			if !isConfigured {
				c.warn(at+".manages", "no namespace has the prefix %.80q, so it gives no rights; "+
					"correct it, or add a [[namespace]]", prefix)
			}
		}
		managed = append(managed, g.Manages...)
	}

	slices.Sort(managed)
	size := 0
	for _, prefix := range slices.Compact(managed) {
		size += len(prefix) + 1
	}
	if size > maxManagedBytes {
		c.fault(grantKey, "the grants manage too many namespaces: their prefixes have %d bytes; the maximum is %d",
			size, maxManagedBytes)
	}
}
