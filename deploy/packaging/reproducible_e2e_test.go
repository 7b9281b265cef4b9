//go:build dist

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// A build in another directory has the same bytes.
func TestReleaseIsReproducible(t *testing.T) {
	if changes := tool(t, "git", "status", "--porcelain"); changes != "" {
		t.Skipf("needs a clean working tree, because the test builds a clone:\n%s", changes)
	}
	if info, err := os.Stat(filepath.Join(source, ".git")); err != nil || !info.IsDir() {
		t.Skip("needs a clone: in a git worktree, Go doesn't write the commit into programs")
	}
	clone := filepath.Join(t.TempDir(), "another directory")
	tool(t, "git", "clone", "--quiet", source, clone)
	cmd := exec.Command("go", "run", ".", "../../build/dist")
	cmd.Dir = filepath.Join(clone, "deploy", "packaging")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	here, err := os.ReadFile(built(t, "SHA256SUMS"))
	if err != nil {
		t.Fatal(err)
	}
	there, err := os.ReadFile(filepath.Join(clone, "build/dist/SHA256SUMS"))
	if err != nil || string(here) != string(there) {
		t.Errorf("%v, here:\n%sthere:\n%s", err, here, there)
	}
}
