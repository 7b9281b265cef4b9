//go:build e2e

package starved

import (
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

// The versions of a library.
const today, lastRelease = "today", "last release"

// buildVersions returns the command line of a library's program for each version. Each has a CPU limit of its own.
func buildVersions(b *testing.B, build builder, cores float64, versions ...string) map[string][]string {
	commands := map[string][]string{}
	for _, version := range versions {
		source := librarySource(b)
		if version != today {
			source = released.Source(b, released.Latest)
		}
		commands[version] = slices.Concat(limited(b, cores), build(b, source))
	}
	return commands
}

// lineup is one program for each version of a library. They run side by side, so the machine's load affects all alike.
type lineup map[string]*program

func startLineup(b testing.TB, env []string, commands map[string][]string) lineup {
	programs := lineup{}
	for version, command := range commands {
		programs[version] = startProgram(b, env, command)
	}
	return programs
}

// do sends a command to all programs, and then waits for their answers.
func (l lineup) do(command string, count int) map[string]result {
	for _, p := range l {
		p.send(command, count)
	}
	results := map[string]result{}
	for version, p := range l {
		results[version] = p.receive()
	}
	return results
}

// hold lets each program acquire its locks, and ends the benchmark if one of them can't.
func (l lineup) hold(count int) {
	for version, r := range l.do("hold", count) {
		if r.failed > 0 {
			l[version].b.Fatalf("%s: %d locks weren't acquired", version, r.failed)
		}
	}
}

// end kills the program of a version.
func (l lineup) end(version string) {
	l[version].process.Kill()
	delete(l, version)
}
