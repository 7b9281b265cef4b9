//go:build e2e

package lockscmd

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// script is a shell that has run its commands, and waits for the end of its input.
type script struct {
	*testcluster.Process
	input io.Closer
	mark  string // a variable that its renewer inherits
}

// startScript runs commands that set $token. They find the program in $T.
func startScript(t *testing.T, env []string, shell, commands string) *script {
	t.Helper()
	s := &script{mark: "LOCALDOMAIN=" + rand.Text()}
	cmd := exec.Command(shell, "-ec", commands+`; echo "token $token"; read -r _ || :`)
	cmd.Env = append(append(os.Environ(), env...), "T="+clitest.Binary, s.mark)
	input, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	s.input, s.Process = input, testcluster.Run(t, cmd)
	s.AwaitStdout("token ")
	return s
}

func (s *script) token() string { return strings.Fields(s.AwaitStdout("token "))[1] }

// renewer returns the arguments and variables of the script's renewer, or "" if none runs.
func (s *script) renewer() string {
	processes, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range processes {
		arguments, _ := os.ReadFile(dir + "/cmdline") // processes come and go
		variables, _ := os.ReadFile(dir + "/environ")
		if strings.Contains(string(arguments), renewerCommand) && strings.Contains(string(variables), s.mark) {
			return string(arguments) + string(variables)
		}
	}
	return ""
}

func (s *script) awaitNoRenewer(t *testing.T) {
	t.Helper()
	testenv.Await(t, "the renewer to end", func() bool { return s.renewer() == "" })
}

func TestAScriptKeepsItsLockFor36Seconds(t *testing.T) {
	t.Parallel()
	const secret = "the-client-token-of-a-test"
	server := clitest.StartServerWith(t, []string{"TICKETING_CLIENT_TOKENS=" + secret})
	env := server.Env("TICKETING_TOKEN=" + secret)
	file := fmt.Sprintf(`FILE={"format": 1, "addresses": [%q], "token": %q}`, server.Addr, secret)
	working := map[string]*script{
		"plain":   startScript(t, env, "sh", `token=$($T acquire plain)`),
		"wrapped": startScript(t, env, "bash", `f() { timeout 60 env $T acquire wrapped | cat; }; token=$(f)`),
		"piped":   startScript(t, []string{file}, "bash", `token=$($T acquire piped --client-file <(echo "$FILE"))`),
	}
	startScript(t, env, "sh", `token=$($T acquire chosen --lease 30s)`)
	startScript(t, env, "sh", `(token=$($T acquire of-a-subshell); exit 1) || :`)
	inherited := server.Env("TICKETING_TOKEN_FILE=" + clitest.WriteFile(t, "token", secret))
	startScript(t, inherited, "sh", `token=$($T run job -- sh -c '$T acquire of-a-job; exit')`)
	ended := startScript(t, env, "sh", `token=$($T acquire ended)`)
	began := time.Now()

	ended.input.Close()
	ended.awaitNoRenewer(t)
	if clitest.Run(t, env, "acquire", "ended", "--try").Code != exitcode.Timeout {
		t.Error("the end of the shell has cut the lease short")
	}

	time.Sleep(time.Until(began.Add(36 * time.Second)))
	for key, s := range working {
		if renewer := s.renewer(); renewer == "" || strings.Contains(renewer, secret) || s.Log() != "" {
			t.Errorf("%s: got the renewer %q and the output %q", key, renewer, s.Log())
		}
		if r := clitest.Run(t, env, "release", key, s.token()); r.Code != exitcode.OK {
			t.Errorf("%s: %v", key, r)
		}
		s.awaitNoRenewer(t)
	}
	for _, key := range []string{"chosen", "of-a-subshell", "of-a-job", "ended"} {
		if clitest.Run(t, env, "acquire", key, "--wait", "15s").Code != exitcode.OK {
			t.Errorf("%s has not expired", key)
		}
	}
}

func TestARenewerOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	server := clitest.StartServer(t, "--data-dir", t.TempDir())
	s := startScript(t, server.Env(), "sh", `token=$($T acquire k --json)`)
	if !strings.Contains(s.token(), `"renewing":true`) {
		t.Errorf("got %s", s.token())
	}
	server.Stop()
	time.Sleep(renewalInterval + 6*time.Second) // a renewal waits 5 seconds for a server
	server.StartAndWait()
	renewed := regexp.MustCompile(`ticketing_renewals_total\{.*"renewed".*\} [1-9]`)
	testenv.Await(t, "a renewal", func() bool {
		_, scrape := clitest.Get(t, server.Admin, "/metrics")
		return renewed.MatchString(scrape)
	})
}

func TestAcquireWarnsIfNoShellHasCalledIt(t *testing.T) {
	t.Parallel()
	server := clitest.StartServer(t)
	r := clitest.Run(t, server.Env(), "acquire", "k", "--json")
	if r.Code != exitcode.OK || !strings.Contains(r.Stdout, `"renewing":false`) || !strings.Contains(r.Stderr, "expires in 30s") {
		t.Errorf("got %v", r)
	}
	merged, err := clitest.Command(server.Env(), "acquire", "other").CombinedOutput()
	if err != nil {
		t.Fatal(err)
	}
	clitest.Number(t, strings.TrimSpace(string(merged)))
}
