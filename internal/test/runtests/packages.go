package main

import (
	"fmt"
	"go/build"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// goPackage describes the tests in a directory with Go files. Paths are relative to the repository's root.
type goPackage struct {
	dir, module string
	name        string
	quickFiles  []string // the Go files that need no build tag, with the tests
	isOnlySlow  bool     // all its files need the tag e2e
	quickTests  []string // the names of the tests that need no build tag
	slowTests   []string // those that the tag e2e adds
	imports     []string
	testImports []string // of the quick tests
}

// ignored are directories with generated or downloaded files.
var ignored = []string{"build", "clients/rust/target", "clients/rust/bench/target", "tools/benchmarks/build"}

// isIgnored reports whether a directory has no packages of ours.
func isIgnored(dir string) bool {
	name := path.Base(dir)
	isHidden := dir != "." && strings.ContainsAny(name[:1], "._")
	return isHidden || name == "testdata" || name == "node_modules" || slices.Contains(ignored, dir)
}

// findPackages returns the packages of all modules. Unlike "go list", it downloads nothing.
func findPackages() (packages []goPackage, err error) {
	err = fs.WalkDir(os.DirFS("."), ".", func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		if isIgnored(dir) {
			return fs.SkipDir
		}
		p, found, err := readPackage(dir)
		if found {
			packages = append(packages, p)
		}
		return err
	})
	return packages, err
}

func readPackage(dir string) (p goPackage, found bool, err error) {
	all, found, err := importDir(dir, "e2e")
	if !found {
		return p, false, err
	}
	quick, hasQuickFiles, err := importDir(dir)
	if err != nil {
		return p, false, err
	}
	p = goPackage{dir: dir, name: all.Name, module: moduleOf(dir), isOnlySlow: !hasQuickFiles}
	p.imports = quick.Imports
	p.testImports = slices.Concat(quick.TestImports, quick.XTestImports)
	quickFiles := slices.Concat(quick.TestGoFiles, quick.XTestGoFiles)
	p.quickFiles = slices.Concat(quick.GoFiles, quick.CgoFiles, quickFiles)
	for _, file := range slices.Concat(all.TestGoFiles, all.XTestGoFiles) {
		tests, err := testsIn(path.Join(dir, file))
		if err != nil {
			return p, false, err
		}
		if slices.Contains(quickFiles, file) {
			p.quickTests = append(p.quickTests, tests...)
		} else {
			p.slowTests = append(p.slowTests, tests...)
		}
	}
	return p, true, nil
}

// importDir lists the Go files that a directory has under these build tags.
func importDir(dir string, tags ...string) (files *build.Package, found bool, err error) {
	context := build.Default
	context.BuildTags = tags
	files, err = context.ImportDir(dir, 0)
	_, isEmpty := err.(*build.NoGoError)
	if err != nil && !isEmpty {
		return nil, false, fmt.Errorf("read the package in %s: %w", dir, err)
	}
	return files, !isEmpty, nil
}

// moduleOf returns the nearest directory with a go.mod, from dir upward.
func moduleOf(dir string) string {
	_, err := os.Stat(path.Join(dir, "go.mod"))
	if err == nil || dir == "." {
		return dir
	}
	return moduleOf(path.Dir(dir))
}

var testFunc = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)[^(]*)\(`)

func testsIn(file string) (names []string, err error) {
	source, err := os.ReadFile(file)
	for _, m := range testFunc.FindAllSubmatch(source, -1) {
		names = append(names, string(m[1]))
	}
	return names, err
}
