package clitest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// root is the top directory of the project. Tests start in the directory of their package, which is below it.
var root = findRoot()

func findRoot() string {
	dir, _ := os.Getwd() // without it, Document fails
	below := strings.LastIndex(dir, filepath.Join("cmd", "ticketing"))
	return dir[:max(below, 0)]
}

// Path returns the path of a file of the project, such as "docs/reference/limits.md".
func Path(name string) string { return filepath.Join(root, name) }

// Document returns the text of a file of the project.
func Document(t *testing.T, name string) string {
	t.Helper()
	return ReadFile(t, Path(name))
}

// SectionOf returns the text between a heading and the next heading of level 2.
func SectionOf(doc, heading string) string {
	_, rest, _ := strings.Cut(doc, "\n"+heading)
	section, _, _ := strings.Cut(rest, "\n## ")
	return section
}

// ProgramVersion returns the version of the program.
func ProgramVersion(t *testing.T) string {
	t.Helper()
	return strings.TrimSpace(Document(t, "cmd/ticketing/VERSION"))
}
