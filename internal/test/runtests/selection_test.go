package main

import (
	"go/build"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// realSuites changes to the root of the repository, and returns its suites.
func realSuites(t *testing.T) []suite {
	t.Helper()
	t.Chdir("../../..")
	all, err := allSuites()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// runs reports whether one of the suites runs a test. The race detector's suites don't count.
func runs(suites []suite, dir, test string, isQuick bool) bool {
	return slices.ContainsFunc(suites, func(s suite) bool {
		if s.part == quickPart {
			return isQuick && slices.Contains(s.subjects, dir)
		}
		return s.dir == dir && slices.Contains(s.tests, test)
	})
}

func dryRun(t *testing.T, args ...string) string {
	t.Helper()
	t.Setenv("MAKEFLAGS", "") // of the make that runs this test
	out, err := exec.Command(need.Tool(t, "make"), append([]string{"--dry-run"}, args...)...).Output()
	if err != nil {
		t.Fatalf("make %s: %v", args, err)
	}
	return string(out)
}

func TestTheCommandsRunTheirParts(t *testing.T) {
	t.Chdir("../../..")
	const goals = "lint test test-all race"
	ciParts := parts[:slices.Index(parts, releasePart)]
	for file, want := range map[string]string{
		".github/workflows/ci.yml":      "part: [lint, quick, race, " + strings.Join(slowParts, " ") + "]\n",
		".github/workflows/release.yml": "full: true\n",
		".ci/run":                       "make " + goals + " RUNFLAGS=",
	} {
		if !strings.Contains(read(t, file), want) {
			t.Errorf("%s lacks %q", file, want)
		}
	}
	for args, want := range map[string]string{
		goals + " RUNFLAGS=-ci": "-ci " + strings.Join(slices.Sorted(slices.Values(ciParts)), " "),
		"release-check":         "-resume " + strings.Join(parts, " "),
		"check BASE=main":       "-changed -base='main'",
		"test race ONLY=a":      "quick:a race:a",
		"lint ONLY=python":      "lint:python",
		"suites ONLY=quick:a":   "quick:a",
	} {
		out := dryRun(t, strings.Fields(args)...)
		if !strings.Contains(out, "/runtests "+want+"\n") {
			t.Errorf("make %s runs %q, want %s", args, out, want)
		}
	}
}

// "make release-check" runs all parts, so a test belongs to a command if it is in any suite.
func TestEveryTestBelongsToACommand(t *testing.T) {
	if build.Default.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	all := realSuites(t)
	tags := []string{"e2e"}
	targetWithTags := regexp.MustCompile(`\n([a-z-]+-test):.*(\n\t.*)*?-tags (\S+)`)
	for _, m := range targetWithTags.FindAllStringSubmatch(read(t, "Makefile"), -1) {
		if slices.Contains(releaseTargets, m[1]) {
			tags = append(tags, strings.Split(m[3], ",")...)
		}
	}
	builds := func(file string, tags ...string) bool {
		context := build.Default
		context.BuildTags, context.CgoEnabled = tags, true
		matches, _ := context.MatchFile(path.Split(file))
		return matches
	}

	err := fs.WalkDir(os.DirFS("."), ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && isIgnored(file):
			return fs.SkipDir
		case !strings.HasSuffix(file, "_test.go"):
			return nil
		case !builds(file, "e2e"):
			if !builds(file, tags...) && !builds(file, "race") {
				t.Errorf("no command has the build tags of %s", file)
			}
			return nil
		}
		tests, err := testsIn(file)
		isQuick := builds(file) && moduleOf(path.Dir(file)) == "."
		for _, test := range tests {
			if !runs(all, path.Dir(file), test, isQuick) {
				t.Errorf("no suite runs %s of %s", test, file)
			}
			if isQuick && timingTest.MatchString(test) {
				t.Errorf("%s needs the tag e2e, or %s runs outside the timing lane", file, test)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestTheReleaseCheckHasEverySlowTargetAndAllEvidence(t *testing.T) {
	t.Chdir("../../..")
	makefile := read(t, "Makefile")
	for _, m := range regexp.MustCompile(`\n([a-z-]+-test):`).FindAllStringSubmatch(makefile, -1) {
		if !slices.Contains(releaseTargets, m[1]) {
			t.Errorf("releaseTargets lacks %s", m[1])
		}
	}
	for _, target := range releaseTargets {
		if !strings.Contains(makefile, "\n"+target+":") {
			t.Errorf("the Makefile has no target %s", target)
		}
	}

	var want []string
	source := read(t, "internal/test/evidence/main.go")
	for _, m := range regexp.MustCompile(`\n\t\{"([a-z-]+)", "`).FindAllStringSubmatch(source, -1) {
		want = append(want, m[1])
	}
	if !slices.Equal(evidenceParts, want) {
		t.Errorf("evidenceParts is %q, want %q", evidenceParts, want)
	}
}

func TestTheSelectionNamesOnlyWhatExists(t *testing.T) {
	all := realSuites(t)
	slow := inParts(all, librariesPart, systemPart)
	for _, dir := range laterSuites {
		if !slices.ContainsFunc(slow, func(s suite) bool { return s.dir == dir }) {
			t.Errorf("%s is not a slow suite", dir)
		}
	}
	for dir, tests := range laterTests {
		for _, test := range tests {
			if !runs(slow, dir, test, false) {
				t.Errorf("%s has no slow test %s", dir, test)
			}
		}
	}
	for dir, tests := range laterRaceTests {
		p, _, err := readPackage(dir)
		for _, test := range tests {
			if !slices.Contains(p.quickTests, test) {
				t.Errorf("%s has no quick test %s: %v", dir, test, err)
			}
		}
	}
	for _, dir := range concurrent {
		if !slices.Contains(namesOf(all), racePart+":"+dir) {
			t.Errorf("%s has no tests with the race detector", dir)
		}
	}
	for _, s := range inCI(all) {
		if s.tests != nil && len(s.tests) == 0 {
			t.Errorf("CI leaves out all tests of %s: list it in laterSuites", s.label)
		}
	}
}

func TestCIKeepsWhatGuardsSafety(t *testing.T) {
	all := realSuites(t)
	ci := inCI(all)
	for _, s := range all {
		mustStay := slices.Contains([]string{lintPart, quickPart, timingPart}, s.part) ||
			slices.Contains([]string{mistakesSuite, jobsSuite, simulationSuite.dir}, s.dir)
		isWhole := func(kept suite) bool {
			return kept.label == s.label && slices.Equal(kept.commandLine(), s.commandLine())
		}
		if mustStay && !slices.ContainsFunc(ci, isWhole) {
			t.Errorf("CI must run all of %s", s.label)
		}
	}

	patches, _ := filepath.Glob("internal/test/evidence/testdata/*.patch")
	if len(patches) == 0 {
		t.Fatal("found no planted bugs")
	}
	for _, patch := range patches {
		m := regexp.MustCompile(`\nTest: (\S+) (\S+)\n`).FindStringSubmatch(read(t, patch))
		p, _, err := readPackage(m[1])
		if err != nil || !runs(ci, m[1], m[2], slices.Contains(p.quickTests, m[2])) {
			t.Errorf("CI must run %s of %s, which catches %s: %v", m[2], m[1], patch, err)
		}
	}
}

func TestCIRunsItsSelectionWithOnlyTheMainCases(t *testing.T) {
	const slow, sayShort = "//go:build e2e", `t.Skip("needs short", testing.Short())`
	project(t, fstest.MapFS{
		"a/a_test.go": testFile(slow, "TestUsual", sayShort),
		"a/b_test.go": testFile(slow, "TestRare", `t.Skip("needs pears")`),
		"b/a_test.go": testFile(slow, "TestRare", `t.Skip("needs plums")`),
		"b/b_test.go": testFile(slow, "TestTimingB", `t.Skip("needs figs")`),
		"c/a_test.go": testFile("", "TestQuick", sayShort),
	})
	suites, tests := laterSuites, laterTests
	t.Cleanup(func() { laterSuites, laterTests = suites, tests })
	laterSuites, laterTests = []string{"b"}, map[string][]string{"a": {"TestRare"}}

	check(t, "-ci quick system timing", false, map[string]int{
		"short true": 1, "short false": 1, "pears": 0, "plums": 0, "figs": 1,
	})
	check(t, "system", false, map[string]int{"short false": 1, "pears": 1, "plums": 1})
	check(t, "-ci system:b", true, map[string]int{".ci/run --full system:b": 1, "Seconds": 0})
	check(t, "-ci list", false, map[string]int{"system:a": 1, "system:b": 0, "race:": 0, "release:": 0})
}

func TestAStrayVariableSkipsNoLibrary(t *testing.T) {
	const source = `//go:build e2e

package p
import ("os"; "testing")
func TestA(t *testing.T) { t.Skipf("needs [%s]", os.Getenv("LANGUAGES")) }`
	project(t, fstest.MapFS{"a/a_test.go": {Data: []byte(source)}})
	t.Setenv("LANGUAGES", "python")
	check(t, "system", false, map[string]int{"needs []": 1})
}

func TestCIUsesTheRaceDetectorForTheShorterTestsOfConcurrentPackages(t *testing.T) {
	s := packageSuite(racePart, ".", []string{"core/config", "core/service"}, "-race")
	command := strings.Join(inCI([]suite{s})[0].commandLine(), " ")
	const want = " -skip=^(TestMarksAreBounded)$ ./core/service"
	if !strings.HasSuffix(command, want) {
		t.Errorf("got %q, want it to end with %q", command, want)
	}
}
