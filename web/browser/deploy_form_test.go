package browser

import (
	"encoding/base64"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func (b *tab) startOver() {
	b.t.Helper()
	b.button("Start over…")
	b.button("Start over")
	b.await("!document.querySelector('dialog')")
}

func fieldNamed(name string) string { return fmt.Sprintf(`document.querySelector('[name=%q]')`, name) }

// awaitValue waits until a field has a value.
func (b *tab) awaitValue(name, want string) {
	b.t.Helper()
	b.await(fieldNamed(name) + "?.value === " + js(want))
}

// recordChecks keeps the body of the latest request for a preview in window.checked.
const recordChecks = `{
	const send = fetch;
	window.fetch = (url, init) => {
		if (url.endsWith('/deploy/check')) window.checked = JSON.parse(init.body);
		return send(url, init);
	};
	true;
}`

// formValues evaluates to the values of the fields that aren't empty, by their names. A list has one value here.
const formValues = `Object.fromEntries([...document.querySelectorAll('.deploy [name]:not([type=radio]:not(:checked))')]
	.map((f) => [f.name, f.type === 'checkbox' ? String(f.checked || '') : f.value])
	.filter(([name, value]) => value && !['http', 'metrics', 'client'].includes(name)))`

// sentValues is formValues for the latest request.
const sentValues = `(() => {
	const values = {};
	const add = (path, value) => {
		if (typeof value !== 'object' || typeof value[0] === 'string') values[path] = String(value);
		else if (Array.isArray(value)) value.forEach((v, i) => add(path + '[' + i + ']', v));
		else Object.entries(value).forEach(([name, v]) => add(path ? path + '.' + name : name, v));
	};
	const {client, ...spec} = checked.spec;
	add('', spec);
	return values;
})()`

// fillEmptyFields types a number of its own into each empty field but the secret one.
const fillEmptyFields = `(async () => {
	for (const f of document.querySelectorAll('.deploy :is(input[type=text], textarea)')) {
		if (f.value) continue;
		f.value = window.counter = (window.counter ?? 7000) + 1;
		f.dispatchEvent(new Event('input'));
		await new Promise((done) => setTimeout(done));
	}
	return counter;
})()`

func TestDeploySendsWhatItsFormShows(t *testing.T) {
	t.Parallel()
	_, url := startPage(t)
	w := openTab(t)
	w.open(url)
	w.do(evaluate(recordChecks))
	choices := [][2]string{
		{"systemd", "provided"}, {"appliance", "off"}, {"compose", "generated"}, {"kubernetes", "off"}, {"", "generated"},
	}
	choose := func(choice [2]string) {
		w.set("target", choice[0])
		w.set("client_tls.mode", choice[1])
	}
	for _, choice := range choices {
		choose(choice)
		awaitPromise(w, fillEmptyFields)
	}
	choose(choices[1])
	w.do(evaluate(fieldNamed("client_tls.allow_plaintext") + ".click()"))

	var first []map[string]string
	for _, choice := range choices {
		choose(choice)
		w.await("(window.checked?.spec.target ?? '') === " + js(choice[0]) + " && !document.querySelector('.beside header .badge')")
		shown, sent := eval[map[string]string](w, formValues), eval[map[string]string](w, sentValues)
		first = append(first, shown)
		if !maps.Equal(shown, sent) || strings.Contains(w.text(), "Other settings") {
			t.Errorf("%v: the form shows\n%v\nbut sends\n%v", choice, shown, sent)
		}
		if got, want := sent["console_changes"] != "", choice[0] == "appliance"; got != want {
			t.Errorf("%v: got console changes: %v", choice, got)
		}
	}

	t.Log("the values of all targets survive a reload")
	w.do(chromedp.Reload())
	for i, choice := range choices {
		choose(choice)
		if got := eval[map[string]string](w, formValues); !maps.Equal(got, first[i]) {
			t.Errorf("%v: got\n%v\nwant\n%v", choice, got, first[i])
		}
	}
	if strings.Contains(w.text(), "A link filled in") {
		t.Error("the user's own form counts as a link")
	}
}

func TestDeployShowsErrorsAtTheirFieldsAndDiscardsNothing(t *testing.T) {
	t.Parallel()
	_, url := startPage(t)
	w := openTab(t)
	w.open(url)
	w.await("document.querySelector('.file') && document.querySelector('.deploy .primary').disabled")
	w.await("!document.querySelector('.section[open], .deploy .says')")

	t.Log("an error opens its section, and the summary leads to its field")
	for i := range 3 {
		w.set(fmt.Sprintf("node[%d].hosts", i), "127.0.0.1")
	}
	const want = "Port 5226 of 127.0.0.1 is already used by “Port for other nodes” of node a."
	w.await(fieldNamed("node[1].raft_port") + ".closest('.section[open] label')?.innerText.includes(" + js(want) + ")")
	w.await("!document.querySelector('.beside header .badge')")
	w.button("Client port of node b")
	w.await("document.activeElement.name === 'node[1].client_port'")
	if strings.Contains(w.text(), "node[") {
		t.Errorf("the page shows a field's path:\n%s", w.text())
	}
	w.inspect("deploy-errors", loadAxe(t))

	t.Log("what a button takes out of the form comes back")
	const oidc = "settings.admin.oidc"
	toggleProvider := func() { w.clickFound(fieldNamed(oidc)) }
	w.button("Add namespace")
	w.button("Add user")
	toggleProvider()
	awaitPromise(w, fillEmptyFields)
	typed := eval[map[string]string](w, formValues)
	w.button("1 node")
	w.set("settings.namespace[0].audience", "all")
	for _, item := range []string{"user", "namespace app/", "grant"} {
		w.clickFound(fmt.Sprintf(`[...document.querySelectorAll('[aria-label^="Remove %s"]')].pop()`, item))
		w.clickFound(fmt.Sprintf(`[...document.querySelectorAll('button')].find((b) => b.textContent.startsWith('Restore %s'))`, item))
	}
	toggleProvider()
	w.await("!" + fieldNamed(oidc+".issuer"))
	toggleProvider()
	w.set("settings.namespace[0].audience", "listed")
	w.button("3 nodes")
	w.await(fieldNamed("node[2].id"))
	if got := eval[map[string]string](w, formValues); !maps.Equal(got, typed) {
		t.Errorf("got\n%v\nwant\n%v", got, typed)
	}
}

// storedForm evaluates to the text of the browser's storage and of the spec in the address.
const storedForm = `(JSON.stringify([{...sessionStorage}, {...localStorage}, history.state]) +
	atob(location.hash.split('spec=')[1].replaceAll('-', '+').replaceAll('_', '/')))`

func TestDeployWithholdsAURLWhileItIsTyped(t *testing.T) {
	t.Parallel()
	_, url := startPage(t)
	w := openTab(t)
	w.open(url)
	w.unfold()
	for _, keys := range []string{"http://me:9753", "1/86", "@proxy"} {
		w.fill(`[name="outbound.proxy"]`, keys)
		w.await("!document.querySelector('.beside header .badge')")
		if got := eval[string](w, storedForm); strings.Contains(got, "me:") {
			t.Errorf("after %s: the storage or the address has a part of the password: %s", keys, got)
		}
	}

	t.Log("a URL is complete once the user leaves its field or the page")
	w.set("outbound.proxy", "proxy:3128")
	w.fill(`[name="otlp_endpoint"]`, "http://collector:4318")
	w.await(storedForm + ".split('proxy:3128').length === 3")
	w.do(chromedp.Reload())
	w.awaitValue("otlp_endpoint", "http://collector:4318")
	w.await("!document.querySelector('.cleared, .from-link')")
}

func TestDeployShowsTheSettingsOfALinkThatHaveNoField(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	const spec = `{"name":"locks","node":[{"id":"a"}],"certificate_days":90,"settings":{"log_level":"debug"}}`
	w.to("/deploy?spec=" + base64.RawURLEncoding.EncodeToString([]byte(spec)))
	w.await(says(".deploy .extras", "certificate_days = 90"))
	w.clickMoving(`[aria-label="Remove certificate_days"]`)
	w.click(`.rail a[href="#/cluster"]`)
	w.awaitText("Single server")
	w.click(`.rail a[href="#/deploy"]`)
	w.await("location.hash.includes('spec=')")
	w.do(chromedp.Reload())
	w.await(says(".deploy .extras", "log_level = .debug"))
	w.await("document.querySelector('.file')")
	w.do(evaluate("document.querySelector('.extras').scrollIntoView()"))
	w.inspect("deploy-extras", loadAxe(t))
	w.button("Show cluster.toml…")
	w.awaitText("log_level = 'debug'")
	if strings.Contains(w.text(), "certificate_days = 90") {
		t.Error("the removed setting is still in effect")
	}
}

func TestDeployKeepsItsInputButStoresNoSecret(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.to("/deploy")
	w.set("name", "of-a-colleague")
	w.await(storedForm + ".split('of-a-colleague').length === 3")
	link := eval[string](w, "location.hash")
	w.startOver()

	t.Log("the arrow key passes all targets")
	w.set("node[0].client_port", "7001")
	w.set("node[0].listen", "10.0.0.1")
	w.fill(`[name="target"]`, strings.Repeat(kb.ArrowDown, 5))
	w.await("document.querySelector('[name=target]:checked').value === ''")
	w.await("!document.querySelector('.beside header .badge')") // until then, the preview is that of another target
	w.button("Show cluster.toml…")
	w.awaitText("listen = '10.0.0.1'")
	toml := eval[string](w, "document.querySelector('dialog pre').textContent")
	if !strings.Contains(toml, "client_port = 7001") || strings.Contains(toml, "console_changes") {
		t.Errorf("got\n%s", toml)
	}
	w.button("Close")

	t.Log("a list can be edited anywhere")
	w.set("client", "")
	w.fill(`[name="client"]`, "web, "+strings.Repeat(kb.Backspace, 3))
	w.awaitValue("client", "we")
	w.do(chromedp.KeyEvent("b, batch" + strings.Repeat(kb.ArrowLeft, len(", batch")) + ", api"))
	w.awaitValue("client", "web, api, batch")

	t.Log("a wrong number has its error at the field")
	for _, text := range []string{"1.5", "0"} {
		w.set("node[1].raft_port", text)
		w.await(fieldNamed("node[1].raft_port") + ".closest('label').innerText.includes('whole number above 0')")
		w.await("document.querySelector('.deploy .primary').disabled")
	}
	w.set("node[1].raft_port", "")

	t.Log("a visit to another page keeps the secrets too")
	const proxy = "http://me:hunter2@proxy.example.com:3128"
	w.set("webhook_url", secretWebhook)
	w.set("outbound.proxy", proxy)
	w.click(`.rail a[href="#/cluster"]`)
	w.awaitText("Single server")
	w.click(`.rail a[href="#/deploy"]`)
	w.awaitValue("webhook_url", secretWebhook)
	w.awaitValue("outbound.proxy", proxy)
	if got := eval[string](w, storedForm); strings.Contains(got, "hunter2") || !strings.Contains(got, "7001") {
		t.Errorf("want the form without secrets in the storage and the address, got %s", got)
	}

	t.Log("after each reload, the page names the secrets that are still missing")
	w.do(chromedp.Reload())
	w.awaitText("Enter again: Webhook URL, Proxy")
	w.awaitValue("client", "web, api, batch")
	w.set("outbound.proxy", "proxy.example.com:3128")
	w.do(chromedp.Reload())
	w.await("document.querySelector('.cleared .says')?.textContent === 'Enter again: Webhook URL'")
	w.await("document.querySelector('.file')")
	w.inspect("deploy-cleared", loadAxe(t))
	w.set("webhook_url", secretWebhook)
	w.await("!document.querySelector('.cleared, .from-link')")

	t.Log("a link replaces the open form, and its warning survives a reload")
	w.to(link)
	w.awaitValue("name", "of-a-colleague")
	w.awaitValue("node[0].client_port", "")
	w.awaitText("Enter again: Webhook URL")
	w.button("Leave empty")
	w.do(chromedp.Reload())
	w.await("document.querySelector('.from-link') && !document.querySelector('.cleared')")
}
