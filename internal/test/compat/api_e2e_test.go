//go:build e2e

package compat

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// apidiffAt is the version of apidiff. It is installed separately, so that go.mod doesn't depend on it.
const apidiffAt = "golang.org/x/exp/cmd/apidiff@v0.0.0-20260908205506-85c1c2202aba"

const module = "github.com/ticketing-io/ticketing"

// documented are the packages that the manual shows to users. All others may change.
var documented = []string{"client", "client/fence", "client/clienttest"}

// since returns a release and all later ones.
func since(release string) []string { return released.All[slices.Index(released.All, release):] }

// readAPI returns the file to which apidiff has written the API of a package in a copy of the module.
func readAPI(t *testing.T, apidiff, dir, pkg string) string {
	export := filepath.Join(t.TempDir(), "api")
	execute(t, dir, "env", "GOGC=400", apidiff, "-w", export, "./"+pkg)
	return export
}

// breaks returns the incompatible changes of a package between two copies of the module.
func breaks(t *testing.T, apidiff, before, after, pkg string) string {
	return execute(t, after, apidiff, "-incompatible", readAPI(t, apidiff, before, pkg), readAPI(t, apidiff, after, pkg))
}

// sample returns a module whose package client has these declarations.
func sample(t *testing.T, declarations string) string {
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module "+module+"\ngo 1.26\n"), 0o644))
	check(t, os.Mkdir(filepath.Join(dir, "client"), 0o755))
	check(t, os.WriteFile(filepath.Join(dir, "client/client.go"), []byte("package client\n"+declarations), 0o644))
	return dir
}

func TestGoLibraryStaysCompatible(t *testing.T) {
	t.Parallel()
	apidiff := testenv.GoTool(t, apidiffAt)
	release := released.Source(t, released.Latest)
	for _, pkg := range documented {
		for line := range strings.Lines(breaks(t, apidiff, release, root, pkg)) {
			if found := pkg + " " + strings.TrimSpace(line); !slices.Contains(announced, found) {
				t.Error(found)
			}
		}
	}

	older, newer := sample(t, ""), sample(t, "func Added() {}")
	forth, back := breaks(t, apidiff, older, newer, "client"), breaks(t, apidiff, newer, older, "client")
	if forth != "" || !strings.Contains(back, "Added: removed") {
		t.Errorf("a new function: %q; the reverse: %q", forth, back)
	}
}
