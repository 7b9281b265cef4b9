package deploy

import (
	"errors"
	"strings"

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
