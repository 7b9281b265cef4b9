package nodeconfig

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"maps"
	"slices"

	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// acceptedOf returns the files that a node takes from a request, and their revision.
func acceptedOf(all map[string][]byte) (map[string][]byte, revision.Revision, error) {
	files := maps.Clone(all)
	maps.DeleteFunc(files, func(name string, _ []byte) bool { return !Accepted(name) })
	if len(files) > maxFiles {
		return nil, revision.Revision{}, fmt.Errorf("too many files: the limit is %d", maxFiles)
	}
	for name, data := range files {
		if len(data) > maxFile {
			return nil, revision.Revision{}, fmt.Errorf("%s is too large: the limit is %d bytes", name, maxFile)
		}
	}
	for _, name := range []string{revision.File, SettingsFile, tokensFile, credentialsFile} {
		if _, ok := files[name]; !ok {
			return nil, revision.Revision{}, fmt.Errorf("%s is missing: render the bundle again, and send all files of the node", name)
		}
	}
	if err := checkTokens(files[tokensFile]); err != nil {
		return nil, revision.Revision{}, fmt.Errorf("%s: %w", tokensFile, err)
	}
	sent, err := revision.Parse(files[revision.File])
	return files, sent, err
}

// withoutKeylessCertificates removes the certificates whose key is neither among the files nor on the node, and names them.
// A node that has missed a renewal can then still take a revocation from an admin who doesn't have the new keys.
func (l *Loaded) withoutKeylessCertificates(all map[string][]byte) (files map[string][]byte, removed []string) {
	files = maps.Clone(all)
	for _, keyName := range slices.Sorted(maps.Keys(l.contents)) {
		name := pairOf(keyName)
		if name == keyName || files[keyName] != nil {
			continue
		}
		cert := cleanPEM(files[name])
		_, invalid := certs.Parse(cert) // validation reports that
		_, mismatch := tls.X509KeyPair(cert, cleanPEM(l.contents[keyName]))
		if invalid == nil && mismatch != nil {
			delete(files, name)
			removed = append(removed, name)
		}
	}
	return files, removed
}

// stage stores new files, and returns the record that would put them into effect. Files that are missing, such
// as keys that were handed out, stay as they are.
func (l *Loaded) stage(files map[string][]byte) (*record, error) {
	r := l.installation.newRecord()
	same, err := l.isInstalled(files)
	if err != nil {
		return nil, fmt.Errorf("cannot tell which files were edited on this machine: %w; run the bundle's install.sh once", err)
	}
	if same && !l.Received() {
		return r, nil // as when Compose mounts the bundle's own directory
	}

	r.Original = l.record.Original
	if !l.Received() {
		r.Original = l.contents[SettingsFile]
	}
	r.Lists, err = l.stageLists(files)
	if err != nil {
		return nil, err
	}

	all := map[string][]byte{}
	maps.Copy(all, l.received)
	maps.DeleteFunc(all, func(name string, _ []byte) bool { return l.contents[name] == nil }) // no setting names them
	delete(all, outbound.File)
	maps.Copy(all, files)
	r.Files, err = l.stageFiles(all)
	return r, err
}

// isInstalled reports whether these are the files that were installed.
func (l *Loaded) isInstalled(files map[string][]byte) (bool, error) {
	same := bytes.Equal(l.installation.content(outbound.File), files[outbound.File]) // its absence counts too
	for name, data := range files {
		original, err := l.installation.original(name)
		if err != nil {
			return false, err
		}
		same = same && bytes.Equal(original, data)
	}
	return same, nil
}

// stageLists applies the bundle's changes to the tokens and the admin credentials in effect.
func (l *Loaded) stageLists(files map[string][]byte) (map[string]storedList, error) {
	lists := map[string]storedList{}
	for _, name := range []string{tokensFile, credentialsFile} {
		if err := l.checkList(name); err != nil {
			return nil, fmt.Errorf("correct %s on the machine: %w", l.installation.path(name), err)
		}
		merged, err := l.nextList(name, l.contents[name], files[name])
		if err != nil {
			return nil, err
		}
		lists[name] = storedList{Merged: merged, Installed: l.installation.content(name)}
	}
	return lists, nil
}

// nextList applies the changes between two of the bundle's versions of a list to the one in effect.
func (l *Loaded) nextList(name string, delivered, next []byte) ([]byte, error) {
	merged, err := mergeList(name, l.listInEffect(name), delivered, next)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	list, _ := parseList(name, merged)
	installed, _ := parseList(name, l.installation.content(name)) // the callers have checked it
	return formatList(withoutRemoved(list, installed)), nil
}

// listInEffect returns the tokens or the admin credentials with all edits. The installed file must be valid.
func (l *Loaded) listInEffect(name string) []byte {
	installed := l.installation.content(name)
	if l.record == nil {
		return installed
	}
	earlier, ok := l.record.Lists[name]
	if !ok {
		return installed
	}
	inEffect, _ := mergeList(name, earlier.Merged, earlier.Installed, installed)
	return inEffect
}

// stageFiles stores the files that the node has not received before. A file that was replaced on the machine
// stays in effect until the bundle changes it, or the other half of its pair.
func (l *Loaded) stageFiles(files map[string][]byte) ([]storedFile, error) {
	changed := map[string]bool{}
	for name, data := range files {
		earlier, _ := l.record.file(name)
		if earlier.Sum != sumOf(data) {
			changed[pairOf(name)] = true
		}
	}

	var list []storedFile
	for _, name := range slices.Sorted(maps.Keys(files)) {
		f, _ := l.record.file(name)
		if changed[pairOf(name)] {
			stored, err := l.store.addFile(name, files[name])
			if err != nil {
				return nil, fmt.Errorf("store %s: %w", name, err)
			}
			f = storedFile{Name: name, Stored: stored, Sum: sumOf(files[name]), Replaces: sumOf(l.installation.content(name))}
		}
		list = append(list, f)
	}
	return list, nil
}
