package deploy

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
)

const (
	oidcSection   = "admin.oidc"
	issuerSetting = oidcSection + ".issuer"

	oidcSecretFile = "oidc-secret"
	oidcCAFile     = "oidc-ca.pem"
)

// oidcFile is a file of the identity provider that the operator adds to the bundle. It turns its setting on, and each
// node gets a copy. So a new bundle can have the provider's other settings before it has the file.
type oidcFile struct {
	name, setting string
	mode          fs.FileMode
	content       string // what belongs into it
	without       string // the effect if it is missing
	valid         func(text []byte) bool
}

var oidcFiles = []oidcFile{
	{
		name: oidcSecretFile, setting: oidcSection + ".client_secret_file", mode: modeSecret,
		content: "the client secret", without: "the sign-in works only for a public client",
		valid: func(text []byte) bool { return config.ValidClientSecret(string(text)) },
	},
	{
		name: oidcCAFile, setting: oidcSection + ".ca", mode: modeOpen,
		content: "only the CA certificate of the provider", without: "the nodes trust the CAs of their system",
		valid: func(text []byte) bool {
			return x509.NewCertPool().AppendCertsFromPEM(text) && !strings.Contains(string(text), "PRIVATE KEY")
		},
	},
}

// isUsedBy reports whether the nodes with these settings use the bundle's file, if it exists.
func (f *oidcFile) isUsedBy(set map[string]any) bool {
	return set[issuerSetting] != nil && (set[f.setting] == nil || set[f.setting] == f.name)
}

// withOIDCFiles returns the settings of a node, in which the provider's files follow those that the bundle has.
func withOIDCFiles(set map[string]any, has func(name string) bool) map[string]any {
	for _, f := range oidcFiles {
		if !f.isUsedBy(set) {
			continue
		}
		delete(set, f.setting)
		if has(f.name) {
			set[f.setting] = f.name
		}
	}
	return set
}

// redirectURLs returns the URLs to which the provider may send a user back, or nil without a provider.
func (s *Spec) redirectURLs() (urls []string) {
	const callback = "/signin/callback"
	for i := range s.Nodes {
		set := s.chosen(&s.Nodes[i])
		if set[issuerSetting] == nil {
			return nil
		}
		if public, _ := set["admin.public_url"].(string); public != "" {
			urls = append(urls, strings.TrimSuffix(public, "/")+callback)
		}
		_, _, console := s.addresses(i)
		urls = append(urls, s.scheme()+"://"+console+callback)
	}
	slices.Sort(urls)
	return slices.Compact(urls)
}

func isOIDCSetting(name string) bool {
	return name == oidcSection || strings.HasPrefix(name, oidcSection+".")
}

// oidc validates the settings of the identity provider with the server's own rules.
func (c *checker) oidc() {
	for i, n := range c.s.Nodes {
		own := map[string]any{}
		flatten(own, "", n.Settings)
		for name := range own {
			if isOIDCSetting(name) {
				field := fmt.Sprintf("node[%d].settings.%s", i, oidcSection)
				c.fault(field, "the nodes share their sessions: set it for all nodes, below [settings]")
				break
			}
		}
	}

	set := c.s.chosen(&Node{})
	for _, f := range oidcFiles {
		named, _ := set[f.setting].(string)
		onTheNodes := path.IsAbs(named) && !c.s.has(TargetAppliance)
		if named != "" && named != f.name && !onTheNodes {
			c.fault("settings."+f.setting, "remove the setting, and write %s into the bundle's file %s", f.content, f.name)
		}
	}

	text, err := document(set)
	if err != nil {
		return // checker.settings reports it
	}
	_, warnings, err := config.Load(config.Sources{Data: text, Elsewhere: true})
	faults, _ := errors.AsType[config.Faults](err)
	inSpec := strings.NewReplacer("[[", "[[settings.", "["+oidcSection+"]", "[settings."+oidcSection+"]")
	for _, f := range faults {
		if isOIDCSetting(f.Key) {
			c.fault("settings."+f.Key, "%s", inSpec.Replace(f.Text))
		}
	}
	for _, w := range warnings {
		if isOIDCSetting(w.Key) {
			c.note("settings."+w.Key, "%s", inSpec.Replace(w.Text))
		}
	}
}

// oidc copies the provider's files to the nodes.
func (m *maker) oidc() error {
	set := m.s.chosen(&Node{})
	for _, f := range oidcFiles {
		if m.keep.lookup(f.name) == nil {
			m.noteMissing(&f, set)
			continue
		}
		text := m.keep.text(f.name)
		if !f.valid(text) {
			return fmt.Errorf("invalid content in the bundle's file %s: write %s into it", f.name, f.content)
		}
		data := m.keep.File(f.name)
		m.out.put(f.name, f.mode, data) // also while it is not used, because a render must not delete it
		if !f.isUsedBy(set) {
			continue
		}
		for _, n := range m.s.Nodes {
			m.out.put(nodeDir(n.ID)+"/"+f.name, f.mode, data)
		}
	}
	return nil
}

// noteMissing adds a note if the operator probably wants a file that the bundle lacks.
func (m *maker) noteMissing(f *oidcFile, set map[string]any) {
	wasRemoved := m.before.hash(f.name) != ""
	isExpected := f.name == oidcSecretFile || set[f.setting] != nil || wasRemoved
	if f.isUsedBy(set) && isExpected {
		const text = "is missing, so %s: write %s into this file in the bundle's directory, and render again"
		m.out.Notes = append(m.out.Notes, Note{f.name, fmt.Sprintf(text, f.without, f.content)})
	}
}

// addedFiles returns the names of the files that the operator has added to the bundle, and that each node has.
func (m *maker) addedFiles() []string {
	names := m.out.webhookFiles()
	for _, f := range oidcFiles {
		if m.out.File(nodeDir(m.s.Nodes[0].ID)+"/"+f.name) != nil {
			names = append(names, f.name)
		}
	}
	return names
}

// isAddedSecret reports whether a file's name is that of a secret which the operator adds.
func isAddedSecret(name string) bool {
	return name == oidcSecretFile || webhookSecretName.MatchString(name)
}

// oidc checks that a node has the provider's files of the bundle.
func (v *verifier) oidc(id string) {
	set := v.spec.chosen(&Node{})
	for _, f := range oidcFiles {
		copied := nodeDir(id) + "/" + f.name
		named, _ := set[f.setting].(string)
		switch {
		case path.IsAbs(named):
			v.note(nodeDir(id)+"/ticketing.toml", "%s is not part of the bundle: the node needs that file to start", f.setting)
		case f.isUsedBy(set) && string(v.b.text(copied)) != string(v.b.text(f.name)):
			v.fault(copied, "is missing or differs from %s: render the bundle again", f.name)
		}
	}
}
