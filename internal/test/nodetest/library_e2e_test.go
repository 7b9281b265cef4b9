//go:build e2e && unix

package nodetest

import (
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testdb"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// TestLibrary runs the library's own tests, except those in the folder "timing".
func TestLibrary(t *testing.T) {
	t.Parallel()
	testLibrary(t, "test/*.test.mjs")
}

// TestTimingNode runs the library's tests in the folder "timing", which include the examples of its guide.
func TestTimingNode(t *testing.T) {
	t.Parallel()
	testLibrary(t, "test/timing/*.test.mjs")
}

// testLibrary runs the test files that match a pattern, with the servers that they need.
func testLibrary(t *testing.T, pattern string) {
	dir, addr := testenv.NodeLibrary(t), testenv.FreeAddr(t)
	testcluster.Serve(t, "--http-listen", addr, "--data-dir", t.TempDir())
	secure := testcluster.Start(t, testcluster.Options{Size: 1, TLS: true, ClientCertificates: true})
	other := testcluster.New(t, testcluster.Options{Size: 1, TLS: true})
	env := []string{
		"TEST_URL=http://" + addr, "TEST_CA=" + secure.CAFile, "TEST_OTHER_CA=" + other.CAFile,
		"TEST_CLIENT_FILE=" + filepath.Join(filepath.Dir(secure.TokenFile), clientfile.Name),
		"TICKETING_TOKEN=", "TICKETING_TOKEN_FILE=", "TICKETING_CA=", "TICKETING_CLIENT_CERT=", "TICKETING_CLIENT_KEY=",
	}
	t.Log(testenv.Run(t, dir, env, "sh", "-c", "exec node --test "+pattern))
}

// TestFence runs the fence's own tests, except those in the folder "timing".
func TestFence(t *testing.T) {
	t.Parallel()
	testFence(t, "*.test.mjs")
}

// TestTimingNodeFence runs the fence's tests in the folder "timing".
func TestTimingNodeFence(t *testing.T) {
	t.Parallel()
	testFence(t, "timing/*.test.mjs")
}

// testFence runs the fence's test files that match a pattern. They share a database, so they run one at a time.
func testFence(t *testing.T, pattern string) {
	env := []string{"DATABASE_URL=postgresql://postgres@" + testdb.PostgreSQL(t) + "/postgres"}
	script := "exec node --test --test-concurrency=1 --test-force-exit " + pattern
	t.Log(testenv.Run(t, testenv.NodeFenceTests(t), env, "sh", "-c", script))
}
