package config

import (
	"os"
	"path/filepath"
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
	c.HTTP.Listen = strings.TrimSpace(string(address))
}
