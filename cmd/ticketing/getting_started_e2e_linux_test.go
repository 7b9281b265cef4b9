//go:build e2e

package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// typedCommand matches a command of the manual, with the lines that continue it.
var typedCommand = regexp.MustCompile(`(?m)^    \S.*(?:\n      .*)*`)

// whileReading runs after each command. A reader may pause there for any time, so a lock that is still held would expire.
const whileReading = `
if "$0" locks list --json | grep '"held": *true' >&2; then echo 'this lock expires while the reader pauses' >&2; exit 1; fi
`

// wantNoProblems checks that the server lists no problem. It first causes one, whose row shows that the list is complete.
func wantNoProblems(t *testing.T, s *clitest.Server) {
	t.Helper()
	const key = "left-to-expire"
	clitest.AcquireToken(t, s.Env(), key, "--lease", "1s")
	type row struct{ Title, Where, Link string }
	var status struct{ Problems struct{ Rows []row } }
	isCaused := func(r row) bool { return r.Where == key }
	testenv.Await(t, "the row of the expired lock", func() bool {
		out := clitest.Run(t, s.OperatorEnv(), "status", "--since", "1h", "--json").Stdout
		return json.Unmarshal([]byte(out), &status) == nil && slices.ContainsFunc(status.Problems.Rows, isCaused)
	})
	rows := status.Problems.Rows
	if len(rows) > 1 || !strings.HasPrefix(rows[0].Link, s.AdminURL+"/#/problem?id=") {
		t.Errorf("want only the row of %s, with its link, got %+v", key, rows)
	}
}

// The commands of Getting started work as they are printed, against a server like that of "make run". They cause no
// problems, however slowly they are typed.
func TestTimingGettingStartedLeadsFromALockToItsMetrics(t *testing.T) {
	t.Parallel()
	need.Tool(t, "curl")
	guide := clitest.Document(t, "docs/start/getting-started.md")
	s := clitest.StartServer(t, "--data-dir", t.TempDir())
	here := strings.NewReplacer("bin/ticketing", `"$0"`, "http://127.0.0.1:5280", s.AdminURL)
	steps := []struct{ heading, want string }{
		{"Acquire your first lock", `^(fencing token \d+\n){3}$`},
		{"Watch the lock in the console", `(?s)waited.*caused \d+ % of all waiting, by holding deploy`},
		{"Read the metrics", `^ticketing_acquires_total\{.*"granted".*\} 3\nticketing_waiters 0\n$`},
		{"Acquire your first lock", `^(fencing token \d+\n){3}$`}, // the reader repeats it to watch the console
		{"Hold a lock across several commands", ``},
	}
	for _, step := range steps {
		commands := typedCommand.FindAllString(clitest.SectionOf(guide, "## "+step.heading+"\n"), -1)
		if len(commands) == 0 {
			t.Fatalf("no commands below %q", step.heading)
		}
		cmd := exec.Command("sh", "-ec", here.Replace(strings.Join(commands, whileReading)+whileReading), clitest.Binary)
		cmd.Env = append(append(os.Environ(), s.OperatorEnv()...), "no_proxy=*")
		r := clitest.ResultOf(t, cmd)
		isAsPromised := r.Code == 0 && regexp.MustCompile(step.want).MatchString(r.Stdout)
		if !isAsPromised {
			t.Fatalf("%s: want success and the output %s, got %v", step.heading, step.want, r)
		}
	}
	wantNoProblems(t, s)
}
