package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Limits for one process of a test. A planted bug can make any test hang.
const (
	campaignTimeout = 90 * time.Minute
	directedTimeout = time.Minute
	// runTimeout is added to directedTimeout for each simulation with a planted bug.
	runTimeout = 2 * time.Second
)

// processesPerCore is above 1, because tests also wait: for fsync, and in the leader's naps between entries.
const processesPerCore = 2

// rareCollections trades memory for processor time, in tests and in the compiler.
const rareCollections = "GOGC=400"

// suite is a Go test. It reports its figures in lines such as "count: 3 kills".
type suite struct {
	dir, test string
	// batch is the number of seeds for one process on one core; 0 if the test can't be divided. A panic ends
	// only its batch.
	batch uint64
}

var (
	// errFailed means that a test has run and failed. A skipped test or a timeout is another error.
	errFailed  = errors.New("failed")
	errTimeout = errors.New("did not end in time")
)

// campaign runs the test in the size of a part.
func (s suite) campaign(c *campaign, p part) (string, error) {
	program := filepath.Join(c.work, p.name+".test")
	if err := s.build(c, program, "-tags=e2e"); err != nil {
		return "", err
	}
	batch := cmp.Or(s.batch, p.size)
	outputs := make([]string, (p.size+batch-1)/batch)
	err := inParallel(len(outputs), func(i int) (err error) {
		done := uint64(i) * batch
		seed, size := fmt.Sprint("SEED=", c.seed+done), fmt.Sprint(p.variable, "=", min(batch, p.size-done))
		if outputs[i], err = s.run(c, program, campaignTimeout, seed, size, "HISTORIES="+c.output); err == nil {
			return nil
		}
		name := fmt.Sprintf("%s-%d.log", p.name, c.seed+done)
		return errors.Join(fmt.Errorf("%s: %w: %s", name, err, finding(outputs[i])), os.WriteFile(filepath.Join(c.output, name), []byte(outputs[i]), 0o644))
	})
	return sumCounts(strings.Join(outputs, "\n")), err
}

func (s suite) build(c *campaign, program, flag string) error {
	if out, err := c.command(s.dir, []string{rareCollections}, "go", "test", "-vet=off", "-ldflags=-s -w", "-c", "-o", program, flag); err != nil {
		return fmt.Errorf("compile %s: %w\n%s", s.dir, err, out)
	}
	return nil
}

// run runs the test up to its first failure.
func (s suite) run(c *campaign, program string, timeout time.Duration, env ...string) (string, error) {
	if s.batch > 0 {
		env = append(env, "GOMAXPROCS=1", rareCollections)
	}
	out, err := c.command(s.dir, env, program, "-test.v", "-test.failfast", "-test.run=^"+s.test+"$", "-test.timeout="+timeout.String())
	return out, s.verdict(out, err)
}

func (s suite) verdict(out string, exit error) error {
	switch {
	case strings.Contains(out, "panic: test timed out"):
		return fmt.Errorf("%s %w", s.test, errTimeout)
	case exit != nil && (strings.Contains(out, "--- FAIL: "+s.test) || strings.Contains(out, "\npanic: ")):
		return fmt.Errorf("%s %w", s.test, errFailed)
	case exit == nil && !strings.Contains(out, "--- PASS: "+s.test+" "):
		return fmt.Errorf("%s did not run", s.test)
	}
	return exit
}

func (c *campaign) command(dir string, env []string, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(c.ctx, name, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// inParallel calls do for 0 to n-1, on all cores.
func inParallel(n int, do func(i int) error) error {
	var wg sync.WaitGroup
	errs, slots := make([]error, n), make(chan struct{}, processesPerCore*runtime.GOMAXPROCS(0))
	for i := range n {
		slots <- struct{}{}
		wg.Go(func() { errs[i] = do(i); <-slots })
	}
	wg.Wait()
	return errors.Join(errs...)
}

var (
	countLine   = regexp.MustCompile(`(?m)count: (\d+) (.+)$`)
	findingLine = regexp.MustCompile(`(?m)(?:SEED=\d+: +|^panic: ).{1,140}`)
)

// sumCounts returns a list with the sums of a test's figures.
func sumCounts(output string) (list string) {
	sums := map[string]int{}
	for _, m := range countLine.FindAllStringSubmatch(output, -1) {
		n, _ := strconv.Atoi(m[1])
		sums[m[2]] += n
	}
	for _, what := range slices.Sorted(maps.Keys(sums)) {
		list += fmt.Sprintf("- %s: %d\n", what, sums[what])
	}
	return list
}

// finding returns the start of the first violation or panic in a test's output.
func finding(output string) string { return findingLine.FindString(output) }
