// Package nodeconfig determines a server's configuration by merging the files that were installed on its machine with the files
// that "ticketing apply" has sent to it. It also validates new configuration files, including those for the bootable image. Start
// reading at Load and Manager. DESIGN.md has the rules.
package nodeconfig

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/collector"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Files of a node, by their names in the bundle and in the installed directory.
const (
	SettingsFile    = "ticketing.toml"
	tokensFile      = "tokens"
	credentialsFile = "admin-credentials"
	// EnvFile has the variables of the service.
	EnvFile = collector.EnvFile
	// CopiesDir has what install.sh installed. A file that differs from its copy was edited on the machine.
	CopiesDir = ".installed"
	// VolumeFile has the ID of the volume that is in effect on an appliance.
	VolumeFile = CopiesDir + "/volume"
)

const (
	// maxFile is the size of a node's largest file in bytes, as in package config.
	maxFile = 1 << 20
	// maxFiles leaves room for 32 receivers with two secrets each.
	maxFiles = 128
)

var accepted = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(ticketing\.toml|revision\.json|tokens|admin-credentials|appliance\.json|` +
		`webhook-[a-z0-9_-]{1,56}|oidc-secret|oidc-ca\.pem|tls/[a-z-]{1,64}\.pem)$`)
})

// Accepted reports whether a node takes a file from an upload. It takes no scripts, units or variables,
// because an administrator must not be able to run code on the machine.
func Accepted(name string) bool { return accepted().MatchString(name) }

// isMerged reports whether edits on the machine are merged with a received file. Other files count as a whole.
func isMerged(name string) bool {
	return name == SettingsFile || name == tokensFile || name == credentialsFile
}

// installation is what install.sh, or whatever else, has put beside the configuration file.
type installation struct {
	file     string // the configuration file
	revision revision.Revision
	stamp    string // new for each run of install.sh; empty without it
	twinDir  string // the data directory in which install.sh has left a twin of the stamp, if it has
}

// readInstallation reads the revision and the stamp beside a configuration file. Both may be missing.
func readInstallation(file string) (installation, error) {
	in := installation{file: file}
	stamp, err := readOptional(in.path(revision.StampFile))
	if err != nil {
		return in, err
	}
	in.stamp, in.twinDir = parseStamp(stamp)

	data, err := readOptional(in.path(revision.File))
	if err != nil || data == nil {
		return in, err
	}
	in.revision, err = revision.Parse(data)
	return in, err
}

// parseStamp returns the two lines of a stamp.
func parseStamp(data []byte) (stamp, twinDir string) {
	stamp, twinDir, _ = strings.Cut(string(data), "\n")
	return strings.TrimSpace(stamp), strings.TrimSpace(twinDir)
}

// path returns where a file of the bundle is installed.
func (in installation) path(name string) string {
	if name == SettingsFile {
		return in.file
	}
	return filepath.Join(filepath.Dir(in.file), name)
}

// content returns an installed file, or nil. If a setting names the file, config.Load reports the error.
func (in installation) content(name string) []byte {
	data, _ := readOptional(in.path(name))
	return data
}

// original returns a file as it was before any edit on the machine. Without a copy from install.sh, that is
// the file as it is now.
func (in installation) original(name string) ([]byte, error) {
	if !isMerged(name) {
		return in.content(name), nil
	}
	data, err := readOptional(in.path(filepath.Join(CopiesDir, name)))
	if err == nil && data == nil {
		return in.content(name), nil
	}
	return data, err
}

// hasCopies reports whether original knows the merged files of the installed revision without their edits.
//
// If SettingsFile was edited, its copy can be that of an earlier revision, whose grants may be revoked.
// It is known to be current only if the installer has copied the revision too.
func (in installation) hasCopies() bool {
	copyOf := func(name string) []byte { return in.content(filepath.Join(CopiesDir, name)) }
	isCopied := func(name string) bool { return bytes.Equal(copyOf(name), in.content(name)) }
	hasAll := copyOf(SettingsFile) != nil && copyOf(tokensFile) != nil && copyOf(credentialsFile) != nil
	return hasAll && (isCopied(revision.File) || isCopied(SettingsFile))
}

// uninstalled returns the units and variables among the files that differ from those that install.sh has installed.
func (in installation) uninstalled(files map[string][]byte) []string {
	names := []string{}
	if _, err := os.Stat(in.path(CopiesDir)); err != nil {
		return names
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !serviceFile().MatchString(name) && name != collector.HeadersFile {
			continue
		}
		if string(in.content(filepath.Join(CopiesDir, name))) != string(files[name]) {
			names = append(names, name)
		}
	}
	return names
}

var serviceFile = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^ticketing(-[a-z]{1,32})?\.(service|timer|env)$`)
})

// readOptional returns the content of a file, or nil if it doesn't exist.
func readOptional(path string) ([]byte, error) { return readLimited(path, maxFile) }

func readLimited(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil && !info.Mode().IsRegular() { // reading a pipe could block
		return nil, &fs.PathError{Op: "read", Path: path, Err: errors.New("not a regular file")}
	}
	return input.ReadBytes(path, limit)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
