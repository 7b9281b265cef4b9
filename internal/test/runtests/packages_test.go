package main

import (
	"slices"
	"testing"
	"testing/fstest"
)

// A slow suite runs only the tests that it names, so it would pass without one that the runner has overlooked.
func TestASlowSuiteNamesEachKindOfTest(t *testing.T) {
	project(t, fstest.MapFS{
		"a/a_test.go": {Data: []byte("//go:build e2e\n\npackage p\nfunc FuzzA() {}\nfunc TestLintian() {}\n")},
		"a/b_test.go": {Data: []byte("//go:build e2e\n\npackage p_test\nfunc Example() {}\nfunc TestExternal() {}\n")},
	})
	packages, err := findPackages()
	if err != nil {
		t.Fatal(err)
	}
	command := slowSuites(packages)[0].commandLine()
	const want = "-run=^(FuzzA|TestLintian|Example|TestExternal)$"
	if !slices.Contains(command, want) {
		t.Errorf("%q lacks %s", command, want)
	}
}
