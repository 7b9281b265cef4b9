package deploy

import (
	"bytes"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/collector"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

// revisionFormat is the first format of the manifest whose bundles have revisions.
const revisionFormat = 3

// lacksRevision reports whether the manifest has a format without revisions.
func (m *manifest) lacksRevision() bool { return m.Format > 0 && m.Format < revisionFormat }

// ErrNoRevision means that the bundle has a format without revisions.
var ErrNoRevision = errors.New("this bundle has an older format: convert it with ticketing generate render")

// Revision returns the revision of the nodes' files.
func (b *Bundle) Revision() (revision.Revision, error) {
	m, err := parseManifest(b.File(manifestFile))
	if err != nil {
		return revision.Revision{}, err
	}
	if m.Revision.IsZero() {
		return revision.Revision{}, ErrNoRevision
	}
	return m.Revision, m.Revision.Check()
}

// inRevision reports whether a change of a file makes a new revision.
//
// Keys don't count: they change only with their certificates, and operators may remove them after
// the installation. Neither do the files that contain the revision itself, or its date.
func inRevision(name string) bool {
	isOfNode := strings.HasPrefix(name, "nodes/") || strings.HasPrefix(name, "pods/")
	withRevision := []string{revision.File, revision.MadeFile, description.File, cloudInitFile, volumeFile, kustomizationFile}
	hasRevision := slices.Contains(withRevision, path.Base(name))
	return isOfNode && !hasRevision && !strings.HasSuffix(name, "-key.pem")
}

// revisedHashes returns the hashes of the files that make up the manifest's revision.
func (m *manifest) revisedHashes() map[string]string {
	hashes := map[string]string{}
	for _, item := range m.Files {
		if inRevision(item.Path) {
			hashes[item.Path] = item.written()
		}
	}
	return hashes
}

// revise gives each node the revision: a new one if any node's files or the described Spec have changed.
func (m *maker) revise() error {
	hashes := map[string]string{}
	for _, f := range m.out.Files {
		if inRevision(f.Path) {
			hashes[f.Path] = sum(f.Data)
		}
	}

	isSame := maps.Equal(hashes, m.before.revisedHashes()) && slices.Equal(m.withdrawn, m.revision.Withdrawn)
	describesOtherSpec := m.s.takesApply() && !sameSpec(m.s, m.before.Cluster)
	hasChanged := m.revision.IsZero() || !isSame || describesOtherSpec || m.change.overruled != nil
	isNew := hasChanged && !m.change.pull
	if isNew {
		var overruled []revision.Revision
		if m.change.overruled != nil {
			overruled = *m.change.overruled
		}
		m.revision = revision.Overruling(m.revision, overruled)
		m.revision.Withdrawn = m.withdrawn
	}
	for _, n := range m.s.Nodes {
		m.out.put(nodeDir(n.ID)+"/"+revision.File, modeOpen, m.revision.Encode())
		m.out.put(nodeDir(n.ID)+"/"+revision.MadeFile, modeOpen, revision.EncodeMade(m.madeAt(n.ID, isNew)))
	}
	return nil
}

// Overrule returns a bundle that nodes accept although they have revisions from other copies. Applying it undoes the changes of
// those copies, including their revocations. Each of others is the content of a node's revision.json.
func Overrule(b *Bundle, others [][]byte, o Options) (*Bundle, error) {
	var overruled []revision.Revision
	var c change
	for _, data := range others {
		r, err := revision.Parse(data)
		if err != nil {
			return nil, err
		}
		overruled = append(overruled, r)
		c.overruled = &overruled
	}
	return rerender(b, o, c)
}

// madeAt returns the date of a node's files. A service installs a copy of them, so each revision is a new installer.
// Containers use the bundle's files as long as they run, so no later render may make those look new.
func (m *maker) madeAt(id string, isNewRevision bool) time.Time {
	isNewNode := m.before.Cluster.index(id) < 0
	if isNewNode || isNewRevision && m.s.services() {
		return m.now
	}
	made, err := revision.ParseMade(m.keep.text(nodeDir(id) + "/" + revision.MadeFile))
	if err != nil { // the bundle has no revisions, or the file was handed out
		return m.before.Made
	}
	return made
}

// lastRevision returns the revision of the earlier bundle, or the zero value. If the manifest is damaged,
// the nodes' files have it. Without it, the running cluster would take the bundle for that of another one.
func (m *maker) lastRevision() revision.Revision {
	if m.before.Revision.Check() == nil {
		return m.before.Revision
	}

	var last revision.Revision
	for _, id := range m.keep.below("nodes") {
		r, err := revision.Parse(m.keep.File(nodeDir(id) + "/" + revision.File))
		if err == nil && r.Number > last.Number {
			last = r
		}
	}
	return last
}

// Unrendered reports whether the bundle has edits that its revision lacks: in cluster.toml, in a secret
// that the nodes get a copy of, or in a node's directory.
func (b *Bundle) Unrendered() bool {
	m, err := parseManifest(b.File(manifestFile))
	if err != nil {
		return true
	}
	s, err := b.Spec()
	if err != nil || !sameSpec(s, m.Cluster) {
		return true
	}

	for name, hash := range m.revisedHashes() {
		handedOut := b.lookup(name) == nil
		if !handedOut && sum(b.File(name)) != hash && sum(b.text(name)) != hash {
			return true
		}
	}
	for _, n := range s.Nodes {
		provided := nodeDir(n.ID) + "/" + serverCert
		if s.ownCertificates() && b.lookup(provided) != nil && m.hash(provided) == "" {
			return true
		}
	}
	return b.hasUnrenderedSecret(&m)
}

// hasUnrenderedSecret reports whether a secret in the bundle's directory was added, changed or removed.
func (b *Bundle) hasUnrenderedSecret(m *manifest) bool {
	for _, name := range []string{webhookFile, oidcSecretFile, oidcCAFile, collector.HeadersFile} { // each of them turns a feature on
		isPresent, wasRendered := b.lookup(name) != nil, m.hash(name) != ""
		if isPresent != wasRendered {
			return true
		}
	}
	passwordHash := ""
	if password := b.lookup(proxyPasswordFile); password != nil {
		passwordHash = sum(password.Data)
	}
	if passwordHash != m.hash(proxyPasswordFile) { // the nodes have no copy to compare it with
		return true
	}
	for _, n := range m.Cluster.Nodes {
		for _, item := range m.Files {
			copied := b.lookup(nodeDir(n.ID) + "/" + item.Path)
			if copied != nil && !bytes.Equal(b.text(copied.Path), b.text(item.Path)) {
				return true
			}
		}
	}
	return false
}
