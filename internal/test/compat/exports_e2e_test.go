//go:build e2e

package compat

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

// exportList is the file with the exported Go names that the last release doesn't have.
const exportList = "internal/test/compat/new_exports.txt"

// Messages of listProblems.
const (
	unlistedExport = "%s is a new export, which the next release freezes: unexport it, move it below an internal directory, or add it to %s"
	releasedEntry  = "%s is part of the last release: remove it from %s"
	unknownEntry   = "%s is not exported: remove it from %s, or correct its spelling"
)

// It is not parallel, so that the other lint test finds both versions compiled.
func TestLintGoNewExportsAreListed(t *testing.T) {
	earlier := allWithTodaysPaths(exports(t, released.Source(t, released.Latest)))
	listed := entries(read(t, root, exportList))
	for _, problem := range listProblems(earlier, exports(t, root), listed) {
		t.Error(problem)
	}
}

func TestUnlistedExportsAndStaleEntriesAreFound(t *testing.T) {
	t.Parallel()
	earlier := []string{"a.Old", "a.Released"}
	current := []string{"a.Listed", "a.Old", "a.Released", "a.Unlisted"}
	listed := entries("# A reason.\na.Listed\n\na.Released\na.Removed\n")
	want := []string{
		fmt.Sprintf(unlistedExport, "a.Unlisted", exportList),
		fmt.Sprintf(releasedEntry, "a.Released", exportList),
		fmt.Sprintf(unknownEntry, "a.Removed", exportList),
	}
	if got := listProblems(earlier, current, listed); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEachKindOfExportIsFound(t *testing.T) {
	t.Parallel()
	dir := sample(t, map[string]string{
		"cmd/tool/main.go": "package main\nfunc InProgram() {}\nfunc main() {}",
		"internal/x/x.go":  "package x\ntype Reached struct{ Field int }\ntype Unreached struct{ Field int }",
		"client/client.go": "package client\nconst Constant, hidden = 1, 2",
		"core/lock/lock.go": `package lock
			import "` + module + `/internal/x"
			var Variable struct{ Field int }
			type Alias = struct{ Field int }
			type Struct struct { *inner; Nested map[int][]struct{ Deep int }; hidden x.Unreached }
			type inner struct{ Promoted int }
			type Interface interface{ error; Method(); private() }
			type result int
			type unreachable struct{ Field int }
			func (*Struct) Method() {}
			func (Struct) private() {}
			func (result) Method() {}
			func Function(x.Reached) result { return 0 }`,
	})
	want := []string{"client.Constant", "internal/x.Reached.Field"}
	for _, name := range []string{
		"Alias", "Alias.Field", "Function", "Interface", "Interface.Error", "Interface.Method", "Struct", "Struct.Method",
		"Struct.Nested", "Struct.Nested.Deep", "Struct.Promoted", "Variable", "Variable.Field", "inner.Promoted", "result.Method",
	} {
		want = append(want, "core/lock."+name)
	}
	slices.Sort(want)
	if got := exports(t, dir); !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// entries returns the lines of a list, without empty ones and comments.
func entries(list string) (names []string) {
	for line := range strings.Lines(list) {
		name := strings.TrimSpace(line)
		isEntry := name != "" && !strings.HasPrefix(name, "#")
		if isEntry {
			names = append(names, name)
		}
	}
	return names
}

// listProblems returns a message for each difference between the listed names and those that were added since earlier.
func listProblems(earlier, current, listed []string) (problems []string) {
	for _, name := range current {
		isKnown := slices.Contains(earlier, name) || slices.Contains(listed, name)
		if !isKnown {
			problems = append(problems, fmt.Sprintf(unlistedExport, name, exportList))
		}
	}
	for _, name := range listed {
		switch {
		case slices.Contains(earlier, name):
			problems = append(problems, fmt.Sprintf(releasedEntry, name, exportList))
		case !slices.Contains(current, name):
			problems = append(problems, fmt.Sprintf(unknownEntry, name, exportList))
		}
	}
	return problems
}

// exports returns the sorted names that another module can use. They include the fields and methods of each type that an
// exported name leads to, even if that type is unexported or internal.
func exports(t *testing.T, dir string) []string {
	objects := exportedObjects(t, dir)
	walk := walkFrom(objects)
	names := walk.names
	for declaration := range walk.declared {
		for _, member := range exportedMembers(declaration.Type()) { // the walk names a promoted member only where it is declared
			names = append(names, nameOf(declaration)+"."+member.Name())
		}
	}
	for _, object := range objects {
		names = append(names, nameOf(object))
	}
	slices.Sort(names)
	return slices.Compact(names)
}
