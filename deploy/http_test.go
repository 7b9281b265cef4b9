package deploy

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
)

func TestHTTPCanBeTurnedOnInAnExistingBundle(t *testing.T) {
	for target, want := range map[string]struct{ file, text string }{
		TargetSystemd:    {guideFile, "5225, 5227 for clients"},
		TargetCompose:    {"compose.yaml", `"5227:5227"`},
		TargetKubernetes: {"kubernetes/base/cluster.yaml", "[{port: 5225}, {port: 5227}]"},
	} {
		s := specOf("a", target)
		before := render(t, s, Options{})
		s.HTTP = true
		b := render(t, s, Options{Keep: before})
		if !strings.Contains(string(b.File(want.file)), want.text) {
			t.Errorf("%s: %s lacks %s", target, want.file, want.text)
		}
		cfg, _, err := config.Load(config.Sources{File: filepath.Join(writeBundle(t, b), "nodes/a/ticketing.toml")})
		if err != nil || cfg.HTTP.Listen != ":5227" {
			t.Errorf("%s: got %+v, %v", target, cfg.HTTP, err)
		}
		s = s.withDefaults()
		certs, _ := parseCertificates(b.File("nodes/a/" + serverCert))
		if err := certs[0].VerifyHostname(strings.TrimSuffix(strings.TrimPrefix(s.httpURLs()[0], "https://"), ":5227")); err != nil {
			t.Errorf("%s: %v", target, err)
		}
	}
}

func TestHTTPThatCannotWorkIsAFault(t *testing.T) {
	for want, change := range map[string]func(*Spec){
		"need TLS":     func(s *Spec) { s.ClientTLS = ClientTLS{Mode: TLSOff, AllowPlaintext: true} },
		"already used": func(s *Spec) { s.Nodes[0].RaftPort = 5227 },
		"invalid port": func(s *Spec) { s.Nodes[0].ClientPort = 65535 },
		"firewall":     func(s *Spec) { s.Target, s.Nodes[0].HTTPPort = TargetAppliance, 8443 },
		"same ports":   func(s *Spec) { s.Target, s.Nodes[0].HTTPPort = TargetKubernetes, 8443 },
		"http = true":  func(s *Spec) { s.HTTP, s.Settings = false, map[string]any{httpSetting: ":5227"} },
	} {
		s := specOf("abc", TargetSystemd)
		s.HTTP = true
		change(&s)
		if _, err := s.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
