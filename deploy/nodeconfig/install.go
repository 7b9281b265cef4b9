package nodeconfig

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/threeway"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// replacedSuffix marks the copy of an installed file from which an installation couldn't keep everything.
const replacedSuffix = ".replaced"

// Install is what install.sh must write, and tell the operator.
type Install struct {
	// Files has the merged files, and additions to CopiesDir, by their paths in the installed directory.
	Files map[string][]byte
	// Notes describe the edits on the machine.
	Notes []string
	// Warning says who gains or loses access by a bundle that doesn't descend from the node's revision, or ends a rotation.
	Warning string
	// Refusal is set if the installation needs --replace.
	Refusal *Refusal
}

// PlanInstall merges a node's directory in a bundle with the machine's files, by the rules of an apply. file is the
// installed SettingsFile, which need not exist. The data directory that it names is below root. PlanInstall changes nothing on disk.
func PlanInstall(dir, file, root string) (*Install, error) {
	bundle, err := readInstallation(filepath.Join(dir, SettingsFile))
	if err != nil {
		return nil, err
	}
	l := loadBelow(root, file, bundle)

	plan := &Install{Files: map[string][]byte{}}
	for _, name := range []string{SettingsFile, tokensFile, credentialsFile} {
		if err := plan.addFile(l, bundle, name); err != nil {
			return nil, err
		}
	}
	if !l.Config.Clustered() {
		return plan, nil
	}
	if err := checkInstalledKey(l.installation, bundle); err != nil {
		return nil, err
	}

	plan.Warning = l.olderWarning(bundle, plan.Files) + l.rotationWarning(bundle, plan.Files)
	plan.Refusal = l.refusalOf(bundle, plan.Files)
	previous := l.previousFor(plan.Files[SettingsFile])
	if len(previous) > 0 {
		plan.Files[previousFile] = encodePrevious(bundle.revision, previous)
	}
	return plan, nil
}

// checkInstalledKey returns an error if a bundle without keys, such as a pulled one, has a new provided certificate that doesn't
// match the installed key. install.sh checks the generated certificates itself.
func checkInstalledKey(installed, bundle installation) error {
	cert, key := bundle.content(providedCert), installed.content(providedKey)
	isNew := cert != nil && !bytes.Equal(cert, installed.content(providedCert))
	keepsKey := key != nil && bundle.content(providedKey) == nil
	if !isNew || !keepsKey {
		return nil
	}
	if _, err := tls.X509KeyPair(cleanPEM(cert), cleanPEM(key)); err != nil {
		return fmt.Errorf("the new %s doesn't work with %s: %w. Use the bundle that has its key", providedCert, installed.path(providedKey), err)
	}
	return nil
}

// loadBelow returns what is valid of the configuration in effect. An installation may be the cure for its errors.
func loadBelow(root, file string, bundle installation) *Loaded {
	sources := config.Sources{File: file}
	if !exists(file) { // the data directory may still know what was revoked
		sources.Data = bundle.content(SettingsFile)
	}
	installed, _ := LoadInstalled(sources)
	dir := filepath.Join(root, string(installed.store))
	moved := filepath.Join(root, string(bundle.load().store))
	if !store(dir).hasData() && store(moved).hasData() {
		dir = moved
	}
	if installed.store != "" && dir != string(installed.store) {
		sources.Flags = map[string]string{"cluster-data-dir": dir}
	}
	l, _ := load(sources)
	return l
}

// load returns what is valid of the configuration in a node's directory of a bundle, which may lack its keys.
func (in installation) load() *Loaded {
	l, _ := LoadInstalled(config.Sources{File: in.file})
	return l
}

// addFile adds one of the merged files.
func (plan *Install) addFile(l *Loaded, bundle installation, name string) error {
	path := l.installation.path(name)
	next, err := input.ReadBytes(bundle.path(name), maxFile)
	if err != nil {
		return err
	}
	theirs, err := parseEntries(name, bundle.path(name), next)
	if err != nil {
		return err
	}
	installed, err := readOptional(path)
	if err != nil {
		return err
	}
	ours, err := parseEntries(name, path, installed)
	if err != nil {
		return fmt.Errorf("correct or delete the installed file: %w", err)
	}

	isNodeID := func(e entry) bool { return e.id == nodeIDKey }
	isOfPackage := name == SettingsFile && !slices.ContainsFunc(ours, isNodeID) // install.sh replaces no other single server
	if installed == nil || isOfPackage {
		plan.Files[name] = next
		return nil
	}

	original, err := l.installation.original(name)
	if err != nil {
		return err
	}
	merged, err := l.mergeInstalled(name, original, next, theirs, ours)
	if err != nil {
		return err
	}
	var removed []entry
	if name != SettingsFile && revision.Follows(l.CredentialRevision(), bundle.revision) {
		removed = l.removedHere(name) // the node will get its revision again, from an apply or from another node
	}
	merged = slices.DeleteFunc(merged, func(e entry) bool { return hasID(removed, e.id) })
	for _, edit := range differences(theirs, merged) {
		plan.Notes = append(plan.Notes, fmt.Sprintf("kept in %s, because it was edited on this machine: %s", path, edit))
	}

	switch name {
	case credentialsFile:
		merged, err = withRemovals(merged, ours, removed)
	case tokensFile:
		plan.noteReturning(removed, theirs)
	}
	if err != nil {
		return err
	}
	text, err := formatMerged(name, merged, version{next, theirs}, version{installed, ours}, original)
	if err != nil {
		return err
	}
	plan.Files[name] = text

	hasCopy := exists(l.installation.path(filepath.Join(CopiesDir, name)))
	switch {
	case !hasCopy && !bytes.Equal(text, installed):
		plan.save(l, name, installed, "no installer has recorded what it installed there")
	case hasOwnComments(installed, original, text):
		plan.save(l, name, installed, "it had to be written again, without some of its comments")
	}
	return nil
}

// removedHere returns the entries that the node's revision has in a list, and that were removed on the machine.
func (l *Loaded) removedHere(name string) []entry {
	data, _ := l.delivered(name) // mergeInstalled has reported the errors of both lists
	delivered, _ := parseList(name, data)
	inEffect, _ := parseList(name, l.listInEffect(name))
	return slices.DeleteFunc(delivered, func(e entry) bool { return hasID(inEffect, e.id) })
}

// withRemovals returns the merged users, with a Removal for each removed one, and with those of the installed file.
func withRemovals(merged, installed, removed []entry) ([]entry, error) {
	for _, e := range removed {
		removal, err := userEntry(Removal(e.credential))
		if err != nil {
			return nil, err
		}
		merged = append(merged, removal)
	}
	for _, e := range installed {
		if isRemoval(e) && !hasID(merged, e.id) {
			merged = append(merged, e)
		}
	}
	return merged, nil
}

// noteReturning names the removed tokens that an older bundle lacks. Their file has no Removal, so a later revision
// adds them again.
func (plan *Install) noteReturning(removed, bundle []entry) {
	const note = "WARNING: the %s was removed on this machine, but comes back with the newer revision. " +
		"Remove it from the bundle"
	texts := threeway.Texts(bundle)
	for _, e := range removed {
		if texts[e.id] != e.text {
			plan.Notes = append(plan.Notes, fmt.Sprintf(note, e.label))
		}
	}
}

// save keeps an installed file for the operator.
func (plan *Install) save(l *Loaded, name string, installed []byte, why string) {
	saved := CopiesDir + "/" + name + replacedSuffix
	for n := 2; exists(l.installation.path(saved)) && !bytes.Equal(l.installation.content(saved), installed); n++ {
		saved = fmt.Sprintf("%s/%s%s-%d", CopiesDir, name, replacedSuffix, n)
	}
	plan.Files[saved] = installed
	plan.Notes = append(plan.Notes, fmt.Sprintf("saved %s as %s, because %s. Copy what you have added, and delete it",
		l.installation.path(name), l.installation.path(saved), why))
}

// parseEntries returns the entries of a merged file, which is at path.
func parseEntries(name, path string, data []byte) ([]entry, error) {
	if name == SettingsFile {
		return parseSettings(path, data)
	}
	list, err := parseList(name, data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return list, nil
}

// mergeInstalled returns the entries that an apply of the bundle's file, next, would put into effect.
func (l *Loaded) mergeInstalled(name string, original, next []byte, theirs, ours []entry) ([]entry, error) {
	if name == SettingsFile {
		unedited, err := parseSettings(l.installation.path(filepath.Join(CopiesDir, name)), original)
		return mergeSettings(theirs, unedited, ours), err
	}

	delivered, err := l.delivered(name)
	if err != nil {
		return nil, err
	}
	merged, err := l.nextList(name, delivered, next)
	if err != nil {
		return nil, err
	}
	return parseList(name, merged)
}

// version is one version of a merged file.
type version struct {
	text    []byte
	entries []entry
}

func (v version) has(entries []entry) bool {
	return maps.Equal(threeway.Texts(v.entries), threeway.Texts(entries))
}

// formatMerged returns the text of a merged file. If one of the versions has its entries, it keeps that layout.
func formatMerged(name string, merged []entry, bundle, installed version, original []byte) ([]byte, error) {
	switch {
	case bundle.has(merged) && !hasOwnComments(installed.text, original, bundle.text):
		return bundle.text, nil
	case installed.has(merged):
		return installed.text, nil
	case name != SettingsFile:
		return append(headingOf(installed.text), formatList(merged)...), nil
	}
	text, _, err := formatSettings(merged, func(file string) string { return file })
	return append(headingOf(installed.text), text...), err
}

// linesOf returns the lines of a file that has been parsed, without surrounding spaces.
func linesOf(data []byte) []string {
	text, _ := input.Decode(data)
	var lines []string
	for line := range bytes.Lines(text) {
		lines = append(lines, strings.TrimSpace(string(line)))
	}
	return lines
}

// headingOf returns the comments at the start of a file.
func headingOf(data []byte) []byte {
	var heading []byte
	for _, line := range linesOf(data) {
		if !strings.HasPrefix(line, "#") {
			break
		}
		heading = append(heading, line+"\n"...)
	}
	return heading
}

// hasOwnComments reports whether an installed file has a comment that neither its original nor its successor has.
func hasOwnComments(installed, original, next []byte) bool {
	known := map[string]bool{}
	for _, line := range slices.Concat(linesOf(original), linesOf(next)) {
		known[line] = true
	}
	isOwnComment := func(line string) bool { return strings.Contains(line, "#") && !known[line] }
	return slices.ContainsFunc(linesOf(installed), isOwnComment)
}
