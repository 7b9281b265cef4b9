package deploy

import "fmt"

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
	limit("settings", "settings", countSettings(s.Settings), maxSettings)
	for i, n := range s.Nodes {
		at := fmt.Sprintf("node[%d].", i)
		limit(at+"hosts", "names", len(n.Hosts), maxHosts)
		limit(at+"sans", "names", len(n.SANs), maxHosts)
		limit(at+"settings", "settings", countSettings(n.Settings), maxSettings)
	}
	return faults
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
