//go:build e2e

package released_test

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The HTTP API rejects unknown fields. So a new library must send an old server only those that it knows.
func TestLibrariesAndServersOfDifferentVersions(t *testing.T) {
	t.Parallel()
	current := testenv.Program(t)
	type pairing struct{ server, source string }
	pairings := map[string]pairing{
		"released libraries": {current, released.Source(t, released.Latest)},
		"released server":    {released.Program(t, released.Latest), testenv.Root(t)},
	}
	const programs = "testdata/programs"
	for name, c := range pairings {
		t.Run(name, func(t *testing.T) {
			single, api := newSingle(t, t.TempDir()), testenv.FreeAddr(t)
			single[0].Set("http.listen", api)
			single.start(c.server)
			use := func(t *testing.T, command ...string) {
				env := []string{
					"TICKETING_URL=http://" + api, "TICKETING_TOKEN=", "TICKETING_TOKEN_FILE=", "TICKETING_CA=",
					"PYTHONPATH=" + c.source + "/clients/python/src",
				}
				if out := testenv.Run(t, programs, env, command...); out != "ok\n" {
					t.Errorf("got %q", out)
				}
			}
			t.Run("Python", func(t *testing.T) { use(t, need.Tool(t, "python3"), "-B", "client.py") })
			t.Run("Java", func(t *testing.T) {
				target := testenv.JavaLibrary(t, c.source)
				use(t, "java", "-XX:TieredStopAtLevel=1", "-cp", target+"/classes:"+target+"/lib/*", "Client.java")
			})
			t.Run("Node", func(t *testing.T) {
				use(t, "env", "NODE_LIBRARY="+testenv.NodeLibraryOf(t, c.source), need.Tool(t, "node"), "client.cjs")
			})
		})
	}
}
