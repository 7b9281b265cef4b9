//go:build e2e

package lint

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// staticcheckAt is the version of staticcheck. It is installed separately, so that go.mod doesn't
// depend on it.
const staticcheckAt = "honnef.co/go/tools/cmd/staticcheck@v0.8.2"

// tags are the build tags of all test suites.
const tags = "e2e,dist,appliance"

// toolTime limits one run of a tool, which may get only the time that other suites leave.
const toolTime = 45 * time.Minute

// unchecked are modules that vet and staticcheck skip. This one is only a few lines long, but
// checking it would compile all of etcd.
var unchecked = []string{"cmd/peers/etcd"}

// vetOnly are further modules that staticcheck skips. It analyzes all dependencies too, and those of these two small
// modules are half as large as the main module with all of its own.
var vetOnly = []string{"dashboards/gen", "deploy/checks"}

// run runs a tool in a directory and returns each line of its output as a finding. If the tool
// fails without output, run fails the test.
func run(t *testing.T, folder, name string, args ...string) (found []finding) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), toolTime)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.Env = folder, append(os.Environ(), "GOGC=400", "GOMEMLIMIT=3GiB") // the analyzers make much garbage
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	err := cmd.Run()
	if err == nil {
		return nil
	}
	for _, line := range strings.Split(out.String(), "\n") {
		if line != "" && !strings.HasPrefix(line, "#") {
			found = append(found, finding(folder+": "+line))
		}
	}
	if found == nil {
		t.Fatalf("%s in %s: %v", name, folder, err)
	}
	return found
}

func vet(t *testing.T, folder string) []finding {
	t.Helper()
	return run(t, folder, "go", "vet", "-tags", tags, "./...")
}

// staticcheck installs staticcheck and returns a function that runs it in a directory.
func staticcheck(t *testing.T) func(folder string) []finding {
	t.Helper()
	program := testenv.GoTool(t, staticcheckAt)
	return func(folder string) []finding {
		t.Helper()
		return run(t, folder, program, "-tags", tags, "./...")
	}
}

// checked returns the directories of the modules, except the skipped ones.
func checked(t *testing.T, skipped []string) (folders []string) {
	t.Helper()
	for _, folder := range modules(t) {
		name, err := filepath.Rel(root, folder)
		if err != nil {
			t.Fatal(err)
		}
		if !withinAny(filepath.ToSlash(name), skipped) {
			folders = append(folders, folder)
		}
	}
	return folders
}

// sample creates a module with one file.
func sample(t *testing.T, source string) (folder string) {
	t.Helper()
	folder = t.TempDir()
	for name, text := range map[string]string{"go.mod": "module sample\n\ngo 1.26\n", "sample.go": source} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

// It is not parallel, so that staticcheck finds the dependencies compiled.
func TestVetFindsNothing(t *testing.T) {
	for _, folder := range checked(t, unchecked) {
		report(t, vet(t, folder))
	}
	if found := vet(t, sample(t, "package sample\n\nimport \"fmt\"\n\nfunc F() { fmt.Printf(\"%d\", \"x\") }\n")); len(found) != 1 {
		t.Errorf("bad sample: found %q, want one finding", found)
	}
}

func TestStaticcheckFindsNothing(t *testing.T) {
	t.Parallel()
	check := staticcheck(t)
	for _, folder := range checked(t, slices.Concat(unchecked, vetOnly)) {
		report(t, check(folder))
	}
	if found := check(sample(t, "// Package sample is bad.\npackage sample\n\nfunc unused() {}\n")); len(found) != 1 {
		t.Errorf("bad sample: found %q, want one finding", found)
	}
}

func TestShellcheckFindsNothing(t *testing.T) {
	t.Parallel()
	need.Tool(t, "shellcheck")
	for _, f := range tree(t) {
		if isShell(f) {
			report(t, run(t, root, "shellcheck", "--external-sources", "--format=gcc", f.path))
		}
	}
	bad := filepath.Join(t.TempDir(), "bad.sh")
	if err := os.WriteFile(bad, []byte("#!/bin/sh\nrm $1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if found := run(t, root, "shellcheck", "--format=gcc", bad); len(found) != 1 {
		t.Errorf("bad sample: found %q, want one finding", found)
	}
}

// isShell reports whether a file is a shell script, by its name or its first line.
func isShell(f file) bool {
	first, _, _ := bytes.Cut(f.text, []byte("\n"))
	return strings.HasSuffix(f.path, ".sh") ||
		bytes.HasPrefix(first, []byte("#!")) && bytes.HasSuffix(bytes.TrimSpace(first), []byte("sh"))
}

func TestIsShell(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		path, text string
		want       bool
	}{
		{"a.sh", "echo", true},
		{".ci/run", "#!/usr/bin/env bash\n", true},
		{"a", "#!/bin/sh\n", true},
		{"a", "#!/usr/bin/env python3\n", false},
		{"a.md", "sh\n", false},
	} {
		if got := isShell(file{test.path, []byte(test.text)}); got != test.want {
			t.Errorf("%s, %q: got %v, want %v", test.path, test.text, got, test.want)
		}
	}
}

// modules returns the directory of each module in the project.
func modules(t *testing.T) (folders []string) {
	t.Helper()
	for _, f := range tree(t) {
		if f.base() == "go.mod" {
			folders = append(folders, filepath.Join(root, f.folder()))
		}
	}
	return folders
}

// Listing the imports of the other modules downloads their dependencies.
func TestImportsOfOtherModulesFollowTheLayers(t *testing.T) {
	t.Parallel()
	checkImports(t, slices.DeleteFunc(modules(t), func(folder string) bool { return folder == root })...)
}

// goBlocks returns the Go programs of a Markdown text.
func goBlocks(text string) []string {
	var blocks []string
	for _, m := range regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

func TestGoCodeInDocumentsCompiles(t *testing.T) {
	const recipes = "docs/schedulers.md" // its blocks are parts of programs, with which internal/test/recipetest compares them
	programs := 0
	for _, f := range tree(t) {
		if !strings.HasSuffix(f.path, ".md") || f.path == recipes {
			continue
		}
		for _, block := range goBlocks(string(f.text)) {
			programs++
			file := filepath.Join(t.TempDir(), "main.go")
			if err := os.WriteFile(file, []byte(block), 0o600); err != nil {
				t.Fatal(err)
			}
			cmd := exec.Command("go", "vet", file)
			cmd.Dir = root
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%s: %v\n%s", f.path, err, out)
			}
		}
	}
	if programs == 0 {
		t.Fatal("found no Go code in the documents")
	}
}
