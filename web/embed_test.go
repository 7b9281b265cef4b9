package web

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// sources are all files, of which Files has only those that browsers load.
var sources = os.DirFS("static")

func read(t *testing.T, name string) []byte {
	t.Helper()
	data, err := fs.ReadFile(sources, name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// Each library has the hash and licence that VENDOR.json lists.
func TestVendoredLibrariesMatchTheirList(t *testing.T) {
	var list []struct {
		Package, Version, Licence, File, SHA256 string
		LicenceFile                             string `json:"licence_file"`
	}
	if err := json.Unmarshal(read(t, "vendor/VENDOR.json"), &list); err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{"VENDOR.json": true}
	for _, v := range list {
		known[v.File], known[v.LicenceFile] = true, true
		sum := sha256.Sum256(read(t, path.Join("vendor", v.File)))
		if got := hex.EncodeToString(sum[:]); got != v.SHA256 {
			t.Errorf("%s of %s %s: got hash %s, want %s", v.File, v.Package, v.Version, got, v.SHA256)
		}
		if _, err := fs.Stat(Files(), path.Join("vendor", v.LicenceFile)); err != nil {
			t.Errorf("the licence of %s is not served: %v", v.Package, err)
		}
		want := map[string]string{"MIT": "Permission is hereby granted", "Apache-2.0": "Apache License"}[v.Licence]
		if want == "" || !strings.Contains(string(read(t, path.Join("vendor", v.LicenceFile))), want) {
			t.Errorf("%s: %s is not the licence %q", v.Package, v.LicenceFile, v.Licence)
		}
	}
	entries, err := fs.ReadDir(sources, "vendor")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !known[e.Name()] && !strings.HasSuffix(e.Name(), ".d.mts") {
			t.Errorf("%s is not in VENDOR.json", e.Name())
		}
	}
}

// The content security policy forbids inline scripts and styles, and files from other hosts.
func TestPageCompliesWithContentSecurityPolicy(t *testing.T) {
	html := string(read(t, "index.html"))
	for what, pattern := range map[string]string{
		"an inline script": `<script[^>]*>[^<]+`, "an inline style": `<style|\sstyle=`, "an inline handler": `\son[a-z]+=`, "a file from another host": `(src|href)="(https?:)?//`,
	} {
		if found := regexp.MustCompile(pattern).FindString(html); found != "" {
			t.Errorf("index.html has %s: %s", what, found)
		}
	}
	for _, m := range regexp.MustCompile(`(?:src|href)="([^"]+)"`).FindAllStringSubmatch(html, -1) {
		if _, err := fs.Stat(Files(), m[1]); err != nil {
			t.Error(err)
		}
	}
}

// TestModules runs the JavaScript tests in test.
func TestModules(t *testing.T) {
	testModules(t, need.Tool(t, "node"))
}

func testModules(t *testing.T, node string) {
	// Node 22 doesn't accept a directory here, and Node 20 doesn't accept a pattern.
	files, err := filepath.Glob("test/*.test.mjs")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no tests: %v", err)
	}
	if out, err := exec.Command(node, append([]string{"--test"}, files...)...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
