package main

import (
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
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
	t.Setenv("RUNTESTS_SCRIPT", "")
	files["go.mod"] = &fstest.MapFile{Data: []byte("module " + strings.TrimSuffix(modulePrefix, "/") + "\ngo 1.26\n")}
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}
	rust, simulations := rustSuite, simulationSuite
	simulationSuite = suite{}
	rustSuite = newSuite(librariesPart, "foreign", ".", []string{"no-such-tool"})
	// With other flags than those of this test, Go would compile its standard library again.
	quickEnv = func() ([]string, error) { return []string{"SAMPLE_FLAGS=those of build"}, nil }
	t.Cleanup(func() { rustSuite, simulationSuite, quickEnv = rust, simulations, buildEnv })
}

// check runs suites, and compares how often the output and the error contain each text.
func check(t *testing.T, arg string, fails bool, want map[string]int) {
	t.Helper()
	var out strings.Builder
	err := run(&out, strings.Fields(arg))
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
	check(t, "quick", false, map[string]int{
		"needs apples": 1, "pears": 0, "plums": 0, "noise": 0, "needs Node 22": 1, "\n  system:other/sub\n": 1, "  libraries:foreign\n": 1,
	})
	check(t, "libraries system", false, map[string]int{
		"apples": 0, "needs pears": 1, "needs plums": 1, "needs no-such-tool": 1, "Skipped slow": 0, "  system:other/sub\n": 1, "system in total": 1,
	})
	t.Setenv("CI", "true")
	check(t, "libraries", true, map[string]int{`foreign: exec: "no-such-tool"`: 1})
}

// Go's build cache has separate entries for different flags, and compiling everything again would take minutes.
func TestQuickTestsCompileLikeMakeBuild(t *testing.T) {
	makefile, err := os.ReadFile("../../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"BUILD_FLAGS := " + buildFlags, "CGO_ENABLED=0 GOGC=400 go build $(BUILD_FLAGS) -o $(BIN) ./cmd/ticketing"} {
		if !strings.Contains(string(makefile), line+"\n") {
			t.Errorf(`the Makefile lacks %q: give buildEnv the flags of "make build"`, line)
		}
	}

	t.Setenv("GOFLAGS", "-mod=readonly")
	env, err := buildEnv()
	want := []string{"CGO_ENABLED=0", "GOFLAGS=" + buildFlags + " -mod=readonly"}
	if err != nil || !slices.Equal(env, want) {
		t.Errorf("got %q and %v, want %q", env, err, want)
	}
}

func TestQuickTestsKeepTheDefaultFlagsInCI(t *testing.T) {
	const source = `package p
import ("os"; "testing")
func TestFlags(t *testing.T) { t.Skip("flags:", os.Getenv("SAMPLE_FLAGS"), os.Getenv("GOGC")) }`
	project(t, fstest.MapFS{"a/a_test.go": {Data: []byte(source)}})
	t.Setenv("GOGC", "100")
	check(t, "quick", false, map[string]int{"flags: those of build 400": 1})
	t.Setenv("CI", "true")
	check(t, "quick", false, map[string]int{"flags:": 1, "those of build": 0})
}

func TestEveryKindOfFailureIsShown(t *testing.T) {
	project(t, fstest.MapFS{
		"a/a_test.go": testFile("", "TestFails", `t.Error("wrong value")`),
		"b/b_test.go": testFile("", "TestCrashes", `go panic("crashed"); select {}`),
		"c/c_test.go": testFile("", "TestInvalid", `misspelled()`),
	})
	check(t, "quick", true, map[string]int{
		"wrong value": 2, " a: TestFails": 1, "ONLY='quick:a quick:b quick:c'": 1, "panic: crashed": 1, "undefined: misspelled": 1,
	})
	check(t, "quick:a", true, map[string]int{"wrong value": 2}) // a failure is never cached
}

func TestTheSummaryRepeatsAFailureWithoutTheLogsAfterIt(t *testing.T) {
	project(t, fstest.MapFS{
		"a/a_test.go": testFile("", "TestFails", `t.Error("wrong value\nits cause"); for i := range 100 { t.Log("line", i) }`),
	})
	check(t, "quick", true, map[string]int{"wrong value": 2, "its cause": 2, "line 99": 1})
}

func TestListsNameSlowSuites(t *testing.T) {
	t.Chdir("../../..")
	all, err := allSuites()
	if err != nil {
		t.Fatal(err)
	}
	slow := inParts(all, slowParts...)
	for _, name := range slices.Concat(slices.Collect(maps.Keys(needs)), longest, waiting, libraryTests) {
		if !slices.ContainsFunc(slow, func(s suite) bool { return s.dir == name }) {
			t.Errorf("%s is not a slow suite", name)
		}
	}
	for _, dir := range slices.Concat(longestQuick, atAnySpeed) {
		if !slices.Contains(namesOf(all), "quick:"+dir) {
			t.Errorf("%s is not a package", dir)
		}
	}
}

func TestEachLinterRunsOnceAndOnlyInItsLanguage(t *testing.T) {
	const slow = "//go:build e2e"
	project(t, fstest.MapFS{
		lintDir + "/a_test.go": testFile(slow, "TestLintJava", `t.Skip("needs apples")`),
		lintDir + "/b_test.go": testFile(slow, "TestLintGo", `t.Error("bad figs")`),
		lintDir + "/c_test.go": testFile("", "TestRule", `t.Skip("needs dates")`),
		"web/a_test.go":        testFile(slow, "TestLintJavaScript", `t.Skip("needs pears")`),
		"web/b_test.go":        testFile(slow, "TestSlow", `t.Skip("needs plums")`),
	})
	check(t, "lint:java", false, map[string]int{"apples": 1, "figs": 0, "dates": 0, "pears": 0, "Skipped slow": 0})
	check(t, "lint system", true, map[string]int{"apples": 1, "ONLY='lint:go'": 1, "dates": 1, "pears": 1, "plums": 1, " more)": 0})
}

func TestTheLastLineRepeatsOnlyWhatFailed(t *testing.T) {
	project(t, fstest.MapFS{
		"a/a_test.go": testFile("", "TestFails", `t.Error("bad apples")`),
		"b/a_test.go": testFile("", "TestQuick", `t.Skip("needs pears")`),
		"b/b_test.go": testFile("//go:build e2e", "TestFails", `t.Error("bad plums")`),
	})
	const failed = "quick:a system:b"
	err := run(io.Discard, []string{"quick", "system"})
	if !strings.HasSuffix(fmt.Sprint(err), "\n  make suites ONLY='"+failed+"'") {
		t.Errorf("got %v, want a command for %s", err, failed)
	}
	t.Setenv("RUNTESTS_SCRIPT", ".ci/run")
	check(t, failed, true, map[string]int{"apples": 2, "pears": 0, "plums": 2, ".ci/run " + failed: 1})
}

func TestAnUnknownNameRunsNothing(t *testing.T) {
	project(t, fstest.MapFS{"core/a/a_test.go": testFile("", "TestA", "")})
	check(t, "quick core/a", true, map[string]int{"Try quick:core/a or race:core/a": 1, "Seconds": 0})
	check(t, "lint:cobol", true, map[string]int{"make suites": 1, "Seconds": 0})
	check(t, "", true, map[string]int{"make suites": 1})
	check(t, "list", false, map[string]int{"libraries:foreign\nquick:core/a\nrace:core/a\nrelease:": 1})
}

func TestTheRunnerFindsThePackagesThatGoLists(t *testing.T) {
	t.Chdir("../../..")
	packages, err := findPackages()
	if err != nil {
		t.Fatal(err)
	}
	listed, err := exec.Command("go", "list", "-find", "./...").Output()
	if err != nil {
		t.Fatal(err)
	}
	command := quickSuite(packages).commandLine()
	for name := range strings.FieldsSeq(string(listed)) {
		isOurs := !strings.Contains(name, "/node_modules/") && !strings.HasPrefix(name, modulePrefix+"build/")
		if isOurs && !slices.Contains(command, "./"+strings.TrimPrefix(name, modulePrefix)) {
			t.Errorf("the quick tests leave out %s", name)
		}
	}
}

func TestRaceCoversEachPackageThatIsNotExcluded(t *testing.T) {
	plain := testFile("", "TestA", "")
	project(t, fstest.MapFS{
		"new/a_test.go":         plain,
		"fake/a_test.go":        {Data: []byte("package p_test\nimport _ \"testing/synctest\"\nfunc TestA() {}\n")},
		"command/a_test.go":     {Data: []byte("package p\nimport _ \"sample/cmd/ticketing/internal/clitest\"\nfunc TestA() {}\n")},
		"slow/a_test.go":        testFile("//go:build e2e", "TestA", ""),
		"web/a_test.go":         plain,
		"web/new/a_test.go":     plain,
		"web/browser/go.mod":    {Data: []byte("module browser\ngo 1.26\n")},
		"web/browser/a_test.go": plain,
		"other/go.mod":          {Data: []byte("module other\ngo 1.26\n")},
		"other/a_test.go":       plain,

		"cmd/ticketing/internal/clitest/a.go": {Data: []byte("package clitest\n")},
	})
	suites, err := allSuites()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range inParts(suites, racePart) {
		_, flags, _ := strings.Cut(strings.Join(s.command, " "), " -race ")
		flags = strings.TrimSuffix(flags, fmt.Sprint("-parallel=", atOnce))
		got = append(got, s.dir+": "+flags+strings.Join(s.subjects, " "))
	}
	if want := []string{".: -cpu=1 command fake", ".: new web/new", "other: other"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyRaceTestsThatPassAtAnySpeedRunInTheBackground(t *testing.T) {
	t.Chdir("../../..")
	all, err := allSuites()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range inParts(all, racePart) {
		if !s.canYield {
			continue
		}
		got = append(got, s.subjects...)
		for _, flag := range []string{"-race", "-cpu=1", yieldingTimeout} {
			if !slices.Contains(s.command, flag) {
				t.Errorf("%s lacks %s", s.label, flag)
			}
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(slices.Values(atAnySpeed))) {
		t.Errorf("got %q, want %q", got, atAnySpeed)
	}
}

func TestRaceExclusionsNameTestedPackages(t *testing.T) {
	for dir := range withoutRace {
		if tests, _ := filepath.Glob(filepath.Join("../../..", dir, "*_test.go")); len(tests) == 0 {
			t.Errorf("%s is not a package with tests", dir)
		}
	}
}
