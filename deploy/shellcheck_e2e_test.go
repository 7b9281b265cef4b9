//go:build e2e

package deploy

import (
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

func TestLintShellScriptsOfBundles(t *testing.T) {
	check := need.Tool(t, "shellcheck")
	for _, c := range goldenCases {
		dir := writeBundle(t, render(t, c.make(), Options{}))
		var scripts []string
		for _, pattern := range []string{"nodes/*/install.sh", "clients/*/acquire.sh", "restart.sh"} {
			found, err := filepath.Glob(filepath.Join(dir, pattern))
			if err != nil {
				t.Fatal(err)
			}
			scripts = append(scripts, found...)
		}
		if out, err := run(t, dir, nil, check, scripts...); err != nil {
			t.Errorf("%s: %v\n%s", c.name, err, out)
		}
	}
}
