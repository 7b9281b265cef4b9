//go:build e2e

package pythontest

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// pytestsAtOnce is the number of processes that share the library's tests, which mostly wait.
const pytestsAtOnce = 4

// TestPythonLibrary runs the library's own tests, except those with the marker "timing".
func TestPythonLibrary(t *testing.T) {
	t.Parallel()
	source := filepath.Join(testenv.Root(t), "clients/python")
	bin := testenv.PythonTools(t)
	program := testenv.Program(t)

	// install installs the library from a wheel or a directory, outside the checkout. It returns the tests' variables.
	install := func(t *testing.T, from string) []string {
		site := t.TempDir()
		testenv.Run(t, site, nil, bin+"/pip", "install", "--no-index", "--no-build-isolation", "--target", site, from)
		// Without bytecode, each process of tooz's tests would compile all its drivers.
		env := []string{"PYTHONPATH=" + site, "PYTHONDONTWRITEBYTECODE=", "TICKETING_PROGRAM=" + program}
		// The other project's package is among the requirements, and must stay visible.
		testenv.Run(t, site, env, bin+"/python", "-c", "import saro_ticketing, ticketing_locks")
		return env
	}

	t.Run("wheel", func(t *testing.T) {
		dist := t.TempDir()
		testenv.Run(t, dist, nil, bin+"/pip", "wheel", "--no-index", "--no-build-isolation", source)
		wheels, _ := filepath.Glob(dist + "/*.whl")
		if len(wheels) != 1 {
			t.Fatalf("built %q, want one wheel", wheels)
		}
		env := install(t, wheels[0])

		files, _ := filepath.Glob(filepath.Join(source, "tests/test_*.py"))
		if len(files) < pytestsAtOnce {
			t.Fatalf("found only the tests %q", files)
		}
		var shares [pytestsAtOnce][]string
		for i, file := range files {
			shares[i%pytestsAtOnce] = append(shares[i%pytestsAtOnce], file)
		}
		for i, share := range shares {
			t.Run(strconv.Itoa(i), func(t *testing.T) {
				t.Parallel()
				runPytest(t, bin, env, append([]string{"-m", "not timing"}, share...)...)
			})
		}
	})
	t.Run("clone", func(t *testing.T) {
		library := filepath.Join(t.TempDir(), "python") // a copy, because pip builds in place
		err := os.CopyFS(library, os.DirFS(source))
		if err != nil {
			t.Fatal(err)
		}
		examples := filepath.Join(source, "tests/test_input.py::test_the_examples_print_what_they_say")
		runPytest(t, bin, install(t, library), examples)
	})
}

// TestTimingPython runs the library's tests with the marker "timing".
func TestTimingPython(t *testing.T) {
	t.Parallel()
	source := filepath.Join(testenv.Root(t), "clients/python")
	program := testenv.Program(t)
	env := []string{"PYTHONPATH=" + source + "/src", "PYTHONDONTWRITEBYTECODE=", "TICKETING_PROGRAM=" + program}
	runPytest(t, testenv.PythonTools(t), env, "-m", "timing", filepath.Join(source, "tests"))
}

var skipReason = regexp.MustCompile(`SKIPPED .*?: (?:needs )?(.*)`)

// runPytest runs the pytest in bin, outside the checkout. A skipped test counts as a missing tool.
func runPytest(t *testing.T, bin string, env []string, args ...string) {
	t.Helper()
	command := append([]string{bin + "/pytest", "-q", "-rfEs"}, args...)
	out := testenv.Run(t, t.TempDir(), env, command...)
	t.Log(out)
	if skip := skipReason.FindStringSubmatch(out); skip != nil {
		need.Missing(t, "%s", skip[1])
	}
}
