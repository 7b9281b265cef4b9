//go:build e2e && unix

package nodetest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var (
	cloneCommands = regexp.MustCompile(`(?m)^    npm pack (\S+)/clients/node\n(?:    .+\n)+`)
	firstExample  = regexp.MustCompile("(?s)```js\n((?:import [^\n]+\n)+)(.*?)```")
	importLine    = regexp.MustCompile(`import (.+) from (.+);`)
	printedToken  = regexp.MustCompile(`fencing token \d+\n$`)
)

// TestInstallation follows the guide in a new project outside the checkout.
func TestInstallation(t *testing.T) {
	t.Parallel()
	addr := testenv.FreeAddr(t)
	testcluster.Serve(t, "--http-listen", addr)

	t.Run("package", func(t *testing.T) {
		t.Parallel()
		project := newProject(t)
		testenv.Run(t, project, testenv.NpmEnv, "npm", "install", "--offline", testenv.NodePackage(t))
		runExample(t, project, addr)
	})
	t.Run("clone", func(t *testing.T) {
		t.Parallel()
		project, found := newProject(t), findInGuide(t, cloneCommands)
		commands := strings.Replace(found[0], found[1], `"$0"`, 1)
		withScripts := slices.Concat(testenv.NpmEnv, []string{"npm_config_ignore_scripts=false"}) // as users have it
		testenv.Run(t, project, withScripts, "sh", "-e", "-c", commands, newClone(t))
		runExample(t, project, addr)
	})
}

func findInGuide(t *testing.T, pattern *regexp.Regexp) []string {
	guide, err := os.ReadFile(filepath.Join(testenv.Root(t), "docs/libraries/node-library.md"))
	if err != nil {
		t.Fatal(err)
	}
	found := pattern.FindStringSubmatch(string(guide))
	if found == nil {
		t.Fatalf("nothing in the guide matches %s", pattern)
	}
	return found
}

func newProject(t *testing.T) string {
	need.Tool(t, "npm")
	project := t.TempDir()
	write(t, project, "package.json", "{}")
	return project
}

// newClone returns a directory with the library's files, including their uncommitted changes.
func newClone(t *testing.T) string {
	need.Tool(t, "git")
	clone := filepath.Join(t.TempDir(), "ticketing")
	const script = `mkdir "$0"
		git ls-files -z --cached --others --exclude-standard clients/node | xargs -0 cp --parents -t "$0"`
	testenv.Run(t, testenv.Root(t), nil, "sh", "-e", "-c", script, clone)
	return clone
}

// runExample runs the guide's first example from JavaScript and TypeScript, each as an ES module and as CommonJS.
func runExample(t *testing.T, project, addr string) {
	found := findInGuide(t, firstExample)
	imports, body := found[1], found[2]
	inFunction := "(async () => {" + body + "})();\n" // CommonJS has no await at the top
	const otherEntries = "export { Fence } from 'ticketing-locks/fence';\nexport * from 'ticketing-locks/testing';\n"
	write(t, project, "import.mjs", imports+body)
	write(t, project, "require.cjs", importLine.ReplaceAllString(imports, "const $1 = require($2);")+inFunction)
	write(t, project, "typed.mts", imports+otherEntries+body)
	write(t, project, "typed.cts", imports+otherEntries+inFunction)

	// Without skipLibCheck, so a declaration fails that needs a type which the package lacks.
	tools := filepath.Join(testenv.NodeLibrary(t), "node_modules")
	options := strings.Fields("--strict --module node16 --target es2022 --lib es2023 --skipDefaultLibCheck --types node")
	tsc := []string{tools + "/.bin/tsc", "--typeRoots", tools + "/@types", "typed.mts", "typed.cts"}
	testenv.Run(t, project, nil, slices.Concat(tsc, options)...)

	// The developer's own settings don't count.
	start := []string{"env", "-i", "TICKETING_URL=http://" + addr, need.Tool(t, "node")}
	for _, program := range []string{"import.mjs", "require.cjs", "typed.mjs", "typed.cjs"} {
		out := testenv.Run(t, project, nil, append(start, program)...)
		if !printedToken.MatchString(out) {
			t.Errorf("%s has printed %q, want its fencing token", program, out)
		}
	}
}

func write(t *testing.T, dir, name, content string) {
	if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}
