package client

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// clientFile follows a client.json that may be replaced while the broker runs (docs/internals/CLIENT.md, "The client file").
type clientFile struct {
	path string // absolute, because the program may change its directory

	reading sync.Mutex // held while the file is read, so that an older version can't follow a newer one

	mu     sync.Mutex       // never held during a system call; may be locked under the broker's mu
	newest *clientfile.File // the last valid version
	inUse  *clientfile.File // the version whose credentials count
	listed []string         // the addresses that the broker may use; never empty; replaced, never changed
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

	content, err := readClientFile(cfg.ClientFile, nil)
	if err != nil {
		content = clienthook.KnownFile(cfg)
	}
	if content == nil {
		return err
	}
	path, err := filepath.Abs(cfg.ClientFile)
	if err != nil {
		return fmt.Errorf("client file: %w", err)
	}
	cfg.file = &clientFile{path: path, newest: content, inUse: content, listed: content.Addresses}
	cfg.Addrs = content.Addresses
	return nil
}

// readClientFile returns a file that the broker can use. Its addresses have ports. If the file equals known, which
// may be nil, the result is known itself.
func readClientFile(path string, known *clientfile.File) (*clientfile.File, error) {
	content, err := clientfile.Read(path)
	if err != nil {
		return nil, err
	}
	if len(content.Addresses) > maxNodes {
		return nil, fmt.Errorf("client file %s: too many addresses: %d; the maximum is %d", path, len(content.Addresses), maxNodes)
	}

	var faults []error
	if len(content.Addresses) == 0 {
		faults = append(faults, errors.New(`no "addresses": the commands and the Go library need those of the lock port`))
	}
	for i, addr := range content.Addresses {
		content.Addresses[i], err = parseAddress(addr)
		if err != nil {
			faults = append(faults, fmt.Errorf(`entry %d of "addresses" must be HOST:PORT`, i+1))
		}
	}
	if reflect.DeepEqual(&content, known) {
		return known, nil
	}

	settings := tlsOf(content)
	tlsFaults := settings.check()
	if len(tlsFaults) == 0 && settings.Mode == TLSCA {
		_, _, err := settings.authorities()
		tlsFaults = append(tlsFaults, err)
	}
	if err := errors.Join(append(faults, tlsFaults...)...); err != nil {
		return nil, fmt.Errorf("client file %s: %w", path, err)
	}
	return &content, nil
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

// reload returns the version of the file whose credentials count. If that is not the current one, stale says why.
func (f *clientFile) reload() (content clientfile.File, stale error) {
	f.reading.Lock()
	defer f.reading.Unlock()
	version, _ := f.unchecked()
	info, err := os.Stat(f.path)
	isPipe := err == nil && !info.Mode().IsRegular() // it can be read only once
	if !isPipe {
		version, stale = readClientFile(f.path, version)
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if stale != nil {
		return *f.inUse, stale
	}
	f.offer(version)
	if f.inUse != version {
		stale = fmt.Errorf("client file %s, whose new addresses have not shown the cluster in use", f.path)
	}
	return *f.inUse, stale
}

// offer takes the newest version. If it is for the servers in use, its credentials need no check. An unchanged CA shows
// that even if no address stays, so a rotated token never depends on the check. Callers hold f.mu, as for use and shared.
func (f *clientFile) offer(version *clientfile.File) {
	f.newest = version
	hasNew := slices.ContainsFunc(version.Addresses, func(addr string) bool { return !slices.Contains(f.listed, addr) })
	isVouchedFor := version.CA != "" || len(f.shared(version)) > 0
	if !hasNew || version.CA == f.inUse.CA && isVouchedFor {
		f.use(version)
	}
}

// use lets the credentials of version count, and drops the addresses that it doesn't have, unless none would be left.
func (f *clientFile) use(version *clientfile.File) {
	f.inUse = version
	if kept := f.shared(version); len(kept) > 0 {
		f.listed = kept
	}
}

// shared returns the addresses in use that version has.
func (f *clientFile) shared(version *clientfile.File) []string {
	return slices.DeleteFunc(slices.Clone(f.listed), func(addr string) bool { return !slices.Contains(version.Addresses, addr) })
}

// unchecked returns the newest version, and those of its addresses that need a check.
func (f *clientFile) unchecked() (version *clientfile.File, addrs []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	isDone := func(addr string) bool { return f.inUse == f.newest && slices.Contains(f.listed, addr) }
	return f.newest, slices.DeleteFunc(slices.Clone(f.newest.Addresses), isDone)
}

// admit records that addr has passed its check with the credentials of version, unless the file has changed again.
func (f *clientFile) admit(version *clientfile.File, addr string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if version != f.newest {
		return
	}
	if !slices.Contains(f.listed, addr) {
		f.listed = append(slices.Clone(f.listed), addr)
	}
	f.use(version)
}

// uses reports whether the broker uses the credentials of version, and one of its addresses.
func (f *clientFile) uses(version *clientfile.File) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.inUse == version && len(f.shared(version)) > 0
}

func (f *clientFile) addresses() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.listed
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
	content, stale := cfg.file.reload()
	now := cfg.with(content)
	now.stale = stale
	return now
}

// with returns the configuration with the credentials of one version of the client file.
func (cfg *Config) with(content clientfile.File) *Config {
	changed := *cfg
	changed.content, changed.Token, changed.TLS = content, content.Token, tlsOf(content)
	return &changed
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
