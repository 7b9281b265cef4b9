//go:build e2e

package pythontest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// TestPythonIntegration runs the fence on real databases, and real applications against a cluster with TLS.
// The test files run in parallel, and use different keys.
func TestPythonIntegration(t *testing.T) {
	t.Parallel()
	library := filepath.Join(testenv.Root(t), "clients/python")
	bin := integrationVenv(t)

	// The applications keep the machine busy, which must not cause elections.
	cluster := testcluster.Start(t, testcluster.Options{TLS: true})
	// Without bytecode, each process would compile its framework again.
	env := append(cluster.Env(), "PYTHONPATH="+library+"/src", "PYTHONDONTWRITEBYTECODE=")
	env = append(env, "TEST_CONSOLE="+cluster.Nodes[0].AdminURL, "TEST_ADMIN_TOKEN_FILE="+cluster.AdminTokenFile)

	files, _ := filepath.Glob(filepath.Join(library, "integration/test_*.py"))
	if len(files) == 0 {
		t.Fatal("found no tests")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			runPytest(t, bin, env, file)
		})
	}
}

// integrationVenv returns the directory with the programs of the frameworks and database drivers.
func integrationVenv(t *testing.T) string {
	requirements, err := os.ReadFile(filepath.Join(testenv.Root(t), "clients/python/integration/requirements.txt"))
	if err != nil {
		t.Fatal(err)
	}
	err = exec.Command("pkg-config", "--exists", "libmariadb").Run()
	if err != nil {
		need.Missing(t, "pkg-config and libmariadb-dev, to build mysqlclient: %v", err)
	}
	return testenv.Venv(t, strings.Fields(string(requirements))...)
}
