package main

import (
	"fmt"
	"slices"
	"strings"
)

// Each suite belongs to one part.
const (
	lintPart      = "lint"
	quickPart     = "quick"
	librariesPart = "libraries" // the slow tests of the client libraries
	systemPart    = "system"    // all other slow tests
	racePart      = "race"
	timingPart    = "timing"  // the lane for tests with an upper bound on real time, which runs alone
	releasePart   = "release" // the checks that take hours, or need special tools
)

// listName is the argument that prints all names.
const listName = "list"

var (
	parts     = []string{lintPart, quickPart, librariesPart, systemPart, racePart, timingPart, releasePart}
	slowParts = []string{librariesPart, systemPart, timingPart}
)

// inParts returns the suites that belong to one of these parts.
func inParts(suites []suite, parts ...string) []suite {
	return slices.DeleteFunc(slices.Clone(suites), func(s suite) bool { return !slices.Contains(parts, s.part) })
}

// nameOf returns the name that selects one of the suite's subjects.
func (s suite) nameOf(subject string) string { return s.part + ":" + subject }

// namesOf returns the sorted names that select these suites.
func namesOf(suites []suite) (names []string) {
	for _, s := range suites {
		for _, subject := range s.subjects {
			names = append(names, s.nameOf(subject))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// selectSuites returns the suites with these names, each with only the subjects that were named.
// An unknown name is an error, because a mistyped one must not pass for a success.
func selectSuites(all []suite, names []string) ([]suite, error) {
	if len(names) == 0 {
		return nil, fmt.Errorf("name at least one suite. %s", namesHint)
	}
	known := slices.Concat(parts, namesOf(all))
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, unknownName(name, known)
		}
	}
	return withNames(all, names), nil
}

// withNames is selectSuites, except that it ignores unknown names.
func withNames(all []suite, names []string) (selected []suite) {
	for _, s := range all {
		if !slices.Contains(names, s.part) {
			isLeftOut := func(subject string) bool { return !slices.Contains(names, s.nameOf(subject)) }
			s.subjects = slices.DeleteFunc(slices.Clone(s.subjects), isLeftOut)
		}
		if len(s.subjects) > 0 {
			selected = append(selected, s)
		}
	}
	return selected
}

var namesHint = fmt.Sprintf(`The parts are %s, and "make suites" lists their suites`, strings.Join(parts, ", "))

// unknownName returns an error that suggests the names with the same ending.
func unknownName(name string, known []string) error {
	subject := name[strings.Index(name, ":")+1:]
	similar := slices.DeleteFunc(slices.Clone(known), func(other string) bool { return !strings.HasSuffix(other, subject) })
	if subject == "" || len(similar) == 0 {
		return fmt.Errorf("unknown suite %q. %s", name, namesHint)
	}
	return fmt.Errorf("unknown suite %q. Try %s", name, strings.Join(similar, " or "))
}
