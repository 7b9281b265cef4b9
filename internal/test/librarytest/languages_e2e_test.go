//go:build e2e && unix

package librarytest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// driverBuilders build each language's driver, and return its command line. The command must end in the driver's own
// process, as with env or exec, so that a test can freeze it.
var driverBuilders = map[string]func(t *testing.T) []string{
	"go":     goDriver,
	"java":   javaDriver,
	"node":   nodeDriver,
	"python": pythonDriver,
	"rust":   rustDriver,
}

func goDriver(t *testing.T) []string {
	need.Tool(t, "gcc")
	return []string{testenv.GoProgram(t, "client/fence/fencetest/driver")}
}

func javaDriver(t *testing.T) []string {
	return testenv.JavaTestProgram(t, "cases.Driver", "/logback/") // it would print the frameworks' debug lines
}

func nodeDriver(t *testing.T) []string {
	testenv.NodeFenceTests(t)
	return []string{need.Tool(t, "node"), filepath.Join(testenv.NodeLibrary(t), "test/driver.mjs")}
}

func pythonDriver(t *testing.T) []string { return pythonDriverIn(t, testenv.Root(t)) }

// pythonDriverIn uses the driver and the library below a root, with today's frameworks.
func pythonDriverIn(t *testing.T, root string) []string {
	project := filepath.Join(root, "clients/python")
	requirements, err := os.ReadFile(filepath.Join(testenv.Root(t), "clients/python/integration/requirements.txt"))
	if err != nil {
		t.Fatal(err)
	}
	bin := testenv.Venv(t, strings.Fields(string(requirements))...)
	// Without bytecode, each process would compile the library and the frameworks again.
	env := []string{"env", "PYTHONPATH=" + project + "/src", "PYTHONDONTWRITEBYTECODE="}
	return append(env, bin+"/python", project+"/cases/driver.py")
}

func rustDriver(t *testing.T) []string {
	return []string{testenv.RustExample(t, "scenario")}
}
