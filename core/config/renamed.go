package config

import "strings"

// Rename is an old name with the current one.
type Rename struct{ Old, New string }

// renamedKeys have old names that stored files may still use.
var renamedKeys = []Rename{
	{"cluster.heartbeat", "cluster.heartbeat_timeout"},
	{"cluster.election", "cluster.election_timeout"},
	{"cluster.leader_lease", "cluster.leader_lease_timeout"},
	{"trace.sample", "trace.sample_ratio"},
	{"trace.slow", "trace.slow_threshold"},
}

// CurrentKey returns the current name of a key. It returns keys that weren't renamed unchanged.
func CurrentKey(name string) string {
	for _, r := range renamedKeys {
		if r.Old == name {
			return r.New
		}
	}
	return name
}

// RenameWarning returns the one warning about all old names that a file uses.
func RenameWarning(used []Rename) string {
	var changes []string
	for _, r := range used {
		changes = append(changes, r.Old+" with "+r.New)
	}
	return "deprecated names: replace " + strings.Join(changes, ", ") + "; if both are set, the new name wins"
}

// renameOldKeys gives the old keys of a document, and their lines, the current names.
func (c *checker) renameOldKeys(document map[string]any, lines map[string]int) {
	var used []Rename
	for _, r := range renamedKeys {
		name, oldKey, _ := strings.Cut(r.Old, ".")
		_, newKey, _ := strings.Cut(r.New, ".")
		section, _ := document[name].(map[string]any)
		value, ok := section[oldKey]
		if !ok {
			continue
		}
		used = append(used, r)
		delete(section, oldKey)
		if _, ok := section[newKey]; !ok {
			section[newKey], lines[r.New] = value, lines[r.Old]
		}
	}
	if used != nil {
		c.warnings = append(c.warnings, Note{Text: RenameWarning(used)})
	}
}
