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

// suiteTags are the build tags of all test suites.
const suiteTags = "e2e,crons,dist,appliance,kubernetes"

// variantTags replace files of the package cmd/ticketing with others, so they need a second run.
const variantTags = suiteTags + ",documents"

// toolTime limits one run of a tool. Beside the slow suites, a tool gets only the CPU time that they leave.
const toolTime = time.Hour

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

// analyze runs a command, such as go vet, on every module and with every build tag.
func analyze(t *testing.T, name string, args ...string) {
	t.Helper()
	for _, folder := range modules(t) {
		report(t, run(t, folder, name, append(args, "-tags", suiteTags, "./...")...))
	}
	report(t, run(t, root, name, append(args, "-tags", variantTags, "./cmd/ticketing")...))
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
func TestLintGoWithVet(t *testing.T) {
	analyze(t, "go", "vet")
	bad := sample(t, "package sample\n\nimport \"fmt\"\n\nfunc F() { fmt.Printf(\"%d\", \"x\") }\n")
	if found := run(t, bad, "go", "vet", "."); len(found) != 1 {
		t.Errorf("bad sample: found %q, want one finding", found)
	}
}

func TestLintGoWithStaticcheck(t *testing.T) {
	t.Parallel()
	staticcheck := testenv.GoTool(t, staticcheckAt)
	analyze(t, staticcheck)
	bad := sample(t, "// Package sample is bad.\npackage sample\n\nfunc unused() {}\n")
	if found := run(t, bad, staticcheck, "."); len(found) != 1 {
		t.Errorf("bad sample: found %q, want one finding", found)
	}
}

func TestLintRust(t *testing.T) {
	t.Parallel()
	need.Tool(t, "cargo")
	for _, command := range []string{
		"cargo fmt --check",
		"cargo clippy --quiet --locked --all-targets --all-features -- -D warnings",
		"cargo clippy --quiet --locked -- -D warnings",       // no test builds the crate without its features
		"cargo fmt --check --manifest-path bench/Cargo.toml", // clippy would need a minute for its dependencies
		"RUSTDOCFLAGS=-Dwarnings cargo doc --quiet --locked --all-features --no-deps",
	} {
		report(t, run(t, filepath.Join(root, "clients/rust"), "env", strings.Fields(command)...))
	}
}

func TestLintShellScripts(t *testing.T) {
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

func TestLintShellRecognizesScripts(t *testing.T) {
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

// modules returns the directory of each module with Go files. One without them only pins the version of a program.
func modules(t *testing.T) (folders []string) {
	t.Helper()
	sources := goTree(t)
	for _, f := range tree(t) {
		prefix, isModule := strings.CutSuffix(f.path, "go.mod")
		isInModule := func(source file) bool { return strings.HasPrefix(source.path, prefix) }
		if isModule && slices.ContainsFunc(sources, isInModule) {
			folders = append(folders, filepath.Join(root, f.folder()))
		}
	}
	return folders
}

// Listing the imports of the other modules downloads their dependencies.
func TestLintGoImportsOfOtherModules(t *testing.T) {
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

func TestLintGoInDocuments(t *testing.T) {
	const recipes = "docs/libraries/schedulers.md" // its blocks are parts of programs, with which internal/test/recipetest compares them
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
