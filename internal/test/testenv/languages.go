package testenv

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// languages are those of the client libraries.
var languages = []string{"go", "rust", "python", "java", "node"}

// WantsLanguage reports whether tests should build and use the client library of a language. The variable LANGUAGES
// limits them to a list such as "go,rust". If it is empty, they use all libraries. An unknown name fails the test.
func WantsLanguage(t testing.TB, name string) bool {
	t.Helper()
	wanted := languages
	if list := os.Getenv("LANGUAGES"); list != "" {
		wanted = strings.Split(list, ",")
	}
	for _, each := range append([]string{name}, wanted...) {
		if !slices.Contains(languages, each) {
			t.Fatalf("unknown language %q: LANGUAGES can list %s", each, strings.Join(languages, ","))
		}
	}
	return slices.Contains(wanted, name)
}
