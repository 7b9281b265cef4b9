package main

import (
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// If a signal interrupts a waiting command, the error names the signal.
func TestErrorNamesTheSignal(t *testing.T) {
	t.Parallel()
	for _, command := range [][]string{{"run", "k", "--wait", "100s", "--", "true"}, {"acquire", "k", "--lease=30s", "--wait", "100s"}} {
		s := clitest.StartServer(t)
		clitest.AcquireToken(t, s.Env(), "k", "--lease", "250s")
		cmd := clitest.Command(s.Env(), command...)
		waiter := testcluster.Run(t, cmd)
		s.AwaitWaiter()
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Process.Signal(syscall.SIGTERM) // timeout(1) signals twice, and the process may have ended by now
		if code := waiter.Wait(); code == 143 && command[0] == "acquire" && waiter.Log() == "" {
			t.Errorf("%v: killed by the repeated signal", command)
		}
		if text := waiter.Log(); !strings.Contains(text, "terminated") || strings.Contains(text, "context canceled") {
			t.Errorf("%v: %s", command, text)
		}
	}
}

func TestAdviceInsideAJobSaysThatTheTokenIsNotPassedOn(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t, "--client-tokens-file", clitest.WriteFile(t, "tokens", "the-first-token-of-all\n"))
	for fence, want := range map[string]string{"": "--token-file, TICKETING_TOKEN_FILE or TICKETING_TOKEN", "7": lockcli.JobTokenTodo} {
		if r := clitest.Run(t, s.Env("TICKETING_FENCE="+fence), "run", "inner", "--", "true"); !strings.Contains(r.Stderr, want) {
			t.Errorf("want %q, got %v", want, r)
		}
	}
}
