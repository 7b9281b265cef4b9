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
		"libraries of 0.2.0": {released.V0_2, current, released.Source(t, released.V0_2)},
		"server of 0.2.0":    {released.V0_2, released.Program(t, released.V0_2), testenv.Root(t)},
		"libraries of 0.3.0": {released.V0_3, current, released.Source(t, released.V0_3)},
		"server of 0.3.0":    {released.V0_3, released.Program(t, released.V0_3), testenv.Root(t)},
		"libraries of 0.4.0": {released.V0_4, current, released.Source(t, released.V0_4)},
		"server of 0.4.0":    {released.V0_4, released.Program(t, released.V0_4), testenv.Root(t)},
		"libraries of 0.5.0": {released.V0_5, current, released.Source(t, released.V0_5)},
		"server of 0.5.0":    {released.V0_5, released.Program(t, released.V0_5), testenv.Root(t)},
		"libraries of 0.6.0": {released.V0_6, current, released.Source(t, released.V0_6)},
		"server of 0.6.0":    {released.V0_6, released.Program(t, released.V0_6), testenv.Root(t)},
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
