package browser

// An admin's steps on the Settings page. They run against nodes on loopback, and against booted appliances.

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// receiverSecret is the path of the receiver's URL.
const receiverSecret = "/secret-of-the-receiver"

// settingsPage is the Settings page of a cluster with the nodes a, b and c.
type settingsPage struct {
	*tab
	token    string        // the admin's
	patience time.Duration // for a step that involves all nodes
}

func openSettings(b *tab, token string, patience time.Duration) settingsPage {
	b.t.Helper()
	p := settingsPage{b, token, patience}
	p.to("/settings")
	p.shows("Revision")
	return p
}

// shows is awaitText with the page's patience.
func (p settingsPage) shows(text string) {
	p.t.Helper()
	testenv.AwaitNoError(p.t, p.patience, func() error {
		if got := p.text(); !strings.Contains(got, text) {
			return fmt.Errorf("want %q, got the page\n%s", text, got)
		}
		return nil
	})
}

// choose clicks a button in a row, such as "Revoke billing".
func (p settingsPage) choose(label string) {
	p.t.Helper()
	p.await("!document.querySelector('dialog')")
	p.clickMoving(fmt.Sprintf("button[aria-label=%q]", label))
}

// confirm submits the dialog that shows a text, with the admin token if the dialog asks for it.
func (p settingsPage) confirm(text string) {
	p.t.Helper()
	p.shows(text)
	p.set("reason", "routine care")
	if eval[bool](p.tab, "!!document.querySelector('dialog [name=token]')") {
		p.set("token", p.token)
	}
	p.clickMoving("dialog button[type=submit]:enabled")
}

// awaitFile returns the path of a download.
func (p settingsPage) awaitFile(dir, pattern string) string {
	p.t.Helper()
	var found []string
	testenv.AwaitWithin(p.t, p.patience, pattern+" is saved", func() bool {
		found, _ = filepath.Glob(filepath.Join(dir, pattern))
		return len(found) > 0
	})
	return found[0]
}

// mayLeave evaluates to whether a reload would happen without a question.
const mayLeave = `dispatchEvent(new Event('beforeunload', {cancelable: true}))`

// saveSecret downloads the new secret of a change, and returns its path.
func (p settingsPage) saveSecret(dir, name string) string {
	p.t.Helper()
	p.shows("Save it now.")
	p.press(escape) // it must not discard the secret
	p.await("!" + mayLeave)
	p.downloads(dir)
	p.button("Download")
	file := p.awaitFile(dir, name)
	p.button("Close")
	if !eval[bool](p.tab, mayLeave) {
		p.t.Error("a reload still asks after the dialog was closed")
	}
	return file
}

// addClient adds the client billing, and returns the path of its client.json.
func (p settingsPage) addClient(dir string) string {
	p.t.Helper()
	p.button("Add token…")
	p.set("name", "billing")
	p.button("Review")
	p.confirm("client token billing")
	return p.saveSecret(dir, "client.json")
}

// connectReceiver starts the receiver chat on one of the test's own addresses, adds it, and sends it a test.
func (p settingsPage) connectReceiver(host string) {
	p.t.Helper()
	ln, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		p.t.Fatal(err)
	}
	var tests atomic.Int32
	count := func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.URL.Path == receiverSecret && strings.Contains(string(body), "test of the receiver chat") {
			tests.Add(1)
		}
	}
	receiver := &httptest.Server{Listener: ln, Config: &http.Server{Handler: http.HandlerFunc(count)}}
	receiver.Start()
	p.t.Cleanup(receiver.Close)

	p.button("Add receiver…")
	p.set("name", "chat")
	p.set("url", receiver.URL+receiverSecret)
	p.set("format", "email") // each type keeps what was typed for it
	p.awaitValue("url", "")
	p.set("format", "slack")
	p.awaitValue("url", receiver.URL+receiverSecret)
	p.button("Review")
	p.confirm("Add receiver: chat")
	p.shows("Webhook · all alerts")
	p.choose("Send test to chat")
	p.shows("Test delivered")
	p.await(says(`section[aria-label="Receivers"] table`, "delivered")) // a notification may follow the test
	if got := tests.Load(); got != 1 {
		p.t.Errorf("the receiver got %d tests, want 1", got)
	}
}

func (p settingsPage) revokeWithoutNodeC() {
	p.t.Helper()
	p.choose("Revoke billing")
	p.confirm("can’t reach node c. You can finish")
	p.shows("is in effect, except on node c.")
	p.await(`!document.querySelector('table[aria-label="Client tokens"]').innerText.includes('billing')`)
}

func (p settingsPage) finishOnNodeC() {
	p.t.Helper()
	p.shows("still pending on node c.")
	p.button("Finish…")
	p.confirm("Finish the last change")
	p.shows("up to date")
	p.await("!document.querySelector('dialog')")
}

// downloadCopy follows the reminder on Overview, which then ends.
func (p settingsPage) downloadCopy(dir string) {
	p.t.Helper()
	p.to("/")
	p.clickMoving(".overview .reminder a")
	p.downloads(dir)
	p.button("Download a copy…")
	p.confirm("Store it as you store passwords.")
	p.awaitFile(dir, "description-*.json.gz")
	p.await("!document.querySelector('.reminder, dialog')")
}
