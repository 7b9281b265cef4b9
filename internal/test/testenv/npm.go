package testenv

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// NodePackage returns the path of the npm package of clients/node, as a release has it.
func NodePackage(t testing.TB) string {
	t.Helper()
	need.Tool(t, "npm")
	library := filepath.Join(Root(t), "clients/node")
	hash := hashFiles(t, library, "", "package.json", "tsconfig.json", "build.mjs", "pack.mjs", "src")
	dir := filepath.Join(cache(t), fmt.Sprintf("npm-%.6x", hash))
	if err := download(t, "network", library, NpmEnv, once(t, dir, need.Tool(t, "node"), "pack.mjs", dir)...); err != nil {
		t.Fatal(err)
	}
	packages, _ := filepath.Glob(filepath.Join(dir, "*.tgz"))
	if len(packages) != 1 {
		t.Fatalf("pack.mjs has built %q, want one package", packages)
	}
	return packages[0]
}

// NodeProject returns a copy of a directory below Root, with the dependencies of its package.json and NodePackage, after
// its script "build". Tests must not change the copy.
func NodeProject(t testing.TB, project string) string {
	t.Helper()
	library, source := NodePackage(t), filepath.Join(Root(t), project)
	dir := filepath.Join(cache(t), fmt.Sprintf("node-project-%.6x", hashFiles(t, source, library, ".")))
	const script = `cp -r "$1" "$0" && cd "$0" && npm install "$2" && npm run build`
	if err := download(t, "network", "", NpmEnv, once(t, dir, "sh", "-c", script, dir, source, library)...); err != nil {
		t.Fatal(err)
	}
	return dir
}

// NpmEnv lets npm use the network only for packages that it lacks, and run none of their scripts.
var NpmEnv = []string{
	"npm_config_prefer_offline=true", "npm_config_ignore_scripts=true", "npm_config_audit=false", "npm_config_fund=false",
	"npm_config_update_notifier=false",
}
