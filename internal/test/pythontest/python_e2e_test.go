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
		out := testenv.Run(t, t.TempDir(), env, bin+"/pytest", "-q", "-rfEs", filepath.Join(source, tests))
		t.Log(out)
		if skip := regexp.MustCompile(`SKIPPED .*?: (?:needs )?(.*)`).FindStringSubmatch(out); skip != nil {
			need.Missing(t, "%s", skip[1])
		}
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
