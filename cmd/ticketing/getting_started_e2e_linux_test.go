//go:build e2e

package main

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

// The commands of Getting started work as they are printed, against a server like that of "make run".
func TestGettingStartedLeadsFromALockToItsMetrics(t *testing.T) {
	t.Parallel()
	need.Tool(t, "curl")
	guide := clitest.Document(t, "docs/start/getting-started.md")
	s := clitest.StartServer(t, "--data-dir", t.TempDir())
	here := strings.NewReplacer("bin/ticketing", `"$0"`, "http://127.0.0.1:5280", s.AdminURL)
	steps := []struct{ heading, want string }{
		{"Acquire your first lock", `^(fencing token \d+\n){3}$`},
		{"Watch the lock in the console", `(?s)waited.*caused \d+ % of all waiting, by holding deploy`},
		{"Read the metrics", `^ticketing_acquires_total\{.*"granted".*\} 3\nticketing_waiters 0\n$`},
		{"Hold a lock across several commands", ``},
	}
	for _, step := range steps {
		commands := regexp.MustCompile(`(?m)^    \S.*$`).FindAllString(clitest.SectionOf(guide, "## "+step.heading+"\n"), -1)
		if len(commands) == 0 {
			t.Fatalf("no commands below %q", step.heading)
		}
		cmd := exec.Command("sh", "-ec", here.Replace(strings.Join(commands, "\n")), clitest.Binary)
		cmd.Env = append(append(os.Environ(), s.OperatorEnv()...), "no_proxy=*")
		r := clitest.ResultOf(t, cmd)
		isAsPromised := r.Code == 0 && regexp.MustCompile(step.want).MatchString(r.Stdout)
		if !isAsPromised {
			t.Fatalf("%s: want success and the output %s, got %v", step.heading, step.want, r)
		}
	}
}
