package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// withoutRace are the packages whose tests don't run with the race detector, each with the reason.
var withoutRace = map[string]string{
	"core/internal/due":  "pure: lint forbids goroutines",
	"core/lock":          "pure: lint forbids goroutines",
	"core/wire":          "pure: lint forbids goroutines",
	"internal/test/lint": "only reads source files",
	"dashboards":         "only checks files, with other programs",
	"dashboards/gen":     "renders files in one goroutine",
	"deploy/checks":      "only checks rendered files",
	"deploy/packaging":   "builds files in one goroutine",
	"web":                "embeds files, and tests JavaScript",
	"web/browser":        "drives Chromium against a separate program",
}

// raceSuites returns the quick tests of all modules, with the race detector.
//
// The detector can crash if timers of testing/synctest fire on two processors at once (golang/go#78156).
// So the packages that use synctest form a suite with one processor.
func raceSuites() (suites []suite, err error) {
	modules, err := testedModules()
	if err != nil {
		return nil, err
	}
	for _, module := range append([]string{"."}, modules...) {
		fakeTime, realTime, err := racePackages(module)
		if err != nil {
			return nil, err
		}
		flags := []string{"-race", fmt.Sprint("-parallel=", atOnce)}
		if len(fakeTime) > 0 {
			command := slices.Concat(goTest(flags...), []string{"-cpu=1"}, fakeTime)
			suites = append(suites, suite{name: module + "/... with synctest", dir: module, command: command})
		}
		if len(realTime) > 0 {
			suites = append(suites, suite{name: module + "/...", dir: module, command: append(goTest(flags...), realTime...)})
		}
	}
	return suites, nil
}

// racePackages returns the tested packages of a module that are not in withoutRace: those that use
// testing/synctest, and the others. The paths are relative to the module.
func racePackages(module string) (fakeTime, realTime []string, err error) {
	const format = `{{if or .TestGoFiles .XTestGoFiles}}.{{slice .ImportPath (len .Module.Path)}} {{.TestImports}} {{.XTestImports}}{{end}}`
	out, err := goList(module, "-f", format)
	for line := range strings.Lines(out) {
		dir, imports, _ := strings.Cut(line, " ")
		switch {
		case withoutRace[path.Join(module, dir)] != "":
		case usesFakeTime(imports):
			fakeTime = append(fakeTime, dir)
		default:
			realTime = append(realTime, dir)
		}
	}
	return fakeTime, realTime, err
}

// usesFakeTime reports whether tests with these imports use testing/synctest, which clitest does for them.
func usesFakeTime(imports string) bool {
	return strings.Contains(imports, "testing/synctest") || strings.Contains(imports, commands+"clitest")
}
