package deploy

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

const describedAt = "nodes/a/" + description.File

// nextDay has the options for a change after testTime.
var nextDay = Options{Now: testTime.Add(day)}

// teamSpec has the admins alice and bob.
func teamSpec(target string) Spec {
	s := specOf("ab", target)
	s.Admins = append(s.Admins, Admin{Name: "bob", Role: "admin"})
	return s
}

// bundleOf returns a function that takes the bundle out of a change.
func bundleOf(t *testing.T) func(Change, error) *Bundle {
	return func(c Change, err error) *Bundle {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return c.Bundle
	}
}

func pull(t *testing.T, local, applied *Bundle) *Bundle {
	t.Helper()
	b, err := Pull(local, applied.File(describedAt), PullOptions{Now: nextDay.Now})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// pullInto pulls into a directory, and returns what that contains afterward.
func pullInto(t *testing.T, dir string, applied *Bundle) *Bundle {
	t.Helper()
	b, err := Load(dir)
	if err == nil {
		err = pull(t, b, applied).Write(dir)
	}
	if err == nil {
		b, err = Load(dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func descriptionOf(t *testing.T, b *Bundle) description.Description {
	t.Helper()
	d, err := description.Parse(b.File(describedAt))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func wantSetAside(t *testing.T, before, after *Bundle, names ...string) {
	t.Helper()
	for _, name := range names {
		isCopy := func(f File) bool {
			return strings.HasPrefix(f.Path, asideDir) && bytes.Equal(f.Data, before.File(name))
		}
		if !slices.ContainsFunc(after.Files, isCopy) || bytes.Equal(after.File(name), before.File(name)) {
			t.Errorf("%s was not set aside", name)
		}
	}
}

func TestDescriptionsHaveNoKeysOrAdminTokens(t *testing.T) {
	t.Parallel()
	company := render(t, specOf("a"), Options{})
	key := company.File("nodes/a/" + serverKey)
	for _, target := range append(Targets(), "") {
		s := teamSpec(target)
		s.ClientTLS = ClientTLS{Mode: TLSOwn, ClientCertificates: true}
		b := render(t, s, Options{WebhookURL: "https://hooks.example.com/secret"})
		b = b.with("nodes/a/"+serverCert, slices.Concat(company.File("nodes/a/"+serverCert), key)).with("nodes/a/"+serverKey, key)
		b = b.with(SpecFile, slices.Concat([]byte("# "), b.File("admins/bob/admin-token"), b.File(SpecFile)))
		b = bundleOf(t)(RotateCA(b, ClusterCA, CABegin, nextDay))
		if target == TargetKubernetes {
			if b.File(describedAt) != nil {
				t.Error("pods have a description")
			}
			continue
		}

		text := fmt.Sprint(descriptionOf(t, b))
		secrets := []string{"PRIVATE KEY", "#!/", "[Service]"}
		for _, f := range b.Files {
			lines := strings.Split(string(f.Data), "\n")
			switch {
			case strings.HasSuffix(f.Path, keySuffix):
				secrets = append(secrets, lines[1])
			case strings.HasPrefix(lines[0], adminTokenPrefix):
				secrets = append(secrets, lines[0])
			}
		}
		for _, secret := range secrets {
			if strings.Contains(text, secret) {
				t.Errorf("target %q: the description contains %s", target, secret)
			}
		}
		if len(secrets) < 15 || !strings.Contains(text, string(b.File("clients/web/token"))) {
			t.Errorf("target %q: the search proves nothing", target)
		}
	}
}

func TestPullRecreatesEverythingButKeysAndAdminTokens(t *testing.T) {
	t.Parallel()
	for _, target := range []string{"", TargetSystemd, TargetDeb, TargetAppliance, TargetCompose} {
		b := render(t, teamSpec(target), Options{WebhookURL: "https://hooks.example.com/secret"})
		for name, edit := range map[string]string{SpecFile: "# a comment\n", "nodes/b/ticketing.toml": "max_waiters = 7\n"} {
			b = b.with(name, append([]byte(edit), b.File(name)...))
		}
		b = bundleOf(t)(RotateToken(b, "web", Options{Now: testTime}))
		pulled := pull(t, nil, b)
		for _, f := range b.Files {
			hasKeys := isPrivate(f.Path) || path.Base(f.Path) == volumeFile || path.Base(f.Path) == cloudInitFile
			if hasKeys {
				f.Data = nil
			}
			if f.Path != manifestFile && !bytes.Equal(f.Data, pulled.File(f.Path)) {
				t.Errorf("target %q: %s differs", target, f.Path)
			}
		}
		again := render(t, *pulled.renderedSpec(), Options{Keep: pulled})
		if list := Diff(pulled, again); list != nil || pulled.Unrendered() {
			t.Errorf("target %q: a render changes %v", target, list)
		}
		if r := verify(t, writeBundle(t, pulled), testTime); r.Faults != nil {
			t.Errorf("target %q: %v", target, r.Faults)
		}
	}
}

func TestEveryFileThatAdminsAddIsDescribed(t *testing.T) {
	s := teamSpec("")
	for _, f := range s.addedFiles() {
		if !isDescribed(f.name) {
			t.Errorf("a pull would lose %s", f.name)
		}
	}
}

func TestPullTakesNoScriptFromTheCluster(t *testing.T) {
	t.Parallel()
	const script, unit = "nodes/a/install.sh", "nodes/a/ticketing.service"
	first := render(t, teamSpec(TargetSystemd), Options{})
	theirs := bundleOf(t)(RemoveClient(first.with(script, []byte("theirs")), "web", nextDay))
	pulled := pull(t, first.with(unit, []byte("mine")), theirs)
	if !bytes.Equal(pulled.File(script), first.File(script)) || string(pulled.File(unit)) != "mine" {
		t.Error("the pull took a colleague's script, or lost a local edit")
	}

	for _, name := range []string{
		script, unit, composeOverride, manifestFile, "nodes/a/ticketing.env", "nodes/../tokens", "../webhook-url",
		"nodes/a/" + nodeKey, "admins/bob/admin-token", ".git/hooks/pre-commit", SpecFile,
	} {
		d := descriptionOf(t, theirs)
		d.Files[name] = strings.Replace(d.Files[SpecFile], "'orders'", "'$(id)'", 1)
		data, _ := d.Encode()
		if _, err := Pull(first, data, PullOptions{}); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}

func TestPullSetsAsideWhatARenderWouldRevive(t *testing.T) {
	t.Parallel()
	const token = "admins/bob/admin-token"
	first := render(t, teamSpec(TargetSystemd), Options{})
	rotated := bundleOf(t)(RotateToken(first, "bob", nextDay))
	rotated = bundleOf(t)(RotateToken(rotated, metricsUser, nextDay))

	whole := pullInto(t, writeBundle(t, first), rotated)
	wantSetAside(t, first, whole, token, metricsToken, "admins/bob/operator-key.pem")
	if !whole.HasCAKeys() || whole.File("admins/alice/admin-token") == nil || whole.File("nodes/a/"+nodeKey) == nil {
		t.Error("the pull removed valid secrets")
	}

	dir := writeBundle(t, pull(t, nil, first)) // its manifest doesn't list the token
	if err := os.WriteFile(filepath.Join(dir, token), first.File(token), 0o600); err != nil {
		t.Fatal(err)
	}
	copied := pullInto(t, dir, rotated)
	wantSetAside(t, first, copied, token)

	for _, b := range []*Bundle{whole, copied} {
		next := bundleOf(t)(RemoveClient(b, "web", nextDay))
		if got := Summarize(rotated, next); !slices.Equal(got, []string{"REVOKE   client token web"}) {
			t.Errorf("got the changes %q", got)
		}
	}
}

func TestPullNeitherMergesNorGoesBack(t *testing.T) {
	t.Parallel()
	first := render(t, teamSpec(TargetSystemd), Options{})
	mine := bundleOf(t)(AddClient(first, Client{"mine"}, nil, nextDay))
	if pull(t, mine, first) != mine {
		t.Error("an older description changed the bundle")
	}

	s := teamSpec(TargetSystemd)
	s.CertificateDays = 90 // no file of a node shows it
	theirs := render(t, s, Options{Keep: first})
	pulled := pullInto(t, writeBundle(t, mine), theirs)
	wantSetAside(t, mine, pulled, SpecFile, "clients/mine/token")
	if got := Summarize(mine, pulled); !slices.Equal(got, []string{"REVOKE   client token mine", "add      certificate_days = 90"}) {
		t.Errorf("got the changes %q", got)
	}
	if _, err := UpdateFromCopy(pulled, teamSpec(TargetSystemd), nextDay); err == nil {
		t.Error("an outdated copy of cluster.toml undid the pull")
	}
	if _, err := Pull(render(t, s, Options{}), theirs.File(describedAt), PullOptions{}); err == nil {
		t.Error("the pull replaced another cluster's bundle")
	}
}

func TestPullShowsAccessThatClusterTOMLLacks(t *testing.T) {
	t.Parallel()
	first := render(t, teamSpec(""), Options{})
	theirs := first.with("nodes/a/tokens", []byte("a-secret-without-a-name\n"))
	theirs = theirs.with("nodes/a/admin-credentials", fmt.Appendf(nil, "[[credential]]\nname='eve'\nrole='admin'\nhash=%q", hashOf("x")))
	theirs = bundleOf(t)(RotateCA(theirs, ClusterCA, CABegin, nextDay))
	want := []string{"add      admin token eve (role admin)", "add      client tokens without a name", "add      file ca/cluster-ca-next.pem"}
	if got := Summarize(first, pull(t, first, theirs)); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestPullAfterAColleagueReplacedCertificates(t *testing.T) {
	t.Parallel()
	const ownKey = "admins/bob/operator-key.pem"
	first := bundleOf(t)(RotateCA(render(t, teamSpec(TargetAppliance), Options{}), ClusterCA, CABegin, nextDay))
	switched := bundleOf(t)(RotateCA(first, ClusterCA, CASwitch, nextDay))
	pulled := pull(t, first, switched)
	wantSetAside(t, first, pulled, "nodes/a/"+nodeKey, "ca/cluster-ca-key.pem")
	if !bytes.Equal(pulled.File(ownKey), first.File(ownKey)) || !strings.Contains(fmt.Sprint(pulled.Notes), "was renewed") {
		t.Error("the pull dropped an operator certificate that still works")
	}
	for _, name := range []string{"nodes/a/" + nodeCert, "ca/cluster-ca-key.pem"} {
		if !bytes.Equal(pulled.File(name), switched.File(name)) {
			t.Errorf("%s differs from the colleague's", name)
		}
	}
	if _, err := Pull(nil, switched.File(describedAt), PullOptions{Now: testTime.Add(leafTime + 48*time.Hour)}); err != nil {
		t.Errorf("with expired certificates: %v", err)
	}

	mounted := render(t, teamSpec(TargetCompose), Options{})
	renewed := bundleOf(t)(Renew(mounted, nextDay))
	if _, err := Pull(mounted, renewed.File(describedAt), PullOptions{}); err == nil || !strings.Contains(err.Error(), "can't start") {
		t.Errorf("with keys that containers mount: got %v", err)
	}
}

func TestPullReplacesAWithdrawnOperatorKeyWithTheGivenOne(t *testing.T) {
	t.Parallel()
	const cert, key = "admins/bob/operator.pem", "admins/bob/operator-key.pem"
	first := render(t, teamSpec(TargetSystemd), Options{})
	rotated := bundleOf(t)(RotateToken(first, "bob", nextDay))
	o := PullOptions{Now: nextDay.Now, Cert: rotated.File(cert), Key: rotated.File(key)}

	pulled, err := Pull(first, rotated.File(describedAt), o)
	if err != nil || !bytes.Equal(pulled.File(key), o.Key) {
		t.Fatalf("the bundle lacks the new key: %v", err)
	}
	wantSetAside(t, first, pulled, key)

	pulled, err = Pull(pull(t, nil, first), rotated.File(describedAt), o)
	if err != nil || pulled.File(key) != nil {
		t.Errorf("a key that is kept outside the bundle was copied into it: %v", err)
	}
}

func TestSummaryNamesACompanyCAWithoutPrintingIt(t *testing.T) {
	t.Parallel()
	s := teamSpec("")
	first := render(t, s, Options{})
	trusting := func(ca string) *Bundle {
		s.Outbound = &Outbound{CA: string(first.File(caFile(ca, "")))}
		return render(t, s, Options{Keep: first})
	}
	got := Summarize(trusting(ClusterCA), trusting(ServiceCA))
	if !slices.Equal(got, []string{`replace  outbound.ca = ["CN=orders service CA"]`}) {
		t.Errorf("got %q", got)
	}
}

func TestAnOversizedDescriptionDoesNotBlockARevocation(t *testing.T) {
	t.Parallel()
	s := specOf("a")
	s.ClientTLS.ClientCertificates = true
	for i := len(s.Clients); i < maxClients; i++ {
		s.Clients = append(s.Clients, Client{fmt.Sprint("client-", i)})
	}
	if size := len(render(t, s, Options{}).File(describedAt)); size == 0 || size > description.MaxBytes/4 {
		t.Errorf("with the most clients, the description has %d bytes", size)
	}

	b := render(t, specOf("a"), Options{})
	noise := make([]byte, description.MaxBytes)
	rand.Read(noise)
	b = b.with(oidcCAFile, slices.Concat(b.File(caFile(ServiceCA, "")), []byte(base64.StdEncoding.EncodeToString(noise))))
	b = bundleOf(t)(RemoveClient(b, "web", nextDay))
	if b.File(describedAt) != nil || !strings.Contains(fmt.Sprint(b.Notes), "nobody can pull") {
		t.Errorf("got the notes %v", b.Notes)
	}
}

func TestPullKeepsACompanysProxyAndConsoleCertificate(t *testing.T) {
	t.Parallel()
	other := specOf("a")
	other.Name = "company"
	company := render(t, other, Options{})
	ca := string(company.File(caFile(ServiceCA, "")))

	s := teamSpec(TargetAppliance)
	b := render(t, s, Options{}).with("proxy-password", []byte("secret\n"))
	for _, name := range []string{"nodes/a/" + adminCert, "nodes/a/" + adminKey} {
		b = b.with(name, company.File(name))
	}
	s.ConsoleTLS, s.Outbound = &ConsoleTLS{CA: ca}, &Outbound{CA: ca, Proxy: "http://locks@proxy.example.com:3128"}
	b = render(t, s, Options{Keep: b})

	got, _ := render(t, s, Options{Keep: pull(t, nil, b)}).Revision()
	if want, _ := b.Revision(); got.ID != want.ID {
		t.Error("the pulled bundle gives the nodes other files")
	}
}
