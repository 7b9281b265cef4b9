package config

import (
	"cmp"
	"fmt"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Sources are the places that Load reads.
type Sources struct {
	// File is the name of a TOML file; empty for none.
	File string
	// Data is the content of File. If it is nil, Load reads the file.
	Data []byte
	// Env looks up an environment variable, as os.LookupEnv does; nil for none. An
	// empty variable counts as not set.
	Env func(name string) (value string, ok bool)
	// Flags are the flags on the command line, by Key.Flag. Other flags are ignored.
	Flags map[string]string
	// PlannedTokens are the names of client tokens that don't exist yet. Namespaces may use them.
	PlannedTokens []string
	// AddToken says how to add a client token that a namespace names. The default is "add the token".
	AddToken string
	// Elsewhere means that the server runs on another machine, which alone has the files of the webhook and the identity provider.
	Elsewhere bool
	// Merged is nil unless Data was put together from several files.
	Merged Merged
	// DefaultPlace is called for a valid configuration of a single server that has neither data_dir nor in_memory.
	// If it is nil, DataDir stays empty, which suits commands that don't use the data.
	DefaultPlace func(listen string) (Place, error)
}

// source is where a value was set.
type source struct {
	place      string // a file, "environment NAME" or "flag --NAME"
	line       int    // of the file; 0 if unknown
	precedence precedence
}

// precedence is higher for a source that overrides another.
type precedence int

const (
	ofFile precedence = iota
	ofEnvironment
	ofFlag
)

func (s source) String() string {
	if s.line == 0 {
		return s.place
	}
	return fmt.Sprintf("%s:%d", s.place, s.line)
}

// Load reads and validates a configuration. Flags override the environment, which
// overrides the file, which overrides the defaults. Load also reads the files that the
// configuration names. Its error is Faults; don't use the Config then.
//
// To reload on SIGHUP, call Load again with the same sources, and keep the old Config
// if it fails. NeedRestart returns the changes that need a restart.
func Load(from Sources) (Config, Warnings, error) {
	config := Default()
	config.sources = map[string]source{}
	config.merged = from.Merged
	c := checker{Config: &config, keys: config.settings(), invalid: map[string]bool{}}
	if from.Data == nil && from.File != "" {
		from.Data, _ = c.readFile("", from.File)
	}
	if text, err := input.Decode(from.Data); err != nil {
		c.fault("", "%v", err)
	} else {
		c.loadFile(from.File, text)
	}
	c.useOrigins()
	if _, ok := c.sources["client_tokens"]; ok {
		c.warnExposed("client_tokens", from.File)
	}
	if from.Env != nil {
		c.loadEnv(from.Env)
	}
	c.loadFlags(from.Flags)
	if from.Env != nil {
		c.refuseUnprefixed(from.Env)
	}
	c.loadHTTPFile(from.File)
	c.openHTTPIfBare(from)
	c.loadTokens()
	c.check()
	c.notifications()
	c.webhookTargets(!from.Elsewhere)
	c.oidc(!from.Elsewhere)
	c.storage(from.DefaultPlace)
	c.namespaces(from.PlannedTokens, cmp.Or(from.AddToken, "add the token"))
	c.warnLiteralPaths()
	sortNotes(c.warnings)
	return config, c.warnings, c.err()
}

func (c *checker) loadEnv(lookup func(string) (string, bool)) {
	for _, k := range c.keys {
		for _, name := range []string{k.shortEnv, k.Env} {
			if value, ok := lookup(name); ok && value != "" {
				c.set(k, source{place: "environment " + name, precedence: ofEnvironment}, value)
			}
		}
	}
}

func (c *checker) loadFlags(flags map[string]string) {
	for _, k := range c.keys {
		value, ok := flags[k.Flag]
		at := source{place: "flag --" + k.Flag, precedence: ofFlag}
		switch {
		case ok && k.Secret:
			c.sources[k.Name] = at
			c.fault(k.Name, "cannot be set by a flag, because all users of this machine can see it; replace these tokens, and use client_tokens_file or %s", k.Env)
		case ok:
			c.set(k, at, value)
		}
	}
}

// set sets a key from one source. If the value is invalid, the key keeps the previous one.
func (c *checker) set(k Key, at source, value any) {
	c.sources[k.Name] = at
	delete(c.invalid, k.Name)
	if s, ok := value.(string); ok && k.isPath() {
		value = input.Path(s)
	} else if ok && input.Trim(s) != "" {
		value = input.Trim(s)
	}
	if err := parse(k.field, value); err != nil {
		c.fault(k.Name, "%v", err)
		c.invalid[k.Name] = true
	}
}
