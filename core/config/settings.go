package config

import (
	"reflect"
	"strings"
)

// Key describes one setting.
type Key struct {
	Name    string // in the file, with its section: "tls.cert"
	Env     string // environment variable
	Flag    string // flag, without its dashes
	Value   string // placeholder for the value in help: "HOST:PORT"; empty for a boolean
	Default string // as text; empty if there is none
	Help    string // one sentence, without its full stop
	Reload  bool   // applied on SIGHUP, without a restart
	Secret  bool   // never shown, and rejected as a flag

	shortEnv string // environment variable without prefix, documented in the protocol
	field    any    // pointer to the value in a Config
}

// Switch reports whether the key is a boolean, so that its flag needs no value.
func (k Key) Switch() bool { return k.Value == "" }

// isPath reports whether the value is a path.
func (k Key) isPath() bool { return k.Value == "FILE" || k.Value == "DIR" }

// Keys returns all settings in the order of the documentation. Flags, environment
// variables and docs/reference/SETTINGS.md are generated from them.
func Keys() []Key {
	c := Default()
	keys := c.settings()
	for i, k := range keys {
		keys[i].Default = text(k.field)
	}
	return keys
}

// Setting is a key with its current value.
type Setting struct {
	Key, Value string
	Source     string // where it was set: "FILE:LINE", "environment NAME", "flag --NAME" or "default"
}

// Settings returns every key with its current value, and then the namespaces, receivers and grants. For secrets it
// returns only whether they are set.
func (c Config) Settings() []Setting {
	var list []Setting
	for _, k := range c.settings() {
		s := Setting{k.Name, text(k.field), "default"}
		if at, ok := c.sources[k.Name]; ok {
			s.Source = at.String()
			if k.Secret {
				s.Value = "set (hidden)"
			}
		}
		list = append(list, s)
	}
	for i, n := range c.Namespaces {
		list = append(list, Setting{namespaceAt(i), n.String(), c.sources[namespaceAt(i)].String()})
	}
	for i, r := range c.Receivers {
		list = append(list, Setting{receiverAt(i), r.String(), c.sources[receiverAt(i)].String()})
	}
	for i, g := range c.Admin.OIDC.Grants {
		list = append(list, Setting{grantAt(i), g.String(), c.sources[grantAt(i)].String()})
	}
	return list
}

// settings returns all settings, with pointers to the fields of c.
func (c *Config) settings() []Key { return keysOf(reflect.ValueOf(c).Elem(), "") }

// toFlag turns the name of a setting into that of its flag.
var toFlag = strings.NewReplacer(".", "-", "_", "-")

// keysOf returns the keys of a section, which has a prefix such as "tls.".
func keysOf(section reflect.Value, prefix string) (keys []Key) {
	for i := range section.NumField() {
		field, tag := section.Field(i), section.Type().Field(i).Tag
		name, ok := tag.Lookup("toml")
		name = prefix + name
		switch {
		case !ok: // not a setting
		case field.Kind() == reflect.Struct:
			keys = append(keys, keysOf(field, name+".")...)
		default:
			keys = append(keys, Key{
				Name:     name,
				Env:      "TICKETING_" + strings.ToUpper(strings.ReplaceAll(name, ".", "_")),
				Flag:     toFlag.Replace(name),
				Value:    tag.Get("value"),
				Help:     tag.Get("help"),
				Reload:   tag.Get("reload") == "true",
				Secret:   tag.Get("secret") == "true",
				shortEnv: tag.Get("env"),
				field:    field.Addr().Interface(),
			})
		}
	}
	return keys
}
