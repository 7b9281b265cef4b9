package main

import (
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
)

// These tests keep the start of run cheap. They count allocations, because times depend on the machine.

// initLine is the line that GODEBUG=inittrace=1 prints for a package.
var initLine = regexp.MustCompile(`(?m)^init (\S+) @.* (\d+) allocs$`)

// initAllocations starts the program, and returns the allocations of each initializer that has ended.
func initAllocations(t *testing.T, args ...string) map[string]int {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), clitest.Binary, args...)
	cmd.Env = append(cmd.Environ(), "GODEBUG=inittrace=1")
	out, err := cmd.CombinedOutput()
	lines := initLine.FindAllStringSubmatch(string(out), -1)
	if err != nil || lines == nil {
		t.Fatalf("got %v, want a trace of the initializers:\n%s", err, out)
	}

	allocations := map[string]int{}
	for _, line := range lines {
		allocations[line[1]], _ = strconv.Atoi(line[2]) // the pattern matches only digits
	}
	return allocations
}

func TestInitializersAreCheap(t *testing.T) {
	t.Parallel()
	const limitOfOwnPackage, limitOfAll = 150, 9000
	all := 0
	for name, allocations := range initAllocations(t, "version") {
		all += allocations
		isOwn := strings.HasPrefix(name, "github.com/ticketing-io/")
		if isOwn && allocations > limitOfOwnPackage {
			t.Errorf("%s allocates %d times at each start, want at most %d: use sync.OnceValue",
				name, allocations, limitOfOwnPackage)
		}
	}
	if all > limitOfAll {
		t.Errorf("the initializers allocate %d times, want at most %d: see GODEBUG=inittrace=1", all, limitOfAll)
	}
}

func TestGuardStartsBeforeMostInitializers(t *testing.T) {
	t.Parallel()
	const limit = 1500
	all := 0
	packages := initAllocations(t, supervisor.GuardCommand, "copy") // the copier has the guard's entry, and ends with its input
	for _, allocations := range packages {
		all += allocations
	}
	if all > limit {
		t.Errorf("%d allocations precede the guard, want at most %d: check the imports of job\n%v", all, limit, packages)
	}
}

func TestRunBuildsOnlyItsOwnCommand(t *testing.T) {
	t.Parallel()
	commands := rootFor(clitest.NewProgram(), []string{"run", "key", "--", "true"}).Commands()
	if len(commands) != 3 || commands[0].Name() != supervisor.GuardCommand || commands[1].Name() != "run" {
		t.Errorf("got %d commands, want only run, its guard and its sender", len(commands))
	}
}
