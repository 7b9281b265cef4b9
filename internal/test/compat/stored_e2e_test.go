//go:build e2e && unix

package compat

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// withFiles runs a test in a copy of the files that a release stored. The time is the day after, so
// their certificates never expire.
func withFiles(t *testing.T, release string, test func(t *testing.T)) {
	dir := t.TempDir()
	execute(t, ".", "tar", "-xpzf", filepath.Join("testdata", release, "stored.tar.gz"), "-C", dir)
	t.Setenv("PATH", filepath.Dir(testenv.Program(t))+string(os.PathListSeparator)+os.Getenv("PATH")) // install.sh merges with it
	t.Chdir(dir)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(must(os.Stat("credentials")).ModTime().AddDate(0, 0, 1)))
		test(t)
	})
}

func eachRelease(t *testing.T, test func(t *testing.T)) { eachOf(t, released.All, test) }

// beforeApply are the releases whose bundles have no revision, and don't remember a copy of cluster.toml.
var beforeApply = []string{released.Preview, released.V0_1, released.V0_2}

// withClientRevision are the releases whose installers record the revision of a client's file.
var withClientRevision = since(released.V0_4)

func eachOf(t *testing.T, some []string, test func(t *testing.T)) {
	for _, release := range some {
		t.Run(release, func(t *testing.T) { withFiles(t, release, test) })
	}
}

func contains(t *testing.T, file, text string, want bool) {
	t.Helper()
	if strings.Contains(read(t, file), text) != want {
		t.Errorf("%s contains %q: %t, want %t", file, text, !want, want)
	}
}

func TestAuditLogsOpenAndContinue(t *testing.T) {
	eachRelease(t, func(t *testing.T) {
		before := read(t, "audit.jsonl")
		log, err := audit.Open("audit.jsonl")
		check(t, err)
		if !slices.ContainsFunc(log.Last(100), func(l audit.Line) bool {
			return l.Reason == "stuck \u26a0\ufe0f e\u0301\u00a0<job>" && l.Outcome == audit.Rejected
		}) {
			t.Errorf("the forced release is missing in %+v", log.Last(100))
		}
		check(t, log.Write(audit.Line{Action: "drain", Outcome: audit.Done}))
		check(t, log.Close())
		after := read(t, "audit.jsonl")
		report, err := audit.Verify(strings.NewReader(after))
		if err != nil || !strings.HasPrefix(after, before) || int(report.Lines) != strings.Count(before, "\n")+1 {
			t.Errorf("%+v, %v:\n%s", report, err, after)
		}
		for i := range strings.Index(before, "\n") {
			changed := []byte(before)
			changed[i] ^= 0x20
			if _, err := audit.Verify(bytes.NewReader(changed)); err == nil {
				t.Errorf("a change of byte %d is not detected", i)
			}
		}
	})
}

func TestCredentialsOpen(t *testing.T) {
	eachRelease(t, func(t *testing.T) {
		var printed struct {
			Token   string
			Expires time.Time
		}
		check(t, json.Unmarshal([]byte(read(t, "credential.json")), &printed))
		list, err := access.ReadFile("credentials")
		check(t, err)
		if c := list[0]; c.Name != "olga" || c.Role != access.Operator || c.Hash != sha256.Sum256([]byte(printed.Token)) || !c.Expires.Equal(printed.Expires) {
			t.Errorf("got %+v", c)
		}
	})
}

func TestInstalledConfigurationOpens(t *testing.T) {
	eachRelease(t, func(t *testing.T) {
		c, warnings, err := config.Load(config.Sources{File: "machine/etc/ticketing/ticketing.toml"})
		if err != nil || c.MaxWaiters != 77 || len(c.ClientTokens) != 3 || c.TLS.ClientCA == "" || c.Cluster.Members[0].Raft != "a.example.com:5226" {
			t.Errorf("%+v, %v, %v", c, warnings, err)
		}
	})
}

func verify(t *testing.T, dir string) {
	t.Helper()
	report, err := deploy.Verify(dir, deploy.VerifyOptions{})
	if err != nil || report.Faults != nil {
		t.Errorf("%s: %v: %v", dir, err, report.Faults)
	}
}

// change changes the bundle in a directory, and verifies the result.
func change(t *testing.T, dir string, how func(*deploy.Bundle, deploy.Options) (deploy.Change, error)) deploy.Change {
	t.Helper()
	c, err := how(must(deploy.Load(dir)), deploy.Options{})
	if err != nil {
		t.Fatalf("%s: %v", dir, err)
	}
	check(t, c.Bundle.Write(dir))
	verify(t, dir)
	return c
}

func render(b *deploy.Bundle, o deploy.Options) (deploy.Change, error) {
	return deploy.Update(b, must(b.Spec()), o)
}

func rotateCA(step deploy.CAStep) func(*deploy.Bundle, deploy.Options) (deploy.Change, error) {
	return func(b *deploy.Bundle, o deploy.Options) (deploy.Change, error) {
		return deploy.RotateCA(b, deploy.ServiceCA, step, o)
	}
}

func TestBundlesKeepTheirSecretsAndCanBeRenewed(t *testing.T) {
	eachRelease(t, func(t *testing.T) {
		for _, manifest := range must(filepath.Glob("*/MANIFEST.json")) {
			dir := filepath.Dir(manifest)
			verify(t, dir)
			before := must(deploy.Load(dir))
			rendered := change(t, dir, render).Bundle
			if again := deploy.Diff(rendered, change(t, dir, render).Bundle); again != nil {
				t.Errorf("%s changes a second time: %v", dir, again)
			}
			renewed := change(t, dir, deploy.Renew).Bundle
			for _, f := range before.Files {
				token := strings.HasSuffix(f.Path, "token")
				if !token && !strings.HasSuffix(f.Path, ".pem") {
					continue
				}
				if !bytes.Equal(rendered.File(f.Path), f.Data) {
					t.Errorf("render changed %s/%s", dir, f.Path)
				}
				isOfCompany := dir == "company" && strings.HasPrefix(f.Path, "nodes/a/tls/admin")
				stays := token || isOfCompany || strings.HasPrefix(f.Path, "ca/") || strings.HasSuffix(f.Path, "ca.pem")
				if bytes.Equal(renewed.File(f.Path), f.Data) != stays {
					t.Errorf("renew kept %s/%s: %t", dir, f.Path, !stays)
				}
			}
		}
		contains(t, "changing/nodes/b/ticketing.toml", "max_waiters = 77", true)
		contains(t, "changing/nodes/b/admin-credentials", "prometheus", false)
		contains(t, "local/nodes/a/admin-credentials", "prometheus", true)
		contains(t, "plain/cluster.toml", "allow_plaintext = true", true)
		contains(t, "provided/cluster.toml", "mode = 'provided'", true)
	})
}

func TestBegunRotationsFinish(t *testing.T) {
	eachRelease(t, func(t *testing.T) {
		before, nextCA := read(t, "changing/nodes/a/tokens"), read(t, "changing/ca/service-ca-next.pem")
		_, next, ok := strings.Cut(before, "\nweb.new ")
		if !ok {
			_, next, _ = strings.Cut(before, "\nweb ")
		}
		next, _, _ = strings.Cut(next, "\n")
		change(t, "changing", rotateCA(deploy.CASwitch))
		change(t, "changing", rotateCA(deploy.CAFinish))
		contains(t, "changing/ca/service-ca.pem", nextCA, true)
		contains(t, "changing/nodes/a/tokens", "\nweb.", true)
		change(t, "changing", func(b *deploy.Bundle, o deploy.Options) (deploy.Change, error) {
			return deploy.FinishToken(b, "web", o)
		})
		install(t)
		contains(t, "changing/clients/web/token", next, true)
		contains(t, "machine/etc/ticketing/tokens", "\nweb "+next+"\n", true)
		contains(t, "machine/etc/ticketing/tokens", "\nweb.", false)
	})
}

// install runs today's install.sh on the machine that the release's script has set up.
func install(t *testing.T) {
	execute(t, ".", "env", "DESTDIR="+must(filepath.Abs("machine")), "changing/nodes/a/install.sh", "--replace-keys")
}

func TestOneLastInstallationMovesABundleToApply(t *testing.T) {
	eachOf(t, beforeApply, func(t *testing.T) {
		const installed = "machine/etc/ticketing/ticketing.toml"
		key := read(t, "machine/etc/ticketing/tls/node-key.pem")
		c := change(t, "changing", render)
		if c.StartsWithApply() || !strings.Contains(c.Steps[0], "generate installer") {
			t.Errorf("got the steps %q", c.Steps)
		}
		check(t, os.WriteFile("install.sh", must(c.Bundle.NodeInstaller("a", nil)), 0o600))
		execute(t, ".", "env", "DESTDIR="+must(filepath.Abs("machine")), "sh", "install.sh", "--replace-keys")

		loaded, _, err := config.Load(config.Sources{File: installed})
		if err != nil || !loaded.Cluster.AllowApply || loaded.MaxWaiters != 77 || read(t, "machine/etc/ticketing/tls/node-key.pem") != key {
			t.Errorf("got %+v, %v", loaded.Cluster, err)
		}
		next := change(t, "changing", deploy.Renew)
		onNode := must(revision.Parse([]byte(read(t, "machine/etc/ticketing/"+revision.File))))
		if !next.StartsWithApply() || !must(next.Bundle.Revision()).Descends(onNode) {
			t.Errorf("got the steps %q, and the revision %v on the node", next.Steps, onNode)
		}
	})
}

// The configuration was edited both in the bundle and on the machine.
func TestEditedConfigurationsAllowApplyToo(t *testing.T) {
	withFiles(t, released.V0_2, func(t *testing.T) {
		for _, file := range []string{"changing/nodes/a/ticketing.toml", "machine/etc/ticketing/ticketing.toml"} {
			check(t, os.WriteFile(file, []byte("# "+file+"\nlog_level = 'debug'\n"+read(t, file)), 0o644))
		}
		change(t, "changing", render)
		install(t)
		for _, text := range []string{"# machine", "allow_apply = true"} {
			contains(t, "machine/etc/ticketing/ticketing.toml", text, true)
		}
	})
}

func TestEditedInstallationsGetNewSettingsAndKeepTheirEdits(t *testing.T) {
	eachRelease(t, func(t *testing.T) {
		const etc = "machine/etc/ticketing/"
		check(t, os.WriteFile(etc+"ticketing.toml", []byte("log_level = 'debug'\n"+read(t, etc+"ticketing.toml")), 0o644))
		check(t, os.WriteFile(etc+"tokens", []byte(read(t, etc+"tokens")+"mine 0123456789abcdef\n"), 0o640))
		edited := strings.Replace(read(t, "changing/cluster.toml"), "max_waiters = 77", "max_waiters = 78", 1)
		check(t, os.WriteFile("changing/cluster.toml", []byte(edited), 0o644))
		change(t, "changing", render)

		// An installer that has left no copy can't tell an edit from a revoked entry.
		keptIn := func(name string) string {
			if _, err := os.Stat(etc + ".installed/" + name); err != nil {
				return etc + ".installed/" + name + ".replaced"
			}
			return etc + name
		}
		settings, tokens := keptIn("ticketing.toml"), keptIn("tokens")
		install(t)
		contains(t, settings, "log_level = 'debug'", true)
		contains(t, tokens, "\nmine ", true)
		c, _, err := config.Load(config.Sources{File: etc + "ticketing.toml"})
		if err != nil || c.MaxWaiters != 78 || len(c.ClientTokens) < 3 || !c.Cluster.AllowApply {
			t.Errorf("got %+v, %v", c, err)
		}
	})
}

func TestAnOutdatedCopyKeepsTheClientsOfAnOldBundle(t *testing.T) {
	eachOf(t, beforeApply, func(t *testing.T) {
		b := must(deploy.Load("changing"))
		s := must(b.Spec())
		if _, err := deploy.UpdateFromCopy(b, s, deploy.Options{}); err != nil {
			t.Errorf("a current copy: %v", err)
		}
		s.Clients = s.Clients[:1]
		if _, err := deploy.UpdateFromCopy(b, s, deploy.Options{}); err == nil || !strings.Contains(err.Error(), "is missing here") {
			t.Errorf("an outdated copy: got %v", err)
		}
	})
}

func TestRemovedClientsAndUsersLoseTheirAccess(t *testing.T) {
	eachRelease(t, func(t *testing.T) {
		edited := strings.NewReplacer("'web'", "'shop'", "'viktor'", "'vera'").Replace(read(t, "changing/cluster.toml"))
		check(t, os.WriteFile("changing/cluster.toml", []byte(edited), 0o644))
		change(t, "changing", render)
		install(t)
		contains(t, "machine/etc/ticketing/tokens", "\nweb", false)
		contains(t, "machine/etc/ticketing/tokens", "\nbatch ", true)
		contains(t, "machine/etc/ticketing/admin-credentials", "'viktor'", false)
		contains(t, "machine/etc/ticketing/admin-credentials", "'alice'", true)
	})
}

func TestManifestOfANewerProgramIsNotOverwritten(t *testing.T) {
	eachRelease(t, func(t *testing.T) {
		newer := strings.Replace(read(t, "local/MANIFEST.json"), `"format": `, `"format": 9`, 1)
		check(t, os.WriteFile("local/MANIFEST.json", []byte(newer), 0o644))
		if _, err := deploy.Renew(must(deploy.Load("local")), deploy.Options{}); err == nil || !strings.Contains(err.Error(), "unsupported format") {
			t.Errorf("got %v", err)
		}
	})
}

func TestBundlesOfFormat2KeepWhatItAdds(t *testing.T) {
	withFiles(t, released.V0_2, func(t *testing.T) {
		contains(t, "shrunk/MANIFEST.json", `"format": 2`, true)
		change(t, "shrunk", deploy.Renew)
		var manifest struct {
			Removed []string `json:"removed_nodes"`
		}
		check(t, json.Unmarshal([]byte(read(t, "shrunk/MANIFEST.json")), &manifest))
		if !slices.Equal(manifest.Removed, []string{"b"}) {
			t.Errorf("got the removed nodes %q, want b", manifest.Removed)
		}

		change(t, "services", render)
		change(t, "services", deploy.Renew)
		contains(t, "services/nodes/a/appliance.iso", "ntp.example.com", true)
		contains(t, "services/nodes/a/appliance.iso", "tcp://logs.example.com:514", true)
		contains(t, "services/nodes/a/ticketing.toml", ":5227", true)
		contains(t, "services/nodes/a/ticketing.toml", "web/", true)
	})
}

func TestBundlesOfFormat3KeepWhatItAdds(t *testing.T) {
	withFiles(t, released.V0_3, func(t *testing.T) {
		contains(t, "edited/MANIFEST.json", `"format": 3`, true)
		before := must(revision.Parse([]byte(read(t, "edited/nodes/a/"+revision.File))))
		if before.Number != 2 || len(before.Ancestors) != 1 || before.Withdrawn.Through("eve").IsZero() {
			t.Errorf("got the revision %+v", before)
		}

		// The copy lacks only what was changed in the bundle since, so it doesn't bring eve back.
		outdated := must(deploy.ParseSpec([]byte(read(t, "edited.toml"))))
		if _, err := deploy.UpdateFromCopy(must(deploy.Load("edited")), outdated, deploy.Options{}); err == nil {
			t.Error("an outdated copy of cluster.toml was accepted")
		}

		renewed := change(t, "edited", deploy.Renew)
		after := must(renewed.Bundle.Revision())
		if !renewed.StartsWithApply() || !after.Descends(before) || !slices.Equal(after.Withdrawn, before.Withdrawn) {
			t.Errorf("got the steps %q, and the revision %+v after %+v", renewed.Steps, after, before)
		}
		// The edit stays, or is saved beside the file if today's text differs from the release's.
		versions := must(filepath.Glob("edited/nodes/a/ticketing.service*"))
		if !slices.ContainsFunc(versions, func(file string) bool { return strings.Contains(read(t, file), "# by hand") }) {
			t.Errorf("none of %q has the operator's edit", versions)
		}

		installed := must(revision.Parse([]byte(read(t, "machine/etc/ticketing/"+revision.File))))
		if next := must(change(t, "changing", deploy.Renew).Bundle.Revision()); !next.Descends(installed) {
			t.Errorf("the revision %v doesn't descend from the installed %v", next, installed)
		}
	})
}

// hasFormat checks the format of a bundle that the subtest's release wrote. Up to 0.10.0, that is the lowest format
// with the bundle's features. Later releases always write format 6.
func hasFormat(t *testing.T, dir string, lowest int) {
	t.Helper()
	format := lowest
	if slices.Contains(since(released.V0_11), filepath.Base(t.Name())) {
		format = 6
	}
	contains(t, dir+"/MANIFEST.json", fmt.Sprint(`"format": `, format), true)
}

func TestBundlesOfFormat4KeepWhatItAdds(t *testing.T) {
	eachOf(t, since(released.V0_5), func(t *testing.T) {
		// Only the manifest knows that the name in the edited file was once that of a node.
		hasFormat(t, "stale", 4)
		warnings := change(t, "stale", render).Bundle.Warnings
		if got := fmt.Sprint(warnings); !strings.Contains(got, "it still has the name a.example.com") {
			t.Errorf("got the warnings %s", got)
		}

		overlay := read(t, "overlaid/kustomization.yaml")
		renewed := change(t, "overlaid", deploy.Renew).Bundle
		if got := read(t, "overlaid/kustomization.yaml"); got != overlay || renewed.Warnings != nil {
			t.Errorf("got the warnings %v, and the overlay:\n%s", renewed.Warnings, got)
		}
		contains(t, "overlaid/kustomization.yaml", "team: storage", true)
	})
}

func TestBundlesOfFormat5KeepWhatItAdds(t *testing.T) {
	eachOf(t, since(released.V0_7), func(t *testing.T) {
		for _, dir := range []string{"networked", "traced"} {
			hasFormat(t, dir, 5)
			change(t, dir, render)
			change(t, dir, deploy.Renew)
		}
		for _, text := range []string{"Gateway=192.0.2.1", "DNS=192.0.2.2", "corp.example.com"} {
			contains(t, "networked/nodes/a/appliance.iso", text, true)
		}
		contains(t, "traced/otlp-headers", "x-api-key=only-for-this-test", true)
		contains(t, "traced/nodes/a/otlp-headers", "x-api-key=only-for-this-test", true)
	})
}

func TestBundlesOfFormat6KeepWhatItAdds(t *testing.T) {
	eachOf(t, since(released.V0_8), func(t *testing.T) {
		const node = "company/nodes/a/"
		contains(t, "company/MANIFEST.json", `"format": 6`, true)
		certificate, outbound := read(t, node+"tls/admin.pem"), read(t, node+"webhook-outbound-settings")
		change(t, "company", render)
		renewed := change(t, "company", deploy.Renew).Bundle

		contains(t, node+"tls/admin.pem", certificate, true)
		contains(t, node+"ticketing.toml", "cert = 'tls/admin.pem'", true)
		contains(t, "company/admins/alice/ca.pem", read(t, "corp.pem"), true)
		contains(t, "company/proxy-password", "only-for-this-test", true)
		var got, want object
		check(t, json.Unmarshal([]byte(read(t, node+"webhook-outbound-settings")), &got))
		check(t, json.Unmarshal([]byte(outbound), &want))
		if !released.Includes(got, want) || got["proxy_password"] != "only-for-this-test" {
			t.Errorf("got the outbound settings %v, want %v", got, want)
		}
		if !must(renewed.Spec()).ConsoleChanges {
			t.Error("the console can no longer make changes")
		}
	})
}

// The machine has the client's file from after a rotation of its token, and the bundle "outdated" is from before that.
func TestClientsKeepTheirRecordedRevision(t *testing.T) {
	eachOf(t, withClientRevision, func(t *testing.T) {
		installFrom := func(bundle string) (string, error) {
			installer := exec.Command("env", "DESTDIR="+must(filepath.Abs("machine")), "sh")
			installer.Stdin = bytes.NewReader(must(change(t, bundle, render).Bundle.ClientInstaller("web", "", nil)))
			out, err := installer.CombinedOutput()
			return string(out), err
		}
		if out, err := installFrom("outdated"); err == nil || !strings.Contains(out, "is newer") {
			t.Errorf("an outdated installer: %v: %s", err, out)
		}
		if out, err := installFrom("changing"); err != nil {
			t.Errorf("the current installer: %v: %s", err, out)
		}
	})
}

func der(t *testing.T, file string) []byte {
	block, _ := pem.Decode([]byte(read(t, file)))
	return block.Bytes
}

func TestKeyTypeAndNameConstraintsStay(t *testing.T) {
	withFiles(t, released.Preview, func(t *testing.T) {
		for _, step := range []deploy.CAStep{deploy.CABegin, deploy.CASwitch, deploy.CAFinish} {
			change(t, "strict", rotateCA(step))
			for _, host := range []string{"b.example.com", "192.0.2.1"} {
				_, err := deploy.AddNode(must(deploy.Load("strict")), deploy.Node{ID: "b", Hosts: []string{host}}, deploy.Options{})
				if err == nil || !strings.Contains(err.Error(), "name_constraints") {
					t.Errorf("adding %s after the step %s: %v", host, step, err)
				}
			}
		}
		if cert := must(x509.ParseCertificate(der(t, "strict/nodes/a/tls/server.pem"))); cert.PublicKeyAlgorithm != x509.Ed25519 || cert.SignatureAlgorithm != x509.PureEd25519 {
			t.Errorf("key %v, signature %v", cert.PublicKeyAlgorithm, cert.SignatureAlgorithm)
		}
	})
}

func TestNodesStillRequestCertificates(t *testing.T) {
	withFiles(t, released.Preview, func(t *testing.T) {
		request := func() *x509.CertificateRequest {
			file, err := deploy.MakeRequest("request/nodes/a")
			check(t, err)
			return must(x509.ParseCertificateRequest(der(t, file)))
		}
		before := request()
		check(t, before.CheckSignature())
		change(t, "request", deploy.Renew)
		if !bytes.Equal(before.RawTBSCertificateRequest, request().RawTBSCertificateRequest) || before.DNSNames[0] != "a.example.com" {
			t.Errorf("the key or the names have changed: %v", before.DNSNames)
		}
		contains(t, "request/nodes/a/install.sh", "generate csr", true)
	})
}

func TestTargetsStay(t *testing.T) {
	withFiles(t, released.Preview, func(t *testing.T) {
		for dir, want := range map[string]string{"pods": `target = "kubernetes" and image = "ticketing:latest"`, "provided": `target = "deb"`} {
			if notes := deploy.Faults(change(t, dir, deploy.Renew).Bundle.Notes).Error(); !strings.Contains(notes, "targets with "+want) {
				t.Errorf("notes for %s: %s", dir, notes)
			}
		}
		change(t, "several", deploy.Renew)
		change(t, "several", deploy.Renew) // from the converted cluster.toml
		contains(t, "several/nodes/a/ticketing.service", "ExecStart", true)
		contains(t, "several/nodes/a/ticketing.toml", "a.example.com:5226", true)
		contains(t, "several/compose.yaml", "ticketing:latest", true)
		contains(t, "several/nodes/kustomization.yaml", "a_ticketing.toml=a.pod.toml", true)
		contains(t, "several/pods/a.toml", "several-0.several-nodes.several.svc:5226", true)
		contains(t, "several/nodes/a.pod.toml", "several-0.several-nodes.several.svc:5226", true)
		contains(t, "pods/kubernetes/base/cluster.yaml", `"ticketing:latest"`, true)
		contains(t, "provided/nodes/a/cloud-init.yaml", "install.sh", true)
	})
}

func TestNewKeysOfClusterTOMLWin(t *testing.T) {
	s, err := deploy.ParseSpec([]byte(`targets = ["compose"]
target = "deb"
no_metrics = true
metrics = true
acknowledge = ["plain-clients"]
client_tls.allow_plaintext = false
limits.max_waiters = 1
settings.max_waiters = 2`))
	if err != nil || s.Target != deploy.TargetDeb || s.Targets != nil || !*s.Metrics || s.ClientTLS.AllowPlaintext || s.Settings["max_waiters"] != int64(2) {
		t.Errorf("%+v, %v", s, err)
	}
}
