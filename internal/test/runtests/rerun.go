package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// rerunLimit is the time for all reruns together.
const rerunLimit = 5 * time.Minute

// failedTest is a top-level test of a slow suite.
type failedTest struct {
	suite suite
	name  string
}

// planRerun records a failed test if it is slow. A subtest may depend on earlier ones, so it is repeated with its parent.
func (r *report) planRerun(s suite, test string) {
	isSubtest := strings.Contains(test, "/")
	isSlow := slices.Contains(slowParts, s.part)
	if isSubtest || !isSlow {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failedSlow = append(r.failedSlow, failedTest{s, test})
}

// rerunAlone runs each failed slow test once more, and adds the result to the failures. A test that passes alone has still
// failed, because a rare failure can be a bug in the product.
func (r *report) rerunAlone(limit time.Duration) {
	deadline := time.Now().Add(limit)
	for _, test := range r.failedSlow {
		result := r.rerun(test, deadline)
		r.fail(fmt.Sprintf("%s: %s failed in its suite, and %s", test.suite.label, test.name, result))
	}
}

// rerun runs one test, and describes its result.
func (r *report) rerun(test failedTest, deadline time.Time) string {
	remaining := time.Until(deadline)
	if remaining <= 0 {
		return "no time was left to repeat it"
	}
	s := test.suite
	s.command = slices.Concat(s.command, []string{runFlag([]string{test.name}), "-timeout=" + remaining.String()}) // the last flags win
	r.print(fmt.Sprintf("\nRepeating %s of %s alone:\n", test.name, s.label))
	alone := &report{out: r.out}
	_, err := alone.runSuite(s)
	switch {
	case err != nil && time.Now().After(deadline):
		return "ran out of time alone"
	case err != nil:
		return "failed again alone"
	case len(alone.skipped) > 0:
		return "was partly or wholly skipped alone"
	}
	return "passed alone"
}
