//go:build e2e

package lint

import (
	"bytes"
	"cmp"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"path/filepath"
	"testing"
)

// systemPackage is a package with the files that another system uses.
type systemPackage struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string // the paths of vendored imports
	Standard        bool
}

// listForSystem returns the packages of a program, each after those that it imports.
func listForSystem(t *testing.T, folder, system, arch string) (packages []systemPackage) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", "-json=ImportPath,Dir,GoFiles,ImportMap,Standard", ".")
	cmd.Dir, cmd.Stderr = folder, t.Output()
	cmd.Env = append(cmd.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("list the packages for %s: %v", system, err)
	}
	decoder := json.NewDecoder(bytes.NewReader(out))
	for decoder.More() {
		var p systemPackage
		if err := decoder.Decode(&p); err != nil {
			t.Fatal(err)
		}
		packages = append(packages, p)
	}
	return packages
}

// checkedImports resolves one package's imports among the packages that have been checked.
type checkedImports struct {
	checked  map[string]*types.Package
	vendored map[string]string
}

func (c checkedImports) Import(path string) (*types.Package, error) {
	if path == "unsafe" {
		return types.Unsafe, nil
	}
	return c.checked[cmp.Or(c.vendored[path], path)], nil
}

// typeErrors checks a program and its dependencies for another system. Compiling them, as go vet also does, would take minutes.
func typeErrors(t *testing.T, folder, system, arch string) (found []finding) {
	t.Helper()
	positions := token.NewFileSet()
	checked := map[string]*types.Package{}
	for _, p := range listForSystem(t, folder, system, arch) {
		var files []*ast.File
		for _, name := range p.GoFiles {
			parsed, err := parser.ParseFile(positions, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, parsed)
		}
		config := types.Config{
			Importer:         checkedImports{checked, p.ImportMap},
			Sizes:            types.SizesFor("gc", arch),
			IgnoreFuncBodies: p.Standard,
			Error:            func(err error) { found = append(found, finding(system+": "+err.Error())) },
		}
		checked[p.ImportPath], _ = config.Check(p.ImportPath, positions, files, nil) // Error has received them all
	}
	return found
}

// docs/start/install.md promises these systems.
func TestLintGoTypesForMacOSAndWindows(t *testing.T) {
	t.Parallel()
	program := filepath.Join(root, "cmd/ticketing")
	report(t, typeErrors(t, program, "darwin", "arm64"))
	report(t, typeErrors(t, program, "windows", "amd64"))
	bad := sample(t, "package main\n\nimport \"syscall\"\n\nfunc main() { syscall.Sync() }\n")
	if found := typeErrors(t, bad, "windows", "amd64"); len(found) != 1 {
		t.Errorf("bad sample: found %q, want one finding", found)
	}
}
