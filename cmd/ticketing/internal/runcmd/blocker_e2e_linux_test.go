//go:build e2e

package runcmd

import (
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestTimingCommandsNameTheHolderOfAKeyThatStaysLocked(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	token := clitest.AcquireToken(t, s.Env(), "k", "--lease", "250s")
	named := regexp.MustCompile(`another client holds the lock: ".+\[\d+\]" has held it for \d`)
	for line, code := range map[string]int{
		"acquire k --lease 30s --try":        exitcode.Timeout,
		"acquire k --lease 30s --wait 200ms": exitcode.Timeout,
		"run k --try -- true":                exitcode.RunHeld,
		"run k --wait 200ms -- true":         exitcode.RunHeld,
	} {
		r := clitest.Run(t, s.Env(), strings.Fields(line)...)
		if r.Code != code || r.Stdout != "" || !named.MatchString(r.Stderr) || strings.Contains(r.Stderr, token) {
			t.Errorf("%s: %v", line, r)
		}
	}
}
