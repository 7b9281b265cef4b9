//go:build e2e

package deploy

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

func TestGoExampleCompiles(t *testing.T) {
	for _, c := range goldenCases {
		if !slices.Contains([]string{"one-plain", "three-systemd", "three-own", "three-off"}, c.name) {
			continue // same code as another case
		}
		b := render(t, c.make(), Options{})
		file := filepath.Join(t.TempDir(), "main.go")
		if err := os.WriteFile(file, b.File("clients/web/acquire.go"), 0o644); err != nil {
			t.Fatal(err)
		}
		if out, err := run(t, ".", nil, "go", "vet", file); err != nil {
			t.Errorf("%s: %v\n%s", c.name, err, out)
		}
	}
}

func TestRustExampleCompiles(t *testing.T) {
	need.Tool(t, "cargo")
	crate, err := filepath.Abs("../clients/rust")
	if err != nil {
		t.Fatal(err)
	}
	locked, err := os.ReadFile(filepath.Join(crate, "Cargo.lock"))
	if err != nil {
		t.Fatal(err)
	}
	// With the same features as the library's own tests, cargo reuses their build.
	manifest := fmt.Sprintf("[package]\nname = \"examples\"\nedition = \"2024\"\n\n[dependencies]\nticketing = { path = %q }\n"+
		"tokio = { version = \"1\", features = [\"io-util\", \"macros\", \"net\", \"rt-multi-thread\", \"sync\", \"test-util\", \"time\"] }\n", crate)
	dir := t.TempDir()
	files := map[string][]byte{"Cargo.toml": []byte(manifest), "Cargo.lock": locked}
	for _, c := range goldenCases {
		if slices.Contains([]string{"one-plain", "three-systemd", "three-own", "three-off"}, c.name) {
			files["src/bin/"+c.name+".rs"] = render(t, c.make(), Options{}).File("clients/web/acquire.rs")
		}
	}
	if err := os.MkdirAll(filepath.Join(dir, "src/bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	target := cmp.Or(os.Getenv("CARGO_TARGET_DIR"), filepath.Join(crate, "target"))
	if out, err := run(t, dir, []string{"CARGO_TARGET_DIR=" + target}, "cargo", "check", "--quiet"); err != nil || out != "" {
		t.Errorf("%v\n%s", err, out)
	}
}
