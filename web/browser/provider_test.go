package browser

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/security"
	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	clientSecret   = "the+secret/of the~console"
	providerButton = "Sign in with localhost"
	markupGroup    = "<img src=x onerror=alert(1)>"
)

// setProvider writes the settings of a provider with its files in dir. It grants roles to a group and an email address.
func (c *cluster) setProvider(issuer, dir, group, email string) {
	type table = map[string]any
	for _, n := range c.Nodes {
		n.Set("namespace", []table{{"prefix": "billing/"}})
		n.Set("admin.oidc", table{
			"issuer": issuer, "client_id": "ticketing", "scopes": []string{"profile", "email", "groups"},
			"client_secret_file": filepath.Join(dir, "oidc-secret"), "ca": filepath.Join(dir, "oidc-ca.pem"),
			"grant": []table{{"group": group, "role": "viewer", "manages": []string{"billing/"}}, {"email": email, "role": "admin"}},
		})
	}
}

// writeCertificate writes a certificate for localhost that is its own CA.
func writeCertificate(t *testing.T, certFile, keyFile string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{DNSNames: []string{"localhost"}, NotAfter: time.Now().Add(time.Hour)}
	template.Subject.CommonName = "a provider"
	cert, certErr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	if certErr != nil || keyErr != nil {
		t.Fatal(certErr, keyErr)
	}
	writeFile(t, certFile, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})))
	writeFile(t, keyFile, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
}

// startProvider runs oidc-provider for these consoles, with the files in dir.
func startProvider(t *testing.T, issuer, dir string, consoles ...string) *testcluster.Process {
	t.Helper()
	testenv.NodePackages(t, "web")
	var redirects []string
	for _, console := range consoles {
		redirects = append(redirects, console+"signin/callback")
	}
	type claims = map[string]any
	settings, err := json.Marshal(claims{
		"issuer": issuer, "secret": clientSecret, "redirects": redirects,
		"cert": filepath.Join(dir, "oidc-ca.pem"), "key": filepath.Join(dir, "key.pem"),
		"accounts": claims{
			"u-17": claims{
				"preferred_username": "alice", "email": "alice@example.com", "email_verified": true, "groups": []string{"billing-oncall"},
			},
			"u-42": claims{
				"preferred_username": "bob", "email": "alice@example.com", "groups": []string{"sales", "everyone", markupGroup},
			},
		},
	})
	if err != nil {
		t.Fatal(err)
	}

	provider := testcluster.Run(t, exec.Command(need.Tool(t, "node"), "../tools/provider.js", string(settings)))
	awaitPrinted(t, provider, "listening")
	return provider
}

// reach waits until an expression is true. Unlike await, it survives the loading of other documents.
func (b *tab) reach(expression string) {
	b.t.Helper()
	done := false
	defer func() {
		if !done {
			b.t.Logf("text of the page:\n%s", b.text())
		}
	}()
	testenv.Await(b.t, expression, func() bool {
		return chromedp.Run(b.ctx, chromedp.Evaluate("!!("+expression+")", &done)) == nil && done
	})
}

func (b *tab) reachText(text string) {
	b.t.Helper()
	b.reach(fmt.Sprintf("document.body.innerText.includes(%q)", text))
}

// reachConsole waits for a page of the console with live data, in a document that was loaded after leaveMark.
func (b *tab) reachConsole(address string) {
	b.t.Helper()
	b.reach(fmt.Sprintf("!window.mark && location.href === %q && document.querySelector('.frame[data-feed=open]')", address))
}

func (b *tab) leaveMark() { b.do(evaluate("window.mark = true")) }

// enterPassword fills in the provider's first form.
func (b *tab) enterPassword(account string) {
	b.t.Helper()
	b.reach(`document.querySelector('input[name=login]') && document.readyState === 'complete'`)
	b.do(evaluate(fmt.Sprintf("{ const f = document.forms[0]; f.login.value = %q; f.password.value = 'x'; f.submit(); }", account)))
}

// logIn fills in the provider's forms.
func (b *tab) logIn(account string) {
	b.t.Helper()
	b.enterPassword(account)
	b.reach(`document.querySelector('input[value=consent]') && document.readyState === 'complete'`)
	b.do(evaluate("document.forms[0].submit()"))
}

// signIns returns the nodes on which a user of the provider has signed in, once for each session.
func (c *cluster) signIns() (homes []*testcluster.Node) {
	for _, s := range c.Nodes {
		for range strings.Count(printed(s.Process), `signed in to the console" user="alice`) {
			homes = append(homes, s)
		}
	}
	return homes
}

// The provider is at localhost and the consoles at 127.0.0.1, which are different sites for the browser.
func TestSignInThroughARealProvider(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	issuer := fmt.Sprint("https://localhost:", testenv.FreePort(t))
	writeCertificate(t, filepath.Join(dir, "oidc-ca.pem"), filepath.Join(dir, "key.pem"))
	writeFile(t, filepath.Join(dir, "oidc-secret"), clientSecret+"\n")

	c := newCluster(t)
	c.setProvider(issuer, dir, "billing-oncall", "alice@example.com")
	c.start() // while the provider is down
	console := startBalancer(t, c.Nodes)
	consoles := []string{console}
	for _, s := range c.Nodes {
		consoles = append(consoles, s.AdminURL+"/")
	}
	provider := startProvider(t, issuer, dir, consoles...)
	w, axe := openTab(t), loadAxe(t)
	w.expects("401", "424", "502", "503", "/api/v1/feed", "ERR_CONNECTION", "ERR_EMPTY_RESPONSE", "ERR_SOCKET_NOT_CONNECTED",
		"fonts.googleapis.com", "favicon.ico")
	w.do(security.SetIgnoreCertificateErrors(true))
	const page = "#/key?key=billing%2Fnightly"

	t.Log("a user without a grant sees the claims as text")
	w.open(console + page)
	w.reachText(providerButton)
	w.button(providerButton)
	w.logIn("u-42")
	w.reachText("Your account has no access")
	for _, text := range []string{"bob", "u-42", "not verified", markupGroup, issuer} {
		w.awaitText(text)
	}
	w.inspect("no-grant", axe)

	t.Log("a link leads through the sign-in to its page, and all nodes accept the session")
	w.button("Use another account")
	w.logIn("u-17")
	w.reachConsole(console + page)
	w.awaitText("alice (oidc)")
	const everyNode = `(async () => {
		const nodes = new Set();
		while (nodes.size < 3) {
			const answer = await ` + fetchInSession + `('api/v1/node');
			if (!answer.ok) return answer.status;
			nodes.add((await answer.json()).id);
		}
		return 200;
	})()`
	if status := awaitPromise(w, everyNode); status != 200 || len(c.signIns()) != 1 {
		t.Fatalf("got status %d after %d sign-ins", status, len(c.signIns()))
	}

	t.Log("the audit log has the identity, also of a forwarded action")
	w.expects("/actions/force-release") // nobody holds the key
	type line struct{ User, Node string }
	var audit struct{ Lines []line }
	testenv.Await(t, "a follower forwards the action", func() bool {
		awaitPromise(w, fetchInSession+`('api/v1/actions/force-release', {method: 'POST',
			body: JSON.stringify({key: 'billing/nightly', token: '1', reason: 'a test'})}).then((r) => r.status)`)
		err := get(c.Nodes[0], c.tokens["admin"], "/audit", &audit)
		return err == nil && slices.ContainsFunc(audit.Lines, func(l line) bool { return l.Node != "" })
	})
	for _, entry := range audit.Lines {
		if want := "alice (oidc " + issuer + " u-17)"; entry.User != want {
			t.Errorf("got the user %q, want %q", entry.User, want)
		}
	}

	t.Log("after the session's node has died, the same page opens without input")
	home := c.signIns()[0]
	w.leaveMark()
	home.Kill()
	w.reachConsole(console + page)
	home.Start()
	home.AwaitReady()

	t.Log("so it does on another node's own address, by the console's link")
	w.open(consoles[1] + page)
	w.reachConsole(consoles[1] + page)
	w.reach("document.querySelector('.strip').innerText.includes('healthy')") // it knows the other nodes
	c.Nodes[0].Kill()
	w.reach("document.querySelector('.elsewhere a')")
	next := eval[string](w, "document.querySelector('.elsewhere a').href")
	for _, name := range []string{"ticketing.automatic", "ticketing-n1", "ticketing-n2", "ticketing-n3"} {
		w.do(network.DeleteCookies(name).WithDomain("127.0.0.1")) // as for a node with another host name
	}
	w.open(next)
	w.reachConsole(strings.Replace(next, "?sign-in", "", 1))

	t.Log("a sign-out lasts")
	w.open(console + page)
	w.reachConsole(console + page)
	before := len(c.signIns())
	w.button("Sign out")
	w.reachText(providerButton)
	w.open("about:blank")
	w.open(console + "?sign-in" + page)
	w.button(providerButton) // an automatic sign-in would disable it
	w.reachConsole(console + page)
	if got := len(c.signIns()); got != before+1 {
		t.Errorf("got %d sign-ins, want only that of the click", got-before)
	}

	t.Log("a session ends with its grants")
	c.setProvider(issuer, dir, "others", "kim@example.com")
	for _, s := range c.Nodes[1:] {
		s.Signal(syscall.SIGHUP)
	}
	w.reachText("Your account has no access")

	t.Log("without the provider, a credential works on all nodes")
	provider.Kill()
	testenv.Await(t, "the nodes notice that the provider is down", func() bool {
		const start = `fetch('api/v1/session/provider/start', {method: 'POST', body: JSON.stringify({console: %q})}).then((r) => r.status)`
		failures := 0
		for range 2 * len(c.Nodes) {
			if awaitPromise(w, fmt.Sprintf(start, console)) == 424 {
				failures++
			}
		}
		return failures == 2*len(c.Nodes)
	})
	w.button("Try again")
	w.reachText("annot use the identity provider")
	w.inspect("sign-in", axe)
	w.fill(`input[name="token"]`, c.tokens["viewer"])
	w.click(`button[type="submit"]`)
	w.reachConsole(console + page)
	if status := awaitPromise(w, strings.Replace(everyNode, "< 3", "< 2", 1)); status != 200 {
		t.Errorf("a credential's session on another node: got status %d", status)
	}

	var shown json.RawMessage
	if err := get(c.Nodes[1], c.tokens["admin"], "/config", &shown); err != nil {
		t.Fatal(err)
	}
	for _, s := range c.Nodes {
		if strings.Contains(printed(s.Process)+string(shown), clientSecret) {
			t.Errorf("the log of %s or the configuration has the client secret", s.ID)
		}
	}
	w.open("about:blank") // before nginx stops
}
