//go:build e2e

package released_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The HTTP API rejects unknown fields. So a new library must send an old server only those that it knows.
func TestLibrariesAndServersOfDifferentVersions(t *testing.T) {
	t.Parallel()
	current := testenv.Program(t)
	for name, c := range map[string]struct{ release, server, source string }{
		"libraries of 0.2.0": {released.Third, current, released.Source(t, released.Third)},
		"server of 0.2.0":    {released.Third, released.Program(t, released.Third), testenv.Root(t)},
		"libraries of 0.3.0": {released.Fourth, current, released.Source(t, released.Fourth)},
		"server of 0.3.0":    {released.Fourth, released.Program(t, released.Fourth), testenv.Root(t)},
		"libraries of 0.4.0": {released.Fifth, current, released.Source(t, released.Fifth)},
		"server of 0.4.0":    {released.Fifth, released.Program(t, released.Fifth), testenv.Root(t)},
		"libraries of 0.5.0": {released.Sixth, current, released.Source(t, released.Sixth)},
		"server of 0.5.0":    {released.Sixth, released.Program(t, released.Sixth), testenv.Root(t)},
	} {
		t.Run(name, func(t *testing.T) {
			programs := filepath.Join("testdata", c.release)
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
			if _, err := os.Stat(filepath.Join(programs, "client.cjs")); err != nil {
				return // the release has no library for Node
			}
			t.Run("Node", func(t *testing.T) {
				use(t, "env", "NODE_LIBRARY="+testenv.NodeLibraryOf(t, c.source), need.Tool(t, "node"), "client.cjs")
			})
		})
	}
}
