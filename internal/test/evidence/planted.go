package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// bugsDir has a patch for each planted bug. It changes one file. Its first line describes the bug, and the
// second names a directed test: "Test: DIRECTORY NAME".
const bugsDir = "internal/test/evidence/testdata"

var patchHead = regexp.MustCompile(`^(.+)\nTest: (\S+) (\S+)\n\n--- a/(\S+)\n`)

type bug struct {
	name, patch, what, file string
	directed                suite
}

// readBugs reads the bugs whose names match a pattern.
func readBugs(pattern string) (bugs []bug, err error) {
	patches, _ := filepath.Glob(filepath.Join(bugsDir, pattern+".patch"))
	if len(patches) == 0 {
		return nil, fmt.Errorf("no patch in %s matches %q", bugsDir, pattern)
	}
	for _, patch := range patches {
		text, err := os.ReadFile(patch)
		if err != nil {
			return nil, err
		}
		m := patchHead.FindStringSubmatch(string(text))
		if m == nil {
			return nil, fmt.Errorf("%s: its start does not match %s", patch, patchHead)
		}
		bugs = append(bugs, bug{strings.TrimSuffix(filepath.Base(patch), ".patch"), patch, m[1], m[4], suite{dir: m[2], test: m[3]}})
	}
	return bugs, nil
}

// plant patches a copy of the file, and returns the flag with which the compiler uses the copy.
func (b bug) plant(c *campaign) (flag string, err error) {
	patched, overlay := filepath.Join(c.work, b.name+".txt"), filepath.Join(c.work, b.name+".json")
	if out, err := c.command(".", nil, "patch", "--force", "--fuzz=0", "--reject-file=-", "--output="+patched, b.file, b.patch); err != nil {
		return "", fmt.Errorf("%s no longer applies: %w\n%s", b.patch, err, out)
	}
	original, errPath := filepath.Abs(b.file)
	text, err := json.Marshal(map[string]any{"Replace": map[string]string{original: patched}})
	return "-overlay=" + overlay, errors.Join(errPath, err, os.WriteFile(overlay, text, 0o644))
}

// plantAll tries to catch each bug, with random simulations and with its directed test.
func plantAll(c *campaign, p part) (string, error) {
	bugs, err := readBugs(cmp.Or(os.Getenv("BUGS"), "*"))
	if err != nil {
		return "", err
	}
	if err := runControls(c, bugs); err != nil {
		return "", fmt.Errorf("without a planted bug: %w", err)
	}
	rows := make([]string, len(bugs))
	err = inParallel(len(bugs), func(i int) (err error) {
		fmt.Fprintln(os.Stderr, "planting", bugs[i].name)
		if rows[i], err = bugs[i].hunt(c, p.size); err != nil {
			return fmt.Errorf("%s: %w", bugs[i].name, err)
		}
		return nil
	})
	return "| patch | bug | random simulations | directed test |\n| --- | --- | --- | --- |\n" + strings.Join(rows, ""), err
}

// runControls runs each directed test once without a bug.
func runControls(c *campaign, bugs []bug) error {
	programs := map[string]string{} // by directory
	var tests []suite
	for _, b := range bugs {
		if !slices.Contains(tests, b.directed) {
			tests = append(tests, b.directed)
		}
		if programs[b.directed.dir] != "" {
			continue
		}
		programs[b.directed.dir] = filepath.Join(c.work, b.name+"-control.test")
		if err := b.directed.build(c, programs[b.directed.dir], "-overlay="); err != nil {
			return err
		}
	}
	return inParallel(len(tests), func(i int) error {
		_, err := tests[i].run(c, programs[tests[i].dir], directedTimeout)
		return err
	})
}

// hunt returns the bug's row of the report. It is an error if the directed test misses the bug.
func (b bug) hunt(c *campaign, runs uint64) (row string, err error) {
	flag, err := b.plant(c)
	if err != nil {
		return "", err
	}
	program := filepath.Join(c.work, b.name+".test")
	defer os.Remove(program)
	if err := simulations.build(c, program, flag); err != nil {
		return "", err
	}
	run := func(s suite, timeout time.Duration) (string, error) {
		out, err := s.run(c, program, timeout, fmt.Sprint("SEED=", c.seed), fmt.Sprint("RUNS=", runs), "HISTORIES=")
		if err != nil && !errors.Is(err, errFailed) {
			err = cmp.Or(os.WriteFile(filepath.Join(c.output, b.name+"-"+s.test+".log"), []byte(out), 0o644), err)
		}
		return out, err
	}
	random, errRandom := randomResult(run(simulations, directedTimeout+time.Duration(runs)*runTimeout))
	if b.directed.dir != simulations.dir {
		if err := b.directed.build(c, program, flag); err != nil {
			return "", err
		}
	}
	directed := "caught by "
	if _, errDirected := run(b.directed, directedTimeout); !errors.Is(errDirected, errFailed) {
		directed, err = "**missed** by ", cmp.Or(errDirected, errors.New("its directed test passes"))
	}
	return fmt.Sprintf("| %s | %s | %s | %s |\n", b.name, b.what, random, directed+b.directed.test), errors.Join(errRandom, err)
}

// randomResult says whether simulations have caught a bug. One that makes them hang counts as missed.
func randomResult(out string, err error) (string, error) {
	switch run := strings.Count(out, "=== RUN   "+simulations.test+"/"); {
	case errors.Is(err, errFailed):
		return fmt.Sprintf("caught in run %d: `%s`", run, finding(out)), nil
	case errors.Is(err, errTimeout):
		return fmt.Sprintf("missed: run %d %v", run, errTimeout), nil
	}
	return "missed", err
}
