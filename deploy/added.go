package deploy

import (
	"bytes"
	"errors"
	"path"
	"slices"

	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/deploy/bundle/collector"
)

// addedFile is a file that the operator adds to the bundle, because the Spec has no secrets. Each node gets a copy.
type addedFile struct {
	name    string // in the bundle's directory
	setting string
	named   string // the value of the setting; may be empty
	secret  bool
	isCA    bool
	valid   func(text []byte) bool

	used     bool // the nodes use it if the bundle has it
	required bool // a bundle can't be rendered without it
	expected bool // its absence gets a note even if no earlier bundle had it

	// These are the texts for the operator.
	misnamed string // empty if the setting names a file that the bundle may have
	missing  string // the error if it is required, and otherwise the note
	invalid  string // the error for its content
	stale    string // what a node's wrong copy means
}

// addedFiles returns the files that the operator can add for the settings of all nodes.
func (s *Spec) addedFiles() []addedFile {
	set := s.chosen(&Node{})
	return slices.Concat(webhookFiles(set), oidcFiles(set), []addedFile{s.collectorHeaders(), proxyPassword()})
}

// isAddedSecret reports whether a file's name is that of a secret which the operator adds.
func isAddedSecret(name string) bool {
	return name == oidcSecretFile || name == collector.HeadersFile || name == proxyPasswordFile || webhookSecretName().MatchString(name)
}

// addedNames checks that each setting names a file of the bundle, or one that the nodes have themselves.
func (c *checker) addedNames(files []addedFile) {
	for _, f := range files {
		onTheNodes := path.IsAbs(f.named) && !c.s.has(TargetAppliance)
		if f.misnamed != "" && !onTheNodes {
			c.faults = append(c.faults, Fault{"settings." + f.setting, f.misnamed})
		}
	}
}

// addFiles copies the operator's files to the nodes.
func (m *maker) addFiles() error {
	for _, f := range m.s.addedFiles() {
		if err := m.addFile(&f); err != nil {
			return err
		}
	}
	return nil
}

func (m *maker) addFile(f *addedFile) error {
	if m.keep.lookup(f.name) == nil {
		return m.reportMissing(f)
	}
	if f.isCA {
		if err := m.checkCAFile(f.name); err != nil {
			return err
		}
	}
	if !f.valid(m.keep.text(f.name)) {
		return errors.New(f.invalid)
	}

	mode, data := modeOpen, m.keep.File(f.name)
	if f.secret {
		mode = modeSecret
	}
	m.out.put(f.name, mode, data) // also while it is not used, because a render must not delete it
	if !f.used {
		return nil
	}
	for _, n := range m.s.Nodes {
		m.out.put(nodeDir(n.ID)+"/"+f.name, mode, data)
	}
	return nil
}

// reportMissing fails for a required file, and adds a note for one that the operator probably wants.
func (m *maker) reportMissing(f *addedFile) error {
	if f.required {
		return errors.New(f.missing)
	}
	if misnamed := f.name + ".txt"; m.keep.lookup(misnamed) != nil { // some editors append this
		m.out.Notes = append(m.out.Notes, Note{misnamed, "is ignored: rename it to " + f.name + ", and render again"})
	}
	wasRemoved := m.before.hash(f.name) != ""
	isWanted := f.expected || wasRemoved
	if f.used && isWanted {
		m.out.Notes = append(m.out.Notes, Note{f.name, f.missing})
	}
	return nil
}

// copiedFiles returns the names of the operator's files that each node has. Their order is part of the nodes' files,
// so it must not depend on the order of the receivers.
func (m *maker) copiedFiles() (names []string) {
	for _, f := range m.out.Files {
		if webhookSecretName().MatchString(f.Path) {
			names = append(names, f.Path)
		}
	}
	for _, f := range append(oidcFiles(m.s.chosen(&Node{})), m.s.collectorHeaders()) {
		if m.out.File(nodeDir(m.s.Nodes[0].ID)+"/"+f.name) != nil {
			names = append(names, f.name)
		}
	}
	if m.s.Outbound != nil {
		names = append(names, outbound.File)
	}
	return names
}

// addedFiles checks that a node has the operator's files. configured is its webhookSetting.
func (v *verifier) addedFiles(id, configured string) {
	noteOutside := func(setting string) {
		v.note(nodeDir(id)+"/ticketing.toml", "%s is not part of the bundle: the node needs that file to start", setting)
	}
	for _, f := range v.spec.addedFiles() {
		copied := nodeDir(id) + "/" + f.name
		inBundle, onNode := v.b.File(f.name) != nil, v.b.File(copied) != nil
		isMissing := (f.required || inBundle) && !onNode
		differs := !bytes.Equal(v.b.text(copied), v.b.text(f.name))
		switch {
		case path.IsAbs(f.named):
			noteOutside(f.setting)
		case f.name == webhookFile && !inBundle:
			if configured != "" && !onNode { // a single node may have this setting
				noteOutside(f.setting)
			}
		case f.used && (isMissing || differs):
			v.fault(copied, "is missing or differs from %s: %s", f.name, f.stale)
		}
	}
}
