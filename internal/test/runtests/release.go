package main

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
)

// releaseTargets are the Makefile's slow checks, in the order in which they must run.
var releaseTargets = []string{
	"upgrade-test", "soak", "dist-test", "crons-test", "kubernetes-test", "appliance", "appliance-test", "bench-all",
}

// evidenceParts are the parts of "make evidence". Each is a suite, so that an interruption loses at most one of them.
var evidenceParts = []string{
	"simulations", "damage", "single-steps", "cluster-steps", "processes", "power", "postgres", "planted",
}

// releaseSuites returns the checks that only "make release-check" runs.
func releaseSuites() (suites []suite) {
	// With -parallel=1, the timing cases don't run beside the others.
	released := []string{"go", "test", "-count=1", "-tags=e2e", "-timeout=1h", "-parallel=1", "-run=ReleasedCases"}
	oldLibraries := newSuite(releasePart, "released-libraries", casesSuite, released)
	oldLibraries.env = []string{"LIBRARIES=released"} // the latest release's libraries, against today's server
	suites = append(suites, oldLibraries)

	for _, target := range releaseTargets {
		suites = append(suites, newSuite(releasePart, target, ".", []string{"make", target}))
	}
	for _, part := range evidenceParts {
		command := []string{"make", "evidence", "PARTS=" + part}
		suites = append(suites, newSuite(releasePart, "evidence/"+part, ".", command))
	}
	return suites
}

// progressDir has a directory for each state of the files, with an empty file for each suite that has passed.
const progressDir = "build/release-check"

// resume returns the suites that haven't passed with today's files yet, and makes the report note those that do.
func (r *report) resume(suites []suite) ([]suite, error) {
	state, err := stateOfFiles()
	if err != nil {
		return nil, err
	}
	r.progress = filepath.Join(progressDir, state)
	err = os.MkdirAll(r.progress, 0o755)
	if err != nil {
		return nil, err
	}

	var remaining []suite
	for _, s := range suites {
		_, err := os.Stat(r.progressFile(s))
		if err == nil {
			r.print(fmt.Sprintf("ok  \t%s\t(passed earlier)\n", s.label))
		} else {
			remaining = append(remaining, s)
		}
	}
	return remaining, nil
}

// progressFile returns the file that exists if the suite has passed. A run of only some of its tests has another file.
func (r *report) progressFile(s suite) string {
	hash := sha256.Sum256(fmt.Append(nil, s.commandLine(), r.options.short))
	return filepath.Join(r.progress, fmt.Sprintf("%s-%.4x", url.QueryEscape(s.label), hash))
}

// notePassed records a passed suite at once, so that even a killed run can resume.
func (r *report) notePassed(s suite) {
	if r.progress == "" {
		return
	}
	state, err := stateOfFiles()
	if err == nil && state == filepath.Base(r.progress) { // after an edit, the suite has tested other files
		err = os.WriteFile(r.progressFile(s), nil, 0o644)
	}
	if err != nil {
		r.fail("record the progress: " + err.Error())
	}
}

// stateOfFiles returns a hash of the commit and of all uncommitted changes. Files that git ignores don't count, because
// the checks write them.
func stateOfFiles() (string, error) {
	tree, err := git("rev-parse", "HEAD^{tree}")
	if err != nil {
		return "", err
	}
	changed, _, err := changedFiles("HEAD")
	if err != nil {
		return "", err
	}
	hash := sha256.New()
	fmt.Fprintln(hash, tree)
	for _, name := range slices.Sorted(slices.Values(changed)) {
		describeFile(hash, name)
	}
	return fmt.Sprintf("%.6x", hash.Sum(nil)), nil
}
