// Package testenv gives end-to-end tests outside cmd/ticketing the program and Python packages. Both are
// kept in the directory build, so suites and later runs share them.
package testenv

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/need"
)

// commandTimeout allows for downloads and a busy machine.
const commandTimeout = 15 * time.Minute

// Run runs a command in dir with additional variables, and returns its standard output. If the command
// fails, so does the test.
func Run(t testing.TB, dir string, env []string, command ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), commandTimeout)
	defer cancel()
	var log bytes.Buffer
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = dir, &log, time.Minute
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", strings.Join(command, " "), err, out, &log)
	}
	return string(out)
}

// Root returns the directory of the main module.
func Root(t testing.TB) string {
	t.Helper()
	return strings.TrimSpace(Run(t, "", nil, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/ticketing-io/ticketing"))
}

// cache returns the directory of the kept files.
func cache(t testing.TB) string {
	t.Helper()
	dir := filepath.Join(Root(t), "build", "_testenv") // the underscore hides it from "./..."
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Program returns the path of the program ticketing. Go links it only if its source has changed.
func Program(t testing.TB) string {
	t.Helper()
	path := filepath.Join(cache(t), "ticketing")
	Run(t, Root(t), nil, need.Tool(t, "flock"), path+".lock", "go", "build", "-buildvcs=false", "-o", path, "./cmd/ticketing")
	return path
}

// Venv returns the directory bin of a Python environment with these requirements, such as "ruff==0.14.0".
// Tests must not change the environment.
func Venv(t testing.TB, requirements ...string) string {
	t.Helper()
	python := need.Tool(t, "python3")
	version, err := exec.Command(python, "-c", "import ensurepip, sys, venv; print(sys.version)").Output()
	if err != nil {
		need.Missing(t, "python3-venv: %v", err)
	}
	dir := filepath.Join(cache(t), fmt.Sprintf("venv-%.6x", sha256.Sum256(fmt.Append(version, requirements))))
	const script = `[ -e "$0/complete" ] || {
		python3 -m venv --clear "$0" && "$0/bin/pip" install --quiet --no-compile "$@" && touch "$0/complete"; }`
	Run(t, "", nil, append([]string{need.Tool(t, "flock"), dir + ".lock", "sh", "-c", script, dir}, requirements...)...)
	return filepath.Join(dir, "bin")
}
