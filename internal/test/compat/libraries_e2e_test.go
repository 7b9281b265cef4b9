//go:build e2e && unix

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// apiBreaks returns the facts of a released API that today's lacks, and the new required arguments of its
// functions. An argument may become optional.
func apiBreaks(before, today []string) (found []string) {
	for _, fact := range before {
		if !strings.HasPrefix(fact, "required ") && !slices.Contains(today, fact) {
			found = append(found, "missing: "+fact)
		}
	}
	for _, fact := range today {
		words := strings.Fields(fact)
		newlyRequired := words[0] == "required" && !slices.Contains(before, fact)
		if newlyRequired && slices.Contains(before, "function "+words[1]) {
			found = append(found, "new: "+fact)
		}
	}
	return found
}

func checkAPI(t *testing.T, file string, today []string) {
	for _, line := range apiBreaks(recorded(t, released.Latest, file), today) {
		if !slices.Contains(announced, line) {
			t.Error(line)
		}
	}
}

func pythonAPI(t *testing.T, source string) []string {
	return lines(execute(t, ".", need.Tool(t, "python3"), "-B", "testdata/api.py", filepath.Join(source, "clients/python")))
}

func TestPythonLibraryStaysCompatible(t *testing.T) {
	t.Parallel()
	checkAPI(t, "python.txt", pythonAPI(t, root))
}

func TestChangesOfThePythonLibraryAreNoticed(t *testing.T) {
	t.Parallel()
	const hold = "ticketing_locks.Locks.hold"
	for _, c := range []struct{ file, from, to, want string }{
		{"__init__.py", `"Nested",`, "", "missing: class ticketing_locks.Nested"},
		{"_errors.py", "class Held(Error)", "class Held(Exception)", "missing: base ticketing_locks.Held Error"},
		{"_lock.py", "self.durable =", "self.stored =", "missing: attribute ticketing_locks.Lock.durable"},
		{"_client.py", "slots: int = 1", "count: int = 1", "missing: keyword " + hold + " slots"},
		{"_client.py", "slots: int = 1", "slots: int = 2", "missing: default " + hold + " slots 1"},
		{"_client.py", "slots: int = 1", "slots: int = 1, added: int", "new: required " + hold + " added"},
		{"_client.py", "slots: int = 1", "slots: int = 1, added: int = 0", ""},
	} {
		dir := t.TempDir()
		check(t, os.CopyFS(dir+"/clients/python", os.DirFS(released.Part(t, released.V0_2, "clients/python"))))
		file := filepath.Join(dir, "clients/python/src/ticketing_locks", c.file)
		check(t, os.WriteFile(file, []byte(strings.Replace(read(t, file), c.from, c.to, 1)), 0o644))
		got := apiBreaks(recorded(t, released.V0_2, "python.txt"), pythonAPI(t, dir))
		if (c.want == "") != (got == nil) || got != nil && !slices.Contains(got, c.want) {
			t.Errorf("%q instead of %q: got %q, want %q", c.to, c.from, got, c.want)
		}
	}
}

var javaType = regexp.MustCompile(`^(public )?.*?(class|interface) (\S+)(.*) \{$`)

// javaAPI returns the public types with their supertypes and members, as javap prints them. The package
// io.ticketing.internal isn't part of the API.
func javaAPI(t *testing.T, source string) (facts []string) {
	classes := testenv.JavaLibrary(t, source) + "/classes"
	files := strings.Fields(execute(t, classes, "find", ".", "-name", "*.class", "!", "-path", "*/internal/*"))
	public := "" // the current type, if it is public
	for _, line := range lines(execute(t, classes, need.Tool(t, "javap"), append([]string{"-protected", "-constants"}, files...)...)) {
		header := javaType.FindStringSubmatch(line)
		switch {
		case header != nil && header[1] == "":
			public = ""
		case header != nil:
			public = header[3]
			facts = append(facts, header[2]+" "+public)
			for _, super := range strings.Fields(strings.NewReplacer(",", " ", " extends ", " ", " implements ", " ").Replace(header[4])) {
				facts = append(facts, "base "+public+" "+super)
			}
		case public != "" && strings.HasPrefix(line, "  "):
			facts = append(facts, "member "+public+" "+strings.TrimSpace(line))
		}
	}
	return facts
}

func TestJavaLibraryStaysCompatible(t *testing.T) {
	t.Parallel()
	checkAPI(t, "java.txt", javaAPI(t, testenv.Root(t)))
}

func nodeAPI(t *testing.T, source string) []string {
	return declaredAPI(t, testenv.NodeLibraryOf(t, source))
}

// declaredAPI returns what the type declarations of a compiled Node library export.
func declaredAPI(t *testing.T, library string) []string {
	return lines(execute(t, ".", need.Tool(t, "node"), "testdata/api.mjs", library, testenv.NodeLibrary(t)))
}

func TestNodeLibraryStaysCompatible(t *testing.T) {
	t.Parallel()
	checkAPI(t, "node.txt", nodeAPI(t, testenv.Root(t)))
}

func TestChangesOfTheNodeLibraryAreNoticed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	execute(t, testenv.NodeLibraryOf(t, released.Source(t, released.Latest)), "cp", "-r", "package.json", "dist", dir)
	replace := func(name, from, to string) {
		file := filepath.Join(dir, "dist", name)
		check(t, os.WriteFile(file, []byte(strings.Replace(read(t, file), from, to, 1)), 0o644))
	}
	replace("lock.d.ts", "check()", "check(added: number, optional?: number)")
	replace("terms.d.ts", "slots?:", "optional?: number; count:")

	got := apiBreaks(recorded(t, released.Latest, "node.txt"), declaredAPI(t, dir))
	slices.Sort(got)
	want := []string{
		"missing: base ticketing-locks.AcquireOptions .slots number",
		"missing: base ticketing-locks.AcquireOptions .slots undefined",
		"missing: member ticketing-locks.AcquireOptions.slots number",
		"missing: member ticketing-locks.AcquireOptions.slots undefined",
		"missing: member ticketing-locks.HoldOptions.slots number",
		"missing: member ticketing-locks.HoldOptions.slots undefined",
		"new: required ticketing-locks.Handle.check#0 0",
		"new: required ticketing-locks.HoldOptions count",
		"new: required ticketing-locks.Lock.check#0 0",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
