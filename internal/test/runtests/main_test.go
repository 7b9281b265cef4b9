package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func testFile(header, name, body string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte(header + "\n\npackage p\nimport \"testing\"\nfunc " + name + "(t *testing.T) {" + body + "}\n")}
}

// project changes to a new project with these files. Its Rust suite needs a missing tool.
func project(t *testing.T, files fstest.MapFS) {
	t.Helper()
	t.Chdir(t.TempDir())
	t.Setenv("CI", "")
	files["go.mod"] = &fstest.MapFile{Data: []byte("module sample\ngo 1.26\n")}
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}
	before := rustSuite
	rustSuite = suite{name: "foreign", dir: ".", command: []string{"no-such-tool"}}
	// With other flags than those of this test, Go would compile its standard library again.
	quickEnv = func() ([]string, error) { return []string{"SAMPLE_FLAGS=those of build"}, nil }
	t.Cleanup(func() { rustSuite, quickEnv = before, buildEnv })
}

// check runs suites, and compares how often the output and the error contain each text.
func check(t *testing.T, arg string, fails bool, want map[string]int) {
	t.Helper()
	var out strings.Builder
	err := run(&out, []string{arg})
	if (err != nil) != fails {
		t.Errorf("%s: error %v, want one: %v", arg, err, fails)
	} else if fails {
		out.WriteString(err.Error())
	}
	for text, n := range want {
		if got := strings.Count(out.String(), text); got != n {
			t.Errorf("%s: %q appears %d times, want %d:\n%s", arg, text, got, n, &out)
		}
	}
}

func TestEachTestRunsOnceOrIsListed(t *testing.T) {
	project(t, fstest.MapFS{
		"web/a_test.go":       testFile("", "TestSlowly", `t.Log("noise"); defer t.Log("noise"); t.Skip("needs apples")`),
		"web/b_test.go":       testFile("//go:build e2e", "TestSlow", `t.Skip("needs pears")`),
		"other/go.mod":        {Data: []byte("module other\ngo 1.26\n")},
		"other/sub/c_test.go": testFile("", "TestOther", `t.Skip("needs plums")`),
	})
	check(t, "quick", false, map[string]int{"needs apples": 1, "pears": 0, "plums": 0, "noise": 0, "needs npm": 1, "\n  other\n": 1, "  foreign\n": 1})
	check(t, "slow", false, map[string]int{"apples": 0, "needs pears": 1, "needs plums": 1, "needs no-such-tool": 1, "Skipped slow": 0, "  other\n": 1})
	t.Setenv("CI", "true")
	check(t, "slow", true, map[string]int{`foreign: exec: "no-such-tool"`: 1})
}

// Go's build cache has separate entries for different flags, and compiling everything again would take minutes.
func TestQuickTestsCompileLikeMakeBuild(t *testing.T) {
	makefile, err := os.ReadFile("../../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(makefile), "\tCGO_ENABLED=0 go build -trimpath -o $(BIN) ./cmd/ticketing\n") {
		t.Error(`the flags of "make build" have changed: give buildEnv the same ones`)
	}

	t.Setenv("GOFLAGS", "-mod=readonly")
	env, err := buildEnv()
	want := []string{"CGO_ENABLED=0", "GOFLAGS=-trimpath -mod=readonly", "GOGC=400"}
	if err != nil || !slices.Equal(env, want) {
		t.Errorf("got %q and %v, want %q", env, err, want)
	}
}

func TestQuickTestsKeepTheDefaultFlagsInCI(t *testing.T) {
	const source = `package p
import ("os"; "testing")
func TestFlags(t *testing.T) { t.Skip("flags:", os.Getenv("SAMPLE_FLAGS")) }`
	project(t, fstest.MapFS{"a/a_test.go": {Data: []byte(source)}})
	check(t, "quick", false, map[string]int{"flags: those of build": 1})
	t.Setenv("CI", "true")
	check(t, "quick", false, map[string]int{"flags:": 1, "those of build": 0})
}

func TestEveryKindOfFailureIsShown(t *testing.T) {
	project(t, fstest.MapFS{
		"a/a_test.go": testFile("", "TestFails", `t.Error("wrong value")`),
		"b/b_test.go": testFile("", "TestCrashes", `go panic("crashed"); select {}`),
		"c/c_test.go": testFile("", "TestInvalid", `misspelled()`),
	})
	check(t, "quick", true, map[string]int{"wrong value": 2, "sample/a: TestFails": 1, "panic: crashed": 1, "undefined: misspelled": 1})
}

func TestTheSummaryRepeatsAFailureWithoutTheLogsAfterIt(t *testing.T) {
	project(t, fstest.MapFS{
		"a/a_test.go": testFile("", "TestFails", `t.Error("wrong value\nits cause"); for i := range 100 { t.Log("line", i) }`),
	})
	check(t, "quick", true, map[string]int{"wrong value": 2, "its cause": 2, "line 99": 1})
}

func TestListsNameSlowSuites(t *testing.T) {
	t.Chdir("../../..")
	slow, err := slowSuites()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.Concat(slices.Collect(maps.Keys(needs)), longest, waiting) {
		if !slices.ContainsFunc(slow, func(s suite) bool { return s.name == name }) {
			t.Errorf("%s is not a slow suite", name)
		}
	}
	for _, dir := range longestQuick {
		if !slices.Contains(quickSuite().command, dir) {
			t.Errorf("%s is not a package", dir)
		}
	}
}

func TestLintRunsOnlyOnRequest(t *testing.T) {
	project(t, fstest.MapFS{"internal/test/lint/a_test.go": testFile("//go:build e2e", "TestTool", `t.Skip("needs apples")`)})
	check(t, "slow", false, map[string]int{"apples": 0})
	check(t, "lint", false, map[string]int{"needs apples": 1, "Skipped slow": 0})
}

func TestRaceCoversEachPackageThatIsNotExcluded(t *testing.T) {
	plain := testFile("", "TestA", "")
	project(t, fstest.MapFS{
		"new/a_test.go":           plain,
		"fake/a_test.go":          {Data: []byte("package p_test\nimport _ \"testing/synctest\"\n")},
		"cmd/ticketing/a_test.go": {Data: []byte("package p\nimport _ \"sample/cmd/ticketing/internal/clitest\"\n")},
		"slow/a_test.go":          testFile("//go:build e2e", "TestA", ""),
		"web/a_test.go":           plain,
		"web/new/a_test.go":       plain,
		"web/browser/go.mod":      {Data: []byte("module browser\ngo 1.26\n")},
		"web/browser/a_test.go":   plain,
		"other/go.mod":            {Data: []byte("module other\ngo 1.26\n")},
		"other/a_test.go":         plain,

		"cmd/ticketing/internal/clitest/a.go": {Data: []byte("package clitest\n")},
	})
	suites, err := raceSuites()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range suites {
		_, rest, _ := strings.Cut(strings.Join(s.command, " "), fmt.Sprintf(" -race -parallel=%d ", atOnce))
		got = append(got, s.dir+": "+rest)
	}
	if want := []string{".: -cpu=1 ./cmd/ticketing ./fake", ".: ./new ./web/new", "other: ."}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRaceExclusionsNameTestedPackages(t *testing.T) {
	for dir := range withoutRace {
		if tests, _ := filepath.Glob(filepath.Join("../../..", dir, "*_test.go")); len(tests) == 0 {
			t.Errorf("%s is not a package with tests", dir)
		}
	}
}
