//go:build e2e

package web

import (
	"os"
	"os/exec"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// TestTypes checks the types in the modules' comments with TypeScript.
func TestTypes(t *testing.T) {
	need.Tool(t, "npm")
	if _, err := os.Stat("node_modules/typescript"); err != nil {
		if out, err := exec.Command("npm", "install", "--silent", "--no-audit", "--no-fund", "--no-package-lock").CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	if out, err := exec.Command("node_modules/.bin/tsc", "-p", ".").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
