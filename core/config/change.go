package config

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// Hash returns a short hash of all settings, to detect changes. Secrets don't change it.
func (c Config) Hash() string {
	h := sha256.New()
	for _, k := range c.settings() {
		fmt.Fprintf(h, "%s=%s\n", k.Name, text(k.field))
	}
	fmt.Fprint(h, c.NamespaceDigest())
	for _, r := range c.Receivers {
		fmt.Fprintln(h, r)
	}
	for _, g := range c.Admin.OIDC.Grants {
		fmt.Fprintln(h, g)
	}
	return hex.EncodeToString(h.Sum(nil)[:6])
}

// NeedRestart compares the configuration of a running server with a new one. It returns
// the names of the changed keys that need a restart.
func NeedRestart(running, loaded Config) []string {
	// The list of members counts only for a first start or a move. A node's own entry has its addresses.
	if running.Cluster.self() == loaded.Cluster.self() {
		loaded.Cluster.Members = running.Cluster.Members
	}
	var names []string
	before := running.settings()
	for i, k := range loaded.settings() {
		was, is := text(before[i].field), text(k.field)
		switch {
		case was == is:
		case !k.Reload,
			// A listener can load another certificate, but not turn TLS on or off.
			strings.HasSuffix(k.Name, ".cert") && (was == "" || is == ""),
			// Without the file, nobody could sign in.
			k.Name == "admin.credentials_file" && is == "":
			names = append(names, k.Name)
		}
	}
	return names
}
