package access

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// newScreen returns a server with the credential of an appliance's screen, and a function that returns
// the code that the screen shows.
func newScreen(t *testing.T) (w *testServer, code func() string) {
	t.Helper()
	_, c, err := NewCredential(ScreenName, Admin, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	w = newTestServer(t, Config{Credentials: []Credential{c}, TLS: true, Suffix: "1"})
	return w, func() string {
		answer := w.ask("POST", "/api/v1/session/code", "", fromSocket)
		var form struct{ Code string }
		if err := json.Unmarshal(answer.Body.Bytes(), &form); err != nil || answer.Code != http.StatusOK {
			t.Fatalf("got %d %s", answer.Code, answer.Body)
		}
		return form.Code
	}
}

// fromSocket makes a request look as if it came through the local socket.
func fromSocket(r *http.Request) { r.Header.Set("Test-Via", ViaSocket) }

func (w *testServer) trySignIn(token string) *browser {
	answer := w.ask("POST", "/api/v1/session", fmt.Sprintf(`{"token":%q}`, token))
	return w.browserAfter(answer)
}

// A code signs in one browser. Users may type it in lower case and without the hyphen.
func TestTheCodeOnTheScreenWorksOnce(t *testing.T) {
	w, code := newScreen(t)
	shown := code()
	if again := code(); again != shown {
		t.Errorf("an unused code changed from %s to %s", shown, again)
	}
	cookie := w.trySignIn(strings.ToLower(strings.ReplaceAll(shown, "-", "")))
	if cookie == nil || !w.signedIn(cookie) {
		t.Fatal("the code did not start a session")
	}
	if w.trySignIn(shown) != nil {
		t.Error("the code worked twice")
	}
	if code() == shown {
		t.Error("the screen still shows the used code")
	}
}

func TestTheCodeOnTheScreenHasNoCharactersThatLookAlike(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, code := newScreen(t)
		defer w.access.Close()
		seen := map[string]bool{}
		for range 200 {
			shown := code()
			if strings.ContainsAny(shown, "0ODQ1IL2Z5S6G8BUV") || len(shown) != len("XXXX-XXXX") || seen[shown] {
				t.Fatalf("got the code %s", shown)
			}
			seen[shown] = true
			time.Sleep(screenCodeTime)
		}
	})
}

func TestTheCodeOnTheScreenExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, code := newScreen(t)
		late := code()
		time.Sleep(screenCodeTime)
		if w.trySignIn(late) != nil {
			t.Error("an expired code worked")
		}
		w.access.Close()
	})
}

func TestWrongCodesReplaceTheCode(t *testing.T) {
	w, code := newScreen(t)
	guessed := code()
	w.trySignIn("a wrong token is not a code")
	for range screenCodeAttempts {
		if w.trySignIn("0000-0000") != nil {
			t.Fatal("a wrong code worked")
		}
	}
	if w.trySignIn(guessed) != nil {
		t.Error("the code worked after too many wrong ones")
	}
	if code() == guessed {
		t.Error("the screen still shows the invalid code")
	}
}

// Only a program on the machine gets the code, and only if the credentials allow such sessions.
func TestOnlyTheScreenGetsTheCode(t *testing.T) {
	w := newTestServer(t, Config{})
	for name, change := range map[string]func(*http.Request){"remote administrator": withToken(w.tokens[Admin]), "no screen credential": fromSocket} {
		if answer := w.ask("POST", "/api/v1/session/code", "", change); answer.Code != http.StatusConflict {
			t.Errorf("%s: got status %d, want 409", name, answer.Code)
		}
	}
}

func TestOnlyATrialAsksForTheCode(t *testing.T) {
	for name, want := range map[string]bool{ScreenName: true, "ops": false} {
		_, c, err := NewCredential(name, Admin, time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		w := newTestServer(t, Config{Credentials: []Credential{c}, TLS: true, Suffix: "1"})
		offer := w.ask("GET", "/api/v1/session/provider", "").Body.String()
		refusal := w.ask("POST", "/api/v1/session", `{"token":"wrong"}`).Body.String()
		if strings.Contains(offer, `"screen_code":true`) != want || strings.Contains(refusal, "sign-in code") != want {
			t.Errorf("with the user %s: got %s and %s", name, offer, refusal)
		}
	}
}
