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

// TestLibrary runs the library's own tests, which include the examples of its guide.
func TestLibrary(t *testing.T) {
	t.Parallel()
	dir, addr := testenv.NodeLibrary(t), testenv.FreeAddr(t)
	testcluster.Serve(t, "--http-listen", addr, "--data-dir", t.TempDir())
	secure := testcluster.Start(t, testcluster.Options{Size: 1, TLS: true, ClientCertificates: true})
	other := testcluster.New(t, testcluster.Options{Size: 1, TLS: true})
	env := []string{
		"TEST_URL=http://" + addr, "TEST_CA=" + secure.CAFile, "TEST_OTHER_CA=" + other.CAFile,
		"TEST_CLIENT_FILE=" + filepath.Join(filepath.Dir(secure.TokenFile), clientfile.Name),
		"TICKETING_TOKEN=", "TICKETING_TOKEN_FILE=", "TICKETING_CA=", "TICKETING_CLIENT_CERT=", "TICKETING_CLIENT_KEY=",
	}
	t.Log(testenv.Run(t, dir, env, "npm", "test"))
}

// TestFence runs the fence's own tests.
func TestFence(t *testing.T) {
	t.Parallel()
	env := []string{"DATABASE_URL=postgresql://postgres@" + testdb.PostgreSQL(t) + "/postgres"}
	t.Log(testenv.Run(t, testenv.NodeFenceTests(t), env, "npm", "test"))
}
