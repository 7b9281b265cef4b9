// Package testenv builds and downloads what end-to-end tests need. The program, Java classes and Python
// packages are kept in the directory build, so suites and later runs share them.
package testenv

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	_ "github.com/ticketing-io/ticketing/internal/test/neutral" // for all tests that start programs
)

const (
	commandTimeout   = 15 * time.Minute // allows for downloads and a busy machine
	downloadAttempts = 3
	downloadPause    = 10 * time.Second
)

// Run runs a command in dir with additional variables, and returns its standard output. If the command
// fails, so does the test.
func Run(t testing.TB, dir string, env []string, command ...string) string {
	t.Helper()
	out, err := try(t.Context(), dir, env, command)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// try runs a command. Its error has all output.
func try(ctx context.Context, dir string, env, command []string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	var log bytes.Buffer
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = dir, &log, time.Minute
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", strings.Join(command, " "), err, out, &log)
	}
	return string(out), err
}

// download runs a command that needs the network. It repeats the command after a failure whose output contains
// symptom, which may be empty if the command runs no tests.
func download(t testing.TB, symptom, dir string, env []string, command ...string) error {
	for attempt := 1; ; attempt++ {
		_, err := try(t.Context(), dir, env, command)
		if err == nil || attempt == downloadAttempts || !strings.Contains(err.Error(), symptom) {
			return err
		}
		t.Logf("attempt %d: %v", attempt, err)
		<-time.After(downloadPause)
	}
}

// GoTool installs a program, such as "example.com/cmd/tool@v1.0.0", and returns its path. So go.mod doesn't
// depend on it.
func GoTool(t testing.TB, versioned string) string {
	t.Helper()
	bin := t.TempDir()
	if err := download(t, "", "", []string{"GOBIN=" + bin}, "go", "install", versioned); err != nil {
		need.Missing(t, "the network: %v", err)
	}
	name, _, _ := strings.Cut(filepath.Base(versioned), "@")
	return filepath.Join(bin, name)
}

// Root returns the directory of the main module.
func Root(t testing.TB) string {
	t.Helper()
	dir, err := root()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

var root = sync.OnceValues(func() (string, error) {
	out, err := try(context.Background(), "", nil, []string{"go", "list", "-m", "-f", "{{.Dir}}", "github.com/ticketing-io/ticketing"})
	return strings.TrimSpace(out), err
})

// cacheDir has the kept files. The underscore hides it from "./...".
const cacheDir = "build/_testenv"

// cache returns the directory of the kept files.
func cache(t testing.TB) string {
	t.Helper()
	dir := filepath.Join(Root(t), cacheDir)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

// once returns a command line that fills a directory of the cache by command, unless that has succeeded before.
// Other processes wait for it.
func once(t testing.TB, dir string, command ...string) []string {
	t.Helper()
	const script = `[ -e "$0/complete" ] || { rm -rf "$0" && "$@" && touch "$0/complete"; }`
	return append([]string{need.Tool(t, "flock"), dir + ".lock", "sh", "-c", script, dir}, command...)
}

// hashFiles returns a hash of all that decides the result of a build: its settings, and parts of a project.
func hashFiles(t testing.TB, project, settings string, parts ...string) []byte {
	t.Helper()
	hash, files := sha256.New(), os.DirFS(project)
	fmt.Fprintln(hash, settings)
	for _, top := range parts {
		err := fs.WalkDir(files, top, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			content, err := fs.ReadFile(files, name)
			fmt.Fprintf(hash, "%s %d\n%s", name, len(content), content)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return hash.Sum(nil)
}

// GoProgram builds the main package in a directory below Root, which may belong to another module. It returns the
// path of the program.
func GoProgram(t testing.TB, dir string) string {
	t.Helper()
	path := filepath.Join(cache(t), strings.ReplaceAll(dir, "/", "-"))
	command := []string{need.Tool(t, "flock"), path + ".lock", "go", "build", "-buildvcs=false", "-o", path, "."}
	if err := download(t, "downloading", filepath.Join(Root(t), dir), nil, command...); err != nil {
		t.Fatal(err)
	}
	return path
}

// Venv returns the directory bin of a Python environment with these requirements, such as "ruff==0.14.0".
// constraints.txt has the versions of their dependencies. Tests must not change the environment.
func Venv(t testing.TB, requirements ...string) string {
	t.Helper()
	python := need.Tool(t, "python3")
	version, err := exec.Command(python, "-c", "import ensurepip, sys, venv; print(sys.version)").Output()
	if err != nil {
		need.Missing(t, "python3-venv: %v", err)
	}
	constraints := filepath.Join(Root(t), "internal/test/testenv/constraints.txt")
	pinned, err := os.ReadFile(constraints)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(cache(t), fmt.Sprintf("venv-%.6x", sha256.Sum256(fmt.Append(version, requirements, pinned))))
	const script = `python3 -m venv "$0" && "$0/bin/pip" install --quiet --no-compile "$@"`
	command := once(t, dir, "sh", "-c", script, dir, "--constraint", constraints)
	if err := download(t, "", "", nil, append(command, requirements...)...); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "bin")
}

// PythonTools is Venv with the linters of the Python library, and the packages that its tests need.
func PythonTools(t testing.TB) string {
	t.Helper()
	requirements, err := os.ReadFile(filepath.Join(Root(t), "clients/python/requirements-test.txt"))
	if err != nil {
		t.Fatal(err)
	}
	return Venv(t, strings.Fields(string(requirements))...)
}
