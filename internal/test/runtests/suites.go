package main

import (
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"strings"
)

// suite is one command that runs tests.
type suite struct {
	part     string
	subjects []string // what a name can select: a language, a directory, or each of several packages
	label    string   // in the report
	dir      string
	command  []string
	tests    []string // the Go tests that the command runs, or nil for all
	env      []string // additional variables

	takesPackages  bool // the subjects are packages, which follow the command as its arguments
	canYield       bool // it doesn't depend on timing, and takes no file lock for which another suite would wait
	isInBackground bool
}

func newSuite(part, subject, dir string, command []string) suite {
	s := suite{part: part, subjects: []string{subject}, dir: dir, command: command}
	s.label = s.nameOf(subject)
	return s
}

func (s suite) commandLine() []string {
	args := slices.Clone(s.command)
	if s.tests != nil {
		args = append(args, "-run="+exactly(s.tests))
	}
	if s.takesPackages {
		for _, dir := range s.subjects {
			args = append(args, s.patternOf(dir))
		}
	}
	return args
}

// patternOf returns a package's directory relative to the suite's module, whose import path may differ from its folder.
func (s suite) patternOf(dir string) string {
	if s.dir == "." {
		return "./" + dir
	}
	return "." + strings.TrimPrefix(dir, s.dir)
}

// allSuites returns the suites of all parts, in the order in which they start.
func allSuites() ([]suite, error) {
	packages, err := findPackages()
	if err != nil {
		return nil, err
	}
	race, err := raceSuites(packages)
	quick := []suite{quickSuite(packages)}
	return slices.Concat(lintSuites(packages), quick, slowSuites(packages), race, releaseSuites()), err
}

// atOnce is how many tests or packages run together where many of them wait, even on fewer processors.
var atOnce = max(4, runtime.GOMAXPROCS(0))

// longestQuick are the packages whose quick tests take longest. They start first, so that none runs alone at the end.
var longestQuick = []string{
	"internal/test/corpus", "cmd/ticketing", "deploy", "admin/notify", "core/replica", "admin/api", "core/node",
	"core/coretest", "internal/test/runtests", "deploy/nodeconfig", "core/server", "core/service",
}

// placeIn returns the position of a directory in a list. All that aren't listed share the last position.
func placeIn(list []string, dir string) int {
	return slices.Index(slices.Concat(list, []string{dir}), dir)
}

// rareCollections saves time, because the compiler and the simulations make much garbage, but keep little.
const rareCollections = "GOGC=400"

// sharedMemory is the file system that Linux keeps in memory. The quick tests create and sync thousands of files, which is faster there.
// The slow suites use the disk.
const sharedMemory = "/dev/shm"

// packageSuite returns a suite that runs the quick tests of these packages, which belong to one module.
func packageSuite(part, module string, dirs []string, flags ...string) suite {
	slices.SortStableFunc(dirs, func(a, b string) int { return placeIn(longestQuick, a) - placeIn(longestQuick, b) })
	command := append(goTest(flags...), fmt.Sprint("-parallel=", atOnce))
	env := append(tempEnv(sharedMemory), rareCollections)
	return suite{part: part, subjects: dirs, label: part, dir: module, command: command, env: env, takesPackages: true}
}

// quickSuite has all packages of the main module. Those without tests only have to compile.
func quickSuite(packages []goPackage) suite {
	var dirs []string
	for _, p := range packages {
		if p.module == "." && !p.isOnlySlow {
			dirs = append(dirs, p.dir)
		}
	}
	return packageSuite(quickPart, ".", dirs, fmt.Sprint("-p=", atOnce))
}

// quickEnv returns the variables for the quick tests when they run alone. Tests replace it.
var quickEnv = buildEnv

// buildFlags are the Makefile's BUILD_FLAGS.
const buildFlags = "-trimpath -gcflags=all=-dwarf=false -ldflags=-w"

// buildEnv returns the variables with which Go compiles as "make build" does. With them, the tests and the programs that they
// build reuse what "make run" has compiled, instead of compiling the product and all its libraries a second time.
func buildEnv() ([]string, error) {
	own, err := ownGoFlags()
	if err != nil {
		return nil, err
	}
	flags := strings.TrimSpace(buildFlags + " " + own)
	return []string{"CGO_ENABLED=0", "GOFLAGS=" + flags}, nil
}

// ownGoFlags returns the flags that the user or .ci/run has set for Go.
func ownGoFlags() (string, error) {
	flags, err := exec.Command("go", "env", "GOFLAGS").Output()
	if err != nil {
		return "", fmt.Errorf("go env: %w", err)
	}
	return strings.TrimSpace(string(flags)), nil
}

// goTest returns a command line. It uses no cached results. The part lint runs vet.
func goTest(args ...string) []string {
	return append([]string{"go", "test", "-json", afresh, "-vet=off", "-timeout=30m"}, args...)
}

// exactly returns the pattern with which go test selects these tests and no others.
func exactly(tests []string) string { return "^(" + strings.Join(tests, "|") + ")$" }
