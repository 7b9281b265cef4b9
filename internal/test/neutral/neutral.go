// Package neutral makes tests independent of the shell that started them. Importing it gives the process and its children
// the time zone UTC, the locale C.UTF-8 and the umask 022, and keeps children from inheriting ignored signals.
//
// The test runner and testenv import it, so most tests need nothing more. A package that doesn't use testenv, but whose tests
// depend on one of these settings, imports it for its side effect. That keeps a plain "go test" of the package working.
package neutral

import (
	"os"
	"strings"
)

func init() {
	os.Setenv("TZ", "UTC") // Go reads it at the first use of the local time
	resetLocale()
	resetProcess()
}

// resetLocale makes tools such as sh and sort print English messages and sort by code points.
func resetLocale() {
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, "LC_") {
			os.Unsetenv(name)
		}
	}
	os.Unsetenv("LANGUAGE")
	os.Setenv("LANG", "C.UTF-8")
}
