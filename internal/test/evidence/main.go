// Command evidence runs the long tests of the promises in docs/reference/guarantees.md, and writes a report. "make evidence" runs it in the
// root of the repository. docs/internals/testing.md lists the variables that control it.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// outputDir gets the report, and the output of each failure. A selection of parts has a directory of its own, so that the
// parts can run one after another.
var outputDir = filepath.Join("build/evidence", os.Getenv("PARTS"))

// part is one section of the report.
type part struct {
	name     string
	variable string // sets the size
	size     uint64
	run      func(c *campaign, p part) (report string, err error)
}

var parts = []part{
	{"simulations", "RUNS", 5000, simulations.campaign},
	{"damage", "DAMAGES", 1000, suite{"core/replica", "TestRandomDamage", 50}.campaign},
	{"single-steps", "DEPTH", 3, suite{"core/replica", "TestEverySequenceOfAdminStepsOnASingleServer", 0}.campaign},
	{"cluster-steps", "DEPTH", 3, suite{"core/replica", "TestEverySequenceOfAdminStepsOnThreeNodes", 0}.campaign},
	{"processes", "FAULTS", 30, suite{"cmd/ticketing/internal/servecmd", "TestLocksStayCorrectUnderRandomFaults", 0}.campaign},
	{"power", "CUTS", 300, suite{"cmd/ticketing/internal/servecmd", "TestPowerCutsUnderLoadNeedNoOperator", 0}.campaign},
	{"postgres", "PAUSES", 10, suite{"client/fence/fencetest", "TestTimingPausedHoldersLoseMoneyOnlyWithoutTheFence", 0}.campaign},
	{"planted", "PLANTED_RUNS", 20, plantAll},
}

var simulations = suite{"core/coretest", "TestSimulations", 100}

// campaign is one run of this program.
type campaign struct {
	ctx          context.Context
	seed         uint64
	output, work string // absolute directories; work is deleted at the end
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "evidence:", err)
		os.Exit(1)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	chosen, errParts := chooseParts()
	seed, errSeed := number("SEED", 1)
	output, errDir := filepath.Abs(outputDir)
	if err := errors.Join(errParts, errSeed, errDir); err != nil {
		return err
	}
	c := &campaign{ctx, seed, output, filepath.Join(output, "work")}
	if err := errors.Join(os.RemoveAll(output), os.MkdirAll(c.work, 0o755)); err != nil {
		return err
	}
	defer os.RemoveAll(c.work)
	var report strings.Builder
	out := io.MultiWriter(&report, os.Stdout)
	commit, err := c.command(".", nil, "git", "describe", "--always", "--dirty")
	if err != nil {
		commit = "unknown"
	}
	fmt.Fprintf(out, "# Evidence\n\nCommit %s, SEED=%d, %s on %d cores.\n", strings.TrimSpace(commit), seed, runtime.Version(), runtime.NumCPU())
	var failures error
	for _, p := range chosen {
		fmt.Fprintf(out, "\n## %s (%s=%d)\n\n", p.name, p.variable, p.size)
		start, verdict := time.Now(), "Passed"
		text, err := p.run(c, p)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			verdict, text = "**FAILED**", fmt.Sprintf("%s\n```\n%v\n```\n", text, err)
			failures = errors.Join(failures, fmt.Errorf("%s failed: see %s", p.name, outputDir))
		}
		fmt.Fprintf(out, "%s in %v.\n\n%s", verdict, time.Since(start).Round(time.Second), text)
	}
	return errors.Join(failures, os.WriteFile(filepath.Join(output, "report.md"), []byte(report.String()), 0o644))
}

// chooseParts returns the parts that PARTS names, or all, with their sizes.
func chooseParts() (chosen []part, err error) {
	var names []string
	for _, p := range parts {
		names = append(names, p.name)
	}
	all := strings.Join(names, ",")
	for name := range strings.SplitSeq(cmp.Or(os.Getenv("PARTS"), all), ",") {
		i := slices.Index(names, name)
		if i < 0 {
			return nil, fmt.Errorf("unknown part %q in PARTS: choose from %s", name, all)
		}
		p := parts[i]
		if p.size, err = number(p.variable, p.size); err != nil {
			return nil, err
		}
		chosen = append(chosen, p)
	}
	return chosen, nil
}

func number(variable string, byDefault uint64) (uint64, error) {
	text := os.Getenv(variable)
	if text == "" {
		return byDefault, nil
	}
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("invalid %s=%q: use a positive number", variable, text)
	}
	return n, nil
}
