package main

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// withoutRace are the packages whose tests don't run with the race detector, each with the reason.
var withoutRace = map[string]string{
	"cmd/ticketing":      "checks the help and the flags, and starts hardly any goroutines",
	"core/internal/due":  "pure: lint forbids goroutines",
	"core/lock":          "pure: lint forbids goroutines",
	"core/wire":          "pure: lint forbids goroutines",
	"internal/test/lint": "only reads source files",
	"dashboards":         "only checks files, with other programs",
	"dashboards/gen":     "renders files in one goroutine",
	"deploy":             "renders and checks files, and starts hardly any goroutines",
	"deploy/checks":      "only checks rendered files",
	"deploy/packaging":   "builds files in one goroutine",
	"web":                "embeds files, and tests JavaScript",
	"web/browser":        "drives Chromium against a separate program",
}

// atAnySpeed are packages with expensive tests in fake time that also pass if they get hardly any CPU time. They can run in the background.
// A package with a short timeout in real time, as for a TLS handshake, doesn't belong here.
var atAnySpeed = []string{"core/service", "telemetry/jobs/board", "deploy/nodeconfig", "admin/notify"}

// arithmetic are the packages of the standard library that the race detector slows down most, in every TLS handshake and every
// bundle. The detector leaves them alone, but still watches their callers, such as crypto/tls and compress/gzip.
var arithmetic = []string{
	"compress/flate", "crypto/internal/fips140/bigmod", "crypto/internal/fips140/edwards25519/...", "crypto/internal/fips140/mlkem",
	"crypto/internal/fips140/nistec/...",
}

// raceSuites returns the quick tests of all modules, with the race detector.
//
// The detector can crash if timers of testing/synctest fire on two processors at once (golang/go#78156).
// So the packages that use synctest form a suite with one processor.
func raceSuites(packages []goPackage) (suites []suite, err error) {
	env, err := raceEnv()
	if err != nil {
		return nil, err
	}
	fakeTime, realTime := map[string][]string{}, map[string][]string{} // directories by module
	anySpeed := map[string][]string{}
	for _, p := range packages {
		switch {
		case len(p.quickTests) == 0, withoutRace[p.dir] != "":
		case slices.Contains(atAnySpeed, p.dir):
			anySpeed[p.module] = append(anySpeed[p.module], p.dir)
		case slices.ContainsFunc(p.testImports, usesFakeTime):
			fakeTime[p.module] = append(fakeTime[p.module], p.dir)
		default:
			realTime[p.module] = append(realTime[p.module], p.dir)
		}
	}
	add := func(dirs map[string][]string, kind string, flags ...string) {
		for _, module := range slices.Sorted(maps.Keys(dirs)) {
			s := packageSuite(racePart, module, dirs[module], flags...)
			s.label = fmt.Sprintf("race in %s, %s", "./"+path.Join(module, "..."), kind)
			s.env = slices.Concat(s.env, env)
			s.canYield = slices.Contains(flags, yieldingTimeout)
			suites = append(suites, s)
		}
	}
	add(anySpeed, "at any speed", "-race", "-cpu=1", yieldingTimeout)
	add(fakeTime, "fake time", "-race", "-cpu=1")
	add(realTime, "real time", "-race")
	return suites, nil
}

// raceBuild returns a suite that compiles a race suite's tests into Go's build cache, without linking or running them.
func raceBuild(s suite) suite {
	s.label += ", only the build"
	s.command = []string{"go", "list", "-race", "-test", "-export", `-f={{""}}`}
	s.canYield = true
	return s
}

// knownRaces explains the one race that is ignored.
const knownRaces = "core/replica/internal/raftfix/races.txt"

// raceEnv returns the variables for the race detector. They also apply to the programs that the tests build and start.
func raceEnv() ([]string, error) {
	flags, err := ownGoFlags()
	if err != nil {
		return nil, err
	}
	for _, pattern := range arithmetic {
		flags += " -gcflags=" + pattern + "=-race=false"
	}
	file, err := filepath.Abs(knownRaces)
	// By default, each process sleeps for a second before it exits. The user's own options come last, so they take precedence.
	options := fmt.Sprintf("atexit_sleep_ms=50 suppressions='%s' %s", file, os.Getenv("GORACE"))
	return []string{"GOFLAGS=" + flags, "GORACE=" + options}, err
}

// usesFakeTime reports whether tests with this import use testing/synctest, which clitest does for them.
func usesFakeTime(imported string) bool {
	return imported == "testing/synctest" || strings.HasSuffix(imported, commands+"clitest")
}
