package testenv

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// NodePackages returns the path of a directory below Root, with the packages of its package.json installed.
func NodePackages(t testing.TB, project string) string {
	t.Helper()
	const script = `set -e
		if ! cmp -s package.json node_modules/.installed; then
			npm install --ignore-scripts --no-audit --no-fund --no-package-lock
			cp package.json node_modules/.installed
		fi`
	need.Tool(t, "npm")
	dir := filepath.Join(Root(t), project)
	command := []string{need.Tool(t, "flock"), "package.json", "sh", "-c", script}
	if err := download(t, "npm error network", dir, nil, command...); err != nil {
		t.Fatal(err)
	}
	return dir
}

// NodeLibrary returns the directory of the Node library, with its tools installed and its sources checked and compiled
// by tsc. It repeats neither step while the inputs are unchanged, because other suites may be using the results.
func NodeLibrary(t testing.TB) string {
	t.Helper()
	const script = `set -e
		if [ ! -e dist/esm/package.json ] || [ -n "$(find src tsconfig.json build.mjs -newer dist/esm/package.json)" ]; then
			npm run build
		fi`
	dir := NodePackages(t, "clients/node")
	Run(t, dir, nil, need.Tool(t, "flock"), filepath.Join(cache(t), "node.lock"), "sh", "-c", script)
	return dir
}

// NodeLibraryOf is NodeLibrary for the sources of any version. It compiles those of a release in a copy, with today's tools.
func NodeLibraryOf(t testing.TB, source string) string {
	t.Helper()
	today, library := NodeLibrary(t), filepath.Join(source, "clients/node")
	if library == today {
		return today
	}
	dir := filepath.Join(cache(t), fmt.Sprintf("node-library-%.6x", hashFiles(t, library, "", "package.json", "tsconfig.json", "src")))
	const script = `cp -r "$1" "$0" && cd "$0" && ln -s "$2/node_modules" . && npm run build -- --noCheck && rm node_modules`
	Run(t, "", nil, once(t, dir, "sh", "-c", script, dir, library, today)...)
	return dir
}

// NodeFenceTests returns the directory of the Node fence's tests, with the database drivers installed and Prisma's
// client generated. Prisma's install scripts don't run, because they would download engines that no test needs.
func NodeFenceTests(t testing.TB) string {
	t.Helper()
	const script = `set -e
		if ! cat package.json schema.prisma | cmp -s - node_modules/.installed; then
			npm install --ignore-scripts --no-audit --no-fund --no-package-lock
			npm run generate
			cat package.json schema.prisma >node_modules/.installed
		fi`
	dir := filepath.Join(NodeLibrary(t), "test/fence")
	command := []string{need.Tool(t, "flock"), filepath.Join(cache(t), "node-fence.lock"), "sh", "-c", script}
	if err := download(t, "npm error network", dir, nil, command...); err != nil {
		t.Fatal(err)
	}
	return dir
}
