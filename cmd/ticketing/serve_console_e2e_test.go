package main

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// consoleServer starts a server, and returns it with its operatorEnv.
func consoleServer(t *testing.T, flags ...string) (s *server, env []string) {
	t.Helper()
	s = startServer(t, flags...)
	return s, s.operatorEnv()
}

// On the server's machine, the server's user needs no credential for commands. All other requests do.
func TestStatusOfAServerWithoutCredentials(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	s, env := consoleServer(t)
	acquireToken(t, env, "held")
	r := ticketing(t, env, "status")
	if r.code != exitOK || !strings.Contains(r.stdout, "1 held") || !strings.Contains(r.stdout, "single server") {
		t.Errorf("got %v", r)
	}
	if status, _ := get(t, s.Admin, "/api/v1/overview"); status != http.StatusUnauthorized {
		t.Errorf("request without a credential: got status %d, want %d", status, http.StatusUnauthorized)
	}
	if status, body := get(t, s.Admin, "/"); status != http.StatusOK || !strings.Contains(body, "<title>Ticketing</title>") {
		t.Errorf("console: got status %d, body %.80s", status, body)
	}
	sockets := filepath.Join(os.Getenv("XDG_RUNTIME_DIR"), "ticketing")
	if list, err := os.ReadDir(sockets); err != nil || len(list) != 1 {
		t.Errorf("running server: got files %v, %v, want one socket", list, err)
	}
	s.Stop()
	if list, err := os.ReadDir(sockets); err != nil || len(list) != 0 {
		t.Errorf("stopped server: got files %v, %v, want none", list, err)
	}
}

// watch prints events until it is interrupted.
func TestWatchPrintsEvents(t *testing.T) {
	t.Parallel()
	_, env := consoleServer(t)
	read, write := io.Pipe()
	ctx, cancel := context.WithCancelCause(t.Context())
	done := make(chan int, 1)
	go func() {
		done <- run(ctx, []string{"watch", "seen", "--json"}, strings.NewReader(""), write, os.Stderr, env)
		write.Close()
	}()
	events := json.NewDecoder(read)
	received := make(chan eventJSON, 8)
	go func() {
		for {
			var e eventJSON
			if events.Decode(&e) != nil {
				close(received)
				return
			}
			received <- e
		}
	}()
	// Repeat, because watch prints only events that happen after it has connected.
	var e eventJSON
	testenv.Await(t, "an event", func() bool {
		token := acquireToken(t, env, "seen")
		defer ticketing(t, env, "release", "seen", token)
		select {
		case e = <-received:
			return true
		case <-time.After(100 * time.Millisecond):
			return false
		}
	})
	if e.Kind != "granted" && e.Kind != "released" || e.Key != "seen" || e.Token == "" {
		t.Errorf("got %+v", e)
	}
	cancel(signals.Interrupted{Signal: syscall.SIGINT})
	read.Close()
	<-done
}

// The sign-in link is printed only to standard output, because logs are stored and sent to other machines.
func TestSignInLinkIsNotLogged(t *testing.T) {
	t.Parallel()
	s, _ := consoleServer(t)
	if link := regexp.MustCompile(`signin\?code=\w+`).FindString(s.Log()); link != "" {
		t.Errorf("the log contains %s", link)
	}
}

// SIGHUP reloads the credentials: new ones are accepted and removed ones rejected. An invalid file changes
// nothing.
func TestHangupReloadsCredentials(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "credentials")
	add := func(name string) []string {
		r := ticketing(t, nil, "admin", "credential", "add", name, "--role", "viewer", "--file", file)
		if r.code != exitOK {
			t.Fatal(r)
		}
		return []string{"TICKETING_ADMIN_CREDENTIAL=" + strings.TrimSpace(r.stdout)}
	}
	alice := add("alice")
	s, env := consoleServer(t, "--admin-credentials-file", file)
	may := func(who []string) bool { return ticketing(t, append(who, env...), "status").code == exitOK }
	if !may(alice) || may([]string{"TICKETING_ADMIN_CREDENTIAL=no-such"}) {
		t.Fatal("before the reload: alice is rejected, or an unknown credential is accepted")
	}
	bob := add("bob")
	ticketing(t, nil, "admin", "credential", "remove", "alice", "--file", file)
	s.Signal(syscall.SIGHUP)
	testenv.Await(t, "bob to be accepted and alice to be rejected", func() bool { return may(bob) && !may(alice) })
	if err := os.WriteFile(file, []byte("what"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.Signal(syscall.SIGHUP)
	s.AwaitLog("the previous configuration stays in effect")
	if !may(bob) {
		t.Error("after a reload with an invalid file: bob is rejected")
	}
}

// If a server can't write its audit log, it still serves locks and the console, but rejects actions.
func TestServerWithoutAuditLogIsReadOnly(t *testing.T) {
	t.Parallel()
	s, env := consoleServer(t, "--admin-audit-file", filepath.Join(os.DevNull, "audit.jsonl"))
	s.AwaitLog("cannot open the audit log; the console is read-only")
	if r := ticketing(t, env, "status"); r.code != exitOK {
		t.Errorf("got %v", r)
	}
}

func TestSignInLinkWorksOnce(t *testing.T) {
	t.Parallel()
	_, env := consoleServer(t)
	r := ticketing(t, env, "admin", "link")
	if r.code != exitOK {
		t.Fatal(r)
	}
	client := http.Client{Timeout: testenv.Patience, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	for _, want := range []int{1, 0} {
		answer, err := client.Get(strings.TrimSpace(r.stdout))
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if n := len(answer.Cookies()); n != want {
			t.Errorf("got status %d with %d cookies, want %d", answer.StatusCode, n, want)
		}
	}
}
