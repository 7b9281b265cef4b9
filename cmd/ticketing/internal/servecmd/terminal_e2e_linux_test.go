//go:build e2e

package servecmd

import (
	"bufio"
	"os/exec"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

const linkPath = "/signin?code="

func TestAStoredOutputGetsACommandInsteadOfASignInLink(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	command := "admin link --admin " + s.AdminURL
	s.AwaitLog("ticketing " + command)
	if r := clitest.Run(t, nil, strings.Fields(command)...); r.Code != exitcode.OK || !strings.Contains(r.Stdout, linkPath) {
		t.Errorf("got %v", r)
	}
	s.Stop()
	if output := s.Log() + s.Stdout(); strings.Contains(output, linkPath) {
		t.Errorf("got a link in %s", output)
	}
}

func TestATerminalGetsASignInLinkUnlessItIsAContainers(t *testing.T) {
	t.Parallel()
	const container = "unshare -Urpf --mount-proc --kill-child "
	for name, test := range map[string]struct {
		launcher string
		wantLink bool
	}{
		"a person's terminal":         {"", true},
		"process 1":                   {container, false},
		"a child of the init process": {container + `sh -c '"$@"; exit' init`, false},
	} {
		t.Run(name, func(t *testing.T) {
			if out, err := exec.Command("sh", "-c", test.launcher+" true").CombinedOutput(); err != nil {
				t.Skipf("needs user namespaces: %v: %s", err, out)
			}
			person, terminal := clitest.OpenTerminal(t)
			defer person.Close()
			s := clitest.NewServer(t)
			s.Wrapper = []string{"sh", "-c", "exec " + test.launcher + ` "$@" >"$0" 2>&1`, terminal.Name()}
			s.Start()
			s.AwaitReady()
			terminal.Close()

			for lines := bufio.NewScanner(person); lines.Scan(); {
				gotLink := strings.Contains(lines.Text(), linkPath)
				if gotLink || strings.Contains(lines.Text(), "ticketing admin link") {
					if gotLink != test.wantLink {
						t.Errorf("got %s", lines.Text())
					}
					return
				}
			}
			t.Error("the server has ended without saying how to sign in")
		})
	}
}
