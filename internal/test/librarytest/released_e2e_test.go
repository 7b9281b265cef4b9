//go:build e2e && unix

package librarytest

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// releasedSuite is a group of a release's test files that one command can run.
type releasedSuite struct {
	name, files string // files is a pattern below the root
	run         func(r *releasedRun)
	usesProgram bool // the tests talk to real servers
}

var releasedSuites = []releasedSuite{
	{"go", "client/*_test.go", runReleasedGo, false},
	{"go-fake", "client/clienttest/*_test.go", runReleasedGo, false},
	{"go-fence", "client/fence/*_test.go", runReleasedGo, false},
	{"go-databases", "client/fence/fencetest/*_test.go", runReleasedGoDatabases, false},
	{"java", "clients/java/src/test/java/io/ticketing/*Test.java", runReleasedJava, true},
	{"java-fence", "clients/java/src/test/java/io/ticketing/fence/*IT.java", runReleasedJavaFence, true},
	{"node", "clients/node/test/*.test.mjs", runReleasedNode, true},
	{"node-fence", "clients/node/test/fence/*.test.mjs", runReleasedNodeFence, false},
	{"python", "clients/python/tests/test_*.py", runReleasedPython, true},
	{"python-integration", "clients/python/integration/test_*.py", runReleasedPythonIntegration, true},
	{"rust", "clients/rust/src/tests/*.rs", runReleasedRust, true},
}

// releasedRun is one run of a suite.
type releasedRun struct {
	t        *testing.T
	library  string         // the root of the sources whose library is tested
	tree     string         // a copy of the release, in which the run may change the directories client and clients
	files    []string       // the test files to run, relative to tree
	excluded []excludedTest // single tests of the suite
}

// TestReleasedTests runs the latest release's library tests against today's libraries. It leaves out the files that haven't
// changed, because today's suites run those. With LIBRARIES=released, it tests the release's libraries against today's server instead.
func TestReleasedTests(t *testing.T) {
	t.Parallel()
	testsServer := os.Getenv("LIBRARIES") == "released"
	var running sync.WaitGroup // most tests wait, so they run side by side without taking a place of t.Parallel
	for _, s := range releasedSuites {
		if testsServer && !s.usesProgram {
			continue
		}
		running.Go(func() {
			t.Run(s.name, func(t *testing.T) {
				r := newReleasedRun(t, s, testsServer)
				t.Logf("%d files: %s", len(r.files), strings.Join(r.files, " "))
				if len(r.files) > 0 {
					s.run(r)
				}
			})
		})
	}
	running.Wait()
}

func newReleasedRun(t *testing.T, s releasedSuite, testsServer bool) *releasedRun {
	release := released.Source(t, released.Latest)
	r := &releasedRun{t: t, library: testenv.Root(t), tree: copyRelease(t, release)}
	excluded := slices.Concat(neverRun, excludedTests[released.Latest])
	if testsServer {
		r.library, excluded = release, neverRun
	}

	paths, err := filepath.Glob(filepath.Join(release, s.files))
	check(t, err)
	if len(paths) == 0 {
		t.Fatalf("the release has no files %s", s.files)
	}
	for _, name := range paths {
		file := strings.TrimPrefix(name, release+"/")
		own := slices.DeleteFunc(slices.Clone(excluded), func(e excludedTest) bool { return e.file != file })
		today, _ := os.ReadFile(filepath.Join(testenv.Root(t), file)) // the file may be gone
		isLeftOut := slices.ContainsFunc(own, excludedTest.isWholeFile)
		r.excluded = append(r.excluded, slices.DeleteFunc(own, excludedTest.isWholeFile)...)
		if isLeftOut {
			r.takeFromLibrary(file) // the release's version may no longer compile
			continue
		}
		if testsServer || string(today) != load(t, name) {
			r.files = append(r.files, file)
		}
	}
	return r
}

// copyRelease returns a directory with a copy of a release's libraries, and links to the rest of its files.
func copyRelease(t *testing.T, release string) string {
	tree := t.TempDir()
	entries, err := os.ReadDir(release)
	check(t, err)
	for _, entry := range entries {
		from, to := filepath.Join(release, entry.Name()), filepath.Join(tree, entry.Name())
		if entry.Name() == "client" || entry.Name() == "clients" {
			check(t, os.CopyFS(to, os.DirFS(from)))
		} else {
			check(t, os.Symlink(from, to))
		}
	}
	return tree
}

// takeFromLibrary replaces a file or directory of the tree with that of the tested library, or removes it if the library has none.
func (r *releasedRun) takeFromLibrary(name string) {
	from, to := filepath.Join(r.library, name), filepath.Join(r.tree, name)
	check(r.t, os.RemoveAll(to))
	_, err := os.Stat(from)
	if err == nil {
		testenv.Run(r.t, "", nil, "cp", "-R", from, to)
	}
}

// dir returns the directory of the test files, relative to the tree.
func (r *releasedRun) dir() string { return path.Dir(r.files[0]) }

// The table of cases is too slow to play twice. Today's table covers the release's as long as it still has each of its cases.
func TestReleasedCasesAreStillInTheTable(t *testing.T) {
	t.Parallel()
	files := []string{"holds.toml", "jobs.toml", "scheduler.toml", "fence.toml"}
	today := loadCases(t, files...)
	for _, name := range files {
		file := path.Join("clients/cases", name)
		for _, old := range loadCasesIn(t, filepath.Join(released.Source(t, released.Latest), "clients/cases"), name) {
			isKept := slices.ContainsFunc(today, func(c tableCase) bool {
				return slices.Equal(parseSteps(c.Steps), parseSteps(old.Steps)) && slices.Equal(c.Databases, old.Databases)
			})
			isExcluded := slices.ContainsFunc(excludedTests[released.Latest], func(e excludedTest) bool {
				return e.file == file && e.test == old.Name
			})
			if !isKept && !isExcluded {
				t.Errorf("%s: the released case %s has changed: restore it and add a new case, or list it in excludedTests", file, old.Name)
			}
		}
	}
}

func TestReleasedTestsAreExcludedByName(t *testing.T) {
	t.Parallel()
	for _, e := range slices.Concat(neverRun, excludedTests[released.Latest]) {
		text := load(t, filepath.Join(released.Source(t, released.Latest), e.file))
		name, _, _ := strings.Cut(strings.Trim(e.test, "*"), "/")
		if !strings.Contains(text, name) || e.reason == "" {
			t.Errorf("%+v needs a reason, and the name of a test in that file", e)
		}
	}
}
