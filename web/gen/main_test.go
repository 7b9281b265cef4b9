package main

import (
	"bytes"
	"io/fs"
	"os"
	"testing"
	"testing/fstest"
)

func TestGeneratedFileIsCurrent(t *testing.T) {
	web := os.DirFS("..")
	data, err := fs.ReadFile(web, output)
	if err != nil {
		t.Fatal(err)
	}
	header, script, _ := bytes.Cut(data, []byte("\n"))
	want, err := headerOf(web, script)
	if err != nil {
		t.Fatal(err)
	}
	if string(header) != want {
		t.Errorf("web/%s doesn't match its sources: run go generate ./web", output)
	}
}

func TestEachChangeAltersTheHeader(t *testing.T) {
	web := fstest.MapFS{
		"static/js/pages/a.js": {}, "static/css/a.css": {}, "static/vendor/a.mjs": {},
		"gen/main.go": {}, "gen/esbuild/go.mod": {},
	}
	seen := map[string]bool{}
	expectNew := func(change, script string) {
		header, err := headerOf(web, []byte(script))
		if err != nil || seen[header] {
			t.Errorf("a change of %s isn't noticed: %v", change, err)
		}
		seen[header] = true
	}

	expectNew("nothing", "")
	for name, file := range web {
		file.Data = []byte("changed")
		expectNew(name, "")
	}
	expectNew("the script", "edited")
}
