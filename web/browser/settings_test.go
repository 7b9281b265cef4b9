package browser

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/security"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const editableSpec = `name = "locks"
console_changes = true
http = true
client = [{name = "app"}]
admin = [{name = "ops", role = "admin"}]
settings.cluster = {heartbeat_timeout = "3s", election_timeout = "3s", leader_lease_timeout = "3s"}
`

const editableNode = `[[node]]
id = %q
hosts = ["127.0.0.1"]
listen = "127.0.0.1"
data_dir = "data"
client_port = %d
raft_port = %d
http_port = %d
admin_port = %d
`

// editable is a cluster whose bundle allows changes in the console.
type editable struct {
	bundle string // its directory
	nodes  []*testcluster.Node
}

// newEditable renders a bundle with further lines for cluster.toml.
func newEditable(t *testing.T, lines string, ids ...string) editable {
	needBrowser(t)
	c := editable{bundle: t.TempDir()}
	program, spec := testenv.Program(t), editableSpec+lines
	for _, id := range ids {
		port := testenv.FreePort(t)
		spec += fmt.Sprintf(editableNode, id, testenv.FreePort(t), testenv.FreePort(t), testenv.FreePort(t), port)
		n := testcluster.NewServer(t, program)
		n.Config, n.Flags = filepath.Join(c.bundle, "nodes", id, "ticketing.toml"), nil
		n.AdminURL = fmt.Sprint("https://127.0.0.1:", port)
		c.nodes = append(c.nodes, n)
	}
	file := writeFile(t, filepath.Join(t.TempDir(), "cluster.toml"), spec)
	testenv.Run(t, ".", nil, program, "generate", "render", file, "--out", c.bundle)
	return c
}

// start starts the nodes, and waits until they grant a lock.
func (c editable) start(t *testing.T) {
	for _, n := range c.nodes {
		n.Start()
	}
	for _, n := range c.nodes {
		n.AwaitLog("serving console")
	}
	checkPython(t, filepath.Join(c.bundle, "clients/app/client.json"), gotLock)
}

const holdOrder = `
import sys
from ticketing_locks import Locks
with Locks(client_file=sys.argv[1]).hold("order-42", wait=30):
    print("got the lock")
`

// Outputs of holdOrder.
const (
	gotLock      = "got the lock"
	tokenRefused = "Rejected"
)

func checkPython(t *testing.T, clientFile, want string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, need.Tool(t, "python3"), "-B", "-c", holdOrder, clientFile)
	cmd.Env = append(os.Environ(), "PYTHONPATH=../../clients/python/src")
	out, err := cmd.CombinedOutput()
	if !strings.Contains(string(out), want) {
		t.Fatalf("want %q, got %v\n%s", want, err, out)
	}
}

func readSecret(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(data))
}

// ageSignIn refuses actions without an admin token, as a node does five minutes after the sign-in.
const ageSignIn = `{
	const send = fetch, error = {code: 'sign_in_again', message: 'the sign-in is too old', hint: ''};
	const isRefused = (url, init) => url.includes('/actions/') && !init.headers.Authorization;
	window.fetch = async (url, init) => isRefused(url, init) ? Response.json({error}, {status: 403}) : send(url, init);
	true;
}`

const breakNextDownload = `{
	const {blob} = Response.prototype;
	Response.prototype.blob = async () => {
		Response.prototype.blob = blob;
		throw new TypeError('network error');
	};
	true;
}`

// changeBehindTheForm changes the receiver as a colleague would.
const changeBehindTheForm = `(async () => {
	const post = async (path, body) => {
		const init = {method: 'POST', headers: {'Content-Type': 'application/json'}, body: JSON.stringify(body)};
		const answer = await ` + fetchInSession + `('api/v1' + path, init);
		if (!answer.ok) throw new Error(await answer.text());
		return answer.json();
	};
	const change = {kind: 'change-receiver', name: 'chat', format: 'slack', namespaces: ['']};
	const {base} = await post('/settings/preview', {change});
	return (await post('/actions/change-settings', {change, base, reason: 'only jobs'})).revision;
})()`

func TestAnAdminManagesAClusterInTheBrowser(t *testing.T) {
	t.Parallel()
	c := newEditable(t, `settings.namespace = [{prefix = "shop/", max_locks = 7}]`+"\n", "a", "b", "c")
	c.start(t)
	token := readSecret(t, c.bundle, "admins/ops/admin-token")
	b := openTab(t)
	b.expects("502", "503", "WebSocket")
	b.do(security.SetIgnoreCertificateErrors(true))
	b.signIn(c.nodes[0], token)
	p := openSettings(b, token, timeout)
	for _, text := range []string{"up to date", "ops (you)", "lock quota 7", "Waiters per key", "Cluster CA"} {
		p.shows(text)
	}

	t.Log("a new client gets a lock, and a new receiver gets a test")
	first := p.addClient(t.TempDir())
	p.shows("no record since restart")
	checkPython(t, first, gotLock)
	p.connectReceiver("127.0.0.1")
	p.await(`!document.querySelector('.settings').innerText.includes('no record')`)

	t.Log("the page's data contains no secret")
	p.do(evaluate(fetchInSession + `('api/v1/settings').then((r) => r.text()).then((text) => { window.answer = text; })`))
	p.await("window.answer?.includes('chat')")
	for _, secret := range []string{token, receiverSecret, readSecret(t, c.bundle, "clients/app/token"), "sha256"} {
		if answer := eval[string](b, "answer"); strings.Contains(answer, secret) {
			t.Errorf("%q is in %s", secret, answer)
		}
	}

	t.Log("an open form doesn't undo a colleague's change")
	p.choose("Change chat")
	awaitPromise(b, changeBehindTheForm)
	p.button("Review")
	p.shows("was changed in the meantime")
	p.button("Cancel")

	t.Log("the old token works until the rotation is finished")
	p.choose("Rotate billing")
	p.confirm("billing.new")
	second := p.saveSecret(t.TempDir(), "client.json")
	checkPython(t, first, gotLock)
	p.choose("Finish rotation billing")
	p.shows("still use the old token")
	p.accessible(t, loadAxe(t), themes[0])
	p.confirm("Finish rotation: billing")
	p.await("!document.querySelector('dialog')")
	checkPython(t, first, tokenRefused)
	checkPython(t, second, gotLock)

	t.Log("the token is revoked while a node is down")
	c.nodes[2].Kill()
	p.revokeWithoutNodeC()
	checkPython(t, second, tokenRefused)
	c.nodes[2].Start()
	p.finishOnNodeC()

	t.Log("a download that breaks off doesn't end the reminder")
	p.do(evaluate(breakNextDownload))
	p.button("Download a copy…")
	p.confirm("Store it as you store passwords.")
	p.shows("Check before you try again.")
	p.button("Cancel")
	p.downloadCopy(t.TempDir())

	t.Log("after an old sign-in, a change needs the right admin token")
	p.expects("401")
	p.do(evaluate(ageSignIn))
	p.button("Add user…")
	p.set("name", "kim")
	p.button("Review")
	p.set("reason", "a new colleague")
	p.button("Add user")
	p.set("token", "mistyped")
	p.button("Add user")
	p.await("/invalid or expired admin token/i.test(document.querySelector('dialog .wrong')?.innerText)")
	p.confirm("Your admin token")
	viewer := readSecret(t, p.saveSecret(t.TempDir(), "admin-token"))

	t.Log("the new user can sign in, but can't see the settings")
	b.signIn(c.nodes[1], viewer)
	b.to("/settings")
	b.awaitText("Only users with the admin role can see the settings.")
}

func TestALeakedAdminTokenIsReplacedAlthoughANodeMissedAnApply(t *testing.T) {
	t.Parallel()
	c := newEditable(t, "", "a", "b", "c")
	own := filepath.Join(t.TempDir(), "locks") // the nodes run from c.bundle
	program := testenv.Program(t)
	testenv.Run(t, ".", nil, "cp", "-a", c.bundle, own)
	c.start(t)
	c.nodes[2].Kill()
	spec := filepath.Join(own, "cluster.toml")
	writeFile(t, spec, readSecret(t, spec)+"\n[settings.admin]\nlog_url = 'https://logs.example.com/'\n")
	out, _ := exec.Command(program, "generate", "render", own, "--apply").CombinedOutput() // it fails for node c
	if !strings.Contains(string(out), "updated node b") {
		t.Fatalf("got %s", out)
	}
	c.nodes[2].Start()

	leaked := readSecret(t, own, "admins/ops/admin-token")
	b := openTab(t)
	b.expects("401", "502", "503", "WebSocket")
	b.do(security.SetIgnoreCertificateErrors(true))
	b.signIn(c.nodes[0], leaked)
	p := openSettings(b, leaked, timeout)
	p.shows("hasn’t reached node c")
	p.choose("Rotate the token of ops")
	p.shows("Node c gets only the tokens and users")
	p.confirm("doesn't revoke the operator certificate of ops")

	t.Log("the admin's own session ends, but the new token stays on the screen")
	p.await("!document.querySelector('.frame')")
	p.shows("Your session has ended.")
	token := readSecret(t, p.saveSecret(t.TempDir(), "admin-token"))
	b.signIn(c.nodes[2], token)
	openSettings(b, token, timeout).click(".reminder summary")
	b.awaitText("ticketing apply BUNDLE")
}

func TestOverviewWarnsAboutANodeThatReadsItsOwnTokens(t *testing.T) {
	t.Parallel()
	c := newEditable(t, "", "a")
	own := writeFile(t, filepath.Join(t.TempDir(), "tokens"), readSecret(t, c.bundle, "nodes/a/tokens"))
	c.nodes[0].Flags = []string{"--client-tokens-file", own}
	c.start(t)

	const warning = "may accept revoked tokens"
	token := readSecret(t, c.bundle, "admins/ops/admin-token")
	b := openTab(t)
	b.do(security.SetIgnoreCertificateErrors(true))
	b.signIn(c.nodes[0], token)
	b.await("document.querySelector('.overview .reminder.bad')?.innerText.includes('" + warning + "')")
	openSettings(b, token, timeout).shows(warning)
}

const editableProvider = `[settings.admin.oidc]
issuer = %q
client_id = "ticketing"
scopes = ["profile", "email"]
grant = [{email = "alice@example.com", role = "admin"}]
`

// askForNoNewSignIn makes the provider act like one that ignores prompt and max_age.
const askForNoNewSignIn = `{
	const send = fetch;
	window.fetch = async (url, init) => {
		const response = await send(url, init);
		if (!url.includes('/provider/start')) return response;
		const address = new URL((await response.json()).url);
		address.searchParams.delete('prompt');
		address.searchParams.delete('max_age');
		return Response.json({url: address});
	};
	true;
}`

func TestAChangeNeedsAnotherSignInAtTheProvider(t *testing.T) {
	t.Parallel()
	issuer := fmt.Sprint("https://localhost:", testenv.FreePort(t))
	c := newEditable(t, fmt.Sprintf(editableProvider, issuer), "a")
	dir, console := c.bundle, c.nodes[0].AdminURL+"/"
	writeFile(t, filepath.Join(dir, "oidc-secret"), clientSecret)
	writeCertificate(t, filepath.Join(dir, "oidc-ca.pem"), filepath.Join(dir, "key.pem"))
	testenv.Run(t, ".", nil, testenv.Program(t), "generate", "render", dir)
	c.start(t)
	startProvider(t, issuer, dir, console)
	b := openTab(t)
	b.expects("/api/v1/session", "fonts.googleapis.com", "favicon")
	b.do(security.SetIgnoreCertificateErrors(true))
	b.open(console + "#/settings")
	b.button(providerButton)
	b.logIn("u-17")
	b.reachText("single sign-on, by email")

	t.Log("if the provider proves nothing, the page says so and offers the admin token")
	b.do(evaluate(askForNoNewSignIn))
	b.button("Add token…")
	b.button("Sign in again")
	b.reachText("didn’t confirm a recent sign-in")
	b.button("Add token…")
	b.await("/enter an admin token/.test(document.querySelector('dialog .wrong')?.innerText)")

	b.button("Sign in again")
	b.enterPassword("u-17")
	b.reachConsole(console + "#/settings")
	openSettings(b, "", timeout).addClient(t.TempDir())
}

// delayStatus holds back the status of the settings until resume is called, as a node that hangs does.
const delayStatus = `{
	const send = fetch, resumed = new Promise((resolve) => { window.resume = resolve; });
	window.fetch = async (url, init) => {
		if (url.endsWith('/settings/changes')) await resumed;
		return send(url, init);
	};
	true;
}`

func TestSettingsShowTheCommandWhereEditingIsOff(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := openTab(t)
	b.signIn(s, tokens["admin"])
	b.do(evaluate(delayStatus))
	b.to("/settings")
	b.awaitText("No client tokens are set")
	b.clickMoving(`button[aria-label="Remove the-viewer"]`)
	b.awaitText("Contacting the nodes")
	b.do(evaluate("resume()"))
	b.awaitText("ticketing admin credential remove the-viewer --file FILE")
}
