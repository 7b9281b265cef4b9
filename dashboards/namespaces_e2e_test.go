//go:build e2e

package dashboards_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func byNamespace(p panel) bool { return strings.HasSuffix(p.title, " by namespace") }

func TestNamespacePanelsHaveData(t *testing.T) {
	need.Tool(t, "prometheus")
	c := startConfigured(t, `namespace = [{prefix = "", max_locks = 1}, {prefix = "bench-0", clients = []}]`)
	p := startPrometheus(t, c.nodes)
	testenv.AwaitNoError(t, timeout, func() error { return c.command("acquire", "first", "--lease", "1s").Run() })
	testcluster.Run(t, c.command("bench", "--workers", "3", "--hold", "50ms", "--duration", "10m"))
	list := slices.DeleteFunc(panels(t), func(one panel) bool { return !byNamespace(one) })
	if len(list) != 6 {
		t.Fatalf("got %d panels, want 6", len(list))
	}
	p.awaitData(list)
}
