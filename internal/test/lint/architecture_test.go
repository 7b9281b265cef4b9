package lint

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// layers has the line of each folder in the list of docs/internals/architecture.md.
type layers map[string]int

// parseLayers reads lines with folders that are separated by commas, and then a description.
func parseLayers(text string) layers {
	parsed := layers{}
	for number, line := range strings.Split(strings.TrimSpace(text), "\n") {
		folders, _, _ := strings.Cut(line, "  ")
		for folder := range strings.SplitSeq(folders, ", ") {
			parsed[folder] = number
		}
	}
	return parsed
}

// folderOf returns the listed folder that contains a package, or "".
func (l layers) folderOf(name string) string {
	for folder := range l {
		if within(name, folder) {
			return folder
		}
	}
	return ""
}

// check returns where a package contradicts the list.
func (l layers) check(p pkg) (found []finding) {
	from := l.folderOf(p.name())
	if from == "" {
		return []finding{finding(p.ImportPath + ": move it into a folder that docs/internals/architecture.md lists")}
	}
	for _, imported := range p.Imports {
		to := l.folderOf(inProject(imported))
		isAllowed := !within(imported, module) || to == from || l[to] > l[from]
		if !isAllowed {
			const text = "%s: imports %s, which is not below it in docs/internals/architecture.md"
			found = append(found, finding(fmt.Sprintf(text, p.ImportPath, imported)))
		}
	}
	return found
}

// architecture returns the list of docs/internals/architecture.md, which is the only definition of the layers.
func architecture(t *testing.T) layers {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(root, "docs/internals/architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Layers\n")
	_, text, _ := strings.Cut(section, "```text\n")
	text, _, _ = strings.Cut(text, "```")
	return parseLayers(text)
}

func TestArchitectureShowsOnlyRealDirectories(t *testing.T) {
	t.Parallel()
	for dir := range architecture(t) {
		if _, err := os.Stat(filepath.Join(root, dir)); err != nil {
			t.Errorf("docs/internals/architecture.md shows %s: %v", dir, err)
		}
	}
}
