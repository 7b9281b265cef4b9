package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "update the golden files")

// asProgram is an environment variable that makes the test binary run main. So tests can start the
// program without building it.
const asProgram = "TICKETING_TEST_AS_PROGRAM"

// thisTest is the path of the test binary.
var thisTest, _ = os.Executable()

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		main()
	}

	// The commands of the tests find the local sockets of their own servers, and not those of the developer.
	sockets, err := os.MkdirTemp("", "sockets")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(sockets)
	os.Setenv("XDG_RUNTIME_DIR", sockets)
	m.Run()
}

// result is the result of a command line.
type result struct {
	code           int
	stdout, stderr string
}

// String returns the result in the format of the golden files.
func (r result) String() string {
	return fmt.Sprintf("exit code %d\n--- stdout\n%s--- stderr\n%s", r.code, r.stdout, r.stderr)
}

// ticketing runs a command line in this process.
func ticketing(t *testing.T, env []string, args ...string) result {
	t.Helper()
	var stdout, stderr bytes.Buffer
	code := run(t.Context(), args, strings.NewReader(""), &stdout, &stderr, env)
	return result{code, stdout.String(), stderr.String()}
}

// golden compares got with a file under testdata.
func golden(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name+".golden")
	if *update {
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatalf("%v (run go test -update to create it)", err)
	}
	if got != string(want) {
		t.Errorf("%s (run go test -update to update it)\n--- got\n%s\n--- want\n%s", file, got, want)
	}
}

// writeFile writes a file in a temporary directory and returns its path.
func writeFile(t *testing.T, name, content string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// newTestProgram returns a program that discards its output.
func newTestProgram(env ...string) *program {
	return &program{stdin: strings.NewReader(""), stdout: new(bytes.Buffer), stderr: new(bytes.Buffer), env: env}
}
