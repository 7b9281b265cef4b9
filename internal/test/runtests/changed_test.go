package main

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

func mustGit(t *testing.T, args ...string) {
	t.Helper()
	identity := []string{"-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"}
	_, err := git(slices.Concat(identity, args)...)
	if err != nil {
		t.Fatal(err)
	}
}

// repository is project with a first commit on the branch main.
func repository(t *testing.T, files fstest.MapFS) {
	t.Helper()
	need.Tool(t, "git")
	files[".gitignore"] = &fstest.MapFile{Data: []byte("/build/\n")}
	project(t, files)
	mustGit(t, "init", "--initial-branch=main")
	mustGit(t, "add", ".")
	mustGit(t, "commit", "--message=first")
}

func TestAChangeSelectsItsLintersAndItsOwners(t *testing.T) {
	all := realSuites(t)
	for files, want := range map[string]string{
		"core/lock/DESIGN.md":              "",
		"web/static/js/app.js":             "lint:javascript system:web system:web/browser",
		commands + "runcmd/sub/new.go":     "lint:go system:" + jobsSuite,
		"clients/rust/src/lib.rs":          "libraries:clients/rust libraries:" + casesSuite + " lint:rust",
		"core/replica/a_test.go":           "lint:go race:core/replica system:core/replica",
		"admin/notifying/gone.go":          "lint:go system:web/browser",
		".ci/run .github/workflows/ci.yml": "lint:shell lint:workflows",
	} {
		selected := affectedSuites(all, nil, strings.Fields(files))
		names := namesOf(inParts(selected, lintPart, librariesPart, systemPart, racePart, releasePart))
		got := strings.Join(slices.DeleteFunc(names, func(name string) bool { return name == "lint:rules" }), " ")
		if got != want {
			t.Errorf("%s: got %q, want %q", files, got, want)
		}
		if !slices.Contains(namesOf(selected), "lint:rules") {
			t.Errorf("%s: the house rules are missing", files)
		}
	}
	names := namesOf(affectedSuites(all, nil, []string{commands + "runcmd/run.go"}))
	if !slices.Contains(names, "timing:"+jobsSuite) {
		t.Errorf("%q lacks the owner's part of the timing lane", names)
	}
}

func TestAChangeToSomeLibrariesPlaysOnlyTheirCases(t *testing.T) {
	all := realSuites(t)
	for files, want := range map[string]string{
		"clients/java/pom.xml web/a.js":                "LANGUAGES=java",
		"clients/rust/a.rs client/a.go client/b.go":    "LANGUAGES=go,rust",
		"clients/rust/a.rs clients/cases/holds.toml":   "",
		"clients/rust/a.rs " + casesSuite + "/help.go": "",
	} {
		selected := affectedSuites(all, nil, strings.Fields(files))
		i := slices.IndexFunc(selected, func(s suite) bool { return s.dir == casesSuite })
		if got := strings.Join(selected[i].env, " "); got != want {
			t.Errorf("%s: got %q, want %q", files, got, want)
		}
	}
}

func TestOwnersAndLintersExist(t *testing.T) {
	all := realSuites(t)
	for i, o := range owners {
		_, err := os.Stat(o.folder)
		if err != nil {
			t.Error(err)
		}
		if slices.ContainsFunc(owners[:i], func(earlier owner) bool { return earlier.has(o.folder) }) {
			t.Errorf("an earlier entry hides %s", o.folder)
		}
		for _, subject := range o.suites {
			if !hasSlowSuite(all, subject) {
				t.Errorf("%s is not a slow suite", subject)
			}
		}
	}
	for _, s := range inParts(all, lintPart) {
		if linted[s.subjects[0]] == nil && s.label != "lint:rules" {
			t.Errorf("no change selects %s", s.label)
		}
	}
}

func TestChangedFilesAreAllThatThisBranchHasTouched(t *testing.T) {
	repository(t, fstest.MapFS{"same": {}, "edited": {}, "renamed": {Data: []byte("text")}, "build/ignored": {}})
	expect := func(base, want string) {
		t.Helper()
		files, _, err := changedFiles(base)
		got := strings.Join(slices.Sorted(slices.Values(files)), ",")
		if err != nil || got != want {
			t.Errorf("since %q: got %q and %v, want %q", base, got, err, want)
		}
	}
	expect("", "")
	mustGit(t, "branch", "work")
	edit(t, "same", "changed on main only")
	mustGit(t, "commit", "--all", "--message=upstream")
	mustGit(t, "checkout", "work")
	mustGit(t, "mv", "renamed", "moved")
	mustGit(t, "commit", "--message=work")
	edit(t, "edited", "new")
	edit(t, "new é file", "")
	expect("", "edited,new é file")
	expect("main", "edited,moved,new é file,renamed")
	mustGit(t, "branch", "--set-upstream-to=main")
	expect("", "edited,moved,new é file,renamed")
	check(t, "-changed -base=mian", true, map[string]int{"mian": 1, "Seconds": 0})
}

func TestCheckRunsTheTestsOfChangedFoldersOnly(t *testing.T) {
	const slow = "//go:build e2e"
	repository(t, fstest.MapFS{
		"a/a_test.go": testFile(slow, "TestA", `t.Error("bad apples", testing.Short())`),
		"a/sub/data":  {},
		"a/b_test.go": testFile(slow, "TestRare", `t.Error("bad figs")`),
		"b/a_test.go": testFile(slow, "TestB", `t.Error("bad pears")`),
		"c/a_test.go": testFile("", "TestC", `t.Skip("needs plums")`),
	})
	before := laterTests
	t.Cleanup(func() { laterTests = before })
	laterTests = map[string][]string{"a": {"TestRare"}}

	check(t, "-changed", false, map[string]int{"differ from HEAD: 0": 1, "plums": 0})
	edit(t, "c/data", "new")
	edit(t, "a/sub/data", "new")
	check(t, "-changed", true, map[string]int{
		"apples true": 2, "figs": 0, "pears": 0, "plums": 1, "RUNFLAGS=-short ONLY='system:a'": 1,
	})
	edit(t, "a/b_test.go", read(t, "a/b_test.go")+"// edited\n")
	check(t, "-changed", true, map[string]int{"figs": 2, "pears": 0})
}
