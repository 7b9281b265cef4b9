//go:build e2e

package librarytest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The threads share one carrier, as under a container's CPU limit, and there are too few files for a connection each.
// The test isn't parallel, because it keeps a processor busy.
func TestJavaKeepsItsLocksInABurstOfVirtualThreads(t *testing.T) {
	onlyWith(t, "java")
	limited := []string{need.Tool(t, "prlimit"), "--nofile=2048", javaWithVirtualThreads(t), "-XX:ActiveProcessorCount=1"}
	program := testenv.JavaTestProgram(t, "VirtualBurst", "/logback/")
	env := newTLSWorld(t).cluster.Env()
	out := testenv.Run(t, "", env, slices.Concat(limited, program[1:])...)
	if !strings.Contains(out, "5000 calls kept their locks") {
		t.Errorf("got:\n%s", out)
	}
}

// javaWithVirtualThreads returns the path of an installed Java 21 or later. Not every distribution has one.
func javaWithVirtualThreads(t *testing.T) string {
	recent := regexp.MustCompile(`JAVA_VERSION="(2[1-9]|[3-9]\d)`)
	homes, err := filepath.Glob("/usr/lib/jvm/*")
	check(t, err)
	for _, home := range homes {
		release, err := os.ReadFile(filepath.Join(home, "release"))
		if err == nil && recent.Match(release) {
			return filepath.Join(home, "bin/java")
		}
	}
	t.Skip("needs Java 21 or later in /usr/lib/jvm")
	return ""
}
