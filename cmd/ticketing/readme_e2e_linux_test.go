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
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var (
	// readmeExample matches the README's line with "run", and the next block of code, which is its output.
	readmeExample = regexp.MustCompile(`(?m)^    (.*bin/ticketing run .*)\n\n(?:\S.*\n)+\n((?:    .+\n)+)`)
	// pythonExample matches the README's Python code, and the command that runs it.
	pythonExample = regexp.MustCompile("(?s)```python\n(.*?)```.*?\n    ([^\n]*example.py)\n")
	// helpExample matches the flags of the server in the help's examples, and the next command.
	helpExample = regexp.MustCompile(`ticketing serve([^&\n]*)&?\n +ticketing (.+)`)
	// clockFlag matches the flags with which the time of day or an earlier run decides whether a command runs.
	clockFlag = regexp.MustCompile(`--(schedule|once-per|cooldown)`)
)

func TestTimingTheExampleOfTheReadmeAlwaysPrintsWhatItSays(t *testing.T) {
	t.Parallel()
	found := readmeExample.FindStringSubmatch(clitest.Document(t, "README.md"))
	if found == nil {
		t.Fatal("the README lacks an example of run with its output")
	}
	line, want := found[1], strings.ReplaceAll(found[2], "    ", "")
	if clockFlag.MatchString(line) {
		t.Errorf("the result of the example depends on the time: %s", line)
	}

	s := clitest.StartServer(t)
	cmd := exec.Command("sh", "-c", strings.ReplaceAll(line, "bin/ticketing", `"$0"`)+whileReading, clitest.Binary)
	cmd.Env = append(os.Environ(), s.OperatorEnv()...)
	r := clitest.ResultOf(t, cmd)
	if r.Code != 0 || r.Stdout != want {
		t.Errorf("want the output\n%sgot %v", want, r)
	}
	wantNoProblems(t, s)
}

func TestTimingThePythonExampleOfTheReadmeWorksInAClone(t *testing.T) {
	t.Parallel()
	need.Tool(t, "python3")
	found := pythonExample.FindStringSubmatch(clitest.Document(t, "README.md"))
	if found == nil {
		t.Fatal("the README lacks a Python example with its command")
	}
	if !strings.Contains(clitest.Document(t, "Makefile"), "TICKETING_HTTP_LISTEN:-127.0.0.1:5227") {
		t.Error("make run doesn't serve HTTP at the library's default address")
	}

	addr := testenv.FreeAddr(t)
	s := clitest.StartServer(t, "--http-listen", addr)
	cmd := exec.Command("sh", "-c", strings.ReplaceAll(found[2], "example.py", `"$0"`), clitest.WriteFile(t, "example.py", found[1]))
	cmd.Dir = "../.."
	cmd.Env = append(os.Environ(), "TICKETING_URL=http://"+addr, "PYTHONDONTWRITEBYTECODE=1")
	r := clitest.ResultOf(t, cmd)
	if r.Code != 0 || !strings.Contains(r.Stdout, "fencing token") {
		t.Errorf("got %v", r)
	}
	wantNoProblems(t, s)
}

func TestTheExamplesOfTheTopLevelHelpWorkTogether(t *testing.T) {
	t.Parallel()
	found := helpExample.FindStringSubmatch(clitest.Run(t, nil, "--help").Stdout)
	if found == nil {
		t.Fatal("the help lacks an example that starts a server and uses it")
	}
	s := clitest.StartServer(t, strings.Fields(found[1])...)
	cmd := exec.Command("sh", "-c", `"$0" `+found[2], clitest.Binary)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), s.Env()...)
	r := clitest.ResultOf(t, cmd)
	if r.Code != 0 || r.Stdout == "" {
		t.Errorf("got %v", r)
	}
}
