package main

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// lintTest matches the names of the tests that run a static check, in any package. They run in the part lint instead of the slow
// suites. The word after TestLint is the language.
var lintTest = regexp.MustCompile(`^TestLint(Go|JavaScript|Java|Python|Rust|Shell|Workflows)([A-Z]|$)`)

// lintDir has the house rules, which are its quick tests, and most of the tests that run linters.
const lintDir = "internal/test/lint"

// lintSuites returns a suite for the house rules, and one for each language and package with lint tests.
func lintSuites(packages []goPackage) (suites []suite) {
	for _, p := range packages {
		tests := map[string][]string{} // by language
		if p.dir == lintDir && len(p.quickTests) > 0 {
			tests["rules"] = p.quickTests
		}
		for _, test := range p.testsBeyondQuickPart() {
			match := lintTest.FindStringSubmatch(test)
			if match != nil {
				language := strings.ToLower(match[1])
				tests[language] = append(tests[language], test)
			}
		}
		for _, language := range slices.Sorted(maps.Keys(tests)) {
			s := newSuite(lintPart, language, p.dir, goTest("-tags=e2e"))
			s.tests = tests[language]
			if p.dir != lintDir {
				s.label += " in " + p.dir
			}
			s.canYield = language == "go" || language == "workflows"
			if s.canYield {
				s.command = append(s.command, yieldingTimeout)
			}
			suites = append(suites, s)
		}
	}
	// In this order, the suites that compile the product don't do so at the same time, each for itself.
	slices.SortStableFunc(suites, func(a, b suite) int { return strings.Compare(a.label, b.label) })
	return suites
}
