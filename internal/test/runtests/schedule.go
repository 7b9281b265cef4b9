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

// runParts runs suites part by part, and continues after a failure.
//
// The slow suites leave the CPUs idle whenever they wait for a lease or an election, but running more of them at once would disturb
// their timing. So the race detector's builds and the suites that can yield run beside them, at the lowest priority.
func (r *report) runParts(suites []suite) {
	slow := inParts(suites, slowParts...)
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

	processors := runtime.GOMAXPROCS(0)
	r.runAll(inParts(foreground, lintPart), processors)
	r.runAll(inParts(foreground, quickPart), 1)
	var wg sync.WaitGroup
	wg.Go(func() { r.runAll(background, 1) })
	r.runAll(slow, processors)
	r.runAll(inParts(foreground, racePart), 1)
	wg.Wait()
}

// runAll runs suites in their order, as many at once as fit on this number of processors.
func (r *report) runAll(suites []suite, processors int) {
	var wg sync.WaitGroup
	used := make(chan struct{}, processors*wholeProcessor)
	for _, s := range suites {
		share := min(s.share(), cap(used))
		for range share {
			used <- struct{}{}
		}
		wg.Go(func() {
			failedPackages, err := r.runSuite(s)
			if err != nil {
				r.failSuite(s, failedPackages, err)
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
	failedPackages = r.readEvents(s, events)
	return failedPackages, cmd.Wait()
}
