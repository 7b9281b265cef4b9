//go:build e2e

package web

import (
	"os/exec"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// npm runs npm, and fails the test with its output.
func npm(t *testing.T, args ...string) {
	t.Helper()
	out, err := exec.Command("npm", append([]string{"--silent"}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("npm %v: %v\n%s", args, err, out)
	}
}

// installTools installs the packages of package.json, unless they are there in the right versions.
func installTools(t *testing.T) {
	t.Helper()
	need.Tool(t, "npm")
	if err := exec.Command("npm", "ls").Run(); err != nil {
		npm(t, "install", "--no-audit", "--no-fund", "--no-package-lock")
	}
}

// TestTypes checks the types in the modules' comments with TypeScript. It generates the API's types first,
// so a page fails here if it reads a field that openapi.yaml doesn't have.
func TestTypes(t *testing.T) {
	installTools(t)
	npm(t, "run", "types")
}

// TestStyle runs ESLint and Prettier. "npm run format" corrects what Prettier reports.
func TestStyle(t *testing.T) {
	installTools(t)
	npm(t, "run", "lint")
}
