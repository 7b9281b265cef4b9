//go:build e2e && unix

package librarytest

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the exceptions in docs/libraries/library-behavior.md")

func TestPageListsTheExceptions(t *testing.T) {
	const file = "../../../docs/libraries/library-behavior.md"
	const start, end = "<!-- generated from clients/cases/languages -->\n", "<!-- end -->\n"
	before, rest, _ := strings.Cut(load(t, file), start)
	got, after, found := strings.Cut(rest, end)
	if !found {
		t.Fatalf("%s lacks %q and %q", file, start, end)
	}

	var want strings.Builder
	for _, l := range loadLanguages(t) {
		name := strings.ToUpper(l.name[:1]) + l.name[1:]
		fmt.Fprintf(&want, "\n### %s\n\n", name)
		if len(l.Exceptions) == 0 {
			fmt.Fprintf(&want, "The %s library has no known differences from the behavior that all libraries share.\n", name)
			continue
		}
		fmt.Fprintf(&want, "The %s library differs from the behavior that all libraries share in these ways:\n\n", name)
		for _, e := range l.Exceptions {
			fmt.Fprintf(&want, "- %s\n", strings.Join(strings.Fields(e.Reason), " "))
		}
	}
	want.WriteString("\n")

	if *update {
		check(t, os.WriteFile(file, []byte(before+start+want.String()+end+after), 0o644))
	} else if got != want.String() {
		t.Errorf("%s has other exceptions than the table; run this test with -update", file)
	}
}

func TestAnExceptionMustChangeAStep(t *testing.T) {
	for _, c := range []struct{ only, results, wantError string }{
		{"block", "return: a return #2 -> end lost", ""},
		{"block", "return: a return -> end ok", "must differ"},
		{"block", "return: a return -> end ok|end lost", "must differ"},
		{"block", "return: a return -> *", "must differ"},
		{"block", "return: a fail -> end lost", "no case has"},
		{"block", "renamed: a return -> end lost", "no case has"},
		{"block", "return: a return -> end lost \n return: a return #1 -> end held", "changed this step too"},
		{"run", "return: a return -> end lost", "not a form"},
	} {
		steps := parseSteps("a return -> end ok \n a return -> end ok")
		lanes := []*lane{{name: "block", cases: []laneCase{{name: "return", steps: steps}}}}
		err := exception{Name: "x", Reason: "x", Only: []string{c.only}, Results: c.results}.applyTo(lanes)
		if c.wantError != "" {
			if err == nil || !strings.Contains(err.Error(), c.wantError) {
				t.Errorf("%q: got %v, want %q", c.results, err, c.wantError)
			}
		} else if err != nil || steps[0].want != "end ok" || steps[1].want != "end lost" {
			t.Errorf("%q: got %v, %+v", c.results, err, steps)
		}
	}
}
