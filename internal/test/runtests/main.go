// Command runtests is the test runner behind "make test", "make check", .ci/run and "make release-check". It runs the
// linters and tests of all languages, and ends with their times, what it skipped, and the command that repeats what
// failed.
//
// Run it in the root of the repository. Each argument names a part, such as lint or quick, or a suite, such as
// lint:python or quick:core/lock. The argument "list" prints all names. docs/internals/testing.md describes the parts.
package main

import (
	"flag"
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

// options are the runner's arguments.
type options struct {
	names                              []string
	base                               string
	changed, ci, short, resume, pauses bool
}

func parseOptions(args []string) (o options, err error) {
	flags := flag.NewFlagSet("runtests", flag.ContinueOnError)
	flags.BoolVar(&o.changed, "changed", false, "instead of named suites, run those that the changed files can affect")
	flags.StringVar(&o.base, "base", "", "the `commit` with which -changed compares the files")
	flags.BoolVar(&o.ci, "ci", false, "run only the fixed selection of .ci/run")
	flags.BoolVar(&o.short, "short", false, "let slow tests play only their main cases, as -changed and -ci do")
	flags.BoolVar(&o.resume, "resume", false, "leave out the suites that have passed with the same files")
	flags.BoolVar(&o.pauses, "pauses", false, "freeze random test processes, except in the timing lane; needs root")
	err = flags.Parse(args)
	o.names = flags.Args()
	o.short = o.short || o.changed || o.ci
	return o, err
}

func run(out io.Writer, args []string) error {
	o, err := parseOptions(args)
	if err != nil {
		return err
	}
	// These variables narrow the libraries' tests, and a stray one must not skip checks.
	os.Unsetenv("LANGUAGES")
	os.Unsetenv("LIBRARIES")
	all, err := allSuites()
	if err != nil {
		return err
	}
	selected, err := o.choose(out, all)
	if err != nil {
		return err
	}
	if slices.Equal(o.names, []string{listName}) {
		fmt.Fprintln(out, strings.Join(namesOf(selected), "\n"))
		return nil
	}

	r := &report{out: out, start: time.Now(), options: o}
	if o.resume {
		selected, err = r.resume(selected)
		if err != nil {
			return err
		}
	}
	// Beside other parts, it is cheaper to share their build cache, which has Go's default flags.
	isOnlyQuick := len(selected) == 1 && selected[0].part == quickPart
	if isOnlyQuick && os.Getenv("CI") == "" {
		err = r.runChanged(selected[0])
		if err != nil {
			r.fail("cache the results: " + err.Error())
		}
	} else {
		r.runParts(selected)
	}

	var skipped []suite
	if slices.Equal(o.names, []string{quickPart}) {
		skipped = inParts(all, slowParts...)
	}
	return r.summarize(skipped)
}

// choose returns the suites that the options ask for.
func (o options) choose(out io.Writer, all []suite) ([]suite, error) {
	if o.changed {
		files, base, err := changedFiles(o.base)
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(out, "Files that differ from %s: %d. To compare with another commit, set BASE.\n", base, len(files))
		packages, err := findPackages()
		return affectedSuites(all, packages, files), err
	}

	names := o.names
	if slices.Equal(names, []string{listName}) {
		names = parts
	}
	selected, err := selectSuites(all, names)
	if err != nil || !o.ci {
		return selected, err
	}
	selected = inCI(selected)
	for _, name := range o.names {
		isLeftOut := len(inParts(selected, name)) == 0 && !slices.Contains(namesOf(selected), name)
		if isLeftOut && name != listName {
			return nil, fmt.Errorf("%s is not in CI's selection. Run .ci/run --full %[1]s", name)
		}
	}
	return selected, nil
}
