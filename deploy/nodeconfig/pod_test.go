package nodeconfig

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/test/secretvolume"
)

// pod is node a in Kubernetes.
type pod struct{ *machine }

// newPod returns a running pod whose Secrets both have the first revision.
func newPod(t *testing.T) pod {
	t.Helper()
	p := pod{&machine{t: t, etc: filepath.Join(t.TempDir(), "ticketing"), data: t.TempDir()}}
	p.first = filesOf(t, ours, "a", p.data).edit(SettingsFile, "allow_apply = true", "")
	p.recreate(p.first, p.first)
	return p
}

// recreate starts a new pod on the same volume.
func (p pod) recreate(immutable, mutable files) {
	p.t.Helper()
	p.mount(immutable)
	p.project(credentialsSuffix, mutable)
	p.start()
}

func (p pod) project(suffix string, f files) {
	keys := map[string][]byte{}
	for name, data := range f {
		keys["a_"+strings.ReplaceAll(name, "/", "_")] = data
	}
	secretvolume.Write(p.t, p.etc+suffix, keys)
}

// sync updates the Secret with the credentials, and lets the server notice it.
func (p pod) sync(f files) {
	p.project(credentialsSuffix, f)
	p.CheckSecrets(p.t.Context())
}

// wantRefused checks what the node reports about its Secrets. Without texts, that must be nothing.
func (p pod) wantRefused(texts ...string) {
	p.t.Helper()
	got := p.facts().Refused
	if len(texts) == 0 && got != "" {
		p.t.Fatalf("the node refuses %s", got)
	}
	wantText(p.t, got, texts...)
}

// unrendered returns files with the revision of others, as after an edit without a render.
func (f files) unrendered(from files) files {
	next := maps.Clone(f)
	next[revision.File] = from[revision.File]
	return next
}

func (f files) emptied(name string) files { return f.edit(name, string(f[name]), "") }

func (f files) credentials() *revision.Credentials {
	r, _ := revision.Parse(f[revision.File])
	c, _ := credentialsOf(r, f)
	return c
}

func eveOperator() *x509.Certificate {
	b, _ := ours()
	return certs.Authorities(b.File("admins/eve/operator.pem"))[0]
}

func TestAPodReloadsOnlyCredentials(t *testing.T) {
	t.Parallel()
	p := newPod(t)
	signedIn := p.first.add(SettingsFile, signIn("id.example", "ops", "former"))
	p.recreate(signedIn, signedIn)
	other := filesOf(t, foreign, "a", p.data)

	p.sync(signedIn.add(tokensFile, billing).revoke("old").add(SettingsFile, billingRule).edit(SettingsFile, "'former'", "'new'").
		edit(credentialsFile, "eve", "eva").withdraw(eveOperator()).set("log_level = 'debug'").with(other, "tls/cluster-ca.pem"))

	p.wantClients("app billing")
	p.wantRefused()
	users, _ := Credentials(&p.config)
	wantText(t, users, "eva")
	wantText(t, p.config.Namespaces, "billing/")
	wantText(t, p.config.Admin.OIDC.Grants, "new")
	wantText(t, p.logged.String(), "reloaded the mounted Secrets", `revoked="[client token old`)
	if !p.Withdrawn(eveOperator()) {
		t.Error("the withdrawn certificate still counts")
	}
	if p.config.LogLevel.String() != "INFO" || filepath.Dir(filepath.Dir(p.config.Cluster.CA)) != p.etc {
		t.Errorf("the Secret has changed the settings: %v, %s", p.config.LogLevel, p.config.Cluster.CA)
	}
	waiting := strings.Join(p.facts().NeedRestart, " ")
	if waiting != "log_level" {
		t.Errorf("the node waits for a restart for %q, want log_level", waiting)
	}
}

func TestARevokedTokenNeverReturnsToAPod(t *testing.T) {
	t.Parallel()
	for name, revoke := range map[string]func(p pod){
		"by a render": func(p pod) { p.sync(p.first.revoke("old")) },
		"by an edit":  func(p pod) { p.sync(p.first.revoke("old").unrendered(p.first)) },
		"by a restart": func(p pod) {
			next := p.first.revoke("old")
			p.recreate(next, next)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPod(t)
			revoke(p)
			p.wantClients("app")
			p.start()
			p.wantClients("app")
			p.wantRefused()

			p.sync(p.first)
			p.wantClients("app")
			p.wantRefused("ticketing-credentials", "revision")
			p.recreate(p.first, p.first)
			p.wantClients("app")
			p.wantRefused("ticketing-credentials", "revision")

			// The template of an earlier release has neither the mount nor a revision.
			os.RemoveAll(p.etc + credentialsSuffix)
			os.Remove(filepath.Join(p.etc, revision.File))
			p.start()
			p.wantClients("app")
			p.wantRefused("no Secret is mounted")
		})
	}
}

func TestAPodRefusesABadSecretUntilItIsCorrected(t *testing.T) {
	t.Parallel()
	p := newPod(t)
	good := p.first.revoke("old")
	p.sync(good)
	next := good.add(tokensFile, billing)
	partial := maps.Clone(next)
	delete(partial, credentialsFile)

	for want, bad := range map[string]files{
		"outdated":                          p.first,
		"does not descend":                  p.first.add(tokensFile, billing),
		"another cluster":                   filesOf(t, foreign, "a", p.data),
		"revision.json":                     next.edit(revision.File, "{", "["),
		"is invalid: tokens":                next.add(tokensFile, "short x y\n"),
		"client_tokens":                     next.edit(tokensFile, string(next[tokensFile]), "# nobody\n"),
		"no client tokens":                  next.emptied(tokensFile),
		"has no user":                       next.emptied(credentialsFile),
		"ticketing.toml is incomplete":      next.emptied(SettingsFile),
		"is invalid: admin-credentials":     next.add(credentialsFile, "[[credential"),
		"namespace":                         next.add(SettingsFile, "\n[[namespace]]\nprefix = 'a/'\nmax_locks = -5\n"),
		"lacks the key a_admin-credentials": partial,
		"the Secret is missing":             {},
	} {
		p.logged.Reset()
		p.sync(bad)
		p.wantClients("app")
		p.wantRefused(want)
		wantText(t, p.logged.String(), "refused a mounted Secret")
		l, _ := Load(p.sources())
		wantText(t, l.Warnings, want)
		report := p.logged.String() + p.facts().Refused
		if strings.Contains(report, "0123456789") {
			t.Errorf("a token is in %s", report)
		}
	}

	p.sync(next)
	p.wantClients("app billing")
	p.wantRefused()
}

// "kubectl apply" puts the same mistake into the template's Secret, and an eviction then starts a pod with it.
func TestAPodStartsWithItsCredentialsIfBothSecretsAreInvalid(t *testing.T) {
	t.Parallel()
	p := newPod(t)
	for _, bad := range []files{p.first.add(tokensFile, "short x y\n"), p.first.emptied(tokensFile), p.first.emptied(credentialsFile)} {
		p.recreate(bad, bad)
		p.wantClients("app old")
		p.wantRefused("is invalid")
		users, _ := Credentials(&p.config)
		wantText(t, users, "eve")
	}
}

func TestAnEditWithoutARenderCountsUnlessItRevives(t *testing.T) {
	t.Parallel()
	p := newPod(t)
	agreeing := p.facts()
	edited := p.first.revoke("old").add(tokensFile, byHand).unrendered(p.first)
	p.sync(edited)
	p.wantClients("app by-hand")
	if !facts.Disagree(p.facts(), agreeing) {
		t.Error("a pod whose file was not edited seems to agree")
	}

	renamed := p.first.edit(tokensFile, "\nold ", "\nolder ")
	p.sync(renamed.unrendered(p.first))
	p.wantClients("app by-hand")
	p.wantRefused("brings back revoked credentials", "client token older")

	p.sync(renamed)
	p.wantClients("app older")
	p.wantRefused()
}

func TestARemovedUserStaysOutAfterLaterEdits(t *testing.T) {
	t.Parallel()
	p := newPod(t)
	removed := p.first.edit(credentialsFile, "eve", "eva")
	p.sync(removed.unrendered(p.first))
	p.sync(removed.add(tokensFile, billing).unrendered(p.first))
	p.wantClients("app billing old")

	p.recreate(p.first, p.first)
	p.wantClients("app billing old")
	p.wantRefused("brings back revoked credentials", "admin credential eve")
}

func TestAnotherCopyOfTheBundleNeedsARestartAndTheSameRevocations(t *testing.T) {
	t.Parallel()
	p := newPod(t)
	p.sync(p.first.revoke("old").withdraw(eveOperator()))

	other := p.first.add(tokensFile, billing)
	p.recreate(other, other)
	p.wantClients("app")
	p.wantRefused("client token old, operator certificate eve")

	p.sync(other.revoke("old").withdraw(eveOperator()))
	p.wantClients("app billing")
	p.wantRefused()
}

func TestALateKubeletIsAProblemOnlyAfterMinutes(t *testing.T) {
	t.Parallel()
	for name, overtake := range map[string]func(p pod, next files){
		"a newer template": func(p pod, next files) { p.recreate(next, p.first) },
		"another node":     func(p pod, next files) { p.take(next.credentials()) },
	} {
		t.Run(name, func(t *testing.T) {
			ours() // its certificates need the real time
			synctest.Test(t, func(t *testing.T) {
				p := newPod(t)
				next := p.first.revoke("old")
				overtake(p, next)
				time.Sleep(maxSecretDelay - secretRetry)
				p.CheckSecrets(t.Context())
				p.wantClients("app")
				p.wantRefused()

				time.Sleep(secretRetry)
				p.CheckSecrets(t.Context())
				p.wantRefused("outdated")
				p.sync(next)
				p.wantClients("app")
				p.wantRefused()
			})
		})
	}
}

// A node's own files can differ from those of the node whose kubelet was faster.
func TestAPodsOwnSecretReplacesWhatItTook(t *testing.T) {
	t.Parallel()
	p := newPod(t)
	next := p.first.add(tokensFile, billing)
	p.take(next.revoke("old").unrendered(next).credentials())
	p.wantClients("app billing")
	p.sync(next)
	p.wantClients("app billing old")
	p.wantRefused()
}

func TestAPodNeedsAndTakesNoApply(t *testing.T) {
	t.Parallel()
	p := newPod(t)
	allowed := p.first.edit(SettingsFile, "[cluster]\n", "[cluster]\nallow_apply = true\n").revoke("old")
	p.discardData()
	p.write(filepath.Join(p.data, ".granted"), nil)
	p.recreate(p.first, allowed)
	p.Restored()
	p.wantClients("app")
	why := p.Status().Unconfirmed
	if why != "" {
		t.Errorf("the credentials of the Secret are unconfirmed, because %s", why)
	}

	p.recreate(allowed, allowed)
	_, err := p.send(allowed.add(tokensFile, billing), false)
	wantText(t, err, "kubectl apply -k")
}

// provided returns a certificate and its key.
func provided(host string, end time.Time) files {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template := &x509.Certificate{DNSNames: []string{host}, NotBefore: end.AddDate(-1, 0, 0), NotAfter: end}
	cert, _ := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	secret, _ := x509.MarshalPKCS8PrivateKey(key)
	return files{
		providedCert: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}),
		providedKey:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}),
	}
}

func TestAPodTakesOnlyAGoodCertificate(t *testing.T) {
	t.Parallel()
	p := newPod(t)
	end := time.Now().AddDate(0, 1, 0).Truncate(time.Second)
	isServed := func() bool {
		conf, err := p.config.ListenerTLS()
		return err == nil && certs.Served(conf).NotAfter.Equal(end) && p.config.CertificateTerms()[0].NotAfter.Equal(end)
	}
	good, later := provided("a.example", end), provided("a.example", end.Add(time.Hour))
	p.project(certificatesSuffix, good)
	p.CheckSecrets(t.Context())
	p.wantRefused()

	for want, bad := range map[string]files{
		"does not match":          {providedCert: later[providedCert], providedKey: good[providedKey]},
		"invalid certificate":     {providedCert: []byte("nonsense"), providedKey: good[providedKey]},
		"but not now":             provided("a.example", end.AddDate(0, -2, 0)),
		"not valid for a.example": provided("b.example", end.Add(time.Hour)),
		"lacks the key a_tls_":    {},
	} {
		p.project(certificatesSuffix, bad)
		p.CheckSecrets(t.Context())
		p.wantRefused("ticketing-certificates", want)
		p.start()
		if !isServed() {
			t.Errorf("%s: the good certificate is not in effect", want)
		}
	}

	p.sync(p.first.revoke("old"))
	p.wantClients("app")

	os.RemoveAll(p.etc + certificatesSuffix)
	p.start()
	p.wantRefused()
	if isServed() {
		t.Error("a pod without the mount doesn't use its installed certificate")
	}
}

func TestAReadSeesOneVersionOfASecret(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(text string) {
		secretvolume.Write(t, dir, map[string][]byte{"a_one": []byte(text), "a_two": []byte(text)})
	}
	write("first")
	written := make(chan struct{})
	go func() {
		defer close(written)
		for range 50 {
			write(rand.Text())
		}
	}()

	for isWriting := true; isWriting; {
		select {
		case <-written:
			isWriting = false
		default:
		}
		got, err := mount(dir).read("a", "one", "two")
		if err != nil {
			wantText(t, err, "changes too often")
		}
		if string(got["one"]) != string(got["two"]) {
			t.Errorf("got parts of two versions: %q", got)
		}
	}
}
