package config

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// loadFile sets configuration keys from a TOML document.
func (c *checker) loadFile(file string, data []byte) {
	var document map[string]any
	if err := safedecode.Settings.TOML(data, &document); err != nil {
		c.syntaxError(file, data, err)
		return
	}
	lines := keyLines(data)
	c.renameOldKeys(document, lines)
	c.loadTable(document, "", file, lines)
}

// loadTable sets configuration keys from the document, or from a section with a prefix such as "tls.".
func (c *checker) loadTable(table map[string]any, prefix, file string, lines map[string]int) {
	for _, name := range slices.Sorted(maps.Keys(table)) {
		key, value := prefix+name, table[name]
		at := source{file, lines[key], ofFile}
		c.sources[key] = at
		section, isTable := value.(map[string]any)
		i := slices.IndexFunc(c.keys, func(k Key) bool { return k.Name == key })
		switch {
		case key == namespaceKey:
			c.loadNamespaces(value, file, lines)
		case key == receiverKey:
			c.loadReceivers(value, file, lines)
		case key == grantKey:
			c.loadGrants(value, file, lines)
		case i >= 0:
			if path, ok := value.(string); ok && c.keys[i].isPath() && path != "" && !filepath.IsAbs(path) {
				value = filepath.Join(filepath.Dir(file), path)
			}
			c.set(c.keys[i], at, value)
		case c.validKeys(key+".") == "":
			c.fault(key, "%s", unknownKey(name, c.validKeys(prefix)))
		case !isTable:
			c.fault(key, "must be a section: use [%s]", key)
		default:
			c.loadTable(section, key+".", file, lines)
		}
	}
}

// unknownKey returns the fault for a name that is not in a list from validKeys.
func unknownKey(name, valid string) string {
	if meant := input.Misspelled(name, strings.Split(valid, ", ")); meant != "" {
		return fmt.Sprintf("unknown key; did you mean %s? Valid keys: %s", meant, valid)
	}
	return "unknown key; valid keys: " + valid
}

// validKeys lists the keys and sections with a prefix.
func (c *checker) validKeys(prefix string) string {
	var valid []string
	for _, k := range c.keys {
		if rest, ok := strings.CutPrefix(k.Name, prefix); ok {
			key, _, isSection := strings.Cut(rest, ".")
			if isSection {
				key = "[" + key + "]"
			}
			valid = append(valid, key)
		}
	}
	switch prefix {
	case "":
		valid = append(valid, "[["+namespaceKey+"]]")
	case "webhook.":
		valid = append(valid, "[["+receiverKey+"]]")
	case oidcSection + ".":
		valid = append(valid, "[["+grantKey+"]]")
	}
	return strings.Join(slices.Compact(valid), ", ")
}

// quoted matches the parts of the document in a message of the TOML library. They can contain a secret.
var quoted = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(` *"[^"]*"`) })

func (c *checker) syntaxError(file string, data []byte, err error) {
	if e, ok := errors.AsType[*safedecode.Error](err); ok {
		c.sources[""] = source{file, e.Line, ofFile}
		c.fault("", "%s; no valid configuration needs more, so check that this is the right file", e.Text)
		return
	}
	line := 0
	if e, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, _ = e.Position()
	}
	c.sources[""] = source{file, line, ofFile}
	c.fault("", "invalid TOML: %s%s", strings.TrimPrefix(quoted().ReplaceAllString(err.Error(), ""), "toml: "), input.TOMLHint(data, line))
}

// keyLine matches a section header, or a key and its equals sign.
var keyLine = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\s*(?:\[+\s*([\w.-]+)\s*\]+|([\w.-]+)\s*=)`)
})

// maxKeyLine is how many bytes of a line keyLine sees. A string of several lines can contain what looks
// like a huge header, which would be copied for each line after it.
const maxKeyLine = 128

// keyLines returns the line of each key that starts a line. The TOML library returns positions only
// for its own errors.
func keyLines(data []byte) map[string]int {
	lines := map[string]int{}
	section, n := "", 0
	listed := map[string]int{} // the number of sections in each list
	for line := range bytes.Lines(data) {
		n++
		if len(lines) > 2*safedecode.Settings.Keys { // most of them are text in a string
			break
		}
		match := keyLine().FindSubmatch(line[:min(len(line), maxKeyLine)])
		if match == nil {
			continue
		}
		name := section + string(match[2])
		if match[2] == nil {
			name = string(match[1])
			section = name + "."
			if name == namespaceKey || name == receiverKey || name == grantKey {
				at := fmt.Sprintf("%s[%d]", name, listed[name])
				lines[at], section = n, at+"."
				listed[name]++
			}
		}
		if lines[name] == 0 {
			lines[name] = n
		}
	}
	return lines
}
