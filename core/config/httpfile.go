package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// httpFileExt is the extension of a file beside the configuration, with a single server's default for http.listen.
//
// The packages write it at their first installation. The setting can't be in their ticketing.toml: the installers of
// released bundles refuse to replace a file with further settings, and scripts that append [http] would make it invalid.
const httpFileExt = ".http-listen"

// loadHTTPFile sets http.listen from that file, unless any other source has set it. A node follows only its bundle.
func (c *checker) loadHTTPFile(configFile string) {
	const name = "http.listen"
	_, isSet := c.sources[name]
	if isSet || configFile == "" || c.Clustered() {
		return
	}
	file := strings.TrimSuffix(configFile, filepath.Ext(configFile)) + httpFileExt
	if _, err := os.Stat(file); err != nil {
		return
	}
	c.sources[name] = source{place: file}
	address, _ := c.readFile(name, file) // it reports its own errors
	listen := strings.TrimSpace(string(address))
	if c.listensOn(listen) { // a configuration that was written without this file must still start
		c.warn(name, "the HTTP API is off, because listen or admin.listen uses the port of %s; choose another port, or delete this file", listen)
		return
	}
	c.HTTP.Listen = listen
}

// openHTTPIfBare gives a server without a file and without any address the HTTP API on loopback, because three of the
// libraries need it. A file leaves it off, so that deleting a package's httpFileExt file turns it off.
func (c *checker) openHTTPIfBare(from Sources) {
	isChosen := func(name string) bool {
		_, isSet := c.sources[name]
		return isSet
	}
	hasAddress := slices.ContainsFunc([]string{"listen", "admin.listen", "http.listen"}, isChosen)
	if from.File == "" && from.Data == nil && !hasAddress && !c.Clustered() {
		c.HTTP.Listen, c.httpIsOptional = loopbackAddr(DefaultHTTPPort), true
	}
}

// HTTPIsOptional reports whether nobody has asked for the HTTP API, so that the server should start without it if its
// port is taken.
func (c *Config) HTTPIsOptional() bool { return c.httpIsOptional }

// listensOn reports whether the lock port or the console occupies an address.
func (c *checker) listensOn(text string) bool {
	wanted, _ := parseAddress(text) // an invalid address overlaps with nothing
	locks, _ := parseAddress(c.Listen)
	console, _ := parseAddress(c.Admin.Listen)
	return wanted.overlaps(locks) || wanted.overlaps(console)
}
