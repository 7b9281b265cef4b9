package deploy

import (
	"fmt"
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

// oidcFiles returns the files of the identity provider. Each turns its setting on, so a new bundle can have the
// provider's other settings before it has the file.
func oidcFiles(set map[string]any) []addedFile {
	// content is what belongs into the file, and without the effect if it is missing.
	file := func(name, setting, content, without string) addedFile {
		f := addedFile{
			name: name, setting: setting, expected: set[setting] != nil,
			used:    set[issuerSetting] != nil && (set[setting] == nil || set[setting] == name),
			missing: fmt.Sprintf("is missing, so %s: write %s into this file in the bundle's directory, and render again", without, content),
			invalid: fmt.Sprintf("invalid content in the bundle's file %s: write %s into it", name, content),
			stale:   "render the bundle again",
		}
		f.named, _ = set[setting].(string)
		if f.named != "" && f.named != name {
			f.misnamed = fmt.Sprintf("remove the setting, and write %s into the bundle's file %s", content, name)
		}
		return f
	}

	secret := file(oidcSecretFile, oidcSection+".client_secret_file", "the client secret", "the sign-in works only for a public client")
	secret.secret, secret.expected = true, true
	secret.valid = func(text []byte) bool { return config.ValidClientSecret(string(text)) }

	ca := file(oidcCAFile, oidcSection+".ca", "only the CA certificate of the provider", "the nodes trust the CAs of their system")
	ca.valid, ca.isCA = isOnlyCA, true
	return []addedFile{secret, ca}
}

// withOIDCFiles returns the settings of a node, in which the provider's files follow those that the bundle has.
func withOIDCFiles(set map[string]any, has func(name string) bool) map[string]any {
	for _, f := range oidcFiles(set) {
		if !f.used {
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

// oidc validates the settings of the identity provider with the server's own rules.
func (c *checker) oidc() {
	for i, n := range c.s.Nodes {
		own := map[string]any{}
		flatten(own, "", n.Settings)
		for name := range own {
			if inSection(oidcSection, name) {
				field := fmt.Sprintf("node[%d].settings.%s", i, oidcSection)
				c.fault(field, "the nodes share their sessions: set it for all nodes, below [settings]")
				break
			}
		}
	}
	c.addedNames(oidcFiles(c.s.chosen(&Node{})))
	c.section(oidcSection)
}
