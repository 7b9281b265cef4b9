// Command runtests is the test runner behind "make test", "make lint" and .ci/run. It runs the linters and tests of all languages,
// and ends with their times, what it skipped, and the command that repeats what failed.
//
// Run it in the root of the repository. Each argument names a part, such as lint or quick, or a suite, such as lint:python or
// quick:core/lock. The argument "list" prints all names. docs/internals/testing.md describes the parts.
package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	_ "github.com/ticketing-io/ticketing/internal/test/neutral" // all suites inherit its settings
)

func main() {
	if err := run(os.Stdout, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "runtests:", err)
		os.Exit(1)
	}
}

func run(out io.Writer, names []string) error {
	all, err := allSuites()
	if err != nil {
		return err
	}
	if slices.Equal(names, []string{"list"}) {
		fmt.Fprintln(out, strings.Join(namesOf(all), "\n"))
		return nil
	}
	selected, err := selectSuites(all, names)
	if err != nil {
		return err
	}

	r := &report{out: out, start: time.Now()}
	// Beside other parts, it is cheaper to share their build cache, which has Go's default flags.
	isOnlyQuick := len(selected) == 1 && selected[0].part == quickPart
	if isOnlyQuick && os.Getenv("CI") == "" {
		env, err := quickEnv()
		if err != nil {
			return err
		}
		selected[0].env = append(selected[0].env, env...)
		err = r.runChanged(selected[0])
		if err != nil {
			r.fail("cache the results: " + err.Error())
		}
	} else {
		r.runParts(selected)
		r.rerunAlone(rerunLimit)
	}

	var skipped []suite
	if slices.Equal(names, []string{quickPart}) {
		skipped = inParts(all, slowParts...)
	}
	return r.summarize(skipped)
}
