package main

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

// inProcess runs a command line in this process, which is quicker than clitest.Run.
func inProcess(t *testing.T, args ...string) clitest.Result {
	t.Helper()
	var stdout, stderr strings.Builder
	p := newProgram()
	p.Stdin, p.Stdout, p.Stderr = strings.NewReader(""), &stdout, &stderr
	code := execute(t.Context(), p, args)
	return clitest.Result{Code: code, Stdout: stdout.String(), Stderr: stderr.String()}
}
