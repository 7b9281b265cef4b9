package main

import (
	"bytes"
	"os"
	"path"
	"slices"
	"strings"
)

// affectedPackages returns the directories of the packages whose quick tests depend on one of these files. A file belongs
// to the nearest package above it, which may embed it. A test also depends on a page or data file that it names.
func affectedPackages(packages []goPackage, files []string) (dirs []string) {
	changed := map[string]bool{}      // by import path
	changedTests := map[string]bool{} // by directory
	var dataFiles []string
	for _, file := range files {
		dir := packageOf(packages, file)
		isOnlyForTests := strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/")
		if path.Ext(file) != ".go" {
			dataFiles = append(dataFiles, path.Base(file))
		}
		switch {
		case path.Base(file) == designNote:
		case isOnlyForTests:
			changedTests[dir] = true
		default:
			changed[modulePrefix+dir] = true
		}
	}
	addImporters(changed, packages)

	isChanged := func(imported string) bool { return changed[imported] }
	hasNewLibraries := slices.Contains(files, "go.mod")
	for _, p := range packages {
		usesChange := changed[modulePrefix+p.dir] || slices.ContainsFunc(p.testImports, isChanged)
		if hasNewLibraries || usesChange || changedTests[p.dir] || p.testsMention(dataFiles) {
			dirs = append(dirs, p.dir)
		}
	}
	return dirs
}

// designNote is a file that only the house rules read.
const designNote = "DESIGN.md"

// packageOf returns the nearest directory above a file that has a package, or ".".
func packageOf(packages []goPackage, file string) string {
	dir := path.Dir(file)
	isPackage := slices.ContainsFunc(packages, func(p goPackage) bool { return p.dir == dir })
	if isPackage || dir == "." {
		return dir
	}
	return packageOf(packages, dir)
}

// addImporters adds to a set of import paths all packages that import one of them, directly or not.
func addImporters(set map[string]bool, packages []goPackage) {
	isInSet := func(imported string) bool { return set[imported] }
	for before := -1; before != len(set); {
		before = len(set)
		for _, p := range packages {
			if slices.ContainsFunc(p.imports, isInSet) {
				set[modulePrefix+p.dir] = true
			}
		}
	}
}

// testsMention reports whether the quick tests have a string that ends with one of these file names.
func (p goPackage) testsMention(names []string) bool {
	for _, file := range p.quickFiles {
		if len(names) == 0 || !strings.HasSuffix(file, "_test.go") {
			continue
		}
		source, _ := os.ReadFile(path.Join(p.dir, file)) // findPackages has just read it
		isMentioned := func(name string) bool { return bytes.Contains(source, []byte(name+`"`)) }
		if slices.ContainsFunc(names, isMentioned) {
			return true
		}
	}
	return false
}
