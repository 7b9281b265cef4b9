//go:build e2e

package runcmd

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestTimingAWaitingRunNamesTheHolder(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	onTerminal(t, s, "sh", "-c", "exec ticketing run k --note web-1:80 -- sh -c 'echo ready; read x'").await("ready")
	waiter := onTerminal(t, s, "sh", "-c", "exec ticketing run k -- true")
	waiter.await(`still waiting for "k"`)
	waiter.await(` sh[`)
	waiter.await(`]" (note "web-1:80") holds the lock`)
}

func TestTheDescriptionOfHolders(t *testing.T) {
	web := client.Holder{Name: "web-1 shop[7]"}
	for want, seen := range map[string]client.Observation{
		"the key is cooling down":                   {},
		"a client without a name holds the lock":    {Count: 1, Holders: []client.Holder{{}}},
		`"web-1 shop[7]" and 99 more hold the lock`: {Count: 100, Holders: []client.Holder{web, {}}},
	} {
		if got := describeHolders(seen); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// inOwnNetwork returns a command line that runs a script in a new network namespace, where nothing listens on the default
// address. The script gets the program as $0.
func inOwnNetwork(t *testing.T, script string) []string {
	t.Helper()
	clitest.NeedsRoot(t, "unshare", "ip")
	if out, err := exec.Command("unshare", "--net", "true").CombinedOutput(); err != nil {
		t.Skipf("needs network namespaces: %v %s", err, out)
	}
	return []string{"unshare", "--net", "sh", "-c", "ip link set lo up || exit\n" + script, clitest.Binary}
}

// runAsCron runs a script of inOwnNetwork without a terminal.
func runAsCron(t *testing.T, script string) clitest.Result {
	t.Helper()
	line := inOwnNetwork(t, script)
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), testenv.StateEnv(t), "XDG_RUNTIME_DIR="+t.TempDir())
	return clitest.ResultOf(t, cmd)
}

// howToStart begins the advice, whether or not a server is installed on the machine of the test.
const howToStart = "To start "

func TestTimingAPersonLearnsAtOnceThatNoServerListens(t *testing.T) {
	t.Parallel()
	for _, command := range []string{
		"run k -- true", "run k --try -- true", "run k --watch-only -- true", "acquire k --lease 30s", "renew k 7", "release k 7", "holder k", "bench",
	} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			ts := onTerminal(t, clitest.Address(""), inOwnNetwork(t, "exec env "+testenv.StateEnv(t)+` "$0" `+command)...)
			ts.await("warning: no server is listening on 127.0.0.1:5225")
			ts.await(howToStart)
		})
	}
}

func TestTheCheckForAServerIsNoFailedHandshake(t *testing.T) {
	t.Parallel()
	clitest.NeedsRoot(t, "curl")
	script := `export XDG_RUNTIME_DIR=` + t.TempDir() + ` ` + testenv.StateEnv(t) + `
		"$0" serve --in-memory >/dev/null 2>&1 & server=$!
		trap 'kill $server; wait' EXIT
		"$0" run ready -- true 2>&1 </dev/null | cat
		"$0" run k -- true
		curl --silent --noproxy '*' http://127.0.0.1:5280/metrics | grep ^ticketing_handshake_failures_total`
	ts := onTerminal(t, clitest.Address(""), inOwnNetwork(t, script)...)
	ts.await(`{reason="handshake_broken"} 0`)
}

func TestTimingCronGetsNoOutputDuringAShortRestart(t *testing.T) {
	t.Parallel()
	r := runAsCron(t, `
		"$0" run a -- true & plain=$!
		"$0" run b --try -- true & try=$!
		"$0" run c --watch-only -- true & watched=$!
		"$0" acquire d --lease 30s >/dev/null & acquire=$!
		sleep 0.5
		"$0" serve --in-memory >log 2>&1 & server=$!
		trap 'kill $server; wait' EXIT
		wait $plain && wait $try && wait $watched && wait $acquire`)
	if r != (clitest.Result{}) {
		t.Errorf("got %v", r)
	}
}

func TestTimingMessagesAboutALongOutageSayHowToStartTheServer(t *testing.T) {
	t.Parallel()
	r := runAsCron(t, `"$0" run k --wait 7s -- true`)
	waiting, failure, _ := strings.Cut(r.Stderr, "\n")
	if !strings.Contains(waiting, "still waiting") || !strings.Contains(waiting, howToStart) || !strings.Contains(failure, howToStart) {
		t.Errorf("got %v", r)
	}
}
