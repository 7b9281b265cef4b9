package config

import (
	"crypto/x509"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

const (
	oidcSection = "admin.oidc"

	googleIssuer = "https://accounts.google.com"
	entraPrefix  = "https://login.microsoftonline.com/"

	// maxIssuer is the length of the issuer in bytes. With a subject, it fits into a forwarded request.
	maxIssuer = 200
	// maxClientSecret is far above the length of any provider's secrets, in bytes.
	maxClientSecret = 1024
)

// OIDC configures the sign-in to the console through an OpenID Connect provider. It is off without an Issuer.
type OIDC struct {
	Issuer           string   `toml:"issuer" value:"URL" reload:"true" help:"issuer URL of the OpenID Connect provider for single sign-on to the console, exactly as the provider writes it"`
	ClientID         string   `toml:"client_id" value:"ID" reload:"true" help:"client ID under which the console is registered with the OpenID Connect provider"`
	ClientSecretFile string   `toml:"client_secret_file" value:"FILE" reload:"true" help:"file that contains the OpenID Connect client secret; without it, the console acts as a public client"`
	CA               string   `toml:"ca" value:"FILE" reload:"true" help:"PEM file with the CA certificate to trust for the OpenID Connect provider; defaults to the system's CAs"`
	Scopes           []string `toml:"scopes" value:"SCOPE,..." reload:"true" help:"OpenID Connect scopes to request in addition to openid"`
	GroupsClaim      string   `toml:"groups_claim" value:"CLAIM" reload:"true" help:"OpenID Connect claim that lists the user's groups or roles; use dots for a nested claim, as in realm_access.roles"`

	// Grants are the sections [[admin.oidc.grant]]. Only the file has them.
	Grants []Grant
}

func defaultOIDC() OIDC { return OIDC{Scopes: []string{"profile", "email"}, GroupsClaim: "groups"} }

// OIDCFiles has the content of the files that section [admin.oidc] names.
type OIDCFiles struct {
	ClientSecret string         // "" for a public client
	CA           *x509.CertPool // nil for the CAs of the system
}

// OIDCFiles reads the files of section [admin.oidc]. Its error is Faults.
func (c *Config) OIDCFiles() (OIDCFiles, error) {
	k := checker{Config: c}
	files := k.oidcFiles()
	return files, k.err()
}

func (c *checker) oidcFiles() (files OIDCFiles) {
	o := &c.Admin.OIDC
	if o.CA != "" {
		files.CA = c.readCA(oidcSection+".ca", o.CA)
	}
	if o.ClientSecretFile != "" {
		files.ClientSecret = c.clientSecret(o.ClientSecretFile)
	}
	return files
}

func (c *checker) clientSecret(file string) string {
	const key = oidcSection + ".client_secret_file"
	data, ok := c.readSecret(key, file)
	if !ok {
		return ""
	}
	if !ValidClientSecret(string(data)) {
		c.fault(key, "invalid secret in file %q; write the client secret on one line, and nothing else", file)
		return ""
	}
	return input.Trim(string(data))
}

// ValidClientSecret reports whether a text is valid as the content of admin.oidc.client_secret_file.
func ValidClientSecret(text string) bool {
	text = input.Trim(text)
	return text != "" && len(text) <= maxClientSecret && isPrintable(text)
}

func isPrintable(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

// oidc checks section [admin.oidc]. With read, it also reads its files. It never contacts the provider.
func (c *checker) oidc(read bool) {
	o := &c.Admin.OIDC
	if o.Issuer == "" {
		isInUse := o.ClientID != "" || o.ClientSecretFile != "" || o.CA != "" || len(o.Grants) > 0
		if isInUse {
			c.fault(oidcSection+".issuer", "not set; use the provider's issuer, such as https://id.example.com, or remove [%s]",
				oidcSection)
		}
		return
	}

	c.issuer()
	if o.ClientID == "" {
		c.fault(oidcSection+".client_id", "not set; register the console at the provider, and use its client ID")
	}
	isInvalidScope := func(scope string) bool { return scope == "" || strings.Contains(scope, " ") || !isPrintable(scope) }
	if slices.ContainsFunc(o.Scopes, isInvalidScope) {
		c.fault(oidcSection+".scopes", `invalid scope: use a list of single words, such as ["profile", "email", "groups"]`)
	}
	if o.GroupsClaim == "" {
		c.fault(oidcSection+".groups_claim", "is empty; name a claim, such as groups or roles, or remove the line")
	}
	c.grants()
	if read {
		c.oidcFiles()
	}
}

// issuer checks admin.oidc.issuer. A slash at its end is part of the provider's identity, and stays.
func (c *checker) issuer() {
	const key = oidcSection + ".issuer"
	issuer := c.Admin.OIDC.Issuer
	u, err := url.Parse(issuer)
	hasMoreThanPath := strings.ContainsAny(issuer, "@?#")
	tenant, _, _ := strings.Cut(strings.TrimPrefix(issuer, entraPrefix), "/")
	isTenantAlias := slices.Contains([]string{"common", "organizations", "consumers"}, tenant) || strings.Contains(tenant, ".")
	switch {
	case err != nil || !ValidWebhookURL(issuer) || hasMoreThanPath || len(issuer) > maxIssuer:
		c.Admin.OIDC.Issuer = "" // it may have a password
		c.fault(key, "invalid URL: use one such as https://id.example.com, of up to %d bytes, "+
			"without a password, a query or a fragment", maxIssuer)
	case u.Scheme == "http" && !loopback.Is(u.Host):
		c.fault(key, "the provider must use https, or anybody on the network could sign in; for a private CA, set %s.ca", oidcSection)
	case strings.Contains(u.Path, "/.well-known/"):
		c.fault(key, "this is the address of the discovery document; use the value of its field issuer")
	case isTenantAlias:
		c.warn(key, "sign-in through Microsoft Entra will fail, because the issuer must contain the tenant's GUID; use it in place of %q", tenant)
	}
}
