package deploy

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/outbound"
)

func TestTheCompanysCAAndProxyReachTheNodesOfEachTarget(t *testing.T) {
	ca := string(render(t, specOf("a"), Options{}).File("nodes/a/" + clusterCAs))
	caLine := strings.Split(ca, "\n")[1]
	for _, c := range []struct{ target, carrier, want string }{
		{"", "nodes/b/" + outbound.File, "s3cret"},
		{TargetSystemd, "nodes/b/cloud-init.yaml", "s3cret"},
		{TargetDeb, "nodes/b/cloud-init.yaml", caLine},
		{TargetAppliance, "nodes/b/" + volumeFile, caLine},
		{TargetCompose, "nodes/b/" + outbound.File, caLine},
		{TargetKubernetes, baseManifests, "orders-1/" + outbound.File},
	} {
		s := specOf("abc", c.target)
		before := render(t, s, Options{})
		s.Outbound = &Outbound{Proxy: "http://me@proxy.example.com:3128", CA: ca}
		b := render(t, s, Options{Keep: before})
		for _, password := range []string{"first", "s3cret\r\n"} {
			b.put(proxyPasswordFile, modeOpen, []byte(password))
			if !b.Unrendered() {
				t.Errorf("%s: the password %q needs no render", c.target, password)
			}
			b = render(t, s, Options{Keep: b})
		}

		if b.Unrendered() || !strings.Contains(unpacked(t, b, c.carrier), c.want) {
			t.Errorf("%s: the bundle needs another render, or %s lacks %q", c.target, c.carrier, c.want)
		}
		if m, _ := parseManifest(b.File(manifestFile)); m.Format != 6 {
			t.Errorf("%s: got format %d", c.target, m.Format)
		}
		for _, f := range b.Files {
			decidesAccess := strings.HasSuffix(f.Path, ".pem") || strings.HasSuffix(f.Path, "/ticketing.toml")
			if decidesAccess && string(f.Data) != string(before.File(f.Path)) {
				t.Errorf("%s: %s has changed", c.target, f.Path)
			}
			if strings.Contains(f.Masked(), "s3cret") || strings.Contains(string(f.Data), "s3cret") && !f.Secret() {
				t.Errorf("%s: %s shows the password", c.target, f.Path)
			}
		}
	}
}

func TestAPullRecreatesTheOutboundSettings(t *testing.T) {
	s := teamSpec(TargetAppliance)
	b := render(t, s, Options{})
	s.Outbound = &Outbound{Proxy: "me@proxy.example.com:3128", CA: string(b.File("nodes/a/" + clusterCAs))}
	b.put(proxyPasswordFile, modeSecret, []byte("s3cret\r\n"))
	b = render(t, s, Options{Keep: b})
	const name = "nodes/b/" + outbound.File
	if pulled := pull(t, nil, b); string(pulled.File(name)) != string(b.File(name)) || pulled.Unrendered() {
		t.Errorf("the bundle needs a render, or has other settings: %s", pulled.File(name))
	}
}

func TestAnInstallationAddsAndRemovesTheProxy(t *testing.T) {
	s, root := specOf("a", TargetDeb), t.TempDir()
	var b *Bundle
	for _, proxy := range []string{"proxy.example.com:3128", ""} {
		s.Outbound = &Outbound{Proxy: proxy}
		b = render(t, s, Options{Keep: b})
		out, err := run(t, filepath.Join(writeBundle(t, b), "nodes/a"), []string{"DESTDIR=" + root}, "sh", "./install.sh")
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		_, err = os.Stat(filepath.Join(root, "etc/ticketing", outbound.File))
		if (err == nil) != (proxy != "") {
			t.Errorf("with the proxy %q: %v", proxy, err)
		}
	}
}

func TestMistakesInNetworkSettingsAreExplained(t *testing.T) {
	base, err := specOf("a", TargetAppliance).Format()
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		`outbound.proxy = "http://me:s3cret@proxy:3128"`:                    "into the bundle's file proxy-password",
		`outbound.proxy = "http://me:s3cret/@proxy"`:                        "invalid proxy",
		`outbound.proxy = "http://wpad/proxy.pac"`:                          "PAC files",
		`outbound.proxy = "me@proxy:3128"`:                                  "proxy-password: is missing",
		`outbound.ca = "company.pem"`:                                       "paste the certificate's text",
		`outbound.no_proxy = ["a, b"]`:                                      "use one domain",
		`outbound.no_proxy = ["https://a"]`:                                 "use one domain",
		`outbound.no_proxy = [".a", "*.b", "c:80", "::1", "10.0.0.0/8"]`:    "has no effect",
		`dns = "10.0.0.2"`:                                                  "must be a list",
		`gateway = ["10.0.0.1"]`:                                            "must be one text",
		`settings.webhook.heartbeat_url_file = "webhook-outbound-settings"`: "choose another one",
		`metrics = "yes"`:                                                   "must be true or false",
		`certificate_days = "30"`:                                           "must be a whole number",
		`outbound = "proxy:3128"`:                                           "name of a section",
		`dns = ["127.0.0.53"]`:                                              "is the appliance itself",
	} {
		var b *Bundle
		s, err := ParseSpec([]byte(line + "\n" + string(base)))
		if err == nil {
			b, err = Render(s, Options{})
		}
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(b.Notes)
		}
		if !strings.Contains(got, want) || strings.Contains(got, "s3cret") {
			t.Errorf("%s: got %s, want %q", line, got, want)
		}
	}
}
