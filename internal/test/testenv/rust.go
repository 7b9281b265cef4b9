package testenv

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// crate is what cargo has built for the examples of clients/rust. "cargo test" builds the same files, so whichever
// comes second compiles nothing.
type crate struct {
	dir      string
	examples map[string]string // paths by name
	flags    []string          // with which rustc finds the library and tokio
}

var rust struct {
	sync.Mutex
	built *crate
}

// RustExample returns the path of a program in clients/rust/examples, such as "job".
func RustExample(t testing.TB, name string) string {
	t.Helper()
	path, found := buildCrate(t).examples[name]
	if !found {
		t.Fatalf("cargo built no example %q", name)
	}
	return path
}

// Rustc compiles a program that may use the Rust library and tokio. The paths in args must be absolute.
func Rustc(t testing.TB, args ...string) {
	t.Helper()
	c := buildCrate(t)
	Run(t, c.dir, nil, slices.Concat([]string{need.Tool(t, "rustc"), "--edition=2024", "-Cstrip=debuginfo"}, c.flags, args)...)
}

func buildCrate(t testing.TB) *crate {
	t.Helper()
	rust.Lock()
	defer rust.Unlock()
	if rust.built != nil {
		return rust.built
	}

	c := &crate{dir: filepath.Join(Root(t), "clients/rust"), examples: map[string]string{}}
	out := Run(t, c.dir, nil, need.Tool(t, "cargo"), "build", "--locked", "--all-features", "--examples", "--message-format=json-render-diagnostics")
	for line := range strings.Lines(out) {
		var built artifact
		if err := json.Unmarshal([]byte(line), &built); err != nil {
			t.Fatalf("cargo printed %q: %v", line, err)
		}
		c.add(built)
	}
	rust.built = c
	return c
}

// artifact is a message of cargo. Those about other things have no Filenames.
type artifact struct {
	Target     struct{ Name string }
	Filenames  []string
	Executable string
}

func (c *crate) add(built artifact) {
	name := built.Target.Name
	if built.Executable != "" {
		c.examples[name] = built.Executable
		return
	}
	for _, file := range built.Filenames {
		if search := "-Ldependency=" + filepath.Dir(file); !slices.Contains(c.flags, search) {
			c.flags = append(c.flags, search)
		}
		if name == "ticketing" || name == "tokio" {
			c.flags = append(c.flags, "--extern="+name+"="+file)
		}
	}
}
