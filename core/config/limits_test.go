package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func loadText(text []byte) error {
	_, _, err := Load(Sources{File: "ticketing.toml", Data: text})
	return err
}

func TestFilePastTheLimitsIsRefused(t *testing.T) {
	for _, c := range safedecodetest.TOML(maxFile) {
		safedecodetest.Refused(t, c, 4<<20, loadText)
	}
}

// These files pass the limits of TOML, but their content once made the checks slow or large.
func TestLongListsAreRefused(t *testing.T) {
	r := strings.Repeat
	tokens := func(text string) string {
		return fmt.Sprintf("client_tokens_file = %q\n", writeFile(t, "tokens", text))
	}
	named := tokens("a 0123456789abcdef")
	for _, c := range []safedecodetest.Case{
		{Name: "a list in a string", Text: "client_tokens = '" + r("a,", 500_000) + "'", Error: "no list can have more than 1024"},
		{Name: "names of a namespace", Text: named + "[[namespace]]\nprefix = ''\nclients = [" + r("'b',", 5000) + "]\nobservers = [" + r("'a',", 5000) + "]", Error: "no list can have more than 1024"},
		{Name: "lines of the tokens file", Text: tokens(r("a\n", 500_000)), Error: "line 1025: too many client tokens; the maximum is 256"},
		{Name: "unknown keys", Text: safedecodetest.Numbered("k%d=1\n", 4000), Error: "and at least 900 more"},
		{Name: "a header in a string", Text: "x = '''\n[" + r("a", 500_000) + "]\n" + safedecodetest.Numbered("k%d=\n", 50_000) + "'''", Error: "x: unknown key"},
	} {
		safedecodetest.Refused(t, c, 160<<20, loadText) // mostly for the race detector, which defeats the pools of package regexp
	}
}

func TestLargestConfigurationIsAccepted(t *testing.T) {
	tokens := writeFile(t, "tokens", safedecodetest.Numbered("c%d 0123456789abcdef%[1]d\n", MaxTokens))
	namespace := "[[namespace]]\nprefix = 'p%d/'\nmax_locks = 1\nmax_waiters = 1\nobservers = []\nclients = [" + safedecodetest.Numbered("'c%d',", MaxTokens) + "]\n"
	text := fmt.Sprintf("client_tokens_file = %q\n", tokens) + safedecodetest.Numbered(namespace, MaxNamespaces)
	c, _, err := Load(Sources{Data: []byte(text)})
	if err != nil || len(c.Namespaces) != MaxNamespaces {
		t.Errorf("got %d namespaces, %v", len(c.Namespaces), err)
	}
}
