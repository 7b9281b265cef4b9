//go:build e2e

package main

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

var (
	// readmeExample matches the README's line with "run", and the next block of code, which is its output.
	readmeExample = regexp.MustCompile(`(?m)^    (.*bin/ticketing run .*)\n\n(?:\S.*\n)+\n((?:    .+\n)+)`)
	// clockFlag matches the flags with which the time of day or an earlier run decides whether a command runs.
	clockFlag = regexp.MustCompile(`--(schedule|once-per|cooldown)`)
)

func TestTheExampleOfTheReadmeAlwaysPrintsWhatItSays(t *testing.T) {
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
	cmd := exec.Command("sh", "-c", strings.ReplaceAll(line, "bin/ticketing", `"$0"`), clitest.Binary)
	cmd.Env = append(os.Environ(), s.Env()...)
	r := clitest.ResultOf(t, cmd)
	if r.Stdout != want {
		t.Errorf("want the output\n%sgot %v", want, r)
	}
}
