package lint

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// drawnTree has the line of each directory in the tree of docs/internals/architecture.md.
type drawnTree map[string]int

// parseTree reads lines with names that are separated by commas, and then a description. Two more spaces before the
// names mean a subdirectory.
func parseTree(text string) drawnTree {
	drawn := drawnTree{}
	var parents []string
	for number, line := range strings.Split(strings.TrimRight(text, "\n"), "\n") {
		content := strings.TrimLeft(line, " ")
		depth := (len(line) - len(content)) / 2
		names, _, _ := strings.Cut(content, "  ")
		parents = parents[:min(depth, len(parents))]
		for name := range strings.SplitSeq(names, ", ") {
			drawn[path.Join(path.Join(parents...), name)] = number
		}
		parents = append(parents, names)
	}
	return drawn
}

// place returns the directory of the tree that stands for a package, or "". A directory whose subdirectories are drawn
// stands only for itself, so a new one among those must be drawn too.
func (d drawnTree) place(name string) string {
	for dir := name; dir != "."; dir = path.Dir(dir) {
		_, isDrawn := d[dir]
		switch {
		case !isDrawn:
		case dir != name && d.hasSubdirectories(dir):
			return ""
		default:
			return dir
		}
	}
	return ""
}

func (d drawnTree) hasSubdirectories(dir string) bool {
	for other := range d {
		if path.Dir(other) == dir {
			return true
		}
	}
	return false
}

// check returns where a package contradicts the tree.
func (d drawnTree) check(p pkg) (found []finding) {
	from := d.place(p.name())
	if from == "" {
		return []finding{finding(p.ImportPath + ": add it to the tree in docs/internals/architecture.md")}
	}
	for _, imported := range p.Imports {
		to := d.place(inProject(imported))
		isAllowed := !within(imported, module) || to == from || d[to] > d[from]
		if !isAllowed {
			found = append(found, finding(fmt.Sprintf("%s: imports %s, which is not below it in docs/internals/architecture.md", p.ImportPath, imported)))
		}
	}
	return found
}

// architecture returns the tree of docs/internals/architecture.md, which is the only definition of the layers.
func architecture(t *testing.T) drawnTree {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(root, "docs/internals/architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Layers\n")
	_, text, _ := strings.Cut(section, "```text\n")
	text, _, _ = strings.Cut(text, "```")
	return parseTree(text)
}

func TestArchitectureShowsOnlyRealDirectories(t *testing.T) {
	t.Parallel()
	for dir := range architecture(t) {
		if _, err := os.Stat(filepath.Join(root, dir)); err != nil {
			t.Errorf("docs/internals/architecture.md shows %s: %v", dir, err)
		}
	}
}

func TestTreeRulesFindBadSamples(t *testing.T) {
	t.Parallel()
	drawn := parseTree("top  first, and second\n  a, b  neighbours\n  c\nlow\ninternal/base  shared\n")
	for _, test := range []struct {
		importer, imported string
		found              int
	}{
		{"top", "top/a", 0},
		{"top/a", "top/c/part", 0},
		{"top/a/part", "top/a", 0},
		{"top/b", "low", 0},
		{"low", "internal/base/helper", 0},

		{"top/a", "top/b", 1},
		{"top/c", "top/a/part", 1},
		{"low", "top", 1},
		{"top/new", "low", 1},
		{"new", "low", 1},
		{"top", "new", 1},
		{"internal/base/helper", "low", 1},
	} {
		p := pkg{ImportPath: module + "/" + test.importer, Imports: []string{"fmt", module + "/" + test.imported}}
		if found := drawn.check(p); len(found) != test.found {
			t.Errorf("%s imports %s: found %q, want %d", test.importer, test.imported, found, test.found)
		}
	}
}
