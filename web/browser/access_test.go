package browser

import (
	"testing"
	"time"
)

// The server's one-time link signs in only the first user who opens it.
func TestOneTimeLinkWorksOnce(t *testing.T) {
	t.Parallel()
	s := startAlone(t, "--print-link")
	link := signInLink(t, s)
	w := openTab(t)
	w.open(link)
	w.await("document.querySelector('.frame[data-feed=open]')")
	w.awaitText("local (admin)")
	if at := eval[string](w, "location.href"); at != s.AdminURL+"/" {
		t.Errorf("address after sign-in: got %s, want the overview", at)
	}
	again := w.another()
	again.open(link)
	again.await("document.querySelector('.frame[data-feed=open]') && location.hash === ''")
	other := openTab(t)
	other.expects("/api/v1/session")
	other.open(link)
	other.awaitText("This sign-in link has expired or was already used")
}

func TestOneTimeLinkLeadsToThePageThatAskedForASignIn(t *testing.T) {
	t.Parallel()
	s := startAlone(t, "--print-link")
	w := openTab(t)
	w.expects("/api/v1/session")
	w.open(s.AdminURL + "/#/history?q=order")
	w.await("localStorage.length > 0")
	linked := w.another()
	linked.open(signInLink(t, s))
	linked.await("location.hash === '#/history?q=order' && " + says("h1", "History"))
}

// Viewers see no actions, and the server rejects their requests for some.
func TestViewerHasNoActions(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	acquire(t, b, "held", 200*time.Second)
	w := openTab(t)
	w.expects("403")
	w.signIn(s, tokens["viewer"])
	w.to("/key?key=held")
	w.await("document.querySelector('[data-left]')")
	if n := eval[int](w, "[...document.querySelectorAll('main button')].filter((b) => b.textContent.includes('…')).length"); n != 0 {
		t.Errorf("got %d actions, want none", n)
	}
	w.to("/audit")
	w.awaitText("You need the operator role to see who performed an action")
	if status := awaitPromise(w, fetchInSession+`('/api/v1/actions/force-release', {method: 'POST', body: JSON.stringify({key: 'held', token: '1', reason: 'x'})}).then((r) => r.status)`); status != 403 {
		t.Errorf("action by a viewer: got status %d, want 403", status)
	}
}

// Signing out closes the feed and invalidates the cookie.
func TestSignOut(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	w.signIn(s, tokens["operator"])
	w.button("Sign out")
	w.await(`document.querySelector('input[name="token"]')`)
	if status := awaitPromise(w, fetchInSession+`('/api/v1/node').then((r) => r.status)`); status != 401 {
		t.Errorf("request after sign-out: got status %d, want 401", status)
	}
	w.expects("/api/v1/")
}

func TestSignInWithWrongToken(t *testing.T) {
	t.Parallel()
	s, _ := startSingle(t)
	w := openTab(t)
	w.expects("/api/v1/session")
	w.open(s.AdminURL + "/")
	w.fill(`input[name="token"]`, "tka_wrong")
	w.click(`button[type="submit"]`)
	w.awaitText("nvalid or expired admin token")
}
