package deploy

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/deploy/bundle/threeway"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// savedSuffix marks the copy of an edited file that Render replaced or removed. The manifest doesn't
// list such copies, so no later change removes them.
const savedSuffix = ".edited"

var savedName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\.edited(-\d+)?$`) })

// originalBase returns the last element of a path. For a saved copy, it is that of the original.
func originalBase(name string) string { return savedName().ReplaceAllString(path.Base(name), "") }

// hash returns the hash that a file had when it was generated, or "" if it is not listed.
func (m *manifest) hash(name string) string {
	if i := slices.IndexFunc(m.Files, func(item manifestItem) bool { return item.Path == name }); i >= 0 {
		return m.Files[i].SHA256
	}
	return ""
}

// editOf returns a file of the earlier bundle if the operator has edited or added it, and nil otherwise.
// Another encoding or line ending is not an edit.
func (m *maker) editOf(name string) *File {
	if f := m.keep.lookup(name); f != nil && sum(f.Data) != m.before.hash(name) && sum(m.keep.text(name)) != m.before.hash(name) {
		if path.Ext(name) == ".toml" { // its settings are read
			return &File{name, f.Mode, m.keep.text(name)}
		}
		return f
	}
	return nil
}

// warn reports that an edit of a file keeps a change from the nodes. The problem continues a sentence that starts
// with the file's name. Each further text is a line. DIR stands for the bundle's directory.
func (m *maker) warn(file, problem string, lines ...string) {
	text := strings.Join(slices.Insert(lines, 0, problem), "\n")
	m.out.Warnings = append(m.out.Warnings, Note{file, text})
}

// putEdit adds the operator's version of a generated file.
func (m *maker) putEdit(name string, mode fs.FileMode, generated, edit []byte) {
	m.out.put(name, mode, edit)
	m.edited[name] = sum(generated)
}

// putText adds a file that must follow the Spec and this program. An edit stays until the generated
// text changes. Then saveEdits saves it.
func (m *maker) putText(name string, mode fs.FileMode, data []byte) {
	if f := m.editOf(name); f != nil && sum(data) == m.before.hash(name) {
		m.putEdit(name, mode, data, f.Data)
		return
	}
	m.out.put(name, mode, data)
}

// putEditable adds a file that operators are expected to edit. If they have, their version is kept.
func (m *maker) putEditable(name string, data []byte) {
	f := m.editOf(name)
	if f == nil {
		m.out.put(name, modeOpen, data)
		return
	}
	m.putEdit(name, modeOpen, data, f.Data)
	m.checkEdit(name, data)
}

// putConfig adds the configuration of node i. An edited one gets the current members and the settings
// that have changed in the Spec, and keeps all others. A replacement starts from the file of the old node.
func (m *maker) putConfig(name string, i int) error {
	id, settings := m.s.Nodes[i].ID, withWebhook(m.s.settings(i), m.out.File(webhookFile) != nil, m.s.Name)
	settings = withOIDCFiles(settings, func(file string) bool { return m.out.File(file) != nil })
	generated, err := m.nodeConfig(id, settings)
	if err != nil {
		return err
	}
	from := id
	if id == m.change.heir {
		from = m.change.remove
	}
	f := m.editOf(path.Join(nodeDir(from), path.Base(name)))
	var table map[string]any
	if f != nil {
		err = safedecode.Settings.TOML(f.Data, &table)
	}
	if _, ok := errors.AsType[*safedecode.Error](err); ok {
		return fmt.Errorf("%s: %w; correct the file, or delete it to generate it again", f.Path, err)
	}
	if f == nil || err != nil {
		m.out.put(name, modeOpen, generated)
		return nil
	}
	edit := map[string]any{}
	flatten(edit, "", table)
	merged := maps.Clone(edit)
	if j := m.before.Cluster.index(from); j >= 0 && !m.before.old {
		before := m.before.Cluster
		if slices.Contains(before.Targets, m.s.Target) {
			before.Target = m.s.Target
		}
		had := func(file string) bool { return m.before.hash(file) != "" }
		merged = withChanges(merged, withOIDCFiles(withWebhook(before.settings(j), had(webhookFile), before.Name), had), settings)
	}
	if m.before.lacksRevision() && merged[applySetting] == nil && settings[applySetting] != nil {
		merged[applySetting] = settings[applySetting]
	}
	if from != id {
		maps.Copy(merged, m.s.generated(i)) // its own ID, addresses and paths
	}
	merged[membersSetting] = settings[membersSetting]
	text := f.Data
	if !maps.EqualFunc(merged, edit, sameValue) {
		if text, err = m.nodeConfig(id, merged); err != nil {
			return err
		}
	}
	m.putEdit(name, modeOpen, generated, text)
	if !bytes.Equal(text, generated) {
		m.reportEdit(name, m.s.settingGaps(i, settings, merged), SpecFile)
	}
	return nil
}

// namedValue is a setting. It implements threeway.Entry.
type namedValue struct {
	name  string
	value any
}

func (v namedValue) ID() string   { return v.name }
func (v namedValue) Text() string { return meaningOf(v.value) }

func namedValues(set map[string]any) (list []namedValue) {
	for name, value := range set {
		if value != nil {
			list = append(list, namedValue{name, value})
		}
	}
	return list
}

// withChanges returns set with what differs between before and after.
func withChanges(set, before, after map[string]any) map[string]any {
	merged := map[string]any{}
	for _, v := range threeway.Merge(namedValues(set), namedValues(before), namedValues(after)) {
		merged[v.name] = v.value
	}
	return merged
}

// sameValue reports whether two values mean the same in TOML, whatever their types in Go.
func sameValue(a, b any) bool { return meaningOf(a) == meaningOf(b) }

// meaningOf returns the same text for values that mean the same in TOML.
func meaningOf(value any) string {
	var read struct{ Value any }
	text, err := toml.Marshal(struct{ Value any }{value})
	if err == nil {
		err = safedecode.Settings.TOML(text, &read)
	}
	if err != nil {
		return fmt.Sprintf("%#v", value)
	}
	return fmt.Sprintf("%#v", read.Value)
}

// saveEdits adds a copy of each edited file that the new bundle replaces or removes.
func (m *maker) saveEdits() {
	if m.keep == nil {
		return
	}
	for _, f := range m.keep.Files {
		if !m.losesEdit(f.Path) {
			continue
		}
		name := m.keep.unusedName(f.Path+savedSuffix, "")
		m.out.put(name, modeSecret, f.Data)
		isReported := m.reportManifestEdit(f.Path, name)
		if isReported {
			continue
		}
		what, todo := "had to change", "copy what you still need"
		if _, merged := m.edited[f.Path]; merged {
			what, todo = "was rewritten with your settings, except those that this change sets", "copy any comments"
			m.out.Notes = slices.DeleteFunc(m.out.Notes, func(n Note) bool { return n.Field == f.Path })
		} else if m.out.lookup(f.Path) == nil {
			what = "is no longer part of the bundle"
		}
		m.out.Notes = append(m.out.Notes, Note{f.Path, fmt.Sprintf("was edited, and %s. Your version is saved as %s: %s, then delete it", what, name, todo)})
	}
}

// unusedName returns a name that no file has, with a number before the extension if it needs one.
func (b *Bundle) unusedName(stem, extension string) string {
	name := stem + extension
	for n := 2; b.lookup(name) != nil; n++ {
		name = fmt.Sprintf("%s-%d%s", stem, n, extension)
	}
	return name
}

// losesEdit reports whether writing the new bundle would destroy the operator's work on a file.
func (m *maker) losesEdit(name string) bool {
	edit, next, listed := m.editOf(name), m.out.lookup(name), m.before.hash(name) != ""
	switch base := path.Base(name); {
	case edit == nil || name == manifestFile:
		return false
	case next == nil:
		return listed // Write removes no other files
	case !listed && strings.HasPrefix(name, "ca/"):
		return false // a copy of an offline key
	case name == SpecFile:
		return m.losesSpecEdit(edit.Data, next.Data)
	case base == "tokens" || base == "admin-credentials": // merged by entry
		return slices.ContainsFunc(lineDiff(string(edit.Data), string(next.Data)), func(line string) bool { return line[0] == '-' })
	}
	return !bytes.Equal(edit.Data, next.Data)
}

// losesSpecEdit reports whether the new cluster.toml lacks something that the operator wrote into the earlier one.
func (m *maker) losesSpecEdit(edit, next []byte) bool {
	s, err := ParseSpec(edit)
	if err != nil {
		return true
	}
	isOverwritten := m.change.fromCopy && !sameSpec(s, m.s) && !sameSpec(s, m.before.Cluster)
	if isOverwritten {
		return true
	}
	if wasKept := m.edited[SpecFile] != ""; wasKept {
		return comments(edit) > comments(next)
	}
	isRemovedComment := func(line string) bool { return line[0] == '-' && strings.Contains(line, "#") }
	return slices.ContainsFunc(lineDiff(string(edit), string(next)), isRemovedComment)
}

// sameSpec reports whether two Specs describe the same cluster.
func sameSpec(a, b Spec) bool {
	return sameValue(a.withDefaults().withoutDefaults(), b.withDefaults().withoutDefaults())
}

func comments(text []byte) int { return bytes.Count(text, []byte("#")) }
