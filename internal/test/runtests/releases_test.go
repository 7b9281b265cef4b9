package main

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestTheReleasesPartHasEachTestThatUsesAnEarlierVersion(t *testing.T) {
	file := func(text string) *fstest.MapFile { return &fstest.MapFile{Data: []byte("//go:build e2e\n\n" + text)} }
	const header = "package p\nimport \"" + modulePrefix + "internal/test/released\"\n"
	project(t, fstest.MapFS{
		"internal/test/released/a.go": file("package released\nfunc Program() { Exhaustive() }\nfunc Files() {}"),

		"a/a_test.go":     file(header + "func TestDirect() { released.Program() }\nfunc TestFiles() { released.Files() }"),
		"a/b_test.go":     file("package p\nfunc TestHelped() { newHost().start() }"),
		"a/c_test.go":     file(header + "func newHost() *host\nfunc (*host) start() { released.Program() }"),
		"b/a_test.go":     file(header + "func TestFiles() { released.Files() }"),
		"other/go.mod":    {Data: []byte("module other\n")},
		"other/a_test.go": file(header + "func TestOther() { released.Program() }"),
	})
	packages, err := findPackages()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range releaseSuites(packages) {
		run := slices.IndexFunc(s.command, func(arg string) bool { return strings.HasPrefix(arg, "-run=") })
		got = append(got, s.label+" "+s.command[run]+" "+strings.Join(s.env, " "))
	}
	want := []string{"releases:a -run=^(TestDirect|TestHelped)$ RELEASES=all", "releases:other -run=^(TestOther)$ RELEASES=all"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A renamed function would leave the part empty, and an empty part passes.
func TestTheReleasesPartOfThisProjectHasTheUpgrades(t *testing.T) {
	t.Chdir("../../..")
	all, err := allSuites()
	if err != nil {
		t.Fatal(err)
	}
	if names := namesOf(all); !slices.Contains(names, "releases:internal/test/released") {
		t.Errorf("no test reaches %s", exhaustive)
	}
}
