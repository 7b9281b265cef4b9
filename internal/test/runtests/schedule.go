package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"time"
)

// yieldingTimeout is the flag of go test for a suite that can yield, which may last as long as all other suites.
const yieldingTimeout = "-timeout=90m"

// The timing lane has this many packages at once, and this many tests in each. Its tests mostly wait.
const timingSuitesAtOnce, timingTestsAtOnce = 3, 8

// runParts runs suites part by part, and continues after a failure. Nothing runs beside the timing lane, or beside a
// suite of the part release.
func (r *report) runParts(suites []suite) {
	isAlone := func(s suite) bool { return s.part == timingPart || s.part == releasePart }
	stopPauses := r.startPauses()
	r.runTogether(slices.DeleteFunc(slices.Clone(suites), isAlone))
	stopPauses()
	r.runAll(inParts(suites, timingPart), wholeLane)
	r.runAll(inParts(suites, releasePart), wholeProcessor)
}

// runTogether runs the suites that can share the machine.
//
// The slow suites leave the CPUs idle whenever they wait for a lease or an election. The race detector's builds and the
// suites that can yield use that time, at the lowest priority.
func (r *report) runTogether(suites []suite) {
	slow := slices.DeleteFunc(inParts(suites, slowParts...), func(s suite) bool { return s.canYield })
	if len(slow) > 0 {
		var builds []suite
		for _, s := range inParts(suites, racePart) {
			builds = append(builds, raceBuild(s))
		}
		suites = slices.Concat(builds, suites)
	}

	var foreground, background []suite
	for _, s := range suites {
		if s.canYield && len(slow) > 0 {
			s.isInBackground = true
			background = append(background, s)
		} else {
			foreground = append(foreground, s)
		}
	}

	machine := runtime.GOMAXPROCS(0) * wholeProcessor
	r.runAll(inParts(foreground, lintPart), machine)
	r.runAll(inParts(foreground, quickPart), wholeProcessor)
	var wg sync.WaitGroup
	wg.Go(func() { r.runAll(background, wholeProcessor) })
	r.runAll(inParts(foreground, slowParts...), machine)
	r.runAll(inParts(foreground, racePart), wholeProcessor)
	wg.Wait()
}

// runAll runs suites in their order, as many at once as fit into this many shares of the machine.
func (r *report) runAll(suites []suite, shares int) {
	var wg sync.WaitGroup
	used := make(chan struct{}, shares)
	for _, s := range suites {
		share := min(s.share(), cap(used))
		for range share {
			used <- struct{}{}
		}
		wg.Go(func() {
			failedPackages, err := r.runSuite(s)
			if err != nil {
				r.failSuite(s, failedPackages, err)
			} else {
				r.notePassed(s)
			}
			for range share {
				<-used
			}
		})
	}
	wg.Wait()
}

// runSuite returns an error if the suite has failed, along with the directories of the Go packages that are to blame.
func (r *report) runSuite(s suite) (failedPackages []string, err error) {
	args := s.commandLine()
	if r.options.short && s.command[0] == "go" && slices.Contains(slowParts, s.part) {
		args = append(args, "-short")
	}
	if s.isInBackground {
		args = slices.Concat([]string{"nice", "-n", "19"}, args)
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = s.dir
	cmd.Env = append(cmd.Environ(), s.env...)
	if cmd.Err != nil && os.Getenv("CI") == "" {
		r.skip(s.label, "needs "+args[0], "all tests")
		return nil, nil
	}
	start := time.Now()
	defer func() { r.addTimes(s, start, cmd.ProcessState) }()
	if s.part == releasePart {
		r.print("\n== " + s.label + "\n")
		cmd.Stdout, cmd.Stderr = r.out, os.Stderr
		return nil, cmd.Run()
	}
	if s.command[0] != "go" {
		out, err := cmd.CombinedOutput()
		if err == nil {
			out = fmt.Appendf(nil, "ok  \t%s\t%.3fs, %d tests\n", s.dir, time.Since(start).Seconds(), bytes.Count(out, []byte(" ... ok\n")))
		}
		r.print(string(out))
		return nil, err
	}
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	failedPackages = r.readEvents(events)
	return failedPackages, cmd.Wait()
}
