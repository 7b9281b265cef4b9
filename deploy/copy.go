package deploy

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// A bundle has one cluster.toml, but an operator may keep a copy outside and render that. This file
// keeps such a copy from undoing what was changed in the bundle.

const (
	markStart = "# This cluster has a bundle."
	// markLine is in the cluster.toml of a bundle, so that rendering a copy can warn about a second cluster.
	markLine = markStart + " Rendering this file into a new directory creates a second cluster.\n"
)

// HasBundleMark reports whether the text of a cluster.toml comes from a bundle.
func HasBundleMark(text []byte) bool { return bytes.Contains(text, []byte(markStart)) }

// removedDir has the secrets of clients and users that a copy of cluster.toml has removed.
const removedDir = "removed"

// UpdateFromCopy is Update for a Spec from a file outside the bundle. It returns Faults if that file
// lacks a change that was made in the bundle since such a file was last rendered.
func UpdateFromCopy(b *Bundle, s Spec, o Options) (Change, error) {
	o.change.fromCopy = true
	return Update(b, s, o)
}

// lastCopy returns what a copy of cluster.toml is known to contain: the Spec that was last rendered
// from a copy, or else the first one.
//
// Earlier releases kept no such record. Each of their clients and users may be missing in a copy.
func (m *maker) lastCopy() Spec {
	switch {
	case m.before.Copy != nil:
		return *m.before.Copy
	case m.before.Format >= revisionFormat:
		return m.before.Cluster
	case m.keep.lookup(SpecFile) == nil:
		return m.s
	}

	s := m.before.Cluster
	if m.before.old || m.before.Format == 0 {
		s, _ = m.keep.Spec()
	}
	s.Clients, s.Admins = nil, nil
	return s
}

// nextCopy returns manifest.Copy.
func (m *maker) nextCopy() *Spec {
	last := m.lastCopy()
	if m.change.fromCopy || sameSpec(last, m.s) {
		return nil
	}
	return &last
}

// checkCopy returns a fault for each change of the bundle's cluster.toml that the rendered copy would undo.
func (m *maker) checkCopy() (faults Faults) {
	own, err := m.keep.Spec()
	if !m.change.fromCopy || err != nil {
		return nil
	}

	before, inBundle, inCopy := m.lastCopy().statements(), own.statements(), m.s.statements()
	names := maps.Clone(before)
	maps.Copy(names, inBundle)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		changedInBundle := !sameValue(inBundle[name], before[name])
		if !changedInBundle || !sameValue(inCopy[name], before[name]) {
			continue
		}
		what := "differs from"
		if inCopy[name] == nil {
			what = "is missing here, but not in"
		} else if inBundle[name] == nil {
			what = "was removed from"
		}
		const cure = "which this outdated copy would overwrite: make your change in that file, and render it"
		faults = append(faults, Fault{name, fmt.Sprintf("%s the bundle's own %s, %s", what, SpecFile, cure)})
	}
	return faults
}

// statements returns the parts of a Spec that can change independently, by names such as "client web".
func (s Spec) statements() map[string]any {
	var table map[string]any
	text, err := toml.Marshal(s.withDefaults().withoutDefaults())
	if err != nil || safedecode.Settings.TOML(text, &table) != nil {
		return map[string]any{}
	}

	values := map[string]any{}
	flatten(values, "", table)
	parts := map[string]any{}
	for name, value := range values {
		list, isList := value.([]any)
		if !isList {
			parts[name] = value
		}
		for i, item := range list {
			parts[name+" "+entryName(item, i)] = item
		}
	}
	return parts
}

// entryName returns what identifies an entry of a list: the name of a table, or else its position.
func entryName(entry any, position int) string {
	table, _ := entry.(map[string]any)
	for _, key := range []string{"name", "id", "prefix"} {
		if name, ok := table[key].(string); ok {
			return fmt.Sprintf("%q", name)
		}
	}
	return fmt.Sprint(position)
}

// saveRemovedSecrets keeps the secrets of the clients and users that a copy removes. An older version of
// the copy looks exactly like an edit that removes them.
func (m *maker) saveRemovedSecrets() {
	if !m.change.fromCopy {
		return
	}
	to := path.Join(removedDir, fmt.Sprint("revision-", m.revision.Number))
	saved := false
	for _, item := range m.before.Files {
		ofUser := strings.HasPrefix(item.Path, "clients/") || strings.HasPrefix(item.Path, "admins/")
		isRemoved := m.keep.lookup(item.Path) != nil && m.out.lookup(item.Path) == nil
		if ofUser && isRemoved && secretName(item.Path) {
			m.out.put(path.Join(to, item.Path), modeSecret, m.keep.File(item.Path))
			saved = true
		}
	}
	if saved {
		m.out.Notes = append(m.out.Notes, Note{to, "has the secrets that this change removes. If you meant to remove them, delete it. " +
			"Otherwise, add the names again, and copy the files back before you render"})
	}
}
