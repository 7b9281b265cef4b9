package deploy

import (
	"bytes"
	"fmt"
	"maps"
	"strings"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	jobKeysSetting     = "metrics.max_job_keys"
	connectionsSetting = "max_connections"
	// initialJobKeys is how many jobs the metrics of a new cluster name.
	initialJobKeys = 1000
)

// initialSetting is a setting that the cluster.toml of a new cluster has.
type initialSetting struct {
	name  string
	value int64
	table string // its text, with %d for the value; ParseSpec recognizes it in released files, so it must not change
}

var initialSettings = []initialSetting{
	{jobKeysSetting, initialJobKeys, `
# Dashboards and alerts name up to this many jobs. Everybody who can read the metrics sees their keys, unless you set 0.
[settings.metrics]
max_job_keys = %d
`},
	{connectionsSetting, wire.MaxConnections, `
# Settings of all nodes, as in ticketing.toml.
[settings]
max_connections = %d
`},
}

func (i initialSetting) text() string { return fmt.Sprintf(i.table, i.value) }

// WithInitialSettings returns the Spec with the settings that a new cluster starts with, unless the Spec chooses other values.
// They are not defaults, because an upgrade must not make an existing cluster reveal the keys of its jobs, or need more memory.
func (s Spec) WithInitialSettings() Spec { return s.withInitial(initialSettings) }

func (s Spec) withInitial(list []initialSetting) Spec {
	for _, initial := range list {
		if s.chosen(&Node{})[initial.name] != nil {
			continue
		}
		settings := map[string]any{}
		maps.Copy(settings, withIntegers(s.Settings).(map[string]any)) // a deep copy, so that the caller's tables don't change
		insert(settings, initial.name, initial.value)
		s.Settings = settings
	}
	return s
}

// initialSettingsText returns the settings of all nodes with their comments and an example, for the end of cluster.toml.
// It returns "" if the admin has chosen any of them.
func (s *Spec) initialSettingsText() string {
	set := s.chosen(&Node{})
	example := settingExample
	if set[connectionsSetting] == nil {
		example = settingsHeaderExample + example
	}
	var text strings.Builder
	for _, initial := range initialSettings {
		if set[initial.name] == initial.value {
			text.WriteString(initial.text())
			delete(set, initial.name)
		}
	}
	if len(set) > 0 {
		return ""
	}
	return text.String() + example
}

// cutInitialSettings replaces the unedited tables of initial settings in a cluster.toml by blank lines, so that ParseSpec can add
// these settings last. Scripts for earlier releases add the same table or key to a new file, which TOML rejects as a duplicate.
func cutInitialSettings(text []byte) (rest []byte, cut []initialSetting) {
	for _, initial := range initialSettings {
		before, after, found := bytes.Cut(text, []byte(initial.text()))
		// A key after the table of metrics belongs to the table before it.
		isExtended := initial.name == connectionsSetting && continuesTable(after)
		if !found || isExtended {
			continue
		}
		blankLines := strings.Repeat("\n", strings.Count(initial.table, "\n"))
		text = bytes.Join([][]byte{before, after}, []byte(blankLines))
		cut = append(cut, initial)
	}
	return text, cut
}

// continuesTable reports whether TOML text has a key before its first header.
func continuesTable(text []byte) bool {
	for line := range bytes.Lines(text) {
		line = bytes.TrimSpace(line)
		isStatement := len(line) > 0 && line[0] != '#'
		if isStatement {
			return line[0] != '['
		}
	}
	return false
}
