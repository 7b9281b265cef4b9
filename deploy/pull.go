package deploy

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// asideDir has the files that pulls have taken out of use. No render reads them.
const asideDir = "set-aside"

// PullOptions configures Pull.
type PullOptions struct {
	// Now and Version are as in Options.
	Now     time.Time
	Version string
	// Cert and Key are an operator's certificate and key in PEM form. They are copied into a new bundle,
	// and replace that operator's local files if those no longer work.
	Cert, Key []byte
}

// Pull returns the bundle for a description that a node has kept. local is the bundle to update, and may be nil or empty.
// If it already has that revision or a later one, Pull returns local itself.
//
// The result has the local keys and admin tokens that are still valid. Its notes name the files that were set aside.
func Pull(local *Bundle, data []byte, o PullOptions) (*Bundle, error) {
	d, err := description.Parse(data)
	if err != nil {
		return nil, err
	}
	if o.Now.IsZero() {
		o.Now = time.Now()
	}
	p := &puller{PullOptions: o, d: d, local: &Bundle{}}
	if local != nil && len(local.Files) > 0 {
		p.local = local
		p.before, err = parseManifest(local.File(manifestFile))
		if err != nil {
			return nil, fmt.Errorf("%w; pull into a new directory instead", err)
		}
		if p.before.Revision.Cluster != d.Revision.Cluster {
			return nil, errors.New("the nodes were not installed from this bundle: pull into a new directory instead")
		}
		if p.before.Revision.Descends(d.Revision) {
			return local, nil
		}
	}

	out, err := p.render()
	if err != nil {
		return nil, err
	}
	if err := p.checkMountedKeys(out); err != nil {
		return nil, err
	}
	out.before = local.File(manifestFile)
	p.setAside(out)
	return out, nil
}

// puller updates one bundle.
type puller struct {
	PullOptions
	d      description.Description
	local  *Bundle
	before manifest // of local

	s     Spec    // of the description
	keep  *Bundle // the input of the render
	notes []Note
}

// isPrivate reports whether a file is a key or an admin token that a render would use.
func isPrivate(name string) bool {
	if stem, isKey := strings.CutSuffix(name, keySuffix); isKey {
		return isDescribed(stem + ".pem")
	}
	isAdminToken, _ := path.Match(adminDir("*")+"/admin-token", name) // the pattern is valid
	return isAdminToken || name == metricsToken
}

// render renders the described files together with the local ones that still fit them.
func (p *puller) render() (_ *Bundle, err error) {
	p.keep, err = describedFiles(&p.d)
	if err != nil {
		return nil, err
	}
	p.s, err = p.keep.Spec()
	if err != nil {
		return nil, unusableDescription(err)
	}

	p.keepOperators()
	for _, f := range p.local.Files {
		switch {
		case isDescribed(f.Path):
		case !isPrivate(f.Path):
			p.keep.put(f.Path, f.Mode, f.Data)
		case strings.HasSuffix(f.Path, keySuffix):
			p.keepKey(f.Path)
		}
	}
	if err := p.keepAdminTokens(); err != nil {
		return nil, unusableDescription(err)
	}
	if err := p.addManifest(); err != nil {
		return nil, err
	}

	out, err := Render(p.s, Options{Keep: p.keep, Now: p.Now, Version: p.Version, change: change{pull: true}})
	if err != nil {
		return nil, unusableDescription(err)
	}
	out.Notes = append(out.Notes, p.notes...)
	return out, nil
}

// unusableDescription doesn't wrap its cause, because Faults would ask the admin to correct a local file.
func unusableDescription(cause error) error {
	return fmt.Errorf("the cluster's description is invalid, or needs a newer version of ticketing: %v", cause)
}

// keepOperators keeps the local operator certificates that the nodes still accept. If a colleague has renewed one,
// only that colleague has the new key.
func (p *puller) keepOperators() {
	for _, a := range p.s.Admins {
		certFile, keyFile := adminDir(a.Name)+"/operator.pem", adminDir(a.Name)+"/operator-key.pem"
		cert, key := p.local.text(certFile), p.local.text(keyFile)
		hasUnusableKey := key != nil && p.acceptedOperator(a.Name, cert, key) == nil
		if len(p.local.Files) == 0 || hasUnusableKey {
			cert, key = p.Cert, p.Key
		}
		accepted := p.acceptedOperator(a.Name, cert, key)
		if accepted == nil {
			continue
		}

		described := p.keep.operator(a.Name)
		if described != nil && described.NotBefore.After(accepted.NotBefore) {
			const text = "still works, but was renewed: replace it and its key with the files from the admin who did that"
			p.notes = append(p.notes, Note{certFile, text})
		}
		p.keep.put(certFile, modeOpen, onlyCertificates(cert))
		p.keep.put(keyFile, modeSecret, key)
	}
}

// acceptedOperator returns an admin's certificate if it matches the key and the nodes accept it, or else nil.
func (p *puller) acceptedOperator(name string, cert, key []byte) *x509.Certificate {
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil
	}
	want := p.s.operatorLeaf(name)
	isValid := want.fits(pair.Leaf, poolOf(p.keep.trustedCAs(ClusterCA)), p.Now)
	if !isValid || p.d.Revision.Withdrawn.Covers(name, pair.Leaf.NotBefore) {
		return nil
	}
	return pair.Leaf
}

// keepKey keeps a local key if a certificate in its directory matches it. A CA's files change their names during its rotation.
func (p *puller) keepKey(name string) {
	key := p.local.text(name)
	for file := range p.d.Files {
		stem, isCertificate := strings.CutSuffix(file, ".pem")
		if !isCertificate || path.Dir(file) != path.Dir(name) {
			continue
		}
		if _, err := tls.X509KeyPair(p.keep.text(file), key); err == nil {
			p.keep.put(stem+keySuffix, modeSecret, key)
		}
	}
}

// keepAdminTokens keeps the local admin tokens that have the described hashes. A render would make any other one valid again.
func (p *puller) keepAdminTokens() error {
	users, err := p.keep.credentials()
	for _, user := range users {
		file := tokenFileOf(user.Name, user.Role)
		token := p.local.text(file)
		if token != nil && hashOf(input.Trim(string(token))) == user.Hash {
			p.keep.put(file, modeSecret, token)
		}
	}
	return err
}

// addManifest adds a manifest that makes the description look like the last render. It has the local hashes of the
// generated files, so that the render recognizes local edits. It omits the described TOML files, which then count as edited and stay.
func (p *puller) addManifest() error {
	m := p.before
	m.Format, m.Cluster, m.Copy = manifestFormat, p.s, p.lastCopy()
	m.Revision, m.Removed, m.Newcomers = p.d.Revision, p.d.Removed, p.d.Newcomers
	m.Files = slices.DeleteFunc(slices.Clone(m.Files), func(item manifestItem) bool { return isDescribed(item.Path) || isPrivate(item.Path) })
	for _, f := range p.keep.Files {
		isInput := isDescribed(f.Path) || isPrivate(f.Path)
		if isInput && path.Ext(f.Path) != ".toml" {
			m.Files = append(m.Files, itemOf(&f))
		}
	}
	data, err := json.Marshal(m)
	p.keep.put(manifestFile, modeOpen, data)
	return err
}

// lastCopy returns what a cluster.toml outside the bundle is known to contain, so that rendering it can't undo the pull.
func (p *puller) lastCopy() *Spec {
	switch {
	case p.before.Copy != nil:
		return p.before.Copy
	case len(p.local.Files) > 0:
		return &p.before.Cluster
	}
	s := p.s
	s.Clients, s.Admins = nil, nil
	return &s
}

// checkMountedKeys returns an error if a node that may run straight from the bundle's directory would lack a key there.
func (p *puller) checkMountedKeys(out *Bundle) error {
	if p.s.services() {
		return nil
	}
	for _, f := range p.local.Files {
		stem, isKey := strings.CutSuffix(f.Path, keySuffix)
		losesKey := isKey && out.lookup(stem+".pem") != nil && out.lookup(f.Path) == nil
		if losesKey && strings.HasPrefix(f.Path, "nodes/") {
			return fmt.Errorf("another admin has replaced %s, and a node that runs from this directory can't start without it: "+
				"copy the nodes' tls directories from that admin's bundle first, or pull into a new directory", f.Path)
		}
	}
	return nil
}

// setAside adds a copy of each local secret and each unapplied change that the new bundle lacks.
func (p *puller) setAside(out *Bundle) {
	dir := path.Join(asideDir, fmt.Sprintf("revision-%d-%.8s", p.before.Revision.Number, p.before.Revision.ID))
	hasFiles := false
	for _, f := range p.local.Files {
		stays := out.lookup(f.Path) != nil && bytes.Equal(out.text(f.Path), p.local.text(f.Path))
		if stays || !p.isIrreplaceable(f.Path) {
			continue
		}
		saved := p.local.unusedName(path.Join(dir, f.Path), "")
		out.put(saved, modeSecret, f.Data)
		hasFiles = true
		isOwnCredential := isPrivate(f.Path) && strings.HasPrefix(f.Path, adminDir(""))
		if isOwnCredential {
			out.Notes = append(out.Notes, Note{f.Path, "is no longer valid, and was set aside"})
		}
		if p.before.hash(f.Path) == "" {
			out.moves = append(out.moves, move{f.Path, saved})
		}
	}
	if hasFiles {
		const text = "has your files that no longer match the cluster. Don't copy tokens back, because they would become valid again"
		out.Notes = append(out.Notes, Note{dir, text})
	}
}

// isIrreplaceable reports whether a local file is a secret, or has a change that the cluster has never received.
func (p *puller) isIrreplaceable(name string) bool {
	isClientToken, _ := path.Match(clientDir("*")+"/token", name) // the pattern is valid
	if isPrivate(name) || isAddedSecret(name) || isClientToken {
		return true
	}
	if !isDescribed(name) || path.Base(name) == revision.MadeFile {
		return false
	}
	isEdited := sum(p.local.File(name)) != p.before.hash(name)
	return isEdited || !p.d.Revision.Descends(p.before.Revision)
}
