package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// afresh is the flag that turns off Go's test cache.
const afresh = "-count=1"

// resultsFile stores the results.
const resultsFile = "build/quick-results.json"

// results lists the packages that have passed since the last change to the repository or the machine.
type results struct {
	Fingerprint string
	Passed      map[string][]skippedTest // by directory
}

type skippedTest struct{ Name, Reason string }

// runChanged runs the quick tests that a change may have affected. A package with hidden inputs runs after every change,
// and Go's test cache decides about the others.
func (r *report) runChanged(quick suite) error {
	env, err := quickEnv()
	if err != nil {
		return err
	}
	quick.env = slices.Concat(quick.env, env)
	flags, err := ownGoFlags()
	if err != nil {
		return err
	}
	sources, err := sourceFingerprint()
	if err != nil {
		return err
	}
	machine := machineFingerprint(quick)
	known := loadResults(sources + machine)
	if strings.Contains(flags, "-count=") {
		clear(known.Passed)
	}

	quick.subjects = r.replay(known, quick.subjects)
	if len(quick.subjects) == 0 {
		return nil
	}
	suites, err := splitByInputs(quick, machine)
	if err != nil {
		return err
	}
	r.runAll(suites, wholeProcessor)
	maps.Copy(known.Passed, r.passed)
	return known.save()
}

// replay reports the packages that are known to pass, and returns the others.
func (r *report) replay(known results, dirs []string) (remaining []string) {
	for _, dir := range dirs {
		skipped, hasPassed := known.Passed[dir]
		if !hasPassed {
			remaining = append(remaining, dir)
			continue
		}
		r.print(fmt.Sprintf("ok  \t%s\t(cached)\n", modulePrefix+dir))
		for _, test := range skipped {
			r.skip(dir, test.Reason, test.Name)
		}
	}
	return remaining
}

// splitByInputs returns a suite that uses Go's test cache, and one that doesn't for the packages with hidden inputs.
func splitByInputs(quick suite, machine string) ([]suite, error) {
	packages, err := findPackages()
	if err != nil {
		return nil, err
	}
	refs := readReferences(packages)
	visible, hidden := quick, quick
	visible.subjects, hidden.subjects = nil, nil
	for _, dir := range quick.subjects {
		if refs.hasHiddenInputs(dir) {
			hidden.subjects = append(hidden.subjects, dir)
		} else {
			visible.subjects = append(visible.subjects, dir)
		}
	}

	hidden.label += ", without Go's test cache"
	// This pattern matches no test. It only makes the fingerprint part of the cache's key.
	visible.command = slices.Clone(quick.command)
	visible.command[slices.Index(visible.command, afresh)] = "-skip=^" + machine
	return slices.DeleteFunc([]suite{visible, hidden}, func(s suite) bool { return len(s.subjects) == 0 }), nil
}

// loadResults returns empty results if the stored ones are missing, damaged or outdated.
func loadResults(fingerprint string) results {
	var stored results
	data, err := os.ReadFile(resultsFile)
	if err == nil {
		err = json.Unmarshal(data, &stored)
	}
	if err != nil || stored.Fingerprint != fingerprint {
		return results{fingerprint, map[string][]skippedTest{}}
	}
	return stored
}

func (known results) save() error {
	data, err := json.Marshal(known)
	if err != nil {
		return err
	}
	err = os.MkdirAll(filepath.Dir(resultsFile), 0o755)
	if err != nil {
		return err
	}
	return os.WriteFile(resultsFile, data, 0o644)
}
