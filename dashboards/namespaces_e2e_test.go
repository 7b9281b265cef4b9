//go:build e2e

package dashboards

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func byNamespace(p panel) bool { return strings.HasSuffix(p.title, " by namespace") }

func TestNamespacePanelsHaveData(t *testing.T) {
	need.Tool(t, "prometheus")
	dir, port := t.TempDir(), freePorts(t, 0, 1)
	c := &cluster{t: t, program: testenv.Program(t), clients: []string{loopback(port)}, admin: []string{loopback(port + 1)}}
	file := filepath.Join(dir, "ticketing.toml")
	if err := os.WriteFile(file, []byte(`namespace = [{prefix = "", max_locks = 1}, {prefix = "bench-0", clients = []}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, exec.Command(c.program, "serve", "--config", file, "--listen", c.clients[0], "--admin-listen", c.admin[0], "--admin-audit-file", filepath.Join(dir, "audit")), os.Interrupt)
	p := startPrometheus(t, c.admin)
	eventually(t, func() string {
		if err := c.command("acquire", "first", "--lease", "1s").Run(); err != nil {
			return "the server doesn't serve yet: " + err.Error()
		}
		return ""
	})
	run(t, c.command("bench", "--workers", "3", "--hold", "50ms", "--duration", "10m"), os.Kill)
	list := slices.DeleteFunc(panels(t), func(one panel) bool { return !byNamespace(one) })
	if len(list) != 6 {
		t.Fatalf("got %d panels, want 6", len(list))
	}
	p.awaitData(list)
}
