package client

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/internal/clientfile"
	"github.com/ticketing-io/ticketing/internal/input"
)

// clientFile follows a client.json that may be replaced while the broker runs (docs/CLIENT.md, "The client file").
type clientFile struct {
	path string // absolute, because the program may change its directory

	mu   sync.Mutex
	last clientfile.File // the last valid version
}

// useClientFile takes the addresses from the client file, if cfg or the environment names one.
func (cfg *Config) useClientFile() error {
	source := "ClientFile"
	if cfg.ClientFile == "" && len(cfg.Addrs) == 0 {
		source = clientfile.Env
		cfg.ClientFile = input.Path(os.Getenv(clientfile.Env))
	}
	if cfg.ClientFile == "" {
		return nil
	}

	hasToken := cfg.Token != "" || cfg.TokenFile != "" || cfg.TokenFunc != nil
	if len(cfg.Addrs) > 0 || hasToken || cfg.TLS.isSet() {
		return fmt.Errorf("%s cannot be combined with Addrs, a token or TLS: the client file has these settings", source)
	}

	content, err := readClientFile(cfg.ClientFile)
	if err != nil {
		return err
	}
	path, err := filepath.Abs(cfg.ClientFile)
	if err != nil {
		return fmt.Errorf("client file: %w", err)
	}
	cfg.file = &clientFile{path: path, last: content}
	cfg.Addrs = content.Addresses
	return nil
}

// readClientFile returns a file that the broker can use. Its addresses have ports.
func readClientFile(path string) (clientfile.File, error) {
	content, err := clientfile.Read(path)
	if err != nil {
		return content, err
	}

	settings := tlsOf(content)
	faults := settings.check()
	if len(faults) == 0 && settings.Mode == TLSCA {
		_, err := settings.authorities()
		faults = append(faults, err)
	}
	if len(content.Addresses) == 0 {
		faults = append(faults, errors.New(`no "addresses": the commands and the Go library need those of the lock port`))
	}
	for i, addr := range content.Addresses {
		content.Addresses[i], err = parseAddress(addr)
		if err != nil {
			faults = append(faults, fmt.Errorf(`entry %d of "addresses" must be HOST:PORT`, i+1))
		}
	}
	if err := errors.Join(faults...); err != nil {
		return content, fmt.Errorf("client file %s: %w", path, err)
	}
	return content, nil
}

func tlsOf(content clientfile.File) TLS {
	settings := TLS{ServerName: content.ServerName, certPEM: content.Cert, keyPEM: content.Key}
	switch {
	case content.CA != "":
		settings.Mode = TLSCA
		settings.CAFunc = func() ([]byte, error) { return []byte(content.CA), nil }
	case content.TLS:
		settings.Mode = TLSSystem
	}
	return settings
}

// reload returns the last valid version of the file. If that is not the current one, stale says why.
func (f *clientFile) reload() (content clientfile.File, stale error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	info, err := os.Stat(f.path)
	if err == nil && !info.Mode().IsRegular() {
		return f.last, nil // a pipe can be read only once
	}
	content, stale = readClientFile(f.path)
	if stale == nil {
		f.last = content
	}
	return f.last, stale
}

// mayReach reports whether a client with this file may connect to addr.
//
// A node outside the file is usually the replacement of another one. The file's own CA proves that it belongs to the
// cluster, before it receives anything. The system's CAs can't prove that, and neither can plain TCP.
func mayReach(content clientfile.File, addr string) bool {
	hasSecret := content.Token != "" || content.Key != ""
	return slices.Contains(content.Addresses, addr) || content.CA != "" || !hasSecret
}

// current returns the configuration with the credentials that the client file has now. They come from one version of
// the file, so a new token is never used with an old CA.
func (cfg *Config) current() *Config {
	if cfg.file == nil {
		return cfg
	}
	now := *cfg
	now.content, now.stale = cfg.file.reload()
	now.Token, now.TLS = now.content.Token, tlsOf(now.content)
	return &now
}

// checkReach returns an error if the credentials of cfg, a result of current, must not go to addr.
func (cfg *Config) checkReach(addr string) error {
	if cfg.file == nil || mayReach(cfg.content, addr) {
		return nil
	}
	return fmt.Errorf("not in the client file %s, which has no CA to verify this node: install the cluster's current client.json",
		cfg.file.path)
}

// tokenHint returns a likely reason why a server would reject the token, or "".
func (cfg *Config) tokenHint(token []byte) string {
	switch {
	case cfg.stale != nil:
		return "it is from an earlier version of the " + cfg.stale.Error()
	case cfg.file != nil:
		return "the client file " + cfg.file.path + " may be outdated, or for another cluster"
	case len(token) == 0 && cfg.TokenFile != "":
		return "its file is empty, or is a pipe that can be read only once"
	}
	return input.TokenHint(string(token))
}
