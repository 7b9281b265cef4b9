package deploy

import (
	"encoding/base64"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
)

const (
	clientSecret = "s3cret-of-the-console\n"

	oidcSettings = `
[settings.admin]
public_url = "https://locks.example.com"

[settings.admin.oidc]
issuer = "https://id.example.com/"
client_id = "ticketing"
client_secret_file = "oidc-secret"

[[settings.admin.oidc.grant]]
group = "billing-oncall"
role = "viewer"
manages = ["billing/"]

[[settings.namespace]]
prefix = "billing/"
`
)

func specWithProvider(t *testing.T, target, settings string) Spec {
	t.Helper()
	parsed, err := ParseSpec([]byte(settings))
	if err != nil {
		t.Fatal(err)
	}
	s := specOf("abc", target)
	s.Settings = parsed.Settings
	return s
}

// withProviderFiles renders a bundle again, after the operator has added both files.
func withProviderFiles(t *testing.T, s Spec, b *Bundle) *Bundle {
	t.Helper()
	b.put(oidcSecretFile, modeOpen, []byte(clientSecret))
	b.put(oidcCAFile, modeOpen, b.File("nodes/a/"+clusterCAs))
	return render(t, s, Options{Keep: b})
}

func TestTheProvidersFilesReachTheNodesAndTheSecretStaysHidden(t *testing.T) {
	encoded := base64.StdEncoding.EncodeToString([]byte(clientSecret))
	for _, c := range []struct{ target, carrier, want string }{
		{TargetSystemd, "nodes/b/cloud-init.yaml", clientSecret},
		{TargetDeb, "nodes/b/install.sh", oidcCAFile},
		{TargetAppliance, "nodes/b/" + volumeFile, clientSecret},
		{TargetCompose, "nodes/b/" + oidcSecretFile, clientSecret},
		{TargetKubernetes, "kubernetes/base/cluster.yaml", "orders-1/" + oidcSecretFile},
	} {
		s := specWithProvider(t, c.target, oidcSettings)
		b := withProviderFiles(t, s, render(t, s, Options{}))
		if !strings.Contains(unpacked(t, b, c.carrier), c.want) {
			t.Errorf("%s: %s lacks the file", c.target, c.carrier)
		}
		for _, f := range b.Files {
			if text := f.Masked(); strings.Contains(text, "s3cret") || strings.Contains(text, encoded) {
				t.Errorf("%s: %s shows the secret", c.target, f.Path)
			}
		}
	}
}

func TestTheProvidersSettingsFollowTheBundle(t *testing.T) {
	const edited = "nodes/a/ticketing.toml"
	s := specWithProvider(t, TargetSystemd, oidcSettings)
	b := render(t, s, Options{})
	want := func(secret string, grants int) {
		t.Helper()
		dir := writeBundle(t, b)
		if r := verify(t, dir, testTime); r.Faults != nil {
			t.Error(r.Faults)
		}
		for _, name := range []string{edited, "nodes/b/ticketing.toml"} {
			c, _, err := config.Load(config.Sources{File: filepath.Join(dir, name)})
			files, _ := c.OIDCFiles()
			if err != nil || files.ClientSecret != secret || (files.CA != nil) != (secret != "") || len(c.Admin.OIDC.Grants) != grants {
				t.Errorf("got %v and %+v from:\n%s", err, files, b.File(name))
			}
		}
	}
	want("", 1)
	if !slices.ContainsFunc(b.Notes, func(n Note) bool { return n.Field == oidcSecretFile }) {
		t.Errorf("no note asks for the secret: %v", b.Notes)
	}

	b.put(oidcSecretFile, modeSecret, []byte(clientSecret))
	if !b.Unrendered() {
		t.Error("the new secret needs no render")
	}
	b.put(edited, modeOpen, append([]byte("log_level = 'warn'\n"), b.File(edited)...))
	b = withProviderFiles(t, s, b)
	want(strings.TrimSpace(clientSecret), 1)

	s.Settings = nil
	b = render(t, s, Options{Keep: b})
	want("", 0)
	if b.File(oidcSecretFile) == nil || b.File("nodes/b/"+oidcSecretFile) != nil {
		t.Error("without a provider, the bundle must keep the secret, and the nodes must not get it")
	}

	b.put(oidcSecretFile, modeSecret, []byte("\n"))
	if _, err := Render(s, Options{Keep: b}); err == nil {
		t.Error("an empty secret was accepted")
	}
}

func TestWrongSettingsOfTheProviderAreReportedOnceAtTheirField(t *testing.T) {
	for _, c := range []struct{ old, new, field string }{
		{`client_id = "ticketing"`, "", "settings.admin.oidc.client_id"},
		{"https://id", "http://id", "settings.admin.oidc.issuer"},
		{`"viewer"`, `"root"`, "settings.admin.oidc.grant[0].role"},
		{`"oidc-secret"`, `"s3cret"`, "settings.admin.oidc.client_secret_file"},
		{`client_secret_file = "oidc-secret"`, `client_secret = "s3cret"`, "settings.admin.oidc.client_secret"},
	} {
		s := specWithProvider(t, TargetSystemd, strings.Replace(oidcSettings, c.old, c.new, 1))
		_, err := s.Check()
		faults, _ := err.(Faults)
		if len(faults) != 1 || faults[0].Field != c.field || strings.Contains(fmt.Sprint(err), "s3cret") {
			t.Errorf("%s: got %v", c.field, err)
		}
	}
}

func TestTheGuideListsTheRedirectURLs(t *testing.T) {
	s := specWithProvider(t, TargetSystemd, oidcSettings)
	guide := string(render(t, s, Options{}).File("README.md"))
	for _, console := range []string{"https://locks.example.com", s.withDefaults().Console()} {
		if !strings.Contains(guide, "    "+console+"/signin/callback\n") {
			t.Errorf("the guide lacks the redirect URL of %s:\n%s", console, guide)
		}
	}
	if got := strings.Count(guide, "/signin/callback"); got != len(s.Nodes)+1 {
		t.Errorf("got %d redirect URLs, want one for each node and the public one", got)
	}
}
