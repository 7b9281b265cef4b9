//go:build e2e

package lint

import (
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The script "types" generates the API's types first, so a page fails here if it reads a field that openapi.yaml doesn't have.
func TestLintJavaScriptOfTheConsole(t *testing.T) {
	t.Parallel()
	web := testenv.NodePackages(t, "web")
	report(t, run(t, web, "npm", "run", "--silent", "types"))
	report(t, run(t, web, "npm", "run", "--silent", "lint"))
}

func TestLintJavaScriptOfTheDashboards(t *testing.T) {
	t.Parallel()
	display := testenv.NodePackages(t, "dashboards/display")
	report(t, run(t, display, "node_modules/.bin/tsc"))

	web := testenv.NodePackages(t, "web")
	eslint := filepath.Join(web, "node_modules/.bin/eslint")
	config := filepath.Join(web, "eslint.config.js")
	report(t, run(t, display, eslint, "--config", config, "--rule", "max-len: off", "--max-warnings", "0", "."))
}

// Building the library and the recipes checks their types. The fence must also accept the types of each database driver.
func TestLintJavaScriptOfTheNodeLibrary(t *testing.T) {
	t.Parallel()
	report(t, run(t, testenv.NodeLibrary(t), "npm", "run", "--silent", "lint"))
	report(t, run(t, testenv.NodeFenceTests(t), "npm", "run", "--silent", "types"))
	testenv.NodeProject(t, "clients/node/recipes")
}

func TestLintPython(t *testing.T) {
	t.Parallel()
	bin := testenv.PythonTools(t)
	library := filepath.Join(root, "clients/python")
	const config, examples = "--config=pyproject.toml", "../../docs/examples"
	report(t, run(t, library, bin+"/ruff", "check", config, "--output-format=concise", ".", examples))
	report(t, run(t, library, bin+"/ruff", "format", config, "--diff", ".", examples))
	report(t, run(t, library, bin+"/mypy"))
}

// Maven compiles the library first, and treats each warning of javac as an error.
func TestLintJava(t *testing.T) {
	t.Parallel()
	testenv.Maven(t, nil, "checkstyle:check")
}
