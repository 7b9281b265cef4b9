package main

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestAChangeAffectsItsImportersAndTheTestsThatNameIt(t *testing.T) {
	importOf := func(dir string) *fstest.MapFile { return goFile(`import _ "` + modulePrefix + dir + `"`) }
	project(t, fstest.MapFS{
		"a/a.go":      importOf("b"),
		"b/b.go":      importOf("c"),
		"c/c.go":      goFile(""),
		"d/d_test.go": importOf("a"),
		"e/e.go":      importOf("d"), // not affected by what the tests of d import
		"f/f_test.go": goFile(`const page = "../docs/page.md"`),
	})
	packages, err := findPackages()
	if err != nil {
		t.Fatal(err)
	}
	for files, want := range map[string]string{
		"":                     "",
		"c/c.go":               "a b c d",
		"b/static/embedded.js": "a b d",
		"c/c_test.go":          "c",
		"c/testdata/a.golden":  "c",
		"c/DESIGN.md":          "",
		"docs/page.md":         "f",
		"docs/other.md e/e.go": "e",
		"go.mod":               "a b c d e f",
	} {
		got := strings.Join(affectedPackages(packages, strings.Fields(files)), " ")
		if got != want {
			t.Errorf("%s: got %q, want %q", files, got, want)
		}
	}
}
