package deploy

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// emptyPKCS7 is a PKCS #7 container without content.
const emptyPKCS7 = "\x30\x0b\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"

func indented(text string) string { return "  " + strings.ReplaceAll(text, "\n", "\n  ") + "\n" }

func withoutLastLine(text string) string {
	return strings.TrimSuffix(text, "-----END CERTIFICATE-----\n")
}

// caPlaces are the places for CA certificates. Each one's function renders a text, and returns what is trusted.
func caPlaces(t *testing.T) map[string]func(text string) ([]byte, error) {
	s := specOf("a")
	first := render(t, s, Options{})
	inSpec := func(file string, set func(*Spec, string)) func(string) ([]byte, error) {
		return func(text string) ([]byte, error) {
			changed := s
			set(&changed, text)
			b, err := Render(changed, Options{Keep: first, Now: testTime})
			if err == nil && b.Unrendered() {
				t.Errorf("%s: the bundle needs another render", file)
			}
			return bytes.ReplaceAll(b.File(file), []byte(`\n`), []byte("\n")), err
		}
	}
	return map[string]func(string) ([]byte, error){
		outboundCAField: inSpec("nodes/a/"+outbound.File, func(s *Spec, ca string) { s.Outbound = &Outbound{CA: ca} }),
		consoleCAField:  inSpec("monitoring/ca.pem", func(s *Spec, ca string) { s.ConsoleTLS = &ConsoleTLS{CA: ca} }),
		clientCAField: inSpec("clients/web/ca.pem", func(s *Spec, ca string) {
			s.ClientTLS = ClientTLS{Mode: TLSOwn, CA: ca}
		}),
		oidcCAFile: func(text string) ([]byte, error) {
			b, err := Render(s, Options{Keep: first.with(oidcCAFile, []byte(text)), Now: testTime})
			return onlyCertificates(b.text(oidcCAFile)), err
		},
	}
}

func TestNoPastedCertificateIsLostSilently(t *testing.T) {
	company := newCompany(t)
	a, b, c := string(company.root), string(company.intermediate), string(newCompany(t).root)
	cut := strings.TrimSpace
	for place, trustedAfter := range caPlaces(t) {
		for _, test := range []struct{ name, text, fault string }{
			{"indented", a + indented(b) + c, ""},
			{"joined", cut(a) + cut(b) + c, ""},
			{"joined with remarks", cut(a) + "Bag Attributes\n" + cut(b) + "\ufeff" + c, ""},
			{"no last line", a + withoutLastLine(b) + c, "block 2 lacks its last line"},
			{"cut off", a + b + withoutLastLine(c), "block 3 lacks its last line"},
			{"no first line", a + strings.SplitN(b, "\n", 2)[1] + c, "block 2 lacks its first line"},
			{"one line", a + strings.ReplaceAll(b, "\n", " ") + "\n" + c, "block 2 is damaged"},
			{"other dashes", a + strings.ReplaceAll(b, "-----", "—") + c, "block 2 is damaged"},
			{"PKCS #7", a + string(encodeBlock("PKCS7", []byte(emptyPKCS7))), "openssl pkcs7"},
			{"PKCS #7 from Windows", string(encodeBlock(certs.Block, []byte(emptyPKCS7))), "openssl pkcs7"},
			{"with trust settings", a + strings.ReplaceAll(b, "CERTIFICATE", "TRUSTED CERTIFICATE"), "openssl x509"},
		} {
			trusted, err := trustedAfter(test.text)
			isWhole := err == nil && bytes.Contains(trusted, []byte(a+b+c))
			isExplained := strings.Contains(fmt.Sprint(err), test.fault) && strings.Contains(fmt.Sprint(err), place)
			if test.fault == "" && !isWhole || test.fault != "" && !isExplained {
				t.Errorf("%s in %s: got the error %v and:\n%s", test.name, place, err, trusted)
			}
		}
	}
}

func TestACompleteCAGetsNoNote(t *testing.T) {
	s := specOf("a")
	s.Outbound = &Outbound{CA: string(newCompany(t).root)}
	again := render(t, s, Options{Keep: render(t, s, Options{})})
	if strings.Contains(fmt.Sprint(again.Notes), "ignored") {
		t.Errorf("got %v", again.Notes)
	}
}

func TestMistakesThatABundleAlreadyHasDoNotBlockARevocation(t *testing.T) {
	company := newCompany(t)
	root, other := string(company.root), string(company.intermediate)
	for note, section := range map[string]Outbound{
		"lacks its last line":    {CA: root + withoutLastLine(other)},
		"remove any indentation": {CA: root + indented(other)},
		"range of addresses":     {CA: root, NoProxy: []string{"10.0.0.1-10.0.0.9"}},
	} {
		s := specOf("a")
		s.Outbound = &Outbound{CA: root}
		before := render(t, s, Options{})
		m, _ := parseManifest(before.File(manifestFile))
		m.Cluster.Outbound, s.Outbound = &section, &section
		earlier, err := json.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}

		s.Clients = s.Clients[:1]
		b := render(t, s, Options{Keep: before.with(manifestFile, earlier)})
		const file = "nodes/a/" + outbound.File
		trustsMore := bytes.Count(b.File(file), []byte("BEGIN")) > 1
		if !strings.Contains(fmt.Sprint(b.Notes), note) || trustsMore {
			t.Errorf("%s: got the notes %v and %s", note, b.Notes, b.File(file))
		}
		if pulled := withoutKeys(t, b); !bytes.Equal(pulled.File(file), b.File(file)) {
			t.Errorf("%s: a pull has %s", note, pulled.File(file))
		}
	}
}

func TestARenderNeverWritesASpecThatIsTooLargeToRead(t *testing.T) {
	s := specOf("a")
	root := string(newCompany(t).root)
	s.Outbound = &Outbound{CA: strings.Repeat(root, 100)}
	text, _ := s.Format()
	s.Outbound.CA += strings.Repeat("x", MaxSpec-len(text))
	text, _ = s.Format()
	if _, err := ParseSpec(text); err != nil {
		t.Fatal(err)
	}
	_, errRender := Render(s, Options{})
	_, errParse := ParseSpec(append(text, root...))
	for _, err := range []error{errRender, errParse} {
		if !strings.Contains(fmt.Sprint(err), "only your company's") {
			t.Errorf("got %v", err)
		}
	}
}

func TestPastedProxySettingsWorkOrAreExplained(t *testing.T) {
	base, _ := specOf("a").Format()
	for line, want := range map[string]string{
		`proxy = "http://me:s3cret#1@proxy:3128"`: "file proxy-password",
		`proxy = "http://me:s3cret%@proxy:3128"`:  "file proxy-password",
		`proxy = "me:1/s3cret@proxy:3128"`:        "file proxy-password",
		`proxy = 'http://CORP\me@proxy:3128'`:     `"http://CORP%5Cme@proxy:3128"`,
		`proxy = "http://CORP\me@proxy:3128"`:     "in single quotes",
		`proxy = "http://CORP\user@proxy:3128"`:   "in single quotes",
		`proxy = "http://CORP\nick@proxy:3128"`:   "DOMAIN%5Cuser",
		`proxy = "http://CORP/me@proxy:3128"`:     "percent-encode",
		`proxy = "socks5://proxy"`:                "use a URL such as",
		`no_proxy = "a, b"`:                       "in quotes of its own",
		`no_proxy = ["a,b"]`:                      "list each separately",
		`no_proxy = ["10.0.0.1-10.0.0.9"]`:        "range of addresses",
		`no_proxy = ["10.0.0.1-9"]`:               "range of addresses",
		`no_proxy = ["10-0-0-1.example.com"]`:     `"10-0-0-1.example.com"`,
	} {
		var b *Bundle
		s, err := ParseSpec([]byte("outbound." + line + "\n" + string(base)))
		if err == nil {
			b, err = Render(s, Options{})
		}
		got := fmt.Sprint(string(b.File("nodes/a/"+outbound.File)), err)
		if !strings.Contains(got, want) || strings.Contains(got, "s3cret") || strings.Contains(got, "PAC") {
			t.Errorf("%s: got %s, want %q", line, got, want)
		}
	}
}

func TestPastedMailSettingsWorkOrAreExplained(t *testing.T) {
	b := render(t, specOf("a"), Options{})
	r := Receiver{
		Name: "ops", Format: config.FormatEmail, URL: "localhost:25",
		From: "locks@example.com ", To: []string{"a@example.com;", "b@example.com; c@example.com", ""},
	}
	if _, err := AddReceiver(b, r, Options{}); !strings.Contains(fmt.Sprint(err), "smtp://localhost:25") {
		t.Errorf("without a scheme: got %v", err)
	}
	r.URL = "smtp://localhost:25"
	if _, err := AddReceiver(b, r, Options{}); err != nil {
		t.Error(err)
	}
	want := []any{"a@example.com", "b@example.com", "c@example.com"}
	if got := r.table(); !slices.Equal(got["to"].([]any), want) || got["from"] != "locks@example.com" {
		t.Errorf("got %v", got)
	}
}

func TestADamagedIntermediateIsNotReportedAsMissing(t *testing.T) {
	ca, s := newCompany(t), specOf("a", TargetSystemd)
	s.ConsoleTLS = &ConsoleTLS{CA: string(ca.root)}
	chain := []byte(withoutLastLine(string(ca.intermediate)))
	provided := ca.provide(t, render(t, s, Options{}), adminCert, leaf{hosts: s.Nodes[0].Hosts}, chain)
	b := render(t, s, Options{Keep: provided})
	if !hasOnly(b.Notes, "block 2 lacks its last line") {
		t.Errorf("got %v", b.Notes)
	}
}

func TestAnUntidyCAFileOfAProviderBlocksNoRevocation(t *testing.T) {
	t.Parallel()
	b := render(t, specOf("a"), Options{})
	tidy := b.File(caFile(ServiceCA, ""))
	joined := slices.Concat(bytes.TrimSpace(tidy), b.File(caFile(ClusterCA, "")))
	before, errBefore := b.with(oidcCAFile, joined).fixedParts()
	after, errAfter := b.with(oidcCAFile, input.CleanPEM(joined)).fixedParts()
	if errBefore != nil || errAfter != nil || before[oidcCAFile] != after[oidcCAFile] {
		t.Errorf("tidying the file counts as a change: %v, %v", errBefore, errAfter)
	}

	unreadable := bytes.ReplaceAll(encodeBlock("CERTIFICATE", []byte("not one")), []byte("\n"), []byte("\n  "))
	m := maker{out: b.with(oidcCAFile, slices.Concat(tidy, []byte("  "), unreadable))}
	if err := m.manifest("test"); err != nil {
		t.Errorf("a block that the nodes skip fails the manifest: %v", err)
	}
}
