package testenv

import (
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// Maven builds clients/java in a new directory, which it returns. Only one Maven runs at a time, because
// they share their downloads without a lock.
func Maven(t testing.TB, env []string, args ...string) string {
	t.Helper()
	need.Tool(t, "javac")
	target := t.TempDir()
	command := []string{need.Tool(t, "flock"), filepath.Join(cache(t), "maven.lock"), need.Tool(t, "mvn"), "--batch-mode", "--quiet", "-Dticketing.target=" + target}
	env = append([]string{"JDK_JAVA_OPTIONS=-XX:TieredStopAtLevel=1"}, env...) // for short runs
	// By default, Maven remembers a failed download, and waits half an hour for a silent server.
	command = append(command, "--update-snapshots", "-Daether.connector.requestTimeout=120000")
	if err := download(t, "Could not transfer", filepath.Join(Root(t), "clients/java"), env, append(command, args...)...); err != nil {
		t.Fatal(err)
	}
	return target
}

// JavaScenario returns the command line of the Java client in the test of all libraries.
func JavaScenario(t testing.TB) []string {
	t.Helper()
	target := Maven(t, nil, "test-compile")
	return []string{"java", "-XX:TieredStopAtLevel=1", "-cp", target + "/classes:" + target + "/test-classes:" + target + "/lib/*", "Scenario"}
}
