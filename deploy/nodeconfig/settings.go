package nodeconfig

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/bundle/threeway"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// membersKey is one value, and always that of the bundle.
const membersKey = "cluster.members"

const nodeIDKey = "cluster.node_id"

// setting is a value in SettingsFile, or one section of a list such as [[namespace]].
type setting struct {
	path   []string // the key, after its sections
	value  any
	listed bool   // it is a section of a list
	origin string // "FILE:LINE"
}

func (s *setting) key() string { return strings.Join(s.path, ".") }

// parseSettings returns the entries of a SettingsFile.
func parseSettings(file string, data []byte) ([]entry, error) {
	text, err := input.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	var document map[string]any
	if err := safedecode.Settings.TOML(text, &document); err != nil {
		// The library's message can quote a secret. That of config.Load doesn't.
		_, _, err = config.Load(config.Sources{File: file, Data: text})
		return nil, err
	}
	p := settingsParser{file: file, lines: config.KeyLines(text)}
	p.addTable(nil, document)
	return p.entries, nil
}

type settingsParser struct {
	file    string
	lines   map[string]int
	entries []entry
}

func (p *settingsParser) addTable(section []string, table map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(table)) {
		s := setting{path: append(slices.Clone(section), name), value: table[name]}
		inner, isSection := s.value.(map[string]any)
		switch {
		case isSection:
			p.addTable(s.path, inner)
		case isSectionList(s.value) && s.key() != membersKey:
			p.addList(s.path, s.value.([]any))
		default:
			s.origin = p.origin(s.key())
			p.entries = append(p.entries, entryOf(s))
		}
	}
}

func (p *settingsParser) addList(path []string, sections []any) {
	for i, section := range sections {
		s := setting{path: path, value: section, listed: true}
		s.origin = p.origin(fmt.Sprintf("%s[%d]", s.key(), i))
		p.entries = append(p.entries, entryOf(s))
	}
}

func (p *settingsParser) origin(key string) string {
	if line := p.lines[key]; line > 0 {
		return fmt.Sprintf("%s:%d", p.file, line)
	}
	return p.file
}

func isSectionList(value any) bool {
	list, _ := value.([]any)
	isOther := func(item any) bool {
		_, isSection := item.(map[string]any)
		return !isSection
	}
	return len(list) > 0 && !slices.ContainsFunc(list, isOther)
}

// entryOf returns the entry of a setting. A section of a list is known by its prefix or its name, and without
// either by all its values.
func entryOf(s setting) entry {
	e := entry{id: s.key(), label: s.key(), text: fmt.Sprintf("%#v", s.value), setting: &s}
	if !s.listed {
		return e
	}
	for _, field := range []string{"prefix", "name"} {
		if name, ok := s.value.(map[string]any)[field].(string); ok {
			e.id = fmt.Sprintf("%s %q", e.id, name)
			e.label = e.id
			return e
		}
	}
	e.id += " " + e.text
	return e
}

// mergeSettings returns the received settings with the edits that lead from the original to the installed ones.
func mergeSettings(received, original, installed []entry) []entry {
	withoutMembers := func(list []entry) []entry {
		return slices.DeleteFunc(slices.Clone(list), func(e entry) bool { return e.id == membersKey })
	}
	return threeway.Merge(received, withoutMembers(original), withoutMembers(installed))
}

// withValues returns settings in which some keys have other values.
func withValues(settings []entry, values map[string]string, origin string) []entry {
	var changes []entry
	for _, key := range slices.Sorted(maps.Keys(values)) {
		changes = append(changes, entryOf(setting{path: strings.Split(key, "."), value: values[key], origin: origin}))
	}
	return threeway.Merge(settings, nil, changes)
}

// formatSettings returns settings as a document, and the origin of each key. locate returns the path to use
// for a file that a setting names.
func formatSettings(settings []entry, locate func(string) string) (text []byte, origins map[string]string, err error) {
	document := map[string]any{}
	origins = map[string]string{}
	for _, e := range settings {
		s := e.setting
		table, err := sectionOf(document, s.path[:len(s.path)-1])
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %s: %w", s.origin, s.key(), err)
		}

		name, value := s.path[len(s.path)-1], located(s.key(), s.value, locate)
		if !s.listed {
			table[name] = value
			origins[s.key()] = s.origin
			continue
		}
		list, _ := table[name].([]any)
		table[name] = append(list, value)
		origins[fmt.Sprintf("%s[%d]", s.key(), len(list))] = s.origin
	}
	text, err = toml.Marshal(document)
	return text, origins, err
}

// sectionOf returns a section of a document, and creates it if necessary.
func sectionOf(table map[string]any, path []string) (map[string]any, error) {
	for _, name := range path {
		if table[name] == nil {
			table[name] = map[string]any{}
		}
		section, ok := table[name].(map[string]any)
		if !ok {
			return nil, errors.New("its section is a value in another file")
		}
		table = section
	}
	return table, nil
}

// located returns a value in which locate has replaced the names of files.
func located(key string, value any, locate func(string) string) any {
	switch value := value.(type) {
	case string:
		if namesFile(key) {
			return locate(value)
		}
	case map[string]any:
		section := map[string]any{}
		for name, inner := range value {
			section[name] = located(key+"."+name, inner, locate)
		}
		return section
	}
	return value
}

var keys = sync.OnceValue(config.Keys)

// namesFile reports whether the value of a key is a file. In the sections of lists, such keys end in _file.
func namesFile(key string) bool {
	isFileKey := func(k config.Key) bool { return k.Name == key && k.Value == "FILE" }
	return strings.HasSuffix(key, "_file") || slices.ContainsFunc(keys(), isFileKey)
}
