package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const oidcExample = `
[admin.oidc]
issuer = "https://id.example.com/"
client_id = "ticketing"
client_secret_file = "oidc-secret"

[[admin.oidc.grant]]
group = "billing-oncall"
role = "viewer"
manages = ["billing/"]

[[namespace]]
prefix = "billing/"
`

func TestOIDCKeepsTheIssuerHidesTheSecretAndReloads(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "oidc-secret"), []byte("very-secret\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c, warnings, err := Load(Sources{File: filepath.Join(dir, "ticketing.toml"), Data: []byte(oidcExample)})
	if err != nil || len(warnings) > 0 {
		t.Fatal(err, warnings)
	}
	if files, err := c.OIDCFiles(); err != nil || files.ClientSecret != "very-secret" || c.Admin.OIDC.Issuer != "https://id.example.com/" {
		t.Errorf("got %+v, %v and the issuer %s", files, err, c.Admin.OIDC.Issuer)
	}
	shown := fmt.Sprintf("%v %+v", c.Settings(), c)
	if strings.Contains(shown, "very-secret") || !strings.Contains(shown, `admin.oidc.grant[0] group "billing-oncall": viewer, manages ["billing/"]`) {
		t.Errorf("got the settings %s", shown)
	}
	if names := NeedRestart(Default(), c); len(names) > 0 {
		t.Errorf("%v need a restart", names)
	}
	withoutGrants := c
	withoutGrants.Admin.OIDC.Grants = nil
	if c.Hash() == withoutGrants.Hash() {
		t.Error("the grants don't change the hash")
	}
}

func TestOIDCRejectsAWrongIssuer(t *testing.T) {
	for issuer, want := range map[string]string{
		"":                             "not set",
		"id.example.com":               "invalid URL",
		"https://a:password@localhost": "invalid URL",
		"https://id.example.com/.well-known/openid-configuration": "discovery document",
	} {
		text := strings.Replace(oidcExample, "https://id.example.com/", issuer, 1)
		c, _, err := Load(Sources{Data: []byte(text), Elsewhere: true})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(fmt.Sprint(c.Settings()), "a:password") {
			t.Errorf("%q: got %v, want %q", issuer, err, want)
		}
	}
}

func TestSettingsThatAProviderCannotMeetGetAWarning(t *testing.T) {
	const entra = entraPrefix + "9188040d-6c67-4c5b-b112-36a304b66dad/v2.0"
	for _, test := range []struct{ issuer, condition, want string }{
		{googleIssuer, `group = "a"`, "Google sends no groups"},
		{googleIssuer, `domain = "example.com"`, ""},
		{entra, `email = "a@example.com"`, "doesn't vouch for addresses"},
		{entra, `domain = "example.com"`, "only Google"},
		{entra, `group = "a"`, ""},
		{entraPrefix + "common/v2.0", `group = "a"`, `in place of "common"`},
		{entraPrefix + "example.com/v2.0", `group = "a"`, `in place of "example.com"`},
	} {
		text := fmt.Sprintf("[admin.oidc]\nissuer = %q\nclient_id = 'a'\n[[admin.oidc.grant]]\nrole = 'admin'\n%s", test.issuer, test.condition)
		_, warnings, err := Load(Sources{File: "ticketing.toml", Data: []byte(text)})
		got := warnings.String()
		if err != nil || !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s, %s: got %q, %v; want %q", test.issuer, test.condition, got, err, test.want)
		}
	}
}
