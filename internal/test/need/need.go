// Package need lets a test declare what it needs besides Go. make test ends with a list of the tests that
// were skipped, with these reasons.
//
// What no installation provides, such as root or a feature of the kernel, may be missing in CI too. For
// that, call t.Skip("needs root").
package need

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
)

// Tool returns the path of a program. If it is not installed, Tool calls Missing.
func Tool(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(t, "%s", name)
	}
	return path
}

// Missing skips the test with the message "needs ...". If the variable CI is set, it fails the test.
func Missing(t testing.TB, format string, args ...any) {
	t.Helper()
	end := t.Skip
	if os.Getenv("CI") != "" {
		end = t.Fatal
	}
	end("needs " + fmt.Sprintf(format, args...))
}
