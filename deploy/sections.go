package deploy

import (
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/core/config"
)

// sections are the settings that all nodes share, as the server has loaded them: namespaces, receivers and the
// identity provider. The other settings are incomplete, so only the notes about these count.
type sections struct {
	namespaces       []config.Namespace
	warnings, faults []config.Note
}

// loadSections loads the sections as the first node will.
func (s *Spec) loadSections() *sections {
	first := &Node{}
	if len(s.Nodes) > 0 {
		first = &s.Nodes[0]
	}
	set := s.chosen(first)
	set["cluster.node_id"] = first.ID // for the limits of a cluster
	text, err := document(set)
	if err != nil && set[namespaceSetting] != nil {
		return &sections{faults: []config.Note{{Key: namespaceSetting, Text: err.Error()}}}
	}
	if err != nil {
		return &sections{} // checker.settings reports it
	}

	from := config.Sources{Data: text, Elsewhere: true, AddToken: "add it as a [[client]], as ticketing generate add-client does"}
	for _, c := range s.Clients {
		from.PlannedTokens = append(from.PlannedTokens, c.Name)
	}
	loaded, warnings, err := config.Load(from)
	faults, _ := errors.AsType[config.Faults](err)
	return &sections{loaded.Namespaces, warnings, faults}
}

// headersInSpec replaces the headers of ticketing.toml by those of the Spec.
var headersInSpec = strings.NewReplacer(
	"["+namespaceSetting+"]", "[settings."+namespaceSetting+"]",
	"["+receiverSetting+"]", "[settings."+receiverSetting+"]",
	"["+oidcSection, "[settings."+oidcSection,
)

// notesAbout returns the server's notes about a section, as notes about the Spec.
func notesAbout(section string, notes []config.Note) (list []Fault) {
	for _, n := range notes {
		if inSection(section, n.Key) {
			list = append(list, Fault{"settings." + n.Key, headersInSpec.Replace(n.Text)})
		}
	}
	return list
}

// inSection reports whether a key is a section, or belongs to it.
func inSection(section, key string) bool {
	return key == section || strings.HasPrefix(key, section+".") || strings.HasPrefix(key, section+"[")
}

// section reports what the server has found in a section.
func (c *checker) section(name string) {
	c.faults = append(c.faults, notesAbout(name, c.shared.faults)...)
	c.notes = append(c.notes, notesAbout(name, c.shared.warnings)...)
}

// settingsHeaderExample is for a cluster.toml without that table. It is a comment, because scripts append a [settings] of their own.
const settingsHeaderExample = `
# Settings of all nodes, as in ticketing.toml. To add one, remove the # before [settings].
# [settings]
`

// settingExample ends a cluster.toml in which the admin has chosen no settings.
const settingExample = "# log_level = 'info'\n"

// serverKeys is computed once, because a file can have thousands of unknown keys.
var serverKeys = sync.OnceValue(config.Keys)

// settingHint returns where an unknown key of cluster.toml belongs, or "" if the server doesn't know it either.
func settingHint(key string) string {
	keys := serverKeys()
	isSection := func(name string) bool {
		prefix := name + "."
		return slices.ContainsFunc(keys, func(k config.Key) bool { return strings.HasPrefix(k.Name, prefix) })
	}
	isSetting := func(name string) bool {
		return slices.ContainsFunc(keys, func(k config.Key) bool { return k.Name == name })
	}
	_, belowTable, _ := strings.Cut(key, ".") // a line at the end of the file belongs to the last table

	switch {
	case key == receiverSetting || key == oidcSection+".grant":
		return ": write [[settings." + key + "]]"
	case isSection(key):
		return ": write [settings." + key + "]"
	case isSetting(key):
		return ": write " + key + " below a line [settings]"
	case isSetting(belowTable):
		return ": write " + belowTable + " below a line [settings]"
	}
	return ""
}
