//go:build e2e

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// apidiffAt is the version of apidiff. It is installed separately, so that go.mod doesn't depend on it.
const apidiffAt = "golang.org/x/exp/cmd/apidiff@v0.0.0-20260908205506-85c1c2202aba"

const module = "github.com/ticketing-io/ticketing"

// versions are the constants that may rise. A program that limits a backup to MaxBackup must be able to read those of each level.
var versions = []string{"./core/lock.Level", "./core/lock.MaxBackup", "./core/node.MaxBackup"}

var removal = regexp.MustCompile(`^package (\S+): removed$`)

var valueChange = regexp.MustCompile(`^(\S+): value changed from (\d+) to (\d+)$`)

// since returns a release and all later ones.
func since(release string) []string { return released.All[slices.Index(released.All, release):] }

// moduleAPI is a copy of the module, and the file to which apidiff has written its API.
type moduleAPI struct{ dir, export string }

func readAPI(t *testing.T, apidiff, dir string) moduleAPI {
	export := filepath.Join(t.TempDir(), "api")
	execute(t, dir, "env", "GOGC=400", apidiff, "-m", "-w", export, module)
	return moduleAPI{dir, export}
}

// breaks returns the incompatible changes between two copies of the module.
func breaks(t *testing.T, apidiff string, before, after moduleAPI) (found []string) {
	packages := importable(t, before.dir)
	for line := range strings.Lines(execute(t, after.dir, apidiff, "-m", "-incompatible", before.export, after.export)) {
		line = strings.TrimPrefix(strings.TrimSpace(line), "- ")
		if m := removal.FindStringSubmatch(line); m != nil && !slices.Contains(packages, m[1]) {
			continue
		}
		if isOnlyMoved(line) {
			continue
		}
		m := valueChange.FindStringSubmatch(line)
		if m == nil || !slices.Contains(versions, m[1]) || must(strconv.Atoi(m[3])) < must(strconv.Atoi(m[2])) {
			found = append(found, line)
		}
	}
	return found
}

// sample returns a module with these files.
func sample(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module "+module+"\ngo 1.26\n"), 0o644))
	for name, text := range files {
		check(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o755))
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return dir
}

// importable returns the packages of a module that are neither programs nor only tests.
func importable(t *testing.T, dir string) []string {
	return strings.Fields(execute(t, dir, "go", "list", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./..."))
}

// Of the preview, only package client was meant for use: see testdata/98929e1/client.go.
func TestGoPackagesStayCompatible(t *testing.T) {
	t.Parallel()
	apidiff := testenv.GoTool(t, apidiffAt)
	today := readAPI(t, apidiff, root)
	for _, release := range released.ToRun(released.V0_1) {
		then := readAPI(t, apidiff, released.Source(t, release))
		for _, line := range breaks(t, apidiff, then, today) {
			t.Errorf("since %s: %s", release, line)
		}
	}

	older := readAPI(t, apidiff, sample(t, map[string]string{"core/lock/lock.go": "package lock\nconst Level = 1"}))
	newer := readAPI(t, apidiff, sample(t, map[string]string{"core/lock/lock.go": "package lock\nconst Level = 2\nfunc Added() {}"}))
	if forth, back := breaks(t, apidiff, older, newer), breaks(t, apidiff, newer, older); len(forth) != 0 || len(back) != 2 {
		t.Errorf("a higher version and a new function: %q; the reverse: %q", forth, back)
	}
}
