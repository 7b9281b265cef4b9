//go:build e2e

package main

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// rustExample builds an example of the Rust library and returns the path of the program.
func rustExample(t *testing.T, name string) string {
	t.Helper()
	need.Tool(t, "cargo")
	cmd := exec.CommandContext(t.Context(), "cargo", "build", "--locked", "--example", name, "--message-format", "json")
	cmd.Dir = "../../clients/rust"
	var log bytes.Buffer
	cmd.Stderr = &log
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("cargo build: %v\n%s", err, &log)
	}
	for line := range bytes.Lines(out) {
		var built struct{ Executable string }
		if json.Unmarshal(line, &built) == nil && built.Executable != "" {
			return built.Executable
		}
	}
	t.Fatal("cargo built no program")
	return ""
}

// The first program in the Rust guide works with a server in its default configuration.
func TestFirstRustProgram(t *testing.T) {
	program := rustExample(t, "first_lock")
	m := newMachines(t)
	m.add("a")
	m.start("a", "ticketing serve").log.await("serving")
	if out := m.run("a", program); !strings.Contains(out, "released with the fencing token") {
		t.Errorf("got output %q", out)
	}
}
