package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestNodeLibraryHasTheProductsVersion(t *testing.T) {
	version, err := os.ReadFile(filepath.Join(source, "cmd/ticketing/VERSION"))
	if err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(filepath.Join(source, "clients/node/package.json"))
	if err != nil {
		t.Fatal(err)
	}
	var manifest struct{ Name, Version string }
	if err := json.Unmarshal(data, &manifest); err != nil {
		t.Fatal(err)
	}
	r := &release{version: strings.TrimSpace(string(version))}
	if got := manifest.Name + "-" + manifest.Version + ".tgz"; got != r.nodePackage() {
		t.Errorf("clients/node/package.json describes %s, want %s", got, r.nodePackage())
	}
}
