//go:build e2e

package pythontest

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// TestPythonLibrary runs the library's own tests, except those with the marker "timing".
func TestPythonLibrary(t *testing.T) {
	source := filepath.Join(testenv.Root(t), "clients/python")
	bin := testenv.PythonTools(t)
	program := testenv.Program(t)

	// pytest installs the library from a wheel or a directory, and runs tests with it, outside the checkout.
	pytest := func(t *testing.T, from, tests string) {
		site := t.TempDir()
		testenv.Run(t, site, nil, bin+"/pip", "install", "--no-index", "--no-build-isolation", "--target", site, from)
		// Without bytecode, each process of tooz's tests would compile all its drivers.
		env := []string{"PYTHONPATH=" + site, "PYTHONDONTWRITEBYTECODE=", "TICKETING_PROGRAM=" + program}
		// The other project's package is among the requirements, and must stay visible.
		testenv.Run(t, site, env, bin+"/python", "-c", "import saro_ticketing, ticketing_locks")
		runPytest(t, bin, env, "-m", "not timing", filepath.Join(source, tests))
	}

	t.Run("wheel", func(t *testing.T) {
		dist := t.TempDir()
		testenv.Run(t, dist, nil, bin+"/pip", "wheel", "--no-index", "--no-build-isolation", source)
		wheels, _ := filepath.Glob(dist + "/*.whl")
		if len(wheels) != 1 {
			t.Fatalf("built %q, want one wheel", wheels)
		}
		pytest(t, wheels[0], "tests")
	})
	t.Run("clone", func(t *testing.T) {
		library := filepath.Join(t.TempDir(), "python") // a copy, because pip builds in place
		err := os.CopyFS(library, os.DirFS(source))
		if err != nil {
			t.Fatal(err)
		}
		pytest(t, library, "tests/test_input.py::test_the_examples_print_what_they_say")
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
