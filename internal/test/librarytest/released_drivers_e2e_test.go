//go:build e2e && unix

package librarytest

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// releasedDriver is a language's driver program in the sources of a release.
type releasedDriver struct {
	patterns []string // of its files, below the root
	// compile returns the command line of the files, which are below release, with the library below libraries.
	// The database drivers and frameworks are today's.
	compile func(t *testing.T, release string, files []string, libraries string) []string
}

var releasedDrivers = map[string]releasedDriver{
	"go":     {[]string{"client/fence/fencetest/driver/*.go"}, compileGoDriver},
	"java":   {[]string{"clients/java/src/test/java/cases/*.java"}, compileJavaDriver},
	"python": {[]string{"clients/python/cases/*.py"}, compilePythonDriver},
	"rust":   {[]string{"clients/rust/examples/scenario/*.rs"}, compileRustDriver},
	"node": {
		[]string{"clients/node/test/driver.mjs", nodeFenceTests + "/driver.mjs", nodeFenceTests + "/databases.mjs"},
		compileNodeDriver,
	},
}

const nodeFenceTests = "clients/node/test/fence"

// files returns the driver's files, relative to the release.
func (d releasedDriver) files(t *testing.T, release string) (files []string) {
	for _, pattern := range d.patterns {
		paths, err := filepath.Glob(filepath.Join(release, pattern))
		check(t, err)
		if len(paths) == 0 {
			t.Fatalf("the release has no files %s", pattern)
		}
		for _, path := range paths {
			files = append(files, strings.TrimPrefix(path, release+"/"))
		}
	}
	return files
}

func (d releasedDriver) isUnchanged(t *testing.T, release string) bool {
	for _, file := range d.files(t, release) {
		today, err := os.ReadFile(filepath.Join(testenv.Root(t), file))
		if err != nil || string(today) != load(t, filepath.Join(release, file)) {
			return false
		}
	}
	return true
}

func (d releasedDriver) build(t *testing.T, release, libraries string) []string {
	return d.compile(t, release, d.files(t, release), libraries)
}

// copyFiles copies files and directories to the same places below another directory.
func copyFiles(t *testing.T, from, to string, names ...string) {
	for _, name := range names {
		target := filepath.Join(to, name)
		check(t, os.MkdirAll(filepath.Dir(target), 0o755))
		testenv.Run(t, "", nil, "cp", "-R", filepath.Join(from, name), target)
	}
}

// compileGoDriver names the files on the command line, so they use the module of the working directory.
func compileGoDriver(t *testing.T, release string, files []string, libraries string) []string {
	need.Tool(t, "gcc")
	program := filepath.Join(t.TempDir(), "driver")
	command := []string{"go", "build", "-buildvcs=false", "-o", program}
	for _, file := range files {
		command = append(command, filepath.Join(release, file))
	}
	testenv.Run(t, filepath.Join(libraries, "client/fence/fencetest"), nil, command...)
	return []string{program}
}

// compileJavaDriver replaces the classes in the command line of today's driver.
func compileJavaDriver(t *testing.T, release string, files []string, libraries string) []string {
	command, classes := javaDriver(t), t.TempDir()
	i := slices.Index(command, "-cp") + 1
	todays, wanted := testenv.JavaLibrary(t, testenv.Root(t)), testenv.JavaLibrary(t, libraries)
	command[i] = classes + ":" + strings.Replace(command[i], todays+"/classes", wanted+"/classes", 1)
	javac := []string{"javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-encoding", "UTF-8"}
	testenv.Run(t, release, nil, slices.Concat(javac, []string{"-cp", command[i], "-d", classes}, files)...)
	return command
}

// compilePythonDriver uses copies, because Python writes its bytecode next to the sources.
func compilePythonDriver(t *testing.T, release string, files []string, libraries string) []string {
	tree := t.TempDir()
	copyFiles(t, release, tree, files...)
	copyFiles(t, libraries, tree, "clients/python/src")
	return pythonDriverIn(t, tree)
}

func compileNodeDriver(t *testing.T, release string, files []string, libraries string) []string {
	tree := t.TempDir()
	project := filepath.Join(tree, "clients/node")
	copyFiles(t, release, tree, files...)
	copyFiles(t, testenv.NodeLibraryOf(t, libraries), project, "package.json", "dist")
	check(t, os.Symlink(testenv.NodeLibrary(t)+"/node_modules", project+"/node_modules"))
	check(t, os.Symlink(testenv.NodeFenceTests(t)+"/node_modules", filepath.Join(tree, nodeFenceTests, "node_modules")))
	return []string{need.Tool(t, "node"), project + "/test/driver.mjs"}
}

var crateVersion = regexp.MustCompile(`name = "ticketing"\nversion = "[^"]+`)

// compileRustDriver builds a copy of the crate. With a version and an example of its own, the copy shares the compiled
// dependencies of today's crate, but overwrites none of its files.
func compileRustDriver(t *testing.T, release string, files []string, libraries string) []string {
	tree := t.TempDir()
	crate, original := tree+"/clients/rust", libraries+"/clients/rust"
	copyFiles(t, release, tree, files...)
	copyFiles(t, original, crate, "src", "README.md")
	check(t, os.Rename(crate+"/examples/scenario", crate+"/examples/released"))
	for _, name := range []string{"Cargo.toml", "Cargo.lock"} {
		text := crateVersion.ReplaceAllString(load(t, filepath.Join(original, name)), "$0-released")
		save(t, crate, name, strings.Replace(text, `name = "scenario"`, `name = "released"`, 1))
	}

	// All copies write the same files. Touching the sources keeps cargo from taking another copy's results for its own.
	const script = `find . -type f -exec touch {} + &&
		"$0" build --quiet --locked --all-features --example released &&
		cp "$CARGO_TARGET_DIR/debug/examples/released" driver`
	target := cmp.Or(os.Getenv("CARGO_TARGET_DIR"), testenv.Root(t)+"/clients/rust/target")
	check(t, os.MkdirAll(target, 0o755))
	command := []string{need.Tool(t, "flock"), target + "/released.lock", "sh", "-c", script, need.Tool(t, "cargo")}
	testenv.Run(t, crate, []string{"CARGO_TARGET_DIR=" + target}, command...)
	return []string{crate + "/driver"}
}
