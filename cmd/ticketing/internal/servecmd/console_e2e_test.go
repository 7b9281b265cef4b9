package servecmd

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// On the server's machine, the server's user needs no credential for commands. All other requests do.
func TestStatusOfAServerWithoutCredentials(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	s, env := clitest.ConsoleServer(t)
	clitest.AcquireToken(t, env, "held")
	r := clitest.Run(t, env, "status")
	if r.Code != exitcode.OK || !strings.Contains(r.Stdout, "1 held") || !strings.Contains(r.Stdout, "single server") {
		t.Errorf("got %v", r)
	}
	if status, _ := clitest.Get(t, s.Admin, "/api/v1/overview"); status != http.StatusUnauthorized {
		t.Errorf("request without a credential: got status %d, want %d", status, http.StatusUnauthorized)
	}
	if status, body := clitest.Get(t, s.Admin, "/"); status != http.StatusOK || !strings.Contains(body, "<title>Ticketing</title>") {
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

// SIGHUP reloads the credentials: new ones are accepted and removed ones rejected. An invalid file changes
// nothing.
func TestHangupReloadsCredentials(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "credentials")
	add := func(name string) []string {
		r := clitest.Run(t, nil, "admin", "credential", "add", name, "--role", "viewer", "--file", file)
		if r.Code != exitcode.OK {
			t.Fatal(r)
		}
		return []string{"TICKETING_ADMIN_CREDENTIAL=" + strings.TrimSpace(r.Stdout)}
	}
	alice := add("alice")
	s, env := clitest.ConsoleServer(t, "--admin-credentials-file", file)
	may := func(who []string) bool { return clitest.Run(t, append(who, env...), "status").Code == exitcode.OK }
	if !may(alice) || may([]string{"TICKETING_ADMIN_CREDENTIAL=no-such"}) {
		t.Fatal("before the reload: alice is rejected, or an unknown credential is accepted")
	}
	bob := add("bob")
	clitest.Run(t, nil, "admin", "credential", "remove", "alice", "--file", file)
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
	s, env := clitest.ConsoleServer(t, "--admin-audit-file", filepath.Join(os.DevNull, "audit.jsonl"))
	s.AwaitLog("cannot open the audit log; the console is read-only")
	if r := clitest.Run(t, env, "status"); r.Code != exitcode.OK {
		t.Errorf("got %v", r)
	}
}

func TestSignInLinkWorksOnce(t *testing.T) {
	t.Parallel()
	_, env := clitest.ConsoleServer(t)
	r := clitest.Run(t, env, "admin", "link")
	if r.Code != exitcode.OK {
		t.Fatal(r)
	}
	client := http.Client{Timeout: testenv.Patience, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	for _, want := range []int{1, 0} {
		answer, err := client.Get(strings.TrimSpace(r.Stdout))
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if n := len(answer.Cookies()); n != want {
			t.Errorf("got status %d with %d cookies, want %d", answer.StatusCode, n, want)
		}
	}
}
