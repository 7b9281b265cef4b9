package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

const modulePrefix = "github.com/ticketing-io/ticketing/"

// report collects the results of suites that run at the same time.
type report struct {
	mu      sync.Mutex
	out     io.Writer
	skipped map[string][]string // tests, by their suite and the reason
	failed  []string
	repeat  []suite // those that failed, each with only its failed subjects
	start   time.Time
	times   []timing // of the suites, in the order in which they ended

	passed map[string][]skippedTest // by the package's directory

	options  options
	progress string // the directory in which a run that can resume notes its passed suites
}

func (r *report) print(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Fprint(r.out, text)
}

func (r *report) fail(what string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failed = append(r.failed, what)
}

func (r *report) skip(suite, reason, test string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.skipped == nil {
		r.skipped = map[string][]string{}
	}
	line := fmt.Sprintf("%-24s %s", suite, reason)
	r.skipped[line] = append(r.skipped[line], test)
}

func (r *report) pass(dir string, skipped []skippedTest) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.passed == nil {
		r.passed = map[string][]skippedTest{}
	}
	r.passed[dir] = skipped
}

// failSuite records that a suite has failed. If it tests several packages and only some are to blame, only those need to be repeated.
func (r *report) failSuite(s suite, failedPackages []string, err error) {
	r.fail(fmt.Sprintf("%s: %v", s.label, err))
	hasPassed := func(dir string) bool { return !slices.Contains(failedPackages, dir) }
	failed := slices.DeleteFunc(slices.Clone(s.subjects), hasPassed)
	if s.takesPackages && len(failed) > 0 {
		s.subjects = failed
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.repeat = append(r.repeat, s)
}

// repeatCommand returns the command that runs the failed suites again. A script that prepares the environment, as .ci/run does,
// names itself in RUNTESTS_SCRIPT.
func (r *report) repeatCommand() string {
	names := strings.Join(namesOf(r.repeat), " ")
	script := os.Getenv("RUNTESTS_SCRIPT")
	switch {
	case script != "":
		return script + " " + names
	case r.options.short:
		return "make suites RUNFLAGS=-short ONLY='" + names + "'"
	}
	return "make suites ONLY='" + names + "'"
}

// readEvents reads the output of go test -json, and prints about as much as go test does without that flag.
// It returns the directories of the packages that failed.
func (r *report) readEvents(from io.Reader) (failedPackages []string) {
	type test struct{ suite, name string }
	output := map[test][]byte{} // of unfinished tests
	skipped := map[string][]skippedTest{}
	for lines := bufio.NewReader(from); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return failedPackages
		}
		var e struct{ Action, Package, Test, Output string }
		if json.Unmarshal(line, &e) != nil {
			e.Output = string(line)
		}
		t := test{strings.TrimPrefix(e.Package, modulePrefix), e.Test}
		switch {
		case e.Test == "" && e.Action == "fail": // a crash or a timeout leaves tests unfinished
			for other, text := range output {
				if other.suite == t.suite {
					r.print(string(text))
				}
			}
			r.fail(t.suite)
			failedPackages = append(failedPackages, t.suite)
		case e.Test == "" && e.Action == "pass":
			r.pass(t.suite, skipped[t.suite])
		case e.Test == "":
			if e.Output != "PASS\n" && !strings.HasSuffix(e.Output, "[no test files]\n") {
				r.print(e.Output)
			}
		case e.Action == "output" && !strings.HasPrefix(e.Output, "=== "):
			output[t] = append(output[t], e.Output...)
		case e.Action == "fail":
			r.print(string(output[t]))
			r.fail(t.suite + ": " + t.name + excerpt(output[t]))
			delete(output, t)
		case e.Action == "skip":
			reason := skipReason(output[t])
			r.skip(t.suite, reason, t.name)
			skipped[t.suite] = append(skipped[t.suite], skippedTest{t.name, reason})
			delete(output, t)
		case e.Action == "pass":
			delete(output, t)
		}
	}
}

// The limits of an excerpt.
const excerptLines, excerptWidth = 12, 400

// excerpt returns the beginning of a failed test's output, with a line break before each line. The summary repeats it,
// because the logs of the test's servers follow the failure, and can push it far from the end of the output.
func excerpt(output []byte) string {
	lines := strings.Split(strings.TrimRight(string(output), "\n"), "\n")
	var text strings.Builder
	for _, line := range lines[:min(len(lines), excerptLines)] {
		if !strings.HasPrefix(line, "--- FAIL") {
			fmt.Fprintf(&text, "\n%.*s", excerptWidth, line)
		}
	}
	return text.String()
}

var logLine = regexp.MustCompile(`(?m)^ +\S+\.go:\d+: (.+)`)

// skipReason returns the message that says what a test needs, or else its last one.
func skipReason(output []byte) string {
	reason := "no reason given"
	for _, m := range logLine.FindAllSubmatch(output, -1) {
		if reason = string(m[1]); strings.HasPrefix(reason, "needs ") {
			break // cleanup functions may log more
		}
	}
	return reason
}

// summarize lists the times and everything that did not run, and returns an error that lists what failed.
func (r *report) summarize(slow []suite) error {
	r.printTimes()
	if len(slow) > 0 {
		fmt.Fprintln(r.out, "\nSkipped slow suites. \"make test-all\" runs them, and downloads their libraries:")
	}
	for _, s := range slow {
		if tools := needs[s.dir]; tools != "" {
			fmt.Fprintf(r.out, "  %-40s needs %s\n", s.label, tools)
		} else {
			fmt.Fprintf(r.out, "  %s\n", s.label)
		}
	}
	if len(slow) > 0 {
		fmt.Fprintln(r.out, "\nRun \"make check\" before you send a change. docs/internals/testing.md has all commands.")
	}
	if len(r.skipped) == 0 {
		fmt.Fprintln(r.out, "\nNo other test was skipped.")
	} else {
		fmt.Fprintln(r.out, "\nSkipped on this machine:")
	}
	for _, line := range slices.Sorted(maps.Keys(r.skipped)) {
		tests := r.skipped[line]
		which := tests[0]
		if len(tests) > 1 {
			which += fmt.Sprintf(" and %d more", len(tests)-1)
		}
		fmt.Fprintf(r.out, "  %s (%s)\n", line, which)
	}
	if len(r.failed) > 0 {
		return fmt.Errorf("tests failed:\n  %s\n\nTo repeat what failed, run:\n  %s", strings.Join(r.failed, "\n  "), r.repeatCommand())
	}
	return nil
}
