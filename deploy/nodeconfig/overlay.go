package nodeconfig

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/bundle/threeway"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

const allowKey = "cluster.allow_apply"

// overlay lays the received files over the installed ones. It implements config.Merged.
type overlay struct {
	file    string
	origins map[string]string // by key
	paths   map[string]string // of the received files that replace an installed one, by their names
	lists   map[string][]byte // the merged lists and a pod's certificate, by the path of the installed file
}

func newOverlay(l *Loaded) *overlay {
	o := &overlay{file: l.sources.File, paths: map[string]string{}, lists: map[string][]byte{}}

	// A file that was replaced on the machine after the apply wins. A certificate and its key stay together.
	replaced := map[string]bool{}
	for _, f := range l.record.Files {
		installed := l.installation.content(f.Name)
		if installed != nil && sumOf(installed) != f.Replaces {
			replaced[pairOf(f.Name)] = true
		}
	}
	for _, f := range l.record.Files {
		switch {
		case isMerged(f.Name):
		case !replaced[pairOf(f.Name)]:
			o.paths[f.Name] = absolute(l.store.path(f.Stored))
		case sumOf(l.installation.content(f.Name)) != f.Sum:
			l.Kept = append(l.Kept, f.Name+" (replaced)")
		}
	}
	return o
}

// absolute returns one spelling for each path.
func absolute(path string) string {
	abs, err := filepath.Abs(path)
	if err != nil {
		return filepath.Clean(path) // the working directory is gone
	}
	return abs
}

// pairOf returns the same name for a certificate and its key.
func pairOf(name string) string { return strings.Replace(name, "-key.pem", ".pem", 1) }

// Origin returns where a key was set. A key in the section of a list has the origin of the section.
func (o *overlay) Origin(key string) string {
	if end := strings.IndexByte(key, ']'); end >= 0 {
		key = key[:end+1]
	}
	return cmp.Or(o.origins[key], o.file)
}

// Content returns a merged list, or a file from a pod's Secret.
func (o *overlay) Content(file string) ([]byte, bool) {
	text, ok := o.lists[absolute(file)]
	return text, ok
}

// Format keeps the tokens out of any print of a configuration.
func (o *overlay) Format(w fmt.State, _ rune) { fmt.Fprint(w, "overlay") }

func (o *overlay) storedPaths() map[string]string {
	if o == nil {
		return nil
	}
	return o.paths
}

// locate returns the path to use for a file that a setting names.
func (o *overlay) locate(name string) string {
	return cmp.Or(o.paths[filepath.ToSlash(filepath.Clean(name))], name)
}

// mergeSettings returns the document with the settings in effect.
func (l *Loaded) mergeSettings() ([]byte, error) {
	data, err := readOptional(l.sources.File)
	if err == nil && data == nil {
		err = errors.New(l.sources.File + " does not exist")
	}
	if err != nil {
		return nil, err
	}
	installed, err := parseSettings(l.sources.File, data)
	if err != nil {
		return nil, err
	}

	settings := installed
	if file, isReceived := l.record.file(SettingsFile); isReceived {
		settings, err = l.addReceived(installed, l.store.path(file.Stored))
	} else if l.taken() != nil {
		settings, err = l.addTaken(installed)
	}
	if err != nil {
		return nil, err
	}

	switch l.record.Fallback {
	case previousSettings:
		previous := withValues(settings, l.record.Previous, "previous value, in "+l.store.path(recordFile))
		settings = withAccessOf(settings, previous)
	case installedSettings:
		settings = withAccessOf(settings, installed)
	}

	text, origins, err := formatSettings(settings, l.overlay.locate)
	l.overlay.origins = origins
	return text, err
}

// withAccessOf returns the earlier settings, except for those that decide about access. A failed start must not
// bring back a revoked grant, an open namespace or a host name.
func withAccessOf(newest, earlier []entry) []entry {
	settings := slices.DeleteFunc(slices.Clone(earlier), decidesAccess)
	for _, e := range newest {
		if decidesAccess(e) {
			settings = append(settings, e)
		}
	}
	return settings
}

func decidesAccess(e entry) bool {
	others := []string{namespaceKey, "admin.allowed_hosts", "admin.public_url", "tls.client_ca"}
	return strings.HasPrefix(e.setting.key(), "admin.oidc.") || slices.Contains(others, e.setting.key())
}

// addReceived returns the received settings with the edits in the installed ones.
func (l *Loaded) addReceived(installed []entry, path string) ([]entry, error) {
	received, err := parseSettings(path, l.received[SettingsFile])
	if err != nil {
		return nil, err
	}
	received, err = l.withTakenRules(received)
	if err != nil {
		return nil, err
	}
	original, err := parseSettings(l.installation.path(filepath.Join(CopiesDir, SettingsFile)), l.record.Original)
	if err != nil {
		return nil, err
	}

	// Only the machine can allow an apply.
	isAllow := func(e entry) bool { return e.id == allowKey }
	received = slices.DeleteFunc(received, isAllow)
	original = slices.DeleteFunc(original, isAllow)

	merged := mergeSettings(received, original, installed)
	l.Kept = append(l.Kept, differences(received, slices.DeleteFunc(slices.Clone(merged), isAllow))...)
	return merged, nil
}

// addTaken returns the installed settings with the rules from another node. As after an apply, edits win.
func (l *Loaded) addTaken(installed []entry) ([]entry, error) {
	data, err := l.installation.original(SettingsFile)
	if err != nil {
		return nil, err
	}
	original, err := parseSettings(l.sources.File, data)
	if err != nil {
		return nil, err
	}
	bundle, err := l.withTakenRules(original)
	return threeway.Merge(bundle, original, installed), err
}

// mergeLists adds the edits since the last apply to the tokens and the admin credentials of that time.
func (l *Loaded) mergeLists() {
	for _, name := range []string{tokensFile, credentialsFile} {
		list, ok := l.record.Lists[name]
		if !ok || l.checkList(name) != nil {
			continue // config.Load then reads the installed file, and reports the error with its line
		}
		merged, err := mergeList(name, list.Merged, list.Installed, l.installation.content(name))
		if err != nil {
			continue // checkList has parsed the only version that can change
		}
		l.overlay.lists[absolute(l.installation.path(name))] = merged

		ours, _ := parseList(name, merged)
		delivered, _ := l.delivered(name) // a list in the record was received or taken
		theirs, _ := parseList(name, delivered)
		l.Kept = append(l.Kept, differences(theirs, ours)...)
	}
}

// listPaths returns the files that the settings name for tokensFile and credentialsFile.
func (l *Loaded) listPaths() map[string]string {
	return map[string]string{tokensFile: l.Config.ClientTokensFile, credentialsFile: l.Config.Admin.CredentialsFile}
}

// unusedLists returns the lists that the machine reads from files of its own, which no bundle can change.
func (l *Loaded) unusedLists() []string {
	var names []string
	for _, name := range []string{tokensFile, credentialsFile} {
		if absolute(l.listPaths()[name]) != absolute(l.installation.path(name)) {
			names = append(names, name)
		}
	}
	return names
}

// noteUnusedLists adds the unusedLists to Kept.
func (l *Loaded) noteUnusedLists() {
	for _, name := range l.unusedLists() {
		const text = "%s (not used, so nothing is revoked: the node reads %q)"
		l.Kept = append(l.Kept, fmt.Sprintf(text, name, l.listPaths()[name]))
	}
}

// checkList returns an error if an installed list can't be merged. A missing file is a mistake, and not an edit
// that revokes everything.
func (l *Loaded) checkList(name string) error {
	data, err := input.ReadBytes(l.installation.path(name), maxFile)
	if err != nil {
		return err
	}
	if name == tokensFile {
		return checkTokens(data)
	}
	_, err = parseList(name, data)
	return err
}

// checkTokens returns the errors in the content of a file of tokens.
func checkTokens(data []byte) error {
	only := &overlay{lists: map[string][]byte{absolute(tokensFile): data}}
	_, _, err := config.Load(config.Sources{Data: []byte("client_tokens_file = '" + tokensFile + "'"), Merged: only})
	return err
}
