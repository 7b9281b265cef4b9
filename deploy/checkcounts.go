package deploy

import (
	"errors"
	"fmt"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// checkCounts returns a fault for each list that is too long. It comes before all other checks, because
// they compare entries with each other, and load the settings once for each node.
func (s *Spec) checkCounts() (faults Faults) {
	if n := len(s.Nodes); n > maxNodes {
		return Faults{{"node", fmt.Sprintf("too many nodes: %d (at most %d, because each node makes every lock slower)", n, maxNodes)}}
	}
	limit := func(field, what string, n, most int) {
		if n > most {
			faults = append(faults, Fault{field, fmt.Sprintf("too many %s: %d (at most %d)", what, n, most)})
		}
	}
	limit("client", "clients", len(s.Clients), maxClients)
	limit("admin", "console users", len(s.Admins), maxAdmins)
	limit("dns", "DNS servers", len(s.DNS), maxHosts)
	limit("search_domains", "search domains", len(s.SearchDomains), maxHosts)
	limit("settings", "settings", countSettings(s.Settings), maxSettings)
	for i, n := range s.Nodes {
		at := fmt.Sprintf("node[%d].", i)
		limit(at+"hosts", "names", len(n.Hosts), maxHosts)
		limit(at+"sans", "names", len(n.SANs), maxHosts)
		limit(at+"settings", "settings", countSettings(n.Settings), maxSettings)
	}
	return faults
}

// settingsFit reports whether the file of each node stays within the limits of TOML, and adds a fault if
// not. It can exceed them although cluster.toml doesn't, because each header repeats the keys above it.
func (c *checker) settingsFit() bool {
	for i := range c.s.Nodes {
		text, err := document(c.s.settings(i))
		if err != nil {
			continue // checker.settings reports it
		}
		if limit, ok := errors.AsType[*safedecode.Error](safedecode.Settings.CheckTOML(text)); ok {
			c.faults = append(c.faults, Fault{"settings", fmt.Sprintf("in the configuration of node[%d]: %s", i, limit.Text)})
			return false
		}
	}
	return true
}

// countSettings returns the number of settings in a table and its sections. A list counts as one.
func countSettings(table map[string]any) (n int) {
	for _, value := range table {
		if section, ok := value.(map[string]any); ok {
			n += countSettings(section)
		} else {
			n++
		}
	}
	return n
}
