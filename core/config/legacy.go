package config

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/legacy"
)

// renameOldKeys gives the old keys of a document, and their lines, the current names.
func (c *checker) renameOldKeys(document map[string]any, lines map[string]int) {
	for _, a := range legacy.Keys {
		name, oldKey, _ := strings.Cut(a.Old, ".")
		_, newKey, _ := strings.Cut(a.New, ".")
		section, _ := document[name].(map[string]any)
		value, ok := section[oldKey]
		if !ok {
			continue
		}
		c.oldNames = append(c.oldNames, a)
		delete(section, oldKey)
		if _, ok := section[newKey]; !ok {
			section[newKey], lines[a.New] = value, lines[a.Old]
		}
	}
}

// loadOldFlags applies the renamed flags.
func (c *checker) loadOldFlags(flags map[string]string) {
	for _, a := range legacy.Flags["serve"] {
		value, ok := flags[a.Old]
		if !ok {
			continue
		}
		c.oldNames = append(c.oldNames, legacy.Alias{Old: "--" + a.Old, New: "--" + a.New})
		if _, ok := flags[a.New]; !ok {
			k := c.keys[slices.IndexFunc(c.keys, func(k Key) bool { return k.Flag == a.New })]
			c.set(k, source{place: "flag --" + a.Old}, value)
		}
	}
}

// warnOldNames adds one warning for all old names in use.
func (c *checker) warnOldNames() {
	if c.oldNames != nil {
		c.warnings = append(c.warnings, Note{Text: legacy.Warning(c.oldNames)})
	}
}
